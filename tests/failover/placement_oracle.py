#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""placement_oracle.py - Pacemaker's scheduler judges the planner:
tests/failover/placement_oracle.py BUILD classic | COUNT [FIRST-SEED]

placement.bats runs it. Each case is written twice: as a story for test_plan_core, and as a CIB for
crm_simulate. Both answer with steps. In the classic cases these must be the same. In a generated one they may
differ by a rule of docs/internals/placement.md; verdict() has the test of each. A single generated case is shown whole.
"""

import collections
import dataclasses
import os
import random
import re
import subprocess
import sys
import tempfile

INFINITY = 1000000


@dataclasses.dataclass
class Package:
    name: str
    scores: dict  # its node list
    on: str = ""  # a letter for each node
    stickiness: int = INFINITY
    priority: int = 0
    needs: str = ""  # on the same node; of a promotable package, the promoted copy
    after: str = ""  # on any node
    apart: str = ""
    copies: int = 1
    promotion: dict = None  # scores, if it is promotable
    promoted: str = ""
    weight: int = 0
    threshold: int = 1
    failed: str = ""  # once, earlier
    state: str = "running"  # or failing, blocked
    flag: str = ""  # halted


@dataclasses.dataclass
class Case:
    name: str
    nodes: str
    packages: list
    lost: str = ""
    leaving: str = ""
    capacity: int = 0
    no_quorum: str = ""  # the policy
    can_fence: bool = True

    def __getitem__(self, name):
        return next(p for p in self.packages if p.name == name)


# ---- the cases ----


def classic_cases():
    two, three = dict(a=2, b=1), dict(a=3, b=2, c=1)

    def group(first, others, **more):
        return [Package("vg", first, "b", **more), Package("fs", others, "b", needs="vg", **more),
                Package("db", others, "b", needs="fs", **more)]

    def replicas(scores):
        return [Package("db", two, "ab", copies=2, promotion=scores), Package("ip", two, needs="db")]

    pair = [Package("p", two, "a"), Package("q", two)]
    return [
        Case("1 apart", "ab", [Package("p", two, "a", priority=10), Package("q", two, "b", apart="p")], "b"),
        Case("2 a banned group", "abc", group(dict(b=2, c=1), three), "b"),
        Case("3 a group stays", "ab", group(dict(a=50, b=0), dict(a=0, b=0), stickiness=100)),
        Case("4 a group returns", "ab", group(dict(a=50, b=0), dict(a=0, b=0), stickiness=10)),
        Case("5 fails once", "ab", [Package("p", two, "a", state="failing")]),
        Case("5 fails twice", "ab", [Package("p", two, "b", state="failing", failed="a")]),
        Case("6 stop", "ab", pair, no_quorum="stop"),
        Case("6 freeze", "ab", pair, no_quorum="freeze"),
        Case("7 blocked", "ab", [Package("p", two, "a", state="blocked"), Package("q", two, "a", needs="p")]),
        Case("8 a clone", "abc", [Package("web", three, copies=2), Package("ip", three, needs="web")]),
        Case("9 no score", "ab", replicas({})),
        Case("9 a score", "ab", replicas(dict(b=10))),
        Case("10 fencing first", "ab", pair[:1], "a"),
        Case("10 no fence device", "ab", pair[:1], "a", can_fence=False),
    ]


def service_add(case, dice, priority):
    """A package, a group, or many copies with their address."""
    def add(**more):
        nodes = [n for n in case.nodes if dice.random() < 0.85] or case.nodes
        scores = dict(zip(nodes, dice.sample(range(1, 1000), len(nodes))))
        case.packages.append(Package(f"p{len(case.packages)}", scores, priority=priority, stickiness=stickiness,
                                     weight=dice.randint(0, 2) if case.capacity else 0,
                                     threshold=dice.choice([1, 1, 2]), **more))
        return case.packages[-1]

    stickiness = dice.choice([0, 200, 20000, 20000])
    singles = [p.name for p in case.packages if p.copies == 1]
    kind = dice.choice(["single", "single", "group", "group", "clone", "promotable"])
    if kind in ("single", "group"):
        last = add(**{dice.choice(["apart", "after"]): dice.choice(singles + [""] * 3)})
        for _ in range(dice.randint(1, 2) * (kind == "group")):
            last = add(needs=last.name)
        return
    many = add(copies=dice.randint(2, len(case.nodes)))
    if kind == "promotable":
        many.copies = len(case.nodes)
        many.promotion = {n: s for n, s in zip(many.scores, dice.sample(range(3000, 18000, 3000), 4))
                          if dice.random() < 0.8}
    add(needs=many.name)


def generated_case(seed):
    dice = random.Random(seed)
    case = Case(f"seed {seed}", "abcd"[:dice.randint(2, 4)], [], capacity=dice.choice([0, 0, 0, 0, 3, 5]))
    for priority in range(1, dice.randint(2, 5)):
        service_add(case, dice, priority)
    for p in case.packages if dice.random() < 0.85 else []:
        for n in dice.sample(case.nodes, len(case.nodes)):
            p.on += n
            if Outcome(case, []).fault():
                p.on = p.on[:-1]
        p.promoted = next((n for n in p.on if n in (p.promotion or {})), "")
    event, p = dice.randrange(10), dice.choice(case.packages)
    if event < 3:
        case.lost = dice.choice(case.nodes)
    elif event < 4:
        case.leaving = dice.choice(case.nodes)
    elif event < 7 and p.copies == 1 and p.on:
        p.state = "failing"
    elif event == 7:
        p.flag = "halted"
    return case


# ---- asking the planner ----


def story(case):
    limit = f", CAPACITY_NAME memory, CAPACITY_VALUE {case.capacity}" if case.capacity else ""
    lines = [f"== {case.name}",
             f"cluster NO_QUORUM_POLICY {case.no_quorum or 'stop'}" + "".join(f", nodes {n}{limit}" for n in case.nodes)]
    for p in case.packages:
        lines.append(", ".join(filter(None, [
            f"package {p.name}", *(f"node_name {n} {s}" for n, s in p.scores.items()),
            f"stickiness {p.stickiness}, migration_threshold {p.threshold}",
            p.priority and f"priority {p.priority}",
            p.copies > 1 and f"package_type {'multi_node' if p.promotion is None else 'promotable'}, copies {p.copies}",
            p.needs and f"needs {p.needs} {'up' if case[p.needs].promotion is None else 'promoted'}",
            p.after and f"needs {p.after} up any_node", p.apart and f"needs {p.apart} down",
            p.weight and f"weight_name memory, weight_value {p.weight}"])))
        lines += [f"copy {p.name} {n} {'promoted' if n == p.promoted else p.state}" for n in p.on]
        lines += [f"set {p.name} failures {n}" for n in p.failed]
        lines += [f"set {p.name} promotion {n} {s}" for n, s in (p.promotion or {}).items()]
        lines += [f"set {p.name} {p.flag}"] * bool(p.flag)
    lines += [f"node {n} lost" for n in case.lost] + [f"node {n} leaving" for n in case.leaving]
    lines += ["quorum lost"] * bool(case.no_quorum) + ["settle" if case.can_fence else "settle unfenced"]
    return "\n".join(lines) + "\n--\nunknown\n\n"


def run(command, text, **environment):
    with tempfile.TemporaryDirectory() as folder:
        with open(f"{folder}/input", "w", encoding="ascii") as file:
            file.write(text)
        return subprocess.run([*command, file.name], text=True, capture_output=True, check=False,
                              env=dict(PATH=os.environ["PATH"] + ":/usr/sbin", TMPDIR=folder,
                                       CIB_shadow_dir=folder, **environment))


def planner_steps(build, case):
    done = run([f"{build}/tests/test_plan_core"], "\n" + story(case), GOLDEN_PRINT="1")
    assert done.returncode == 0, story(case) + done.stderr
    return re.findall(r"(?m)^\d+ (\w+) (\w+) on (\w):", done.stdout)


# ---- asking Pacemaker ----

AGENT = {"class": "ocf", "provider": "pacemaker", "type": "Stateful"}
NO_PARAMETERS = "f2317cad3d54cec5d7d7aa7d0bf35cf8"  # their digest; without it Pacemaker restarts all


def tag(kind, *inner, **attributes):
    tag.count += 1
    words = " ".join(f'{k.replace("_", "-")}="{v}"' for k, v in {"id": f"i{tag.count}", **attributes}.items())
    return f"<{kind} {words}>{''.join(inner)}</{kind}>"


tag.count = 0


def pairs(kind, **values):
    return tag(kind, *(tag("nvpair", name=k.replace("_", "-"), value=v) for k, v in values.items()))


def resource(p):
    meta = dict(resource_stickiness=p.stickiness, priority=p.priority and 100 - p.priority,
                migration_threshold=p.threshold, **({"target_role": "Stopped"} if p.flag == "halted" else {}))
    inner = pairs("utilization", memory=p.weight)
    if p.state == "blocked":
        inner += f"<operations>{tag('op', name='stop', interval=0, on_fail='block')}</operations>"
    if p.copies == 1:
        return tag("primitive", inner, pairs("meta_attributes", **meta), id=p.name, **AGENT)
    return tag("clone", tag("primitive", inner, id=p.name, **AGENT),
               pairs("meta_attributes", clone_max=p.copies, promotable=p.promotion is not None, **meta), id=outer(p))


def outer(p):
    return p.name + "-clone" * (p.copies > 1)


def constraints(case, p):
    for n in case.nodes:
        yield tag("rsc_location", rsc=outer(p), node=n, score=p.scores.get(n, "-INFINITY"))
    if p.needs:
        first = case[p.needs]
        role, action = ("Started", "start") if first.promotion is None else ("Promoted", "promote")
        yield tag("rsc_colocation", rsc=p.name, with_rsc=outer(first), with_rsc_role=role, score="INFINITY")
        yield tag("rsc_order", first=outer(first), first_action=action, then=p.name, then_action="start")
    if p.after:
        yield tag("rsc_order", first=p.after, then=p.name)
    if p.apart:
        yield tag("rsc_colocation", rsc=p.name, with_rsc=p.apart, score="-INFINITY")


def history(p, node):
    operations = [("promote" if node == p.promoted else "start", 0, 0)]
    operations += {"failing": [("monitor", 1000, 1)], "blocked": [("stop", 0, 1)]}.get(p.state, [])
    for call, (name, interval, code) in enumerate(operations, 1):
        key = f"{call}:1:0:{'x' * 36}"
        yield tag("lrm_rsc_op", id=f"{p.name}_{name}_{interval}", operation=name, interval=interval, call_id=call,
                  rc_code=code, op_status=0, op_digest=NO_PARAMETERS,
                  transition_key=key, transition_magic=f"0:{code};{key}")


def node_state(case, n):
    values = {f"master-{p.name}": p.promotion[n] for p in case.packages if n in (p.promotion or {})}
    failures = [tag("nvpair", name=f"fail-count-{p.name}#monitor_1000", value=1)
                for p in case.packages if n in p.failed + p.on * (p.state == "failing")]
    resources = "".join(tag("lrm_resource", *history(p, n), id=p.name, **AGENT) for p in case.packages if n in p.on)
    state = 'in_ccm="false" crmd="offline" join="down"' if n in case.lost else 'in_ccm="true" crmd="online" join="member"'
    return (f'<node_state id="{n}" uname="{n}" {state} expected="member">'
            + tag("transient_attributes", pairs("instance_attributes", **values), tag("instance_attributes", *failures))
            + tag("lrm", f"<lrm_resources>{resources}</lrm_resources>") + "</node_state>")


def cib(case):
    options = pairs("cluster_property_set", no_quorum_policy=case.no_quorum or "stop", enable_startup_probes="false",
                    placement_strategy="utilization" if case.capacity else "default")
    nodes = "".join(tag("node", pairs("utilization", memory=case.capacity),
                        pairs("instance_attributes", standby=n in case.leaving), id=n, uname=n) for n in case.nodes)
    fence = tag("primitive", pairs("meta_attributes", target_role="Stopped"), type="fence_dummy", **{"class": "stonith"})
    return (f'<cib crm_feature_set="3.16.1" validate-with="none" epoch="1" num_updates="0" admin_epoch="0" '
            f'have-quorum="{int(not case.no_quorum)}"><configuration><crm_config>{options}</crm_config>'
            f"<nodes>{nodes}</nodes><resources>{fence * case.can_fence}{''.join(map(resource, case.packages))}</resources>"
            f"<constraints>{''.join(c for p in case.packages for c in constraints(case, p))}</constraints>"
            f"</configuration><status>{''.join(node_state(case, n) for n in case.nodes)}</status></cib>")


def pacemaker_steps(case):
    done = run(["crm_simulate", "-S", "-x"], cib(case))
    assert "Executing Cluster Transition" in done.stdout, done.stdout + done.stderr
    return [(action, name, node) for name, action, node in
            re.findall(r"Resource action: (\w+)\S* +(start|stop|promote|demote) on (\w)", done.stdout)]


# ---- judging ----


class Outcome:
    """Where all runs after some steps."""

    def __init__(self, case, steps):
        self.case, self.steps = case, steps
        self.on = {p.name: set(p.on) - set(case.lost) for p in case.packages}
        self.promoted = {p.name: set(p.promoted) - set(case.lost) for p in case.packages}
        for action, name, node in steps:
            nodes = (self.on if action in ("start", "stop") else self.promoted)[name]
            (nodes.add if action in ("start", "promote") else nodes.discard)(node)

    def fault(self):
        """The first package that runs against the configuration."""
        case = self.case
        for p in case.packages:
            on = self.on[p.name]
            allowed = set(p.scores) - set(case.lost + case.leaving) - self.on.get(p.apart, set())
            if p.state == "failing" and p.threshold == 1:
                allowed -= set(p.on)
            if p.needs:
                allowed &= (self.on if case[p.needs].promotion is None else self.promoted)[p.needs]
            if p.flag or (p.after and not self.on[p.after]):
                allowed = set()
            if (on - allowed or len(on) > p.copies or len(self.promoted[p.name]) > 1
                    or self.promoted[p.name] - (on & set(p.promotion or ""))
                    or any(sum(q.weight for q in case.packages if n in self.on[q.name]) > case.capacity for n in on)):
                return p.name
        return None

    def running(self, service):
        return (sum(bool(self.on[p.name]) + len(self.promoted[p.name]) for p in service),
                sum(len(self.on[p.name]) for p in service))

    def stops(self, service):
        """How many there are; then how many copies leave their node."""
        names = [p.name for p in service]
        return (sum(action in ("stop", "demote") and name in names for action, name, _ in self.steps),
                sum(len(set(p.on) - self.on[p.name]) for p in service))

    def score(self, service):
        return sum(p.scores[n] + p.stickiness * (n in p.on) for p in service for n in self.on[p.name])

    def displaces(self, service):
        """How much must leave the nodes to which it goes: lesser rivals by importance, or others for lack of room."""
        case, count = self.case, 0
        for n in {n for p in service for n in self.on[p.name] - set(p.on)}:
            lesser = [q for q in case.packages if q.priority > service[0].priority and n in q.on]
            here = [p for p in case.packages if p.priority <= service[0].priority and n in self.on[p.name]]
            count += sum(10 ** (4 - q.priority) for p in service for q in lesser if p in here and q.apart == p.name)
            count += sum(p.weight for p in lesser + here) > case.capacity
        return count

    def promotion(self, service):
        return sum(p.promotion[n] for p in service for n in self.promoted[p.name])

    def places(self, service):
        return [(self.on[p.name], self.promoted[p.name]) for p in service]


def verdict(case, ours, theirs):
    """The rule by which ours is no worse; None: there is none."""
    if sorted(ours.steps) == sorted(theirs.steps):
        return "same"
    if ours.fault() or theirs.fault():
        return None
    services = [[p for p in case.packages if p.priority == rank] for rank in range(1, 5)]
    more, less = ([side.running(s) for s in services] for side in (ours, theirs))
    if more > less:
        return "more-runs"
    if more == less and ours.stops(case.packages) < theirs.stops(case.packages):
        return "fewer-stops"
    # The most important service that is placed differently. The rest follows from it.
    first = next((s for s in services if ours.places(s) != theirs.places(s)), None)
    if not first or ours.running(first) < theirs.running(first):
        return None
    if ours.stops(first) < theirs.stops(first) and ours.stops(case.packages) < theirs.stops(case.packages):
        return "no-displacing-for-comfort"
    if ours.displaces(first) < theirs.displaces(first):
        return "no-displacing-for-comfort"
    if ours.promotion(first) > theirs.promotion(first):
        return "best-promotion"
    if first[0].copies > 1 and ours.score(first[:1]) > theirs.score(first[:1]):
        return "copies-choose"
    if more < less:
        return "priority-first" if ours.score(first) > theirs.score(first) else None
    if ours.score(first) >= theirs.score(first):
        return "best-score"
    return None


def main():
    build, what, first = (sys.argv[1:] + ["1"])[:3]
    cases = classic_cases() if what == "classic" else map(generated_case, range(int(first), int(first) + int(what)))
    tally = collections.Counter()
    for case in cases:
        ours, theirs = Outcome(case, planner_steps(build, case)), Outcome(case, pacemaker_steps(case))
        rule = verdict(case, ours, theirs)
        if not rule or (what == "classic" and rule != "same"):
            rule = "unexplained"
        tally[rule] += 1
        if rule == "unexplained" or what == "1":
            print(story(case).split("\n--")[0])
            for who, side in ("planner", ours), ("Pacemaker", theirs):
                print(f"{who}:", ", ".join(map(" ".join, side.steps)))
    print(", ".join(f"{count} {rule}" for rule, count in tally.most_common()))
    # Rules are for exceptions. If they explain much, the two are not asked the same question.
    return "unexplained" in tally or tally["same"] < 0.85 * tally.total() - 5


if __name__ == "__main__":
    sys.exit(main())
