#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# advice.bats - equipment for which we have no agent: Debian's agents against models of Proxmox,
# libvirt and OpenBMC. Each test follows the advice that it gets, until the machine is fenced.
# shellcheck disable=SC2016

bats_require_minimum_version 1.5.0
load ../wait

setup() {
	[ -x /usr/sbin/fence_pve ] || skip "needs the package fence-agents"
	cd "$BATS_TEST_TMPDIR" || return
	export PATH=$HOLDFAST_BIN:$PATH HOLDFAST_CONF=$PWD/holdfast.conf
	export HOLDFAST_AGENT_PATH=$HOLDFAST_BIN:/usr/sbin
	umask 077
	model=
}

teardown() {
	[ -n "${model-}" ] || return 0
	kill "$model"
	wait "$model" || true
}

model_start() {
	"$BATS_TEST_DIRNAME/$1.py" "$PWD" 2>model.log 3>&- &
	model=$!
	eventually test -s port
}

# configure AGENT PLUG OPTION...: for the node n
configure() {
	{
		printf '%s\n' "FENCE_HISTORY $PWD/history" 'FENCE_RETRIES 0' 'FENCE_OFF_TIME 0' \
			'FENCE_DEVICE dev' "FENCE_AGENT $1"
		printf 'FENCE_OPTION %s\n' 'ip 127.0.0.1' 'username admin' "${@:3}"
		printf '%s\n' 'NODE_NAME n' "FENCE_LEVEL 1 dev${2:+:$2}"
	} >holdfast.conf
}

device_add() { for line; do sed -i "/FENCE_AGENT/a $line" holdfast.conf; done; }

proxmox() {
	openssl req -x509 -newkey ed25519 -nodes -subj /CN=pve -keyout key.pem -out cert.pem 2>/dev/null
	echo "$1" >guest
	model_start proxmox
	configure fence_pve 101 "ipport $(<port)" 'password secret' 'ssl_insecure 1'
}

# fence_virsh types into a shell behind ssh. This ssh is that shell, with a virsh for one guest.
UUID=4dea22b3-1d52-d8f3-2516-782e98ab3fa0
libvirt() {
	echo "$1" >guest
	install /dev/stdin ssh <<-END
		#!/bin/bash
		while printf '[EXPECT]# ' && read -r line; do
			case \${line%\$'\r'} in
			'virsh list --all') printf ' Id   Name   State\n------\n 1    guest1   %s\n' "\$(<$PWD/guest)" ;;
			'virsh domstate guest1' | 'virsh domstate $UUID') cat $PWD/guest ;;
			'virsh destroy guest1' | 'virsh destroy $UUID') echo 'shut off' >$PWD/guest ;;
			'virsh start guest1') echo running >$PWD/guest ;;
			virsh*) echo 'error: failed to get domain' ;;
			quit) exit ;;
			esac
		done
	END
	touch identity
	configure fence_virsh "$2" "ssh_path $PWD/ssh" "identity_file $PWD/identity"
}

@test "Proxmox: the host must be found, and a list that crashes or lacks a host is not needed" {
	proxmox running
	run -1 holdfast fence status n
	[[ $output == *'add FENCE_OPTION pve_node_auto 1'* ]]
	run -0 holdfast fence off --dry-run n
	[[ $output == *'warning: '*'device dev: add FENCE_OPTION pve_node_auto 1'* ]]
	device_add 'FENCE_OPTION pve_node_auto 1'
	touch host-down
	run -1 holdfast fence status n
	[[ $output == *'set FENCE_UNLISTED yes'* ]]
	rm host-down
	# fence-agents 4.12 crashes on the numeric id. A later one lists it.
	run holdfast fence status n
	[[ $status == 0 || $output == *'set FENCE_UNLISTED yes'* ]]
	device_add 'FENCE_UNLISTED yes'
	run -0 holdfast fence off n
	[[ $output == 'n  off, proven'* && $(<guest) == stopped ]]
}

@test "Proxmox: a hibernated guest is not proven off or resumed, even with FENCE_TRUST_OFF" {
	proxmox hibernated
	device_add 'FENCE_OPTION pve_node_auto 1' 'FENCE_UNLISTED yes' 'FENCE_TRUST_OFF yes'
	run -1 holdfast fence reboot n
	[[ $output == *'may only be suspended'*'holdfast cluster confirm'* ]]
	[ ! -e commands ]
	run -0 holdfast fence off --dry-run n
	[[ $output == *'warning: '*'FENCE_TRUST_OFF is ignored'* ]]
}

@test "libvirt: the guest is named as the list has it, not by its UUID" {
	libvirt running "$UUID"
	run -1 holdfast fence status n
	[[ $output == *"give the guest's name as virsh list shows it"* ]]
	sed -i "s/$UUID/guest1/" holdfast.conf
	run -0 holdfast fence off n
	[[ $output == 'n  off, proven'* && $(<guest) == 'shut off' ]]
}

@test "libvirt: a guest that is suspended to memory is not proven off, even with FENCE_TRUST_OFF" {
	libvirt pmsuspended guest1
	device_add 'FENCE_TRUST_OFF yes'
	run -1 holdfast fence off n
	[[ $output == *'may only be suspended'* && $(<guest) == pmsuspended ]]
}

@test "OpenBMC: cipher suite 17 needs fence_ipmilan" {
	local advice='use the agent fence_ipmilan with lanplus=1 and cipher=17'
	echo 1 >power
	model_start openbmc
	configure fence_ipmi '' "ipport $(<port)" 'password secret'
	run -1 holdfast fence status n
	[[ $output == *"refuses the authentication of cipher suite 3"*"$advice"* ]]
	device_add 'FENCE_OPTION cipher 17'
	run -1 holdfast fence status n
	[[ $output == *"$advice"* ]]
	sed -i 's/fence_ipmi$/fence_ipmilan/' holdfast.conf
	device_add 'FENCE_OPTION lanplus 1' 'FENCE_OPTION power_wait 0'
	run -0 holdfast fence off n
	[[ $output == 'n  off, proven'* && $(<power) == 0 ]]
}
