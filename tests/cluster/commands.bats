#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# commands.bats - `holdfast cluster` and the cm commands, against daemons on machines in namespaces.

bats_require_minimum_version 1.5.0

load nodes

setup() { nodes_setup; }

teardown() {
	nodes_teardown
	[ -z "${inviter:-}" ] || wait "$inviter" || cat invited
}

# inviting NODE COMMAND...: run it in the background, and set the token that it shows
inviting() {
	: >invited
	on "$@" --timeout 120 >>invited 2>&1 3>&- &
	inviter=$!
	eventually grep -qE '^ +(\w{4}-){5}\w{4}$' invited
	token=$(grep -E '^ +(\w{4}-){5}\w{4}$' invited)
}

invited() { wait "$inviter" && inviter=; }

joins() { on "$1" holdfast cluster join 10.13.1.1 --timeout 120 "${@:2}" <<<"$token"; }

# shows NODE LINE: cmviewcl has it
shows() { on "$1" cmviewcl -v -f line | grep -xF "$2"; }

# Nothing is to fail by itself here.
calm=(--set 'MEMBER_TIMEOUT 4s' --set 'STOP_TIMEOUT 120s' --watchdog 30)

@test "create and join: data is kept, a wrong token, disk or key is refused, an interruption does no harm" {
	nodes up 2 --bare --machines physical
	run -4 on a holdfast status
	[[ $output == *"nothing is set up"* ]]
	local disk=/etc/holdfast/disk
	local create=(holdfast cluster create "a=10.13.1.1,10.13.2.1" "b=10.13.1.2,10.13.2.2" --lock "$disk" --member-timeout 4)
	ln -s "$NODES/lock.disk" "$NODES/a/etc/disk"
	echo precious 1<>"$NODES/lock.disk"
	run -2 on a "${create[@]}"
	[[ $output == *"to overwrite it, say --force data"* ]]
	[ "$(head -n 1 "$NODES/lock.disk")" = precious ]
	run -1 on a "${create[@]}" --force data --timeout 1
	run -1 on a "${create[@]}" --fast
	[[ $output == *"in cluster a-b already"* ]]

	inviting a "${create[@]}"
	grep -x '    holdfast cluster join 10.13.1.1' invited
	token=0000-0000-0000-0000-0000-0000 run -1 joins b
	[[ $output == *"another token"* ]]
	install -m 666 /dev/stdin open.token <<<"$token"
	run ! joins b --token-file "$PWD/open.token"
	[[ $output == *chmod* ]]
	truncate -s 64M "$NODES/b/etc/disk"
	on b holdfast disk init --name a-b "$disk"
	run -1 joins b
	[[ $output == *"is another disk here"* ]]
	[ ! -e "$NODES/b/etc/key" ]
	ln -sf "$NODES/lock.disk" "$NODES/b/etc/disk"
	on b holdfast key new
	run -1 joins b
	[[ $output == *"is not the key of cluster a-b"* ]]
	rm "$NODES/b/etc/key"
	joins b
	invited
	members a b
	cmp "$NODES"/{a,b}/state/cluster.conf
	[ "$(stat -c %a "$NODES"/b/{etc/key,state/cluster.conf} | xargs)" = "600 600" ]
	on a "${create[@]}"
	joins b
}

@test "create tells that it waits for the first view" {
	nodes up 2 --bare --machines physical
	inviting a holdfast cluster create a=10.13.1.1 b=10.13.1.2 --lock "$(nodes url lock)" --member-timeout 4
	nodes stop a lockd
	on b holdfast cluster join 10.13.1.1 --timeout 120 <<<"$token" 3>&- &
	local joiner=$!
	eventually grep 'waiting for the first view' invited
	nodes start a lockd
	invited
	wait "$joiner"
}

