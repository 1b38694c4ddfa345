#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# mount_secrets.bats - no secret of a package reaches the arguments of mount(8) or of its helper.
#
# The helpers are models: they note their arguments and the file that those name, and mount a tmpfs.
# shellcheck disable=SC2016

bats_require_minimum_version 1.5.0
load keeper

setup_file() {
	box_up
	inside sh -ec 'mkdir -p /run/over/sbin/upper /run/over/sbin/work
		mount -t overlay -o lowerdir=/sbin/,upperdir=/run/over/sbin/upper,workdir=/run/over/sbin/work over /sbin/
		rm -f /sbin/mount.smb3
		printf "nodev\tcifs\n" | cat /proc/filesystems - >/run/filesystems # for the agent
		mount --bind /run/filesystems /proc/filesystems'
}

teardown_file() { box_down; }

helper() {
	inside install /dev/stdin "/sbin/mount.$1" <<-END
		#!/bin/sh
		cat /proc/\$\$/cmdline /proc/\$PPID/cmdline | tr '\0' ' ' >$T/arguments
		file=\$(echo "\$*" | sed -nE 's/.*(credentials|secretfile)=([^, ]*).*/\2/p')
		[ -z "\$file" ] || { echo "\$file" >$T/name; stat -c %a "\$file" | cat - "\$file" >$T/file; }
		mount -t tmpfs "\$1" "\$2"
	END
}

# mounts_with_file CONTENT LINE...
mounts_with_file() {
	validate "${@:2}"
	start "${@:2}"
	await 'running*'
	[ "$(paste -sd ' ' "$T/file")" = "600 $1" ]
	grep '=bob,' "$T/arguments" | grep noatime
	halt
	inside test ! -e "$(<"$T/name")"
	run ! grep swordfish "$T/arguments" <(log)
}

@test "the password of CIFS goes through a file" {
	helper cifs
	mounts_with_file password=swordfish 'fs_name //server/share' "fs_directory /run/$P" \
		'fs_mount_opt "-o username=bob,password=swordfish,noatime"'
}

@test "the key of Ceph goes through a file" {
	helper ceph
	mounts_with_file swordfish 'fs_name server:/' "fs_directory /run/$P" 'fs_type ceph' \
		'fs_mount_opt "-osecret=swordfish,name=bob,noatime"'
}

@test "the password of the agent Filesystem goes through a file" {
	helper cifs
	mounts_with_file password=swordfish 'agent_name x' 'agent_type ocf:heartbeat:Filesystem' \
		'agent_parameter device //server/share' "agent_parameter directory /run/$P" 'agent_parameter fstype cifs' \
		'agent_parameter force_unmount safe' 'agent_parameter options noatime,username=bob,pass=swordfish'
}

@test "a secret that no helper reads from a file is refused, and not quoted" {
	local share=('fs_name //server/share' "fs_directory /run/$P")
	helper cifs
	validate "${share[@]}" 'fs_type smb3' 'fs_mount_opt "-o password=,credentials=/etc/share"'
	run ! validate "${share[@]}" 'fs_type smb3' 'fs_mount_opt "-o password=swordfish"'
	[[ $output == *'option password='*credentials=* && $output != *swordfish* ]]
	run ! validate "${share[@]}" 'fs_mount_opt "-o password=old,password2=swordfish"'
	[[ $output == *'option password2='* ]]
	run ! validate 'agent_name x' 'agent_type ocf:heartbeat:Filesystem' 'agent_parameter device //server/share' \
		"agent_parameter directory /run/$P" 'agent_parameter fstype smb3' 'agent_parameter options pass=swordfish'
	[[ $output == *'option pass='* ]]
}

@test "a package that was stored with such a secret still starts, and its log warns" {
	helper other
	start 'fs_name server:/' "fs_directory /run/$P" 'fs_type other' 'fs_mount_opt "-o passwd=swordfish"'
	await 'running*'
	logged 'option passwd='
	run ! logged swordfish
}
