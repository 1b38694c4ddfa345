#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# late_writes.bats - no write of a package's former copy lands behind the start of the next (S5, S7, S10).

# shellcheck disable=SC2154,SC2016 # run sets $output; commands are for another shell

bats_require_minimum_version 1.5.0
load disks

# drain_set MS: set IO_DRAIN_TIME, and guard no disk. The daemons restart for that.
drain_set() {
	must a apply "\"text\":$(sed "/GUARDED_DISK/d; /IO_DRAIN_TIME/d; 1a IO_DRAIN_TIME ${1}ms" "$NODES/cluster.conf" | jq -Rs .)"
	await a ".timing.drain_ms == $1 and .quorate"
	await b ".timing.drain_ms == $1 and .quorate"
}

# why_says NAME TEXT
why_says() { [[ $(on b holdfast package why "$1") == *"$2"* ]]; }

@test "S7: after a failed write to a disk that is not guarded, the next node waits until that has landed" {
	NODES_TGTD_PRELOAD=$HOLDFAST_BUILD/tests/held_write.so cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	must a apply "\"text\":$(sed '/GUARDED_DISK/d' "$NODES/cluster.conf" | jq -Rs .)"
	sed -i 's/time.sleep(600)/raise/' writer.py
	db_add
	runs_on a
	drain_set 600000
	chmod +t "$NODES/db.shared"
	eventually test -x "$NODES/db.shared"
	on a ss -K dst 10.13.0.252
	eventually why_says db 'waits for late writes'
	chmod -x "$NODES/db.shared"
	story_is 'a starts,a refused'
}

@test "S5: a package that mounts by the agent Filesystem holds its lock" {
	[ -x /usr/lib/ocf/resource.d/heartbeat/Filesystem ] || skip "needs resource-agents"
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	drain_set 100
	on a holdfast package add db --node a --agent ocf:heartbeat:Filesystem,device=/dev/shared/db,directory=/run/db,fstype=ext4
	run ! on b holdfast lock run --wait 30 --device /dev/shared/db db -- true
	[[ $output == *'its package holds it'* ]]
}

@test "S7: a lock run on a disk that is not guarded waits for late writes of its package" {
	local pid
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	must a apply "\"text\":$(sed '/GUARDED_DISK/d' "$NODES/cluster.conf" | jq -Rs .)"
	db_add
	runs_on a
	drain_set 600000
	on a holdfast package stop db
	drains_long() { [[ $(on b "$HOLDFAST_BUILD/tests/daemon_ask" /run/holdfast/lockd.sock '{"op":"status"}') == *'"drain_ms":600000'* ]]; }
	eventually drains_long
	# A stop does not wait for the release of a lockd that restarts.
	is_free() { on b holdfast lock show --json db | jq -e '.state != "held"'; }
	eventually is_free
	on b sh -c "echo \$\$ >$PWD/pid; exec holdfast lock run --wait 30 --device /dev/shared/db db -- touch $PWD/ran" 2>said 3>&- &
	pid=$!
	eventually grep -q 'waiting 600.0 s for late writes' said || { cat said && false; }
	on b kill "$(<pid)"
	wait "$pid" || true
	[ ! -e ran ]
}

# A command on a holds the lock until the file "go" is there. The package waits on b, with a disk that is not guarded.
awaits_lock_run() {
	cluster 2 --packages --shared db --shared other --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	drain_set "$1"
	logged a "lockd: active, incarnation 2"
	on a holdfast lock run --wait 60 db -- sh -c "touch $PWD/held; until [ -e $PWD/go ]; do sleep 0.1; done" 3>&- &
	eventually test -e held
	printf '%s\n' 'package_name db' 'node_name b' 'fs_name /dev/shared/db' 'fs_directory /run/db' "script_log_file $PWD/db.log" >db.conf
	must b package-apply "\"texts\":[$(jq -Rs . db.conf)]"
	eventually why_says db 'is held by'
}

@test "S7: the wait for late writes begins anew when a lock run has released the lock" {
	awaits_lock_run 1000
	# The drain that began with the keeper passes during that of this command.
	on b holdfast lock run --wait 30 --device /dev/shared/other other -- true
	touch go
	eventually grep -q 'package db is running' db.log
	sed -n '/won in term/,$p' db.log | grep 'waits for late writes'
}

@test "S7: an IO_DRAIN_TIME that is raised reaches a package that waits for its lock" {
	awaits_lock_run 0
	drain_set 600000
	touch go
	eventually why_says db 'waits for late writes'
}