@test "from cmquerycl to cmdeleteconf; a token is good once for each node" {
	nodes up 3 --bare --machines physical
	on a cmquerycl -c sg -n a=10.13.1.1 -n b=10.13.1.2 -n c=10.13.1.3 -L "$(nodes url lock)" -C "$PWD/sg.conf"
	echo 'MEMBER_TIMEOUT 4000000' >>sg.conf
	on a cmapplyconf -t -C "$PWD/sg.conf" | grep 'Would create cluster sg'
	cmp -n 4096 "$NODES/lock.disk" /dev/zero
	inviting a cmapplyconf -C "$PWD/sg.conf"
	joins b
	run -1 on b env HOLDFAST_STATE_DIR="$PWD/thief" holdfast cluster join 10.13.1.1 <<<"$token"
	[[ $output == *"used for it already"* ]]
	joins c
	invited
	on b cmruncl --timeout 120
	eventually shows c summary=ok
	diff <(on c cmviewcl) - <<-'END'

	CLUSTER        STATUS
	sg             up

	  NODE           STATUS       STATE
	  a              up           running
	  b              up           running
	  c              up           running
	END
	former=$(status_of a '.keys[0].id')
	run -1 on a cmruncl
	run -1 on a cmdeleteconf -f
	[[ $output == *"a is running"* ]]
	on c cmhaltcl
	eventually shows a status=down
	run -1 on a cmdeleteconf </dev/null
	on a cmdeleteconf -f -c sg
	[ -z "$(find "$NODES"/[abc]/state -name cluster.conf -o -name member)" ]
	run -1 on a cmapplyconf -f -C "$PWD/sg.conf"
	[[ $output == *"say --force sg"* ]]

	# c still has the cluster key.
	for node in a b c; do nodes stop "$node"; done
	run ! on a test -e /run/holdfast/clusterd.sock.memory
	inviting a holdfast cluster create a=10.13.1.1 b=10.13.1.2 --lock "$(nodes url lock)" --force sg --virtual \
		--guard "db=$(nodes url data)" --yes
	joins b
	invited
	grep -q '^WATCHDOG_PROOF  *no' "$NODES/b/state/cluster.conf"
	nodes is b ".quorate and .keys[0].id != $former"
}

@test "a node that has forgotten its cluster without clusterd joins anew, and is not halted" {
	cluster 2 "${calm[@]}"
	on b cmhaltnode
	nodes stop b clusterd
	on b cmdeleteconf -f --local
	nodes stop b
	inviting a holdfast cluster invite b
	{ eventually test -e "$NODES/b/state/cluster.conf" && nodes start b; } 3>&- &
	joins b
	invited
	members a b
}

@test "no deletion while a clusterd that has crashed may have left a member" {
	cluster 2 "${calm[@]}"
	nodes kill b clusterd
	run ! on b cmdeleteconf -f --local
	[[ $output == *'may still be a member'* ]]
	mv "$NODES/b/etc/key" key
	run ! on b timeout 60 clusterd --priority 0
	run ! on b cmdeleteconf -f --local
	[ -s "$NODES/b/state/cluster.conf" ]
}

@test "no clusterd runs without its keys after a deletion that was cut short" {
	cluster 2 "${calm[@]}"
	on a holdfast key rotate
	on b cmhaltnode
	mkdir "$NODES/b/state/events.1"
	run ! on b cmdeleteconf -f --local
	eventually test ! -e "$NODES/b/run/clusterd.sock"
	[ ! -s "$NODES/b/state/cluster.conf" ]
	rmdir "$NODES/b/state/events.1"
	eventually on b cmdeleteconf -f --local
}

@test "no rotation on a node that has missed a removal" {
	cluster 3 "${calm[@]}"
	on c cmhaltnode
	on b cmhaltnode
	on a cmgetconf | sed '/^NODE_NAME\s*c/,$d' | install -m 600 /dev/stdin next.conf
	on a cmapplyconf -f -C "$PWD/next.conf"
	run ! on b holdfast key rotate
	[[ $output == *'a has another configuration'* ]]
	run ! on b cmhaltcl -f
	[[ $output == *'a has another configuration'* ]]
	eventually on a holdfast key rotate
}

@test "S12: a node that has missed a replacement takes the old machine for no node of that name" {
	cluster 3 --spares 1 "${calm[@]}"
	on c cmhaltnode
	on b cmhaltnode
	on a cmgetconf | sed '/^NODE_NAME\s*c/,$d' | install -m 600 /dev/stdin next.conf
	on a cmapplyconf -f -C "$PWD/next.conf"
	printf '%s\n' 'NODE_NAME c' 'NODE_ID 3' 'NETWORK_INTERFACE eth1' 'HEARTBEAT_IP 10.13.1.4' \
		'NETWORK_INTERFACE eth2' 'HEARTBEAT_IP 10.13.2.3' 'NODE_VOTES 0' >>next.conf
	eventually on a cmapplyconf -f -C "$PWD/next.conf"
	eventually on a cmhaltnode
	run ! on b cmdeleteconf -f
	[[ $output == *'a knows a node c'* ]]
}

