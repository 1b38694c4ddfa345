#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# arbiterd.bats - the quorum server keeps the contract of quorum/arbiter_core.h, whatever happens to it.
# shellcheck disable=SC2030,SC2031,SC2034

bats_require_minimum_version 1.5.0

# shellcheck source=tests/cluster/stores.bash
source "$BATS_TEST_DIRNAME/stores.bash"

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	stores_setup
	server_start env LD_PRELOAD="$HOLDFAST_BUILD/tests/faulty_sync.so"
	enrol demo
}

teardown() {
	finish writer
	finish server
	cat server.log
}

has_threads() { grep -qx "Threads:.$1" "/proc/$server/status"; }

@test "clusters are added, listed and removed while it runs, and see only their own" {
	run -1 client --cluster other
	[[ $output == auth:*"holdfast arbiter add" ]]
	enrol other
	[ "$(blocks --nodes 2 --writes 3 --epoch 8)" = "1:8.3 2:8.3" ]
	[ "$(blocks --cluster other)" = "" ]
	[ "$(enrol demo)" = "cluster demo: added already" ]
	[ "$(holdfast arbiter list -j | jq -r '.cluster, .state, .epoch' | xargs)" = "demo up 7 other up 0" ]
	holdfast arbiter remove --force other
	run -1 client --cluster other
	run -2 enrol ../outside
	[ "$(echo folder/*)" = folder/demo.area ]
	run -1 grep -F "$(<key)" <(holdfast arbiter key demo)
	holdfast key new another
	HOLDFAST_KEY_FILE=$PWD/another run -1 client
	HOLDFAST_KEY_FILE=$PWD/another run -1 enrol demo
}

@test "it has no privileges, and its folder to itself" {
	grep -qE '^Uid:\s[1-9]' "/proc/$server/status"
	grep -qE '^CapPrm:\s0+$' "/proc/$server/status"
	[ "$(stat -c %a folder/demo.area)" = 600 ]
	run -1 arbiterd --folder folder --listen "$host" --port 0 --socket second
	[[ $output == *"another arbiterd"* ]]
	chmod 755 folder
	run ! arbiterd --folder folder --listen "$host" --port 0 --socket second
	[[ $output == *"others may read it"* ]]
	[ "$(id -u)" = 0 ] || return 0
	install -d -o 4242 his
	ln -s ../folder his/link
	chown -h 4242 his/link
	run ! arbiterd --folder his/link --listen "$host" --port 0 --socket second
	[[ $output == *his*link* && $output != *"others may read it"* ]]
}

is_refused_as_copy() {
	[ "$(holdfast arbiter list -j | jq -r .state)" = down ] && holdfast arbiter list -j | grep 'is a copy' && ! client
}

@test "S12: a file that is copied into another folder is served only after the operator's word" {
	client --writes 1 --epoch 8
	finish server
	mv folder former
	install -d -m 700 folder
	chown --reference former folder
	cp -a former/demo.area folder
	server_start
	is_refused_as_copy
	run -1 arbiterd --folder folder --adopt
	finish server
	arbiterd --folder folder --adopt
	server_start
	[ "$(blocks)" = 1:8.1 ]
}

@test "S12: nor is the same folder served on another machine" {
	[[ -e /etc/machine-id ]] && unshare --mount true || skip "needs a mount namespace"
	printf '%032d\n' 7 >id
	# shellcheck disable=SC2016
	server_start unshare --mount sh -c 'mount --bind id /etc/machine-id && exec "$@"' sh
	is_refused_as_copy
}

@test "a late write is refused, also after a restart" {
	client --writes 1 --epoch 5 --sequence 7
	server_start
	run -1 client --writes 1 --epoch 5 --sequence 6
	run -1 client --writes 1 --epoch 4 --sequence 9
	[[ $output == *"later block"* ]]
	[ "$(blocks --writes 1 --epoch 5 --sequence 7)" = 1:5.7 ]
	[ "$(blocks --writes 1 --epoch 6 --sequence 0)" = 1:6.0 ]
}

@test "a store that is made anew is another one" {
	old=$(client)
	holdfast arbiter remove --force demo
	enrol demo
	run -1 client --identity "$old" --writes 1
	[[ $output == *"made anew"* ]]
}

@test "a file that was exchanged while it runs takes no write" {
	enrol other
	client --writes 1
	cat folder/other.area >folder/demo.area
	run -1 client --writes 1 --epoch 9
	cmp folder/{demo,other}.area
}

@test "kill -9 loses nothing that was answered" {
	for epoch in 2 3 4; do
		writer_start --writes 1000000 --epoch "$epoch"
		eventually grep -q "1:$epoch.3" written
		server_start
		finish writer
		answered=$(tail -n 1 written) kept=$(client)
		[ "${kept%.*}" = "${answered%.*}" ]
		[ "${kept#*.}" -ge "${answered#*.}" ]
	done
}

