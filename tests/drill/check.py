#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""check.py - judges what clients have seen, and knows nothing of Holdfast: check.py HISTORY

Each line of the history begins with the time, in seconds of one clock:
	sent ROW				written before the request leaves
	acknowledged ROW WRITER ADDRESS		written after the answer; WRITER is NODE@START, one run of the server
	reached ADDRESS				a machine has this address again
	found ROW...				all that the server has in the end

A row without an answer may be there or not. A row is stored at some moment between its request and its answer. So a
writer was surely at work from its first answer to its last request that was answered. Two such spans must not overlap.
"""

import collections
import itertools
import sys


def rows_judge(sent, acknowledged, found):
    for what, rows in (("acknowledged and lost", acknowledged - set(found)),
                       ("there more than once", [row for row in found if found[row] > 1]),
                       ("there and never sent", set(found) - set(sent))):
        if rows:
            yield f"{len(rows)} row(s) {what}: {' '.join(sorted(rows, key=int)[:10])}"


def writers_judge(first_answer, last_request):
    for one, other in itertools.combinations(first_answer, 2):
        if first_answer[one] < last_request[other] and first_answer[other] < last_request[one]:
            yield f"two writers at {max(first_answer[one], first_answer[other]):.3f}: {one} and {other}"


def main():
    sent, acknowledged, first_answer, last_request, found = {}, set(), {}, {}, None
    with open(sys.argv[1], encoding="utf-8") as history:
        for time, what, *words in map(str.split, history):
            if what == "sent":
                sent[words[0]] = float(time)
            elif what == "acknowledged":
                row, writer = words[:2]
                acknowledged.add(row)
                first_answer.setdefault(writer, float(time))
                last_request[writer] = max(last_request.get(writer, 0), sent[row])
            elif what == "found":
                found = collections.Counter(words)
    faults = list(writers_judge(first_answer, last_request))
    faults += [] if found is None else rows_judge(sent, acknowledged, found)
    if not acknowledged:
        faults.append("nothing was acknowledged")
    if faults:
        sys.exit("\n".join("VIOLATED: " + fault for fault in faults))
    if found is None:
        sys.exit("UNFINISHED: the rows were never read back, so nothing is known of them")
    print(f"{len(acknowledged)} rows acknowledged: each is there, once. {len(first_answer)} writers: never two at a time.")


main()
