#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# arbiters.bats - two real nodes without a lock disk: quorum servers and etcd break their ties.

bats_require_minimum_version 1.5.0

# shellcheck source=tests/cluster/nodes.bash
source "$BATS_TEST_DIRNAME/nodes.bash"

ROOM=10.13.0.254
ETCD=https://$ROOM:2379
PLAIN=http://$ROOM:2378

setup() {
	nodes_setup
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /O=etcd -keyout etcd.key \
		-out etcd.pem -addext "subjectAltName=IP:$ROOM" 2>/dev/null
	CA="ETCD_CA_FILE $PWD/etcd.pem"
}

teardown() { nodes_teardown; }

# two LINE...: boot two nodes with these arbiters
two() { nodes up 2 --lock none --set "$(printf '%s\n' 'MEMBER_TIMEOUT 4s' "$@")"; }

# serve NAME COMMAND...: in the room, until `crash NAME`
serve() {
	# shellcheck disable=SC2016
	nodes room setsid --fork flock --no-fork "$1.lock" sh -c 'echo $$ >"$0.pid" && exec "$@"' "$@" &>>"$1.log"
}

crash() { nodes room kill -KILL "$(<"$1.pid")" && flock "$1.lock" true; }

# admin PORT WORD...
admin() { HOLDFAST_ARBITERD_SOCKET=$1.sock "$HOLDFAST_BIN/holdfast" arbiter "${@:2}"; }

enrol() { on a holdfast arbiter key | admin "$1" add; }

server() {
	install -d -m 700 -o 65534 -g 65534 "$1"
	serve "$1" arbiterd --folder "$1" --port "$1" --socket "$1.sock"
	eventually enrol "$1"
}

etcd_serve() {
	serve etcd etcd --data-dir etcd --listen-client-urls "$ETCD,$PLAIN" --advertise-client-urls "$ETCD" \
		--cert-file etcd.pem --key-file etcd.key \
		--listen-peer-urls http://127.0.0.1:2380 --heartbeat-interval 20 --election-timeout 200
}

both() { await a "$1" && await b "$1"; }

settled() { both '.config.in_force and all(.arbiters[]; .state == "up" and .in_view)' && members a b; }

has_won() {
	for winner in a b; do nodes is "$winner" ".quorate and .members == [\"$winner\"]" && return; done
	return 1
}

# The loser learns it from the arbiter.
split_has_one_winner() {
	nodes cut a b
	eventually has_won
	await "$(tr ab ba <<<"$winner")" "(.quorate | not) and .members == [\"$winner\"]"
}

# A new view, which is written to the arbiter.
view_passes() {
	local epoch
	epoch=$(status_of a .epoch)
	nodes restart b clusterd
	await a ".epoch > $epoch"
	settled
}

refusal='.arbiters[0] | .state == "down" and (.why // "" | test("restored from a backup"))'

@test "arbiterd: a restored file is refused for good, a new store is taken up and decides a split" {
	two "QS_HOST 10.13.0.99" "QS_ADDR fd13:0::254"
	await a '.arbiters[0].state == "down"'
	server 1238
	cp -p 1238/demo.area backup
	nodes form
	view_passes
	crash 1238
	cp -p backup 1238/demo.area
	server 1238
	both "$refusal"
	eventually grep -qa $'HFw1\1' "$NODES/a/state/arbiters-seen"
	nodes restart a clusterd
	await a "$refusal"
	members a b
	eventually admin 1238 remove --force demo
	enrol 1238
	settled
	split_has_one_winner
}

# Make the store anew. Succeeds if a puts it off; else it has been taken up.
is_put_off() {
	local epoch why='(.arbiters[0].why // "" | contains("after a pause"))'
	epoch=$(status_of a .epoch)
	eventually admin 1238 remove --force demo
	enrol 1238
	await a "$why or .epoch > $epoch"
	nodes is a "$why"
}

@test "a store that is made anew again and again is taken up only after a pause" {
	two "QS_HOST 10.13.0.254"
	server 1238
	nodes form
	is_put_off || is_put_off || is_put_off || is_put_off || is_put_off
	settled
}

is_applied() { [[ $(nodes ask b apply "\"text\":$(jq -Rs . <next.conf)") == *'"ok":true'* ]]; }

@test "the arbiter is changed to etcd while all runs, and etcd decides a split" {
	two "QS_HOST $ROOM"
	server 1238
	etcd_serve
	nodes form
	settled
	sed "s,^QS_HOST.*,ETCD_URL $ETCD\n$CA," "$NODES/cluster.conf" >next.conf
	eventually is_applied
	both '.arbiters[0].kind == "etcd"'
	settled
	crash 1238
	[ "$(on a ps -o uid= -C holdfast-etcd | sort -u)" -gt 0 ]
	split_has_one_winner
}

