# SPDX-License-Identifier: GPL-2.0-or-later
#
# state.bash - the state of a device of DRBD 8.4, for agent and fence-peer.
# shellcheck disable=SC2034 # for these

# state_read MINOR: sets connection, role and disk. All are empty if it is not configured.
# It reads /proc, because drbdsetup may block while the kernel waits for a handler. Tests give another file.
state_read() {
	local file=${HOLDFAST_PROC_DRBD:-/proc/drbd}
	connection='' role='' disk=''
	if [[ -e $file && $(<"$file") =~ [[:space:]]$1:\ cs:([A-Za-z]+)\ ro:([A-Za-z]+)/[A-Za-z]+\ ds:([A-Za-z]+) ]]; then
		connection=${BASH_REMATCH[1]} role=${BASH_REMATCH[2]} disk=${BASH_REMATCH[3]}
	fi
}
