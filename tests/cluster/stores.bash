# SPDX-License-Identifier: GPL-2.0-or-later
#
# stores.bash - an arbiterd and an etcd on loopback, in the working directory; for suites and benchmarks.
# shellcheck disable=SC2034 # finish reads variables by name

stores_setup() {
	PATH=$HOLDFAST_BIN:$PATH
	export HOLDFAST_KEY_FILE=$PWD/key HOLDFAST_ARBITERD_SOCKET=arbiterd.sock
	holdfast key new >/dev/null
	mkdir -m 700 folder
	[ "$(id -u)" -ne 0 ] || chown 65534:65534 folder
	server='' etcd='' host=127.$((RANDOM % 200 + 20)).$((RANDOM % 250)).$((RANDOM % 250 + 1))
}

# finish VARIABLE: kill -9 the child that it names
finish() {
	[ -n "${!1:-}" ] || return 0
	kill -KILL "${!1}" || true
	wait "${!1}" 2>/dev/null || true
	printf -v "$1" ''
}

# shellcheck source=tests/wait.bash
source "${BASH_SOURCE[0]%/*}/../wait.bash"

client() { "$HOLDFAST_BUILD/tests/store_client" "${store[@]}" "$@"; }

# blocks [OPTION...]: what the last answer shows, without the identity
blocks() {
	local said
	said=$(client "$@") || said="- failed"
	tail -n 1 <<<"$said" | cut -s -d ' ' -f 2-
}

# writer_start OPTION...: a client in the background
writer_start() {
	: >written
	"$HOLDFAST_BUILD/tests/store_client" "${store[@]}" "$@" >>written 2>writer.log 3>&- &
	writer=$!
}

# server_start [COMMAND...]: anew, and under this command
server_start() {
	finish server
	: >server.log
	"$@" arbiterd --folder folder --listen "$host" --port 0 >>server.log 2>&1 3>&- &
	server=$!
	eventually grep -q 'serves at port' server.log
	port=$(sed -n 's/.*serves at port //p' server.log)
	store=(--address "$host" --port "$port")
}

enrol() { holdfast arbiter key "$1" | holdfast arbiter add; }

# etcd_start http|https [OPTION...]: anew; $curl_options are for etcd_ask
etcd_start() {
	finish etcd
	[ -n "${ports:-}" ] || ports=$(python3 -c 'import socket, sys
print(*(s.getsockname()[1] for s in [socket.create_server((sys.argv[1], 0)) for _ in "12"]))' "$host")
	url=$1://$host:${ports% *}
	etcd --data-dir etcd --listen-client-urls "$url" --advertise-client-urls "$url" --bcrypt-cost 4 \
		--listen-peer-urls "http://$host:${ports#* }" --heartbeat-interval 20 --election-timeout 200 \
		"${@:2}" >>etcd.log 2>&1 3>&- &
	etcd=$!
	eventually etcd_ask cluster/member/list '{}' >/dev/null
	store=(--address "$url")
}

# shellcheck disable=SC2154
etcd_ask() { curl -sf --noproxy '*' -m 60 "${curl_options[@]}" "$url/v3/$1" -d "$2"; }
