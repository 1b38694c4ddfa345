#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# etcd.bats - a real etcd as a store, through holdfast-etcd.
# shellcheck disable=SC2016,SC2030,SC2031,SC2034

bats_require_minimum_version 1.5.0

# shellcheck source=tests/cluster/stores.bash
source "$BATS_TEST_DIRNAME/stores.bash"

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	umask 077
	stores_setup
	key=$(printf /holdfast/demo/%s "$(holdfast key show -j | jq -r .fingerprint)" | base64)
}

teardown() {
	finish writer
	finish etcd
	finish first
	eventually eval '! pgrep -f "holdfast-etcd .*//$host:"'
	tail etcd.log
}

# certificate NAME [OPTION...]
certificate() {
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/O=$1" -keyout "$1.key" \
		-out "$1.pem" -addext "subjectAltName=IP:$host" "${@:2}" 2>/dev/null
}

@test "nodes that write at once lose nothing, and a late write is refused" {
	etcd_start http
	[ "$(blocks --nodes 6 --writes 1 --sequence 5)" = "$(echo {1..6}:2.5)" ]
	run -1 client --writes 1 --sequence 4
	[[ $output == *"later block"* ]]
	[[ $(blocks --address "http://$host:1,$url/" --writes 1 --sequence 6) == "1:2.6 "* ]]
	kill -STOP "$etcd"
	eventually grep -q '^State:.T' "/proc/$etcd/status"
	run -1 client --timeout 0.5
	[[ $output == timeout:* ]]
}

@test "etcd is not asked as root" {
	[[ $EUID == 0 ]] && ! ldd "$HOLDFAST_BUILD/tests/store_client" | grep -q libasan || skip "needs root, and no sanitizer"
	etcd_start http
	run -1 setpriv --bounding-set=-setuid,-setgid "$HOLDFAST_BUILD/tests/store_client" "${store[@]}"
	[[ $output == *"cannot give up root"* ]]
}

@test "a block that is written again takes no room, and is refused by an etcd that is full" {
	local before
	etcd_start http
	client --writes 1 --sequence 5
	before=$(etcd_ask maintenance/status '{}' | jq -c .header)
	client --writes 1 --sequence 5
	[ "$(etcd_ask maintenance/status '{}' | jq .header.revision)" = "$(jq .revision <<<"$before")" ]
	etcd_ask maintenance/alarm "$(jq '{action: "ACTIVATE", alarm: "NOSPACE", memberID: .member_id}' <<<"$before")"
	run -1 client --writes 1 --sequence 5
	[[ $output == *"space exceeded"* ]]
}

@test "S2: a member that has lost its majority answers no read" {
	etcd_start http
	client --writes 1
	client
	etcd_ask cluster/member/add "{\"peerURLs\":[\"http://$host:1\"]}"
	run -1 client --timeout 2
}

@test "a deleted key is a new store; a damaged one, or one from another etcd cluster, is refused" {
	etcd_start http
	old=$(client)
	value=$(etcd_ask kv/range "{\"key\":\"$key\"}" | jq -r '.kvs[0].value')
	etcd_ask kv/put "{\"key\":\"$key\"}"
	run -1 client
	[[ $output == *damaged* ]]
	etcd_ask kv/deleterange "{\"key\":\"$key\"}"
	run -1 client --identity "$old" --writes 1
	[[ $output == *"made anew"* ]]
	etcd_start http --data-dir second --initial-cluster-token second
	etcd_ask kv/put "{\"key\":\"$key\",\"value\":\"$value\"}"
	run -1 client
	[[ $output == *"restored from a backup"* ]]
}

@test "a member that has come back as an empty cluster gets no store" {
	local real old
	etcd_start http
	first=$etcd real=$url etcd='' ports=''
	etcd_start http --data-dir stray --initial-cluster-token stray
	run -1 client --address "$url,$real"
	[[ $output == *"different clusters"* ]]
	run -1 client --address "$url,http://$host:1,http://$host:2"
	[[ $output == *"too few"* ]]
	old=$(client --address "$real")
	[ "$(client --address "$url,$real")" = "$old" ]
	etcd_ask kv/put "$(url=$real etcd_ask kv/range "{\"key\":\"$key\"}" | jq '.kvs[0] | {key, value}')"
	[ "$(client --address "$url,$real")" = "$old" ]
}