@test "an invitation on a halted node lets no node in that was removed meanwhile" {
	cluster 2 --spares 1 "${calm[@]}"
	on a cmgetconf "$PWD/old.conf"
	sed 's/^NODE_NAME a/NODE_NAME c\nHEARTBEAT_IP 10.13.1.3\nHEARTBEAT_IP 10.13.2.3\n&/' old.conf >new.conf
	on a cmapplyconf -f -C "$PWD/new.conf"
	members a b
	inviting b holdfast cluster invite c
	eventually on b cmhaltnode
	eventually on a cmapplyconf -f -C "$PWD/old.conf"
	run ! on c holdfast cluster join 10.13.1.2 --timeout 20 <<<"$token"
	grep 'c is not let in: a has another configuration' invited
	on b cmrunnode
	sed s/[.]3$/.9/ new.conf >other.conf
	eventually on a cmapplyconf -f -C "$PWD/other.conf"
	run ! on c holdfast cluster join 10.13.1.2 --timeout 20 <<<"$token"
	grep 'c is not let in: the configuration has changed' invited
	on b kill "$(on b pidof holdfast)"
	wait "$inviter" || inviter=
}

@test "S5: an override waits for the longest drain that a present node knows" {
	cluster 3 "${calm[@]}" --set 'IO_DRAIN_TIME 1s'
	on a cmhaltnode
	on b cmgetconf | sed 's/^IO_DRAIN_TIME.*/IO_DRAIN_TIME 2s/' | install -m 600 /dev/stdin next.conf
	on b cmapplyconf -f -C "$PWD/next.conf"
	on b cmhaltnode
	nodes power off c
	nodes ask a run
	nodes ask b run
	for node in a b; do await $node 'all(.nodes[2].channels[]; .state == "down")'; done
	overrides() { on a holdfast cluster override c --timeout 120 <<<c >said; }
	eventually overrides
	grep 'Waiting 2.. s for the last writes' said
}

@test "cmdeleteconf deletes no cluster that was started during its question" {
	cluster 2 "${calm[@]}"
	on a cmhaltcl -f
	{ asked 'Delete the cluster' && on b cmruncl >&2 && echo y; } | typed_into a cmdeleteconf
	run ! grep Deleted said
	members a b
}

@test "S5: the status tells the drain of a file that only the log has" {
	cluster 2 "${calm[@]}" --set 'IO_DRAIN_TIME 1s'
	mkdir "$NODES/a/state/cluster.conf.old"
	on b cmgetconf | sed 's/^IO_DRAIN_TIME.*/IO_DRAIN_TIME 2s/' | install -m 600 /dev/stdin next.conf
	on b cmapplyconf -f --timeout 5 -C "$PWD/next.conf" || true
	await a '.config.log_drain_ms == 2000 and .timing.drain_ms == 1000'
}

@test "a pause outlasts a restart of clusterd, also if the coordinator is gone" {
	cluster 2 "${calm[@]}"
	first=$(status_of a .coordinator | tr -d '"')
	other=$(tr ab ba <<<"$first")
	on "$first" cmmodnode -p "$other"
	nodes power off "$first"
	nodes restart "$other" clusterd
	await "$other" '.epoch > 0'
	nodes is "$other" ".nodes[] | select(.name == \"$other\") | .paused"
}