@test "S7: a promotion waits for an IO_DRAIN_TIME that was raised meanwhile, and no maintenance begins during that" {
	[ -x /usr/lib/ocf/resource.d/heartbeat/Stateful ] || skip "needs resource-agents"
	local first other
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s' --set 'IO_DRAIN_TIME 0'
	on a holdfast package add m --set package_type=promotable --agent ocf:heartbeat:Stateful
	node_in() { nodes ask a packages '"name":"m"' | jq -er --arg state "$1" '.packages[0].nodes[] | select(.state == $state).name'; }
	eventually node_in promoted
	first=$(node_in promoted)
	other=$(tr ab ba <<<"$first")
	must a apply "\"text\":$(sed '/IO_DRAIN_TIME/d; 1a IO_DRAIN_TIME 600s' "$NODES/cluster.conf" | jq -Rs .)"
	eventually on "$other" grep -q 600s /var/lib/holdfast/cluster.conf
	must a package-stop "\"name\":\"m\",\"nodes\":[\"$first\"]"
	eventually why_says m 'waits for late writes'
	run -1 on a cmmodpkg -m on m
	[[ $output == *"is being promoted on $other"* ]]
}

@test "a package that halts while lockd is away gives up its lock" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	db_add
	runs_on a
	nodes kill a lockd
	on a holdfast package stop db
	nodes start a lockd
	eventually on b holdfast package start --timeout 30 db --node b
	runs_on b
	nothing_is_lost b
}

@test "S10: the next lockd releases its term only when it has seen the disk, and so needs no reboot" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 14s'
	db_add
	runs_on a
	nodes kill a lockd
	on a holdfast package stop db
	on b setsid -f holdfast package start db --node b &>/dev/null 3>&-
	on a pkill -STOP -x adapter
	nodes start a lockd
	# Its sweep is over by the time that another lock has come and gone.
	eventually on a holdfast lock run other -- true
	on a holdfast lock show --json db | jq -e '.state == "held" and .node == 1'
	on a pkill -CONT -x adapter
	runs_on b
	eventually on a holdfast package move db a
	run ! grep 'this node was ejected' "$NODES/log"
}

@test "S10: so does a halt of its node wait for that" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 14s'
	db_add
	runs_on a
	nodes kill a lockd
	on a holdfast package stop db
	on a timeout 2 cmhaltnode -f || true
	on b timeout 2 holdfast package start db --node b || true
	on a pkill -STOP -x adapter
	nodes start a lockd
	sleep 2 # the stall
	on a pkill -CONT -x adapter
	runs_on b
	eventually on a cmrunnode
	eventually on a holdfast package move db a
	run ! grep 'this node was ejected' "$NODES/log"
}

@test "S1: no proof is claimed for the disks of a lost node's detached copy" {
	cluster 3 --packages --shared db --watchdog none
	db_add
	runs_on a
	must a package-detach
	is_detached() { on b holdfast lock show db | grep -q detached; }
	eventually is_detached
	on a sh -c 'kill -STOP $(pidof holdfast-keeper packaged lockd clusterd) || true'
	eventually grep -q 'a may still write the data disks of db' "$NODES/log"
	eventually status_says b '; no proof for the detached db'
	run ! grep 'its key is removed, and its last writes' "$NODES/log"
}

@test "a service on the bare disk finds no stale cache, and leaves no dirty page when it stops by hand" {
	cat >bare.py <<-EOF
		import ctypes, os, socket, time
		libc = ctypes.CDLL(None, use_errno=True)
		libc.syscall(425, 1, None)
		print(ctypes.get_errno(), file=open("$PWD/io_uring", "w"), flush=True)
		disk, name = os.open("/dev/shared/db", os.O_RDWR), socket.gethostname()
		found = os.pread(disk, 1, 512).decode().strip("\0")
		os.pwrite(disk, name.encode(), 512)
		print(name, "finds", found or "nothing", file=open("$PWD/story", "a"), flush=True)
		time.sleep(600)
	EOF
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	on b dd if=/dev/shared/db of=/dev/null count=8
	on a holdfast package add db --node a --node b -- /usr/bin/python3 -S "$PWD/bare.py"
	eventually story_is 'a finds nothing'
	[ "$(<io_uring)" = 38 ] # S11: ENOSYS
	on a holdfast package move db b
	eventually story_is 'a finds nothing,b finds a'
	on a cmhaltcl -f
	on a holdfast package break-glass -y db </dev/null
	eventually story_is 'a finds nothing,b finds a,a finds b'
	on a holdfast package give-back --stop db
	[ "$(dd if="$NODES/db.shared" bs=1 skip=512 count=1 status=none)" = a ]
}

# maps NODE: a reader there keeps the first page of the disk
maps() {
	on "$1" setsid -f python3 -c 'import mmap, os, time
kept = mmap.mmap(os.open("/dev/shared/db", 0), 4096, prot=mmap.PROT_READ); print(kept[0], flush=True); time.sleep(600)' &>"mapped.$1"
	eventually grep -x 0 "mapped.$1"
}