@test "etcd without TLS is refused in a new file; one in force runs with a warning until it is mended" {
	two "ETCD_URL $PLAIN"
	etcd_serve
	nodes form
	settled
	{ cat "$NODES/cluster.conf" && echo 'STOP_TIMEOUT 9s'; } >next.conf
	[[ $(nodes ask b apply "\"text\":$(jq -Rs . <next.conf)") == *'"ok":false'*'without TLS'* ]]
	run ! on a cmcheckconf -k -C "$PWD/next.conf"
	[[ $output == *next.conf:*'without TLS'*https://* ]]
	run -0 on a cmcheckconf
	[[ $output == *warning*'without TLS'* ]]
	run on a holdfast status
	[[ $output == *'without TLS'* ]]
	logged a 'without TLS'
	sed -i "s,^ETCD_URL.*,ETCD_URL $ETCD\n$CA," next.conf
	eventually is_applied
	both '.config.flaw == null and (.arbiters | length) == 1'
	settled
	# Each URL that is asked has a child.
	view_passes
	[ "$(on b pgrep -cx holdfast-etcd)" = 1 ]
}

@test "three arbiters: one decides no split, two do" {
	two "QS_HOST $ROOM" "QS_HOST fd13:0::254" "QS_PORT 1239" "ETCD_URL $ETCD" "$CA"
	server 1238
	server 1239
	etcd_serve
	nodes form
	settled
	crash 1238
	crash etcd
	both '.quorate and ([.arbiters[].state] == ["down", "up", "down"])'
	nodes cut a b
	both '.quorate | not'
	run -1 has_won
	etcd_serve
	split_has_one_winner
}

@test "S12: one store does not pass for two arbiters" {
	two "QS_HOST $ROOM" 'QS_HOST 10.13.1.254' "QS_HOST $ROOM" 'QS_PORT 1302'
	server 1238
	await a '[.arbiters[].why | values | select(test("tells the identity of arbiter"))] | length == 1'
}

@test "S12: an identity stays with its arbiter over a restart, though another tells it first" {
	two "QS_HOST $ROOM" "QS_HOST $ROOM" 'QS_PORT 1239' "QS_HOST $ROOM" 'QS_PORT 1240'
	for port in 1238 1239 1240; do server $port; done
	cp -p 1239/demo.area empty
	nodes form
	settled
	crash 1238
	crash 1239
	cp -p empty 1238/demo.area
	nodes room arbiterd --folder 1238 --adopt
	server 1238
	nodes restart a clusterd
	await a '.arbiters[0].why // "" | test("tells the identity of arbiter|restored")'
	nodes is a '.arbiters[0].why | test("tells the identity")'
	server 1239
	await a '.arbiters[1] | .state == "up" and .in_view'
}

@test "the former arbiter breaks a tie while a change waits, also for a node that has missed one" {
	two "QS_HOST $ROOM"
	server 1238
	nodes form
	on b cmhaltnode
	sed '1a STOP_TIMEOUT 9s' "$NODES/cluster.conf" | install -m 600 /dev/stdin next.conf
	on a cmapplyconf -f -C "$PWD/next.conf"
	sed -i "s/$ROOM/10.13.0.99/" next.conf
	run -1 on a cmapplyconf -f --timeout 2 -C "$PWD/next.conf"
	await a '.quorate and .arbiters[0].name == "10.13.0.99"'
	nodes ask b run
	await b '.quorate and .arbiters[0].name == "10.13.0.99"'
	members a b
	nodes power off a
	members b
}

@test "a slower way to the same store shows no restore" {
	two "QS_HOST $ROOM"
	server 1238
	serve relay python3 "$BATS_TEST_DIRNAME/slow_relay.py" "$ROOM" 1300 1238 0.3
	nodes form
	settled
	sed '/^QS_HOST/a QS_PORT 1300' "$NODES/cluster.conf" | install -m 600 /dev/stdin next.conf
	on a cmapplyconf -f -C "$PWD/next.conf"
	settled
	run ! grep 'restored from a backup' "$NODES/log"
}

@test "S8: votes change while the quorum server is away" {
	two "QS_HOST $ROOM"
	server 1238
	nodes form
	crash 1238
	both '.arbiters[0].state == "down"'
	# A replacement that never answers is given up first.
	sed "s/$ROOM/10.13.0.99/" "$NODES/cluster.conf" | install -m 600 /dev/stdin next.conf
	run -1 on a cmapplyconf -f --timeout 2 -C "$PWD/next.conf"
	both '.quorate and .arbiters[0].name == "10.13.0.99"'
	sed '/^NODE_NAME a/a NODE_VOTES 2' "$NODES/cluster.conf" | install -m 600 /dev/stdin next.conf
	on a cmapplyconf -f --timeout 60 -C "$PWD/next.conf"
	members a b
	nodes power off b
	members a
}