@test "nodes are paused, halted and started, one and all" {
	cluster 2 "${calm[@]}"
	printf '%s\n' 'FENCE_DEVICE bmc' 'FENCE_AGENT fence_testing' 'NODE_NAME b' 'FENCE_LEVEL 1 bmc' |
		install -m 600 /dev/stdin "$NODES/a/etc/holdfast.conf"
	run on a holdfast status
	[[ $output == *"b: its fence devices are not in the cluster's file"* ]]
	on b cmmodnode -p
	eventually shows a 'node:b|state=paused'
	on a cmmodnode -r b
	mkdir kept
	ln -s kept/file link
	ln -s kept way
	chown -h nobody way
	run ! on a cmviewconf -o "$PWD/link"
	for command in 'cmviewconf -o' cmgetconf cmmakepkg; do
		# shellcheck disable=SC2086 # an option
		run ! on a $command "$PWD/way/file"
	done
	rmdir kept
	on a cmhaltnode -t b | grep 'Would halt b, and leave a'
	eventually shows a 'node:b|state=running'
	on a cmviewcl -v | grep -E '^    PRIMARY +\w+ +eth2$'

	nodes ask b attach '"name":"db"' >/dev/null 2>&1 3>&- &
	local attached=$!
	await b '.lease.dependants == ["db"]'
	run -1 on a cmhaltnode b
	[[ $output == *"b still runs db"* ]]
	on a cmhaltnode -f --timeout 120 b 3>&- &
	await b '.lease.stop == "halt"'
	nodes ask b detach '"name":"db"'
	wait $!
	wait "$attached" || :
	eventually shows b 'node:b|state=halted'
	eventually shows b status=up
	on a cmrunnode --timeout 120 b
	members a b
	on a cmhaltcl
	on b cmgetconf | sed s/120s/121s/ >new.conf
	on b cmapplyconf -f --timeout 120 -C "$PWD/new.conf"
	nodes is a '.state == "halted" and .timing.stop_ms == 121000'
	nodes ask a run-idle
	nodes ask b run-idle
	await b '.quorate and all(.nodes[]; .paused)'
	[[ $(nodes ask b attach '"name":"db"') == *"has no lease"* ]]
	members a b
	on a cmhaltcl
	on b cmruncl --timeout 120
	members a b
	nodes is b '.config.in_force and .timing.stop_ms == 121000 and all(.nodes[]; .paused | not)'

	on b cmhaltnode
	members a
	on a cmhaltnode
	on a cmruncl --timeout 120 -n a </dev/null
	members a
}

@test "S3: a halted node that has missed a change neither undoes it, nor calls its own file applied" {
	cluster 2 "${calm[@]}"
	on b cmgetconf "$PWD/old.conf"
	on b cmhaltnode
	sed s/120s/121s/ old.conf >new.conf
	on a cmapplyconf -f --timeout 120 -C "$PWD/new.conf"
	run ! on b cmapplyconf -f --timeout 120 -C "$PWD/old.conf"
	[[ $output == *'cannot know whether'* ]]
	# Without watchdogd it cannot begin, and tells no epoch.
	nodes stop b clusterd watchdogd
	nodes start b clusterd
	nodes ask b run
	on a cmhaltnode
	nodes restart a clusterd
	run ! on b cmapplyconf -f --timeout 120 -C "$PWD/old.conf"
	[[ $output == *'cannot know whether'* ]]
	nodes ask b halt
	nodes start b watchdogd
	run ! on b cmapplyconf -f --timeout 120 -C "$PWD/old.conf"
	[[ $output == *'has changed meanwhile'* ]]
	await b '.timing.stop_ms == 121000'
	on b cmapplyconf -f --timeout 120 -C "$PWD/new.conf" | grep 'in force on a, b'
}