@test "a write that is not durable is neither answered nor shown" {
	chmod u+x folder/demo.area
	run -1 client --writes 1
	[[ $output == *"Input/output error"* ]]
	[ "$(blocks)" = "" ]
	run -1 holdfast arbiter list
	server_start env LD_PRELOAD="$HOLDFAST_BUILD/tests/faulty_sync.so"
	run -1 client
	chmod u-x folder/demo.area
	server_start
	[ "$(blocks --writes 1)" = 1:2.1 ]
	holdfast arbiter list
}

@test "a start flushes folder and files, and reads past the cache" {
	server_start strace -D -y -o calls -e trace=fsync,fadvise64,read
	run -0 sed -nE 's,^([a-z0-9]+)\([0-9]+<[^>]*/(folder|demo.area)>.*,\1 \2,p' calls
	[[ ${lines[*]} == *'fsync folder fsync demo.area fadvise64 demo.area read demo.area'* ]]
}

@test "sixteen hung writes delay no other cluster, and nothing overtakes them" {
	enrol other
	chmod +t folder/demo.area
	writer_start --nodes 16 --writes 1
	eventually has_threads 17
	[ "$(blocks --cluster other --writes 2)" = 1:2.2 ]
	[ "$(blocks)" = "" ]
	run -1 holdfast arbiter remove demo
	[[ $output == *"in use"* ]]
	finish writer
	run -1 timeout 30 "$HOLDFAST_BUILD/tests/store_client" "${store[@]}" --writes 1 --sequence 2
	[[ $output == *"still under way"* ]]
	chmod -t folder/demo.area
	eventually client --writes 1 --sequence 2
}

@test "a full disk refuses new clusters, and serves the others" {
	unshare --mount true || skip "needs a mount namespace"
	# shellcheck disable=SC2016
	server_start unshare --mount sh -c 'mount -t tmpfs -o size=256k,uid=65534,gid=65534,mode=700 none folder && exec "$@"' -
	enrol demo
	run -1 dd if=/dev/zero of="/proc/$server/cwd/filler" bs=4k count=100
	run -1 enrol other
	[[ $output == *"No space left"* ]]
	[ "$(blocks --node 16 --writes 2)" = 16:2.2 ]
	rm "/proc/$server/cwd/filler"
	enrol other
}

@test "an erased block is damaged, until its node writes it" {
	client --nodes 2 --writes 1
	dd if=/dev/zero of=folder/demo.area bs=512 seek=2 count=1 conv=notrunc
	server_start
	[ "$(blocks)" = "1:2.1 2:damaged" ]
	run -1 holdfast arbiter list
	[ "$(blocks --node 2 --writes 1)" = "1:2.1 2:2.1" ]
}

@test "a file that is empty, short or damaged is not served, and not replaced" {
	for name in empty short header; do enrol "$name"; done
	truncate -s 0 folder/empty.area
	truncate -s 1024 folder/short.area
	printf x | dd of=folder/header.area bs=1 seek=100 conv=notrunc
	run -1 client --cluster empty --writes 1
	server_start
	for name in empty short header; do
		run -1 client --cluster "$name"
		run -1 enrol "$name"
		holdfast arbiter remove "$name"
	done
	client --writes 1
}

@test "garbage and other versions are turned away" {
	python3 - "$host" "$port" <<-'PYTHON'
		import os, socket, struct, sys
		def answer(data):
		    with socket.create_connection(sys.argv[1:]) as peer:
		        peer.sendall(data.ljust(168, b"\0"))
		        return peer.recv(168)[:12]
		head = lambda *numbers: struct.pack("<4s4H", b"HFSS", *numbers)
		assert not any(answer(os.urandom(168)) for _ in range(50))
		assert answer(head(2, 1, 2, 1)) == answer(head(1, 1, 2, 9)) == head(1, 4, 2, 1)
	PYTHON
	client --writes 1
}

@test "a server that stands still is an error within a bound" {
	kill -STOP "$server"
	run -1 client --timeout 0.5
	[[ $output == *"does not answer"* ]]
	kill -CONT "$server"
	client --writes 1
}

@test "a user who listens at another socket than the usual one gets no key" {
	[ "$(id -u)" = 0 ] || skip "needs root"
	install -d -o 65534 his
	(cd his && exec setpriv --reuid 65534 socat -T 2 -u UNIX-LISTEN:socket CREATE:heard 3>&-) &
	writer=$!
	eventually test -S his/socket
	HOLDFAST_ARBITERD_SOCKET=his/socket run ! enrol other
	[ ! -s his/heard ]
}
