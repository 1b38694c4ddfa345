# SPDX-License-Identifier: GPL-2.0-or-later
"""Takeover on a target that has PREEMPT AND ABORT: LIO in a guest, and both nodes on this machine.

Only the target is emulated. `make lab LAB=guard.takeover_times` has the nodes in guests too.
"""

import os

import lio
from lab import case


@case("takeovers on LIO by nodes that are not emulated", bound=600)
def abort(lab):
    target = lio.Lio(lab)
    group = f"{lio.CONFIGFS}/iscsi/{lio.TARGET}/tpgt_1/attrib"
    # The initiator's name is that of this machine.
    target.guest.run(f"echo 1 >{group}/generate_node_acls; echo 1 >{group}/cache_dynamic_acls")
    folder = os.environ["BENCH_FOLDER"]
    result = lab.host(["sh", "-c", f"ABORTING_LUN={target.url()} tests/watchdog/jail.sh {folder}/jail "
                       f"tests/bench/shared_disk/measure.py {folder}/work abort >{folder}/table 2>&1"],
                      within=540)
    lab.check(result.status == 0, "it was measured")