@test "a running cluster gets a node and another lock disk, and loses a node; numbers stay" {
	cluster 2 --spares 1 "${calm[@]}"
	on b cmgetconf "$PWD/old.conf"
	sed 's/^CLUSTER_LOCK_LUN.*/QS_HOST 10.13.1.1/' old.conf >new.conf
	run -1 on b cmcheckconf -C "$PWD/new.conf"
	[[ $output == *'QS_HOST 10.13.1.1: nothing answers'* ]]
	sed 's/^NODE_NAME a/NODE_NAME c\nHEARTBEAT_IP 10.13.1.3\nHEARTBEAT_IP 10.13.2.3\n&/' old.conf >new.conf
	on b cmcheckconf -C "$PWD/new.conf" | grep 'Adding node c'
	cmp old.conf "$NODES/a/state/cluster.conf"
	on b cmhaltnode
	on a cmapplyconf -f --timeout 120 -C "$PWD/new.conf"
	[ "$(on a cmviewconf -j | jq -j '.node[] | .name, .id')" = a1b2c3 ]

	# The token is not removed through a link that a user has put in the way meanwhile.
	install -d -o nobody user user/out
	on a holdfast cluster invite c --timeout 2 --token-file "$PWD/user/out/old.conf" 3>&- &
	eventually test -s user/out/old.conf
	mv user/out user/gone
	ln -s "$PWD" user/out
	wait $! || :
	test -s old.conf

	inviting a holdfast cluster invite c
	on a cmapplyconf -f --timeout 120 -C "$PWD/old.conf"
	run -1 joins c
	[ ! -e "$NODES/c/state/cluster.conf" ]
	on a cmapplyconf -f --timeout 120 -C "$PWD/new.conf"
	joins c >joined 3>&- &
	eventually grep 'Start these now.*lockd --cluster, packaged, clusterd' joined
	nodes start c
	wait $!
	invited
	members a c

	# b does not know c.
	run -1 on b holdfast key rotate
	[[ $output == *"a knows a node c"* ]]
	run -1 on b cmhaltcl -f
	[[ $output == *"a knows a node c"* ]]
	on a cmhaltnode
	run -1 on b cmdeleteconf -f
	[[ $output == *"a knows a node c"* ]]
	nodes ask b run
	await b '.stranger and .outdated and (.why | test("gone on with node 3"))'
	run -1 on b holdfast cluster override <<<a
	[[ $output == *"b hears node 3 from 10.13."* ]]
	[[ $(nodes ask b override '"declared_off":["a"]') == *"b hears node 3"* ]]
	printf '%s\n' 'package_name web' 'node_name b' | install -Dm 600 /dev/stdin "$NODES/b/state/packages/web.conf"
	run -1 on b holdfast package break-glass -y web <<<a
	[[ $output == *"b hears node 3 from 10.13."* ]]
	rm "$NODES/b/state/packages/web.conf"
	# As if c had got the number of a node that was removed.
	sed -E 's/(10\.13\.[12]\.)3$/\199/' "$NODES/c/state/cluster.conf" >"$NODES/b/state/cluster.conf"
	nodes restart b clusterd
	await b '.stranger // "" | test("hears node 3 from 10.13.")'
	cp "$NODES"/{c,b}/state/cluster.conf
	nodes restart b clusterd
	on a cmrunnode --timeout 120
	members a b c

	truncate -s 64M "$NODES/next.disk"
	sed -i -e '/^NODE_NAME b/,$d' -e s/lock.disk/next.disk/ new.conf
	run -1 on a cmapplyconf -f -C "$PWD/new.conf"
	[[ $output == *"b cannot be removed"* ]]
	on a cmhaltnode b
	members a c
	on a cmapplyconf -f --timeout 120 -C "$PWD/new.conf"
	await c '.node == 3 and (.arbiters[0] | .in_view and (.name | test("next")))'
	on b cmdeleteconf -f --local
	members a c
}

@test "override and confirm demand proof: life refutes, power proves, or the name is typed" {
	cluster 2 --bmc --watchdog none --set 'POWER_ON_AFTER_FENCE no' --set 'MEMBER_TIMEOUT 4s'
	run -1 on a holdfast cluster override b
	run -1 on a holdfast cluster confirm b <<<b
	on b cmhaltnode
	members a
	on a cmhaltnode
	nodes ask a run
	nodes kill b clusterd
	await a '.nodes[1].channels[-1].state == "up"'
	run -1 on a holdfast cluster override --yes <<<b
	[[ $output == *'b is not off: it shows life on the channel "disk"'* ]]
	nodes signal STOP b lockd
	await a '.nodes[1].channels[-1].state == "down"'
	# shellcheck disable=SC2094 # it wakes while the command asks
	{
		asked 'Nothing proves that b is off'
		nodes signal CONT b lockd
		await a '.nodes[1].channels[-1].state == "up"' >&2
		echo b
	} | on a holdfast cluster override >said 2>&1 || true
	grep 'b is not off: it shows life' said
	nodes kill b lockd
	await a '.nodes[1].channels[-1].state == "down"'
	run -1 on a holdfast cluster override <<<yes
	[[ $output == *"no proof that b is off"* ]]
	run -1 on a cmruncl -f -n a </dev/null
	[[ $output == *"--yes would cut its power"* ]]
	nodes powered b
	on a holdfast cluster override --yes --timeout 120 </dev/null
	run ! nodes powered b
	members a

	nodes power on b
	members a b
	nodes unplug a 0
	nodes power off b
	await a '.lost == ["b"] and .nodes[1].channels[-1].state == "down"'
	shows a 'node:b|state=failed'
	run -1 on a holdfast cluster confirm b </dev/null
	on a holdfast cluster confirm b <<<b
	await a '.nodes[1].proof.processes == "operator"'
}

@test "S5: an override counts a node as lost that has rebooted since it left" {
	cluster 2 "${calm[@]}"
	on b cmhaltnode
	nodes power off a b
	nodes power on b
	await b '.epoch > 0 and all(.nodes[0].channels[]; .state == "down")'
	eventually on b holdfast cluster override <<<a
	await b .quorate
	nodes is b '.lost | index("b")'
}

