#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# guard.bats - the data disks of a lock on tgtd: only the holder writes, and the winner takes them from the loser.

# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2034

bats_require_minimum_version 1.5.0
load guard

setup_file() { export BATS_TEST_TIMEOUT=150; }
setup() { guard_setup; }
teardown() { guard_teardown; }

@test "only the holder has a key, a standby cannot write, and a release takes the key away" {
	nodes a b
	writer standby 2
	keys_are 1
	holds a
	keys_are 1 "$(cat a.key)"
	keys_are 2 "$(cat a.key)"
	writes a 1
	told standby reservation-conflict write
	told standby good read
	state_is a '.guards[0] | .state == "held" and (.disks | length == 2 and all(.reserves and .paths_ok == 1))'
	guard_is b standby
	wants b
	eventually logged b.run "held by node a"
	asked=$EPOCHSECONDS
	is_later() { [ "$EPOCHSECONDS" -gt $((asked + 1)) ]; }
	eventually is_later
	releases a
	started b
	told a1 reservation-conflict write
	lock a list --json db | jq -e ".proof == \"release\" and .guarded and .since_s > $asked"
	releases b
	keys_are 1
	keys_are 2
	guard_is a standby
}

@test "a paused holder is ejected before the other starts, and stays out until it has rebooted" {
	nodes a b
	holds a
	writes a 1
	writes a 2
	kill -STOP "${pid[a]}" "${runner[a]}"
	# The very first thing that b's command does is to let a write.
	run -0 lock b run db -- sh -c 'for w in a1 a2; do echo write >$w.in
		until [ "$(wc -l <$w.out)" -ge 4 ]; do sleep 0.02; done; tail -n 1 $w.out; done'
	[ "$(grep -c 'reservation-conflict$' <<<"$output")" -eq 2 ]
	[[ $output == *"$tgt_url/1: reserved; writes under way were waited for"*"$tgt_url/2: "*"proof: reservation"* ]]
	# Nobody holds the lock now.
	told a1 reservation-conflict write
	kill -CONT "${pid[a]}" "${runner[a]}"
	ran a 121
	logged a.run "this node was ejected by node 2; reboot this machine"
	guard_is a ejected
	stop a
	nodes a
	run -1 lock a status
	[[ $output == *"EJECTED from lock db"* ]]
	HOLDFAST_LOCKD_SOCKET=$dir/a.sock run ! holdfast status
	[[ $output == *"guard db: this node was ejected"*"systemctl reboot"* ]]
	run -120 lock a run db -- true
	[[ $output == *"this node was ejected from its data disks; reboot this machine"* ]]
	lock a run other -- true
	stop a
	rm run/a/*
	nodes a
	holds a
	keys_are 1 "$(cat a.key)"
	told a1 reservation-conflict write
	releases a
	# To lose the key that only kept the disk reserved is no ejection.
	lock b run db -- true
}

@test "an ejected machine stays out under another node number, even before it has noticed" {
	nodes a b
	holds a
	crash a
	lock b run db -- true
	daemon a 3 --nexus 1 "${guards[@]}"
	run -120 lock a run db -- true
	[[ $output == *"may have been ejected"*"--node"* ]]
	guard_is a abandoned
	stop a
	nodes a
	eventually guard_is a ejected
	stop a
	daemon a 3 --nexus 1 "${guards[@]}"
	run -120 lock a run db -- true
	[[ $output == *"was ejected from its data disks; reboot this machine"* ]]
	state_is a '[.guards[].state] == ["ejected"]'
	stop a
	daemon a 3
	run -120 lock a run db -- true
}

@test "an ejected machine stays off its disks under another lock's name, and with a new lock disk" {
	nodes a
	holds a
	tgt_kill data
	tgt_start data iqn.2026-01.test:data data1 data2 data3
	ran a 121
	stop a
	daemon a 1 --guard "renamed=$tgt_url/2" --guard "web=$tgt_url/3"
	run -120 lock a run renamed -- true
	[[ $output == *"$tgt_url/2: this machine was ejected from it"*"reboot"* ]]
	lock a run web -- true
	stop a
	cluster alpha disk2
	serve disk2
	nodes a
	run -120 lock a run db -- true
	[[ $output == *"this machine was ejected from it"* ]]
}

@test "a second lockd of a machine is not kept out by one that holds the disks" {
	nodes a
	holds a
	daemon b 2 --nexus 2 --run-dir "$machines/a" "${guards[@]}"
	releases a
	lock b run db -- true
}

@test "a lockd that comes back to its command finds that it was ejected, and registers nothing" {
	nodes a b
	holds a
	writes a 1
	kill -KILL "${pid[a]}"
	holds b
	told a1 reservation-conflict write
	before=$(holdfast pr keys --json "$tgt_url/1" | jq -e .generation)
	nodes a
	eventually guard_is a ejected
	eventually is_over "${runner[a]}"
	[ "$(holdfast pr keys --json "$tgt_url/1" | jq .generation)" = "$before" ]
	told a1 reservation-conflict write
	releases b
}

@test "a clone of a running machine has another key, and shuts its original out" {
	timing=(--interval 50 --io-timeout 500 --member-timeout 2s --lease 4s --drain 0)
	nodes a
	holds a
	writes a 1
	kill -STOP "${pid[a]}" "${runner[a]}"
	# Another machine does not see the original's control group.
	in_hierarchy python3 -c 'import os, sys; os.removexattr(sys.argv[1], "user.holdfast.lock")' \
		"/mnt/$(group_of "$(pgrep -P "${runner[a]}")")"
	cp -a run/a run/clone
	daemon clone 1 --nexus 9 --name a "${guards[@]}"
	holds clone
	[ "$(cat clone.key)" != "$(cat a.key)" ]
	told a1 reservation-conflict write
	releases clone
	kill -CONT "${pid[a]}" "${runner[a]}"
	eventually is_over "${runner[a]}"
	eventually is_over "${pid[a]}"
}

@test "a winner that was paused before its start harms nothing, and may win again" {
	nodes a c
	daemon b 2 --nexus 2 --drain 600s "${guards[@]}"
	holds a
	kill -STOP "${pid[a]}"
	wants b
	eventually logged b "ejected key"
	kill -STOP "${pid[b]}"
	holds c
	kill -CONT "${pid[b]}"
	eventually logged b.run "held by node c"
	logged b.run "another node took it over"
	[ ! -e b.key ]
	eventually keys_are 1 "$(cat c.key)"
	eventually keys_are 2 "$(cat c.key)"
	releases c
	eventually logged b "ejected key $(cat c.key)"
	# S7: it drains again, though c has ended in order.
	[ ! -e b.key ]
}

@test "the holder ejects a key that comes late" {
	nodes a
	holds a
	writer late 2
	told late good register 0 0x77
	eventually keys_are 2 "$(cat a.key)"
	told late reservation-conflict write
	releases a
}

@test "a new lockd takes over the command and its key" {
	nodes a
	holds a
	writes a 1
	kill -KILL "${pid[a]}"
	eventually is_over "${pid[a]}"
	nodes a
	eventually logged a.run "lockd is back"
	writer late 1
	told late good register 0 0x77
	eventually keys_are 1 "$(cat a.key)"
	told a1 good write
	releases a
	keys_are 1
}

@test "a target that loses its registrations ends the command" {
	nodes a b
	holds a
	wants b
	tgt_kill data
	tgt_start data iqn.2026-01.test:data data1 data2 data3
	ran a 121
	logged a.run "lost by the target; reboot this machine"
	started b
}

@test "a data disk that is away is waited for, and nothing is claimed meanwhile" {
	tgt_kill data
	nodes a
	eventually state_is a '.guards[0].disks[0] | .paths_ok == 0 and has("problem")'
	run -120 lock a run --wait 0 db -- true
	[[ $output == *"not got: data disk $tgt_url/1"* ]]
	wants a
	tgt_start data iqn.2026-01.test:data data1 data2 data3
	started a
	lock a list --json db | jq -e '.term == 1'
}

@test "a holder that guards other disks is not ejected" {
	nodes a
	guards=(--guard "db=$tgt_url/1")
	nodes b
	holds a
	kill -STOP "${pid[a]}"
	wants b
	eventually grep -q 'nothing proves\|decided' b.run.log
	logged b.run "nothing proves"
	logged b.run "give every lockd the same --guard"
	keys_are 1 "$(cat a.key)"
}

@test "a copy of the data disks has their identifiers, and proves no ejection" {
	nodes a
	holds a
	truncate -s 4M copy1 copy2
	tgt_start copy iqn.2026-01.test:copy copy1 copy2
	guards=(--guard "db=$tgt_url/1" --guard "db=$tgt_url/2")
	nodes b
	kill -STOP "${pid[a]}"
	eventually state_is b '.peers[0].unchanged_ms > 4000'
	run -120 lock b run --wait 0 db -- true
	[[ $output == *"which this node cannot eject from the data disks"* ]]
	ask b '{"op":"eject","name":"db","node":1}' | jq -e '.ok | not'
}

@test "a takeover that was given up is not finished on a copy, and lock break names the holder before it" {
	nodes a
	daemon b 2 --nexus 2 --drain 600s "${guards[@]}"
	holds a
	kill -STOP "${pid[a]}"
	wants b
	eventually logged b.run decided
	stop b
	truncate -s 4M copy1 copy2
	tgt_start copy iqn.2026-01.test:copy copy1 copy2
	guards=(--guard "db=$tgt_url/1" --guard "db=$tgt_url/2")
	nodes c
	eventually state_is c '.guards[0].disks | all(.reserves)'
	run -120 lock c run --wait 0 db -- true
	run -1 lock c break db </dev/null
	[[ $output == *"b (node 2) gave up its takeover"*"You vouch for a (node 1)"* ]]
	run -0 lock c list
	[[ $output == *"takeover given up"* ]]
}

@test "disks that were swapped between two locks eject nobody" {
	nodes a
	guards=(--guard "web=$tgt_url/1")
	nodes b
	holds a
	run -120 lock b run web -- true
	releases a
}

@test "a disk that was replaced under its name is not used" {
	nodes a
	eventually state_is a '.guards[0].disks | all(.reserves)'
	kill -STOP "${pid[a]}"
	tgt_kill data
	tgt_start data iqn.2026-01.test:data data1 data2 data3
	tgt data --op update --mode logicalunit --tid 1 --lun 1 --params scsi_id=123456,scsi_sn=other
	kill -CONT "${pid[a]}"
	eventually state_is a '.guards[0].disks[0].paths_ok == 0'
	eventually state_is a '.guards[0].disks[1].paths_ok == 1'
	run -120 lock a run --wait 0 db -- true
}

@test "a standby outlasts a target that stalls during the takeover" {
	nodes a
	daemon b 2 --nexus 2 --drain 1s "${guards[@]}"
	holds a
	kill -STOP "${pid[a]}"
	wants b
	eventually logged b.run decided
	kill -STOP "$tgt_pid"
	has_failed() { logged b.run "another try" || [ -e b.key ]; }
	eventually has_failed
	kill -CONT "$tgt_pid"
	started b
}

@test "a holder that cannot read its term ejects nobody" {
	nodes a
	holds a
	truncate -s 4096 disk1
	eventually state_is a '.disks[0].state == "failed"'
	writer late 1
	told late good register 0 0x77
	failed=$(ask a '{"op":"status"}' | jq '.disks[0].failed')
	eventually state_is a ".disks[0].failed > $failed + 250"
	told late good register 0x77 0
}

@test "a disk without reservations proves nothing, and the answer says so" {
	guards=(--guard "db=$tgt_url/1" --guard "db=$dir/data3")
	nodes a b
	holds a
	logged a.run "data3: has no reservations"
	keys_are 1 "$(cat a.key)"
	kill -STOP "${pid[a]}"
	wants b
	eventually logged b.run "silent and has no watchdog"
	[ ! -e b.key ]
}

@test "a thin unit of tgtd is guarded, but its reservation proves nothing" {
	tgt data --op update --mode logicalunit --tid 1 --lun 2 --params thin_provisioning=1
	nodes a b
	eventually state_is a '[.guards[0].disks[] | .reserves, .leaky] == [true, null, false, true]'
	holds a
	keys_are 2 "$(cat a.key)"
	lock b list --json db | jq -e '.guarded | not'
}

@test "nor has a disk of istgt any, whose ejection keeps nobody out" {
	truncate -s 8M "$dir/istgt"
	istgt_start "$dir/istgt"
	run ! holdfast pr keys "$istgt_url"
	[[ $output == *'is served by istgt'* ]]
	guards=(--guard "db=$istgt_url")
	nodes a
	lock a run --wait 60 db -- true 2>"$dir/a.run.log"
	logged a.run "has no reservations"
}

@test "a disk that somebody else uses is left alone" {
	writer other 2
	told other good register 0 0x77
	nodes a
	run -120 lock a run db -- true
	[[ $output == *"$tgt_url/2: another lock, cluster or program uses it, with the key 0x0000000000000077"* ]]
	eventually guard_is a standby
	keys_are 1
	keys_are 2 0x0000000000000077
	eventually state_is a '.guards[0].disks[1].problem // "" | contains("0x0000000000000077")'
	told other good register 0x77 0
	lock a run db -- true
}

@test "what cannot be guarded is refused" {
	refused 2 "is not LOCK=URL" a 1 --guard db
	refused 2 "names a lock disk" a 1 --guard "db=$dir/disk1"
	refused 2 "names the disk of number 1" a 1 --guard db=/dev/sdz --guard web=/dev/sdz
	refused 2 "password" a 1 --guard "db=iscsi://me%hunter2@127.0.0.1/iqn.2026-01.test:x/1"
	run -1 logged a hunter2
	guards+=(--guard "web=${tgt_url/127.0.0.1/localhost}/2")
	nodes a
	eventually state_is a '[.guards[].disks[]] | all(.reserves)'
	run -120 lock a run web -- true
	[[ $output == *"is the same disk as $tgt_url/2 of lock db"* ]]
	run -120 lock a run --no-cgroup db -- true
	[[ $output == *"needs a control group"* ]]
}

@test "a damaged memory counts as an ejection" {
	nodes a
	stop a
	truncate -s 7 run/a/*.db.guard
	daemon a 1
	guard_is a ejected
	stop a
	nodes a
	guard_is a ejected
}

@test "so does a memory that only seems to be of another boot" {
	nodes a
	stop a
	printf 'another boot' 1<>"$(echo run/a/*.db.guard)"
	daemon a 1
	guard_is a ejected
}

@test "a holder that won by ejection is off: lock break asks for a word on the one before" {
	export HOLDFAST_CONF=$dir/holdfast.conf
	printf '%s\n' "FENCE_HISTORY $dir/history" 'FENCE_DEVICE pdu' 'FENCE_AGENT fence_testing' \
		"FENCE_OPTION state_file $dir/plugs" 'NODE_NAME b' 'FENCE_LEVEL 1 pdu:1' >"$HOLDFAST_CONF"
	timing+=(--lease 10s)
	nodes a b c
	holds a
	crash a
	holds b
	crash b
	eventually sees c 2 suspect
	export HOLDFAST_LOCKD_SOCKET=$dir/c.sock
	holdfast fence off --yes b
	run -1 holdfast lock break db </dev/null
	[[ $output == *"b (node 2) is off"*"You vouch for a (node 1)"* ]]
}

@test "writes of a command's own session are waited for, unless it has ended in order" {
	waited="writes under way were waited for"
	nodes a b
	lock a run db -- true
	run -0 lock b run db -- true
	[[ $output != *"$waited"* ]]
	holds a
	kill -KILL "${runner[a]}"
	run -137 lock b run db -- sh -c 'kill -KILL $$'
	[[ $output == *"$waited"* ]]
	run -0 lock a run db -- sh -c 'sleep 1000 &'
	[[ $output == *"$waited"* ]]
	run -0 lock b run db -- true
	[[ $output == *"$waited"* ]]
}

@test "a restored machine leaves the key that its original relies on" {
	nodes a
	holds a
	"$here/twin.py" disk1 3>&- &
	others+=($!)
	ends a 1
	ran a 121
	keys_are 1 "$(cat a.key)"
}

@test "no command starts if the next lockd would not know that the machine is dirty" {
	# The limit below must not hit the lock disk, so that is no file.
	holdfast disk init --name alpha "$tgt_url/3"
	serve "$tgt_url/3"
	nodes a
	prlimit --pid "${pid[a]}" --fsize=0:
	run -120 lock a run db -- true
	[[ $output == *"cannot be noted"* ]]
}

@test "S5: no take while tgtd, under whatever vendor, has a write of the former holder" {
	truncate -s 4M slow
	LD_PRELOAD=$HOLDFAST_BUILD/tests/held_write.so tgt_start slow iqn.2026-01.test:slow slow
	tgt slow --op update --mode logicalunit --tid 1 --lun 1 --params vendor_id=ACME
	guards=(--guard "db=$tgt_url/1")
	nodes a b
	holds a
	writes a 1
	chmod +t slow
	echo write >&"${writer_in[a1]}"
	eventually test -x slow
	kill -STOP "${pid[a]}" "${runner[a]}"
	wants b
	eventually logged b.run 'tgtd has not ended an earlier command'
	[ ! -e b.key ]
	chmod -x slow
	started b
}

@test "S7: a lock disk on tgtd is not used while its storage has a write of the former lockd" {
	truncate -s 4M slow
	LD_PRELOAD=$HOLDFAST_BUILD/tests/held_write.so tgt_start slow iqn.2026-01.test:slow slow
	holdfast disk init --name alpha "$tgt_url/1"
	serve "$tgt_url/1"
	daemon a 1
	chmod +t slow
	eventually test -x slow
	kill -KILL "${pid[a]}"
	wait "${pid[a]}" || true
	daemon_start a 1
	eventually is_over "${pid[a]}"
	chmod -x slow
	daemon a 1
}
