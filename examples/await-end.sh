#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# await-end.sh NODE - wait until NODE is proven to have ended, and print the epoch of the view that says so.
#
#	epoch=$(await-end.sh b) && requeue-jobs --of b --token "$epoch"
#
# Silence proves nothing, and a lost node may still run. A node has ended when a view with quorum names it neither
# as a member nor as lost. It may return in a later view, so hand the epoch on as a fencing token.
# Every survivor gets this answer. To run something on one node only, use "holdfast lock run". This needs jq.
set -eu
node=${1:?usage: await-end.sh NODE}

# No view names a mistyped node either.
holdfast cluster metrics | grep -F "holdfast_node_votes{node=\"$node\"}" >/dev/null || {
	echo "await-end.sh: no node $node is known" >&2
	exit 2
}

epoch=$(holdfast cluster events | jq -n --arg node "$node" '
	foreach inputs as $e ({};
		if $e.event == "view" then .view = $e
		elif $e.event == "quorum" then .quorate = $e.quorate
		elif $e.event == "away" then {}
		else . end)
	| select(.quorate and .view and (.view.members + .view.lost | all(. != $node)))
	| .view.epoch, halt')
[ -n "$epoch" ] && echo "$epoch"