@test "an override goes to the node that has the best log" {
	cluster 3 --bmc
	on a cmhaltnode
	on b cmmodnode -p b
	on b cmhaltnode
	nodes power off c
	nodes ask a run
	nodes ask b run
	await a '.members == ["c"] and all(.nodes[2].channels[]; .state == "down")'
	on a holdfast cluster override c --yes --timeout 120 </dev/null
	logged b 'asks to continue without'
	members a b
}

@test "an override asks for the end of this node's earlier boot if no watchdog proves it, and then nobody fences it" {
	cluster 2 --bmc --watchdog none
	on a holdfast lock run web -- true
	nodes power off a b
	nodes power on a
	await a 'all(.nodes[].channels[]; .state == "down") and .arbiters[0].state == "up"'
	on a holdfast cluster override --yes --timeout 120 <<<a >said 2>&1
	grep 'earlier boot of a counts as ended' said
	await a '.lost == []'
	nodes power on b
	members a b
	run ! grep 'cutting the power of a' "$NODES/log"
}

@test "S12: an override cuts no power by a file that the last view does not have" {
	cluster 2 --bmc
	nodes power off a b
	echo 'FENCE_RETRIES 2' | cat - "$NODES/a/state/cluster.conf" >other.conf
	cat other.conf >"$NODES/a/state/cluster.conf"
	nodes power on a
	await a 'all(.nodes[].channels[]; .state == "down") and .arbiters[0].state == "up"'
	run -1 on a holdfast cluster override --yes </dev/null
	[[ $output == *'may be out of date'*'no proof that b is off'* ]]
	on a holdfast cluster override <<<b >said 2>&1
	await a '.quorate and (.config.log_differs | not)'
	on a sh -c "$(sed -n 's/.*run there at once: cmapplyconf/cmapplyconf -f/p' said)"
	grep FENCE_RETRIES "$NODES/a/state/cluster.conf"
}

@test "S12: nor by a file that the log has replaced, though no view has followed" {
	local file=/var/lib/holdfast/cluster.conf
	cluster 2 --bmc
	for node in a b; do on "$node" mount --bind "$file" "$file"; done
	nodes ask a apply "\"text\":$(sed '1i # new' "$NODES/cluster.conf" | jq -Rs .)" >/dev/null 2>&1 3>&- &
	for node in a b; do await "$node" .config.log_differs; done
	run -1 on a cmapplyconf -f --timeout 1 -C "$PWD/nodes/cluster.conf"
	[[ $output == *'finish an earlier change'* ]]
	nodes power off a b
	wait $! || :
	nodes power on a
	await a '.config.log_differs and .config.in_force and all(.nodes[].channels[]; .state == "down")'
	run -1 on a holdfast cluster override --yes </dev/null
	[[ $output == *'may be out of date'*'no proof that b is off'* ]]
}

@test "an override does not cut a node that has come back during its question" {
	cluster 2 --bmc --watchdog none --set 'MEMBER_TIMEOUT 2s'
	on a cmhaltcl
	nodes stop b
	nodes ask a run
	await a 'all(.nodes[1].channels[]; .state == "down")'
	{
		asked 'Cut the power of b'
		nodes start b watchdogd lockd >&2
		await a '.nodes[1].channels[-1].state == "up"' >&2
		echo y
	} | typed_into a 'holdfast cluster override'
	grep 'b is not off: it shows life' said
	nodes powered b
}

# a is alone. b has a BMC, and c has none.
override_begin() {
	cluster 3 --bmc --set 'POWER_ON_AFTER_FENCE no' "$@"
	sed '/FENCE_LEVEL 1 bmc-c/d' "$NODES/cluster.conf" >next.conf
	chmod 600 next.conf
	on a cmapplyconf -f --timeout 120 -C "$PWD/next.conf"
	nodes power off a b c
	nodes power on a
	await a 'all(.nodes[].channels[]; .state == "down") and .arbiters[0].state == "up"'
	rm "$NODES/b/bmc1/switch"
}

@test "S5: an override cuts a node again that was switched on meanwhile, by the devices of the file in force" {
	override_begin
	{
		asked 'Nothing proves that c is off'
		echo 1 >"$NODES/b/bmc1/power"
		echo c
	} | on a env HOLDFAST_CONF=/dev/null holdfast cluster override --yes --timeout 120 >said 2>&1
	grep 'b: is not read as off any more' said
	[ "$(<"$NODES/b/bmc1/power")" = 0 ]
	members a
}