@test "a spare member is reached though its name can no longer be looked up" {
	unshare --mount true || skip "needs a mount namespace"
	etcd_start http
	client # else the making of the store would visit all URLs
	echo "$host spare.test" | install -m 644 /dev/stdin hosts
	echo 'hosts: files' | install -m 644 /dev/stdin nsswitch.conf
	socat "TCP-LISTEN:379,bind=$host" "TCP:${url#*//}" 3>&- &
	first=$!
	eventually eval 'ss -Hltn "src $host:379" | grep -q .'
	unshare --mount sh -ec 'for file in hosts nsswitch.conf; do mount --bind $file /etc/$file; done; exec "$@"' sh \
		"$HOLDFAST_BUILD/tests/store_client" --address "http://$host:379,http://spare.test:${url##*:}" \
		--writes 1000000 --patient >>written 2>writer.log 3>&- &
	writer=$!
	has_written() { [ "$(wc -l <written)" -ge 10 ]; }
	eventually has_written
	: >hosts
	finish first
	: >written
	eventually has_written
}

@test "a token of a former etcd is given up, though the new one only keeps silent about it" {
	etcd_with_user() {
		etcd_start http "$@"
		etcd_ask auth/user/add '{"name":"root","password":"swordfish"}'
		etcd_ask auth/user/grant '{"user":"root","role":"root"}'
		etcd_ask auth/enable '{}'
		store+=(--user root --password "$PWD/password")
	}
	echo swordfish >password
	etcd_with_user
	client --writes 50
	writer_start --writes 1000000 --epoch 3 --timeout 1 --patient
	eventually grep -q 1:3.1 written
	kill -STOP "$writer"
	etcd_with_user --data-dir second
	kill -CONT "$writer"
	eventually grep -q 'made anew' writer.log
}

@test "an etcd without authentication is asked for a login once, for that has a long timeout" {
	etcd_start http
	echo swordfish >password
	client --user root --password "$PWD/password" --writes 5
	curl -s --noproxy '*' "$url/metrics" | grep '^grpc_server_started_total.*"Authenticate".* 1$'
}

@test "a trusted certificate for another host is refused" {
	host=127.0.0.1 certificate other
	curl_options=(--insecure)
	etcd_start https --cert-file other.pem --key-file other.key
	run -1 client --ca "$PWD/other.pem"
	[[ $output == auth:*"subject name"* ]]
}

@test "TLS both ways and a user: each is checked" {
	certificate ca
	certificate stranger
	certificate ours -CA ca.pem -CAkey ca.key
	curl_options=(--cacert ca.pem --cert ours.pem --key ours.key)
	etcd_start https --cert-file ours.pem --key-file ours.key --trusted-ca-file ca.pem --client-cert-auth
	login='{"name":"root","password":"swordfish"}'
	etcd_ask auth/user/add "$login"
	etcd_ask auth/user/grant '{"user":"root","role":"root"}'
	etcd_ask auth/enable '{}'
	echo swordfish >password
	echo sardine >wrong
	store+=(--ca "$PWD/ca.pem" --cert "$PWD/ours.pem" --key "$PWD/ours.key" --user root --password "$PWD/password")
	[ "$(https_proxy="http://$host:1" no_proxy='' blocks --writes 2)" = 1:2.2 ]
	# A change of the password ends all tokens, and the client logs in again.
	writer_start --writes 1000000 --epoch 3
	eventually grep -q 1:3.1 written
	kill -STOP "$writer"
	curl_options+=(-H "Authorization: $(etcd_ask auth/authenticate "$login" | jq -r .token)")
	etcd_ask auth/user/changepw "$login"
	later=$(($(wc -l <written) / 2 + 3))
	kill -CONT "$writer"
	eventually grep -q "1:3.$later\$" written
	finish writer
	run -1 client --password "$PWD/wrong"
	[[ $output == auth:*ETCD_USER* && $output != *sardine* ]]
	sed 's/$/ /' password | install -m 600 /dev/stdin blank
	run -1 client --password "$PWD/blank"
	[[ $output == auth:*'ends in a blank'* ]]
	run -1 client --ca "$PWD/stranger.pem"
	[[ $output == auth:*ETCD_CA_FILE* ]]
	run -1 client --cert "$PWD/stranger.pem" --key "$PWD/stranger.key"
	unset 'curl_options[-1]' 'curl_options[-1]'
	curl_options+=(-H "Authorization: $(etcd_ask auth/authenticate "$login" | jq -r .token)")
	etcd_ask auth/disable '{}'
	client
	chmod 644 password
	run -1 client
	[[ $output == config:* ]]
}
