#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# store.bats - a lock disk as a store of views, through lockd.

# $output is set by run; each test is a process of its own.
# shellcheck disable=SC2154,SC2030,SC2031

bats_require_minimum_version 1.5.0
load lockd
load ../tgt.bash

setup() {
	lockd_setup
	cluster alpha disk1
	serve disk1
	daemon a 1
	daemon b 2
	store=$(ask a '{"op":"status"}' | jq -er '.stores[0]')
}
teardown() {
	lockd_teardown
	tgt_end
}

blocks() { ask "$1" "{\"op\":\"store-read\",\"store\":\"$store\"}"; }

# put NODE BLOCK...: through a
put() {
	local block requests=()
	for block in "${@:2}"; do
		requests+=("{\"op\":\"store-write\",\"store\":\"$store\",\"node\":$1,\"block\":$block}")
	done
	ask a "${requests[@]}"
}

@test "a disk that was prepared anew is another store" {
	ask a '{"op":"stores"}' | jq -e --arg store "$store" '[.stores[]] == [$store]'
	stop a
	stop b
	rm disk1
	cluster alpha disk1
	daemon a 1
	run blocks a
	[[ $output == *'no disk of this lockd has that identity'* ]]
}

@test "an erased block is damaged, not empty, and its owner mends it" {
	block=$(blocks a | jq '.blocks[0]')
	# The last block of Disk Paxos on the disk is that of the last node, in the store.
	count=$(blocks a | jq '.blocks | length')
	at=$(grep -abo HFar disk1 | tail -"$count" | head -1 | cut -d: -f1)
	dd if=/dev/zero of=disk1 bs=512 seek=$((at / 512)) count=1 conv=notrunc,fsync status=none
	blocks b | jq -e '.blocks[0] == null and (.blocks[1] | type) == "string" and .blocks[2] == true'
	put 1 "$block"
	blocks b | jq -e '.blocks | all'
}

@test "a node writes whole blocks, and its own alone" {
	block=$(blocks a | jq '.blocks[0]')
	run put 2 "$block"
	[[ $output == *'this is node 1, not node 2'* ]]
	run put 1 "${block/00/01}"
	[[ $output == *'expected a record'* ]]
}

@test "no write follows one that has timed out and may still land" {
	stop a
	stop b
	truncate -s 4M disk2
	tgt_start disk iqn.2026-11.test:disk disk2
	holdfast disk init --name beta "$tgt_url/1"
	serve "$tgt_url/1"
	daemon a 1 --interval 2s --io-timeout 3s --member-timeout 20s --lease 30s
	store=$(ask a '{"op":"status"}' | jq -er '.stores[0]')
	block=$(blocks a | jq '.blocks[0]')
	kill -STOP "$tgt_pid"
	run put 1 "$block" "$block"
	kill -CONT "$tgt_pid"
	[[ ${lines[0]} == *'"timeout"'* && ${lines[1]} == *'has not ended'* ]]
	works() { put 1 "$block" | grep -F '"ok":true'; }
	eventually works
}