@test "S1: an override does not take a power state that it cannot read again for off" {
	override_begin --set 'FENCE_TIMEOUT 10'
	# shellcheck disable=SC2094 # as above
	{
		asked 'Nothing proves that c is off'
		echo broken >"$NODES/b/bmc1/mode"
		echo c
	} | on a holdfast cluster override --yes --timeout 120 >said 2>&1 || cat said
	nodes is a '.quorate | not'
	grep 'b: is not read as off any more' said
}

@test "nothing that an agent has started outlives the request, whoever is killed" {
	printf '%s\n' '#!/bin/sh' 'grep -q action=off || exit 1' "setsid flock $PWD/stray sleep 300 &" \
		"echo \$\$ >$PWD/agent; echo \$PPID >$PWD/fencer; exec sleep 300" | install /dev/stdin fence_site
	printf '%s\n' 'FENCE_DEVICE site' "FENCE_AGENT $PWD/fence_site" 'FENCE_CUTS_POWER yes' 'FENCE_RETRIES 0' \
		'NODE_NAME b' 'FENCE_LEVEL 1 site' | install -m 600 /dev/stdin site.conf
	strays() { [ -s fencer ] && ! flock -n stray true; }
	for how in 'KILL agent' 'KILL fencer' 'KILL reaper' 'TERM reaper'; do
		rm -f fencer
		HOLDFAST_STATE_DIR=$PWD "$HOLDFAST_BIN/holdfast-power" off "$PWD/site.conf" b 9000000000000000 <site.conf 3>&- &
		echo $! >reaper
		eventually strays
		kill "-${how% *}" "$(<"${how#* }")"
		# S1: status 0 would prove the power off.
		if wait $!; then false; fi
		flock -w 30 stray true
	done
	# A fencer that hangs ends with its request.
	rm fencer
	HOLDFAST_STATE_DIR=$PWD "$HOLDFAST_BIN/holdfast-power" off "$PWD/site.conf" b "$(($(cut -d. -f1 /proc/uptime) + 15))000000000" <site.conf 3>&- &
	eventually strays
	kill -STOP "$(<fencer)"
	if wait $!; then false; fi
	flock -w 30 stray true
	# Without both, the kernel ends the agent's process group.
	rm fencer
	sed -i 's/^setsid //' fence_site
	HOLDFAST_STATE_DIR=$PWD "$HOLDFAST_BIN/holdfast-power" off "$PWD/site.conf" b 9000000000000000 <site.conf 3>&- &
	eventually strays
	kill -STOP $! "$(<fencer)"
	kill -KILL "$(<fencer)" $!
	flock -w 30 stray true
}

@test "S5: a level that may only cut a port is no proof that a node is off" {
	printf '%s\n' '#!/bin/sh' 'grep -q action=status && exit 2' 'exit 0' >fence_port
	chmod 755 fence_port
	printf '%s\n' 'FENCE_DEVICE port' "FENCE_AGENT $PWD/fence_port" 'NODE_NAME b' 'FENCE_LEVEL 1 port' >port.conf
	chmod 600 port.conf
	run -1 "$HOLDFAST_BIN/holdfast-power" off "$PWD/port.conf" b 9000000000000000 <port.conf
	[[ $output == "no level is known to switch its power"* ]]
}

@test "S5: one BMC for two nodes is refused, and so is a guarded disk that is no URL" {
	cluster 2 --bmc
	sed 's/FENCE_LEVEL 1 bmc-b/FENCE_LEVEL 1 bmc-a/' "$NODES/cluster.conf" | install -m 600 /dev/stdin next.conf
	run -1 on a cmapplyconf -f -C "$PWD/next.conf"
	[[ $output == *'next.conf:'*': bmc-a cuts the power of both a and b; give each'* ]]
	echo 'GUARDED_DISK db iscsi://10.13.0.252/lun' | cat - "$NODES/cluster.conf" >next.conf
	run -1 on a cmcheckconf -C "$PWD/next.conf"
	[[ $output == *'next.conf:1: GUARDED_DISK'* ]]
	printf 'GUARDED_DISK %s/iqn.2026-12.test:data/1\n' 'db iscsi://10.13.0.252' 'web iscsi://10.13.0.252:3260' |
		cat - "$NODES/cluster.conf" >next.conf
	run -1 on a cmcheckconf -C "$PWD/next.conf"
	[[ $output == *'next.conf:2: GUARDED_DISK: is the same disk as'* ]]
}

@test "a file is judged before it is read, so that its owner cannot swap it afterwards" {
	mkfifo -m 666 next.conf
	chown nobody next.conf
	run -2 timeout 60 "$HOLDFAST_BIN/holdfast" quorum explain next.conf
	[[ $output == *'not a regular file'* ]]
}

@test "cmhaltcl halts a node without a vote first, so that it has a lease while it stops" {
	cluster 2 "${calm[@]}"
	sed '/^NODE_NAME b/a NODE_VOTES 0' "$NODES/cluster.conf" >next.conf
	chmod 600 next.conf
	on a cmapplyconf -f --timeout 120 -C "$PWD/next.conf"
	run -0 on a cmhaltcl -f
	[[ $output == *'Node b is halted'*'Node a is halted'* ]]
	run -1 on b cmruncl -n b
	[[ $output == *'b has no vote'* ]]
	on a cmruncl
	run -0 on a cmhaltnode -f a b
	[[ $output == *'Node b is halted'*'Node a is halted'* ]]
}

@test "S5: a member that dies during the question keeps its drain, and holds up no other change" {
	cluster 3 --set 'MEMBER_TIMEOUT 8s' --set 'IO_DRAIN_TIME 2s' --bmc
	# asked_while_c_dies SED
	asked_while_c_dies() {
		on a cmgetconf | sed "$1" | install -m 600 /dev/stdin next.conf
		rm -f said
		{ asked y/n && nodes power off c >&2 && echo y; } |
			typed_into a "cmapplyconf --timeout 120 -C $PWD/next.conf"
	}
	asked_while_c_dies 's/^IO_DRAIN_TIME.*/IO_DRAIN_TIME 100ms/'
	grep 'IO_DRAIN_TIME: cannot be lowered while c' said
	logged a 'c stays off, because Holdfast did not turn it off'
	await a '.lost == []'
	on a holdfast fence on c
	members a b c
	asked_while_c_dies 's/^IO_DRAIN_TIME.*/IO_DRAIN_TIME 3s/'
	grep 'is in force on a, b' said
}

@test "a node whose first address has changed is still known to one that was halted" {
	cluster 2 --set 'MEMBER_TIMEOUT 2s'
	on b cmhaltnode
	on a ip address add 10.13.1.11/24 dev eth1
	on a cmgetconf | sed 's/10\.13\.1\.1$/10.13.1.11/' | install -m 600 /dev/stdin next.conf
	on a cmapplyconf -f -C "$PWD/next.conf"
	on a cmhaltnode
	nodes restart b clusterd
	on a cmruncl --timeout 120
	members a b
}

@test "S5: no word is taken that a node is off whose clusterd is back during the question" {
	cluster 2 --watchdog none --guard --set 'MEMBER_TIMEOUT 2s'
	on a cmhaltcl -f
	nodes stop b
	nodes ask a run
	await a 'all(.nodes[1].channels[]; .state == "down")'
	{ asked 'Type its name' && { nodes start b clusterd && await b true; } >&2 && echo b; } |
		typed_into a 'holdfast cluster override'
	grep 'b is not off' said
	nodes is a '.quorate == false'
}

@test "an override cuts no halted node whose clusterd is back during its question" {
	cluster 3 --bmc --lock none --set 'MEMBER_TIMEOUT 2s'
	on a cmhaltcl -f
	nodes stop c clusterd
	{
		asked 'Cut the power of c'
		{ nodes start c clusterd && await c true; } >&2
		echo y
	} | typed_into a 'cmruncl -n a -n b --timeout 120'
	grep 'c is not off: its clusterd answers' said
	nodes powered c
}

@test "cmapplyconf blames no network for a standby that dies while MEMBER_TIMEOUT is raised" {
	cluster 2 --watchdog 60 --set 'MEMBER_TIMEOUT 2s'
	sed 's/^MEMBER_TIMEOUT.*/MEMBER_TIMEOUT 6s/' "$NODES/cluster.conf" | install -m 600 /dev/stdin new.conf
	# b cannot replace its file, so the command is still waiting whenever b dies.
	on b mount --bind /var/lib/holdfast/cluster.conf /var/lib/holdfast/cluster.conf
	on a cmapplyconf -f --timeout 90 -C "$PWD/new.conf" &>said 3>&- &
	logged a 'has the new configuration'
	nodes power off b
	wait $!
	grep 'in force on a\.' said
	run ! grep -E 'network|cluster override' said
}