@test "a dependant on the bare disk finds no stale cache and no io_uring, and ends before the release" {
	cat >bare.py <<-EOF
		import ctypes, os, signal, socket, time
		ctypes.CDLL(None, use_errno=True).syscall(425, 1, None)
		print(ctypes.get_errno(), file=open("$PWD/io_uring", "w"), flush=True)
		disk, name = os.open("/dev/shared/db", os.O_RDWR), socket.gethostname()
		signal.signal(signal.SIGTERM, lambda *_: (time.sleep(1), os.pwrite(disk, name.encode(), 512), os._exit(0)))
		print(name, "finds", os.pread(disk, 1, 512).decode().strip("\0") or "nothing", file=open("$PWD/story", "a"), flush=True)
		time.sleep(600)
	EOF
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	maps b
	printf '%s\n' 'package_name db' 'node_name a' 'node_name b' 'successor_halt_timeout 0.1' >db.conf
	printf '%s\n' 'package_name app' 'node_name a' 'node_name b' 'dependency_name db' 'dependency_condition db = up' \
		'dependency_location same_node' 'service_name bare' "service_cmd \"exec /usr/bin/python3 -S $PWD/bare.py\"" >app.conf
	must a package-apply "\"texts\":[$(jq -Rs . db.conf),$(jq -Rs . app.conf)]"
	eventually story_is 'a finds nothing'
	[ "$(<io_uring)" = 38 ] # S11: ENOSYS
	on a holdfast package move db b
	eventually story_is 'a finds nothing,b finds a'
	maps a
	on a cmhaltcl -f
	run -1 on a holdfast package break-glass -y app
	[[ $output == *'app needs db here, which has guarded disks'* ]]
	for name in db app; do on a holdfast package break-glass -y $name </dev/null; done
	eventually story_is 'a finds nothing,b finds a,a finds b'
}

@test "S11: a lock is not released under an indirect dependant, whatever successor_halt_timeout says" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	on a holdfast package add db --node a -- sleep 1000
	on a holdfast package add lower --node a --set dependency_name=d --set 'dependency_condition=db = up' -- sleep 1000
	on a holdfast package add middle --node a --set dependency_name=d --set 'dependency_condition=lower = up' \
		--set successor_halt_timeout=0 -- sleep 1000
	on a holdfast package add top --node a --set dependency_name=d --set 'dependency_condition=middle = up' -- \
		sh -c "trap 'sleep 2; exit' TERM; touch $PWD/ready; while :; do sleep 1; done"
	eventually test -e ready
	on a holdfast package stop --with-dependants db
	[ "$(sed -nE 's/.*a: clusterd: package (.*) has stopped.*/\1/p' "$NODES/log" | paste -sd,)" = top,middle,lower,db ]
}

@test "a node that stands still is ejected with one drain, and its writes fail" {
	cluster 2 --packages --shared db --watchdog none
	db_add
	runs_on a
	on a sh -c 'kill -STOP $(pidof holdfast-keeper packaged lockd clusterd) || true'
	runs_on b
	eventually grep -q 'a refused' story
	nothing_is_lost b
	is_excluded b a
	# After an exclusion (terms 2 and 3) the disk needs no drain any more.
	[[ $(grep -A1 'won in term' db.log | tail -n 2) =~ term\ 2.*drained|term\ 4.*reserved ]]
}

@test "S5: no takeover while tgtd still has a write of the former holder" {
	NODES_TGTD_PRELOAD=$HOLDFAST_BUILD/tests/held_write.so cluster 2 --packages --shared db --watchdog 60
	db_add
	runs_on a
	[ "$(on a sh -c 'cat /run/shared/.device-*/scsi_disk/1/max_write_same_blocks')" = 0 ]
	chmod +t "$NODES/db.shared"
	eventually test -x "$NODES/db.shared"
	nodes power off a
	says_why() { [[ $(on b holdfast package why db) == *'tgtd has not ended an earlier command'* ]]; }
	eventually says_why
	story_is 'a starts'
	chmod -x "$NODES/db.shared"
	runs_on b
	nothing_is_lost b
	doctor_warns() { [[ $(on b holdfast disk doctor /dev/shared/db 2>&1) == *'lets nobody await them'* ]]; }
	run ! doctor_warns
	# S1: a session that cannot be read is still one.
	on b sh -c 'rm /run/shared/.device-*/../../iscsi_session/*/targetname'
	run ! doctor_warns
	on b sh -c 'rm /run/shared/.device-*'
	doctor_warns
}

@test "a package that is frozen stops when its node learns that the others have gone on" {
	cluster 2 --packages --shared db --watchdog none --set 'MEMBER_TIMEOUT 5s' --set 'NO_QUORUM_POLICY freeze'
	# It has no lock, so lockd does not end it.
	must a package-apply '"texts":["package_name web\nnode_name a\nservice_name s\nservice_cmd \"/bin/sleep 1078\""]'
	eventually on a pgrep -xf '/bin/sleep 1078'
	on a sh -c 'kill -STOP $(pidof lockd clusterd)'
	members b
	on a sh -c 'kill -CONT $(pidof lockd clusterd)'
	eventually on a sh -c '! pgrep -xf "/bin/sleep 1078"'
}
