#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# plan.sh - how long the planner takes for 300 packages. The goal is 10 ms.
set -eu
bin=${HOLDFAST_BIN:-$(dirname "$0")/../../build/bin}
exec "${bin%/*}/tests/plan_time"
