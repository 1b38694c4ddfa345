# SPDX-License-Identifier: GPL-2.0-or-later
#
# gaps.awk - reads the history of one client (check.py). For each change of the writer, it prints the seconds from the
# last answer of the old one until: the new one began, the address was there, and the first answer came.
$2 == "reached" { reached = $1 }
$2 == "acknowledged" {
	split($4, run, "@")
	if (writer && writer != $4)
		print run[2] - last, (reached > last ? reached - last : 0), $1 - last
	writer = $4
	last = $1
}
