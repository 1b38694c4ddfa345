#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
#
# draw_parts.py - draws the picture of docs/internals/design.md; `make picture` runs it.
#
# stdin has the parts, each ended by a semicolon: KIND|NAME|FOLDERS|NAMES OF THE LIBRARIES IT USES. Tests are
# left out, and so are arrows that others imply. Every part stands above all that it uses; within a row, parts
# stand close to what they are joined with.
import os.path
import sys

COLUMN, JOINT, ROW, WIDTH, HEIGHT, MARGIN = 146, 24, 92, 134, 42, 12


def parts_of(text):
    """{name: (kind, folder, names of the libraries it uses)}. A program's name ends in a blank, for lockd is
    also a library."""
    parts = {}
    for line in text.split(";")[:-1]:
        kind, name, folders, uses = line.strip().split("|")
        if folders.startswith("tests/"):
            continue
        # The agent library is the SDK as others see it.
        uses = ["sdk" if use == "holdfast-agent" else use for use in uses.split()]
        parts[name + " " * (kind == "program")] = (kind, os.path.commonpath(folders.split()), uses)
    return parts


def reach(uses, part):
    """All that the part uses, also by way of others."""
    return set(uses[part]).union(*(reach(uses, use) for use in uses[part]))


def reduced(uses):
    """Without arrows that others imply."""
    return {part: [use for use in sorted(uses[part])
                   if not any(use in reach(uses, other) for other in uses[part])]
            for part in uses}


def rows_of(parts, uses):
    """Rows from the top; base is in the last one. A long arrow gets a joint, (part, part, row), in each row
    that it crosses."""
    height = {}

    def height_of(part):
        if part not in height:
            height[part] = 1 + max((height_of(use) for use in uses[part]), default=-1)
        return height[part]

    top = max(height_of(part) for part in parts)
    rows = [[part for part in parts if top - height[part] == i] for i in range(top + 1)]
    chains = []
    for part in parts:
        for use in uses[part]:
            joints = [(part, use, i) for i in range(top - height[part] + 1, top - height[use])]
            for joint in joints:
                rows[joint[2]].append(joint)
            chains.append([part, *joints, use])
    return rows, chains


def crossings(rows, links):
    count = 0
    for upper, lower in zip(rows, rows[1:]):
        at = {part: i for i, part in enumerate(lower)}
        ends = [end for part in upper for end in sorted(at[e] for e in links[part] if e in at)]
        count += sum(a > b for i, a in enumerate(ends) for b in ends[i + 1:])
    return count


def links_of(rows, chains):
    links = {part: [] for row in rows for part in row}
    for chain in chains:
        for a, b in zip(chain, chain[1:]):
            links[a].append(b)
            links[b].append(a)
    return links


def arranged(rows, links):
    """The order within each row that crosses least, of those that the usual sweeps find."""
    best = rows
    for turn in range(40):
        down = turn % 2 == 0
        rows = list(rows)
        for i in range(1, len(rows)) if down else range(len(rows) - 2, -1, -1):
            other = rows[i - 1 if down else i + 1]
            at = {part: (j + 0.5) / len(other) for j, part in enumerate(other)}
            near = {part: [at[end] for end in links[part] if end in at] for part in rows[i]}
            own = {part: (j + 0.5) / len(rows[i]) for j, part in enumerate(rows[i])}
            rows[i] = sorted(rows[i], key=lambda part: sum(near[part]) / len(near[part])
                             if near[part] else own[part])
        if crossings(rows, links) < crossings(best, links):
            best = rows
    return best


def room(part):
    return JOINT if isinstance(part, tuple) else COLUMN


def spread(row, wanted):
    """Places in the row's order, none too close to the next, and as near to the wanted ones as can be."""
    offset, groups, total = {}, [], 0
    for part in row:
        offset[part] = total + room(part) / 2
        total += room(part)
        groups.append([wanted[part] - offset[part], 1, [part]])
        while len(groups) > 1 and groups[-2][0] > groups[-1][0]:
            at, count, members = groups.pop()
            before = groups[-1]
            before[0] = (before[0] * before[1] + at * count) / (before[1] + count)
            before[1] += count
            before[2] += members
    return {part: at + offset[part] for at, _, members in groups for part in members}


def places(rows, links):
    """x of each part: close to the middle of what it is joined with."""
    x = {}
    for row in rows:
        x.update(spread(row, {part: 0 for part in row}))
    for _ in range(60):
        for row in rows:
            x.update(spread(row, {part: sum(x[end] for end in links[part]) / len(links[part])
                                  if links[part] else x[part] for part in row}))
    left = min(x[part] - room(part) / 2 for part in x)
    return {part: round(x[part] - left) + MARGIN for part in x}


def draw(parts, rows, chains, x):
    width = max(x[part] + room(part) // 2 for part in x) + MARGIN
    height = len(rows) * ROW - (ROW - HEIGHT) + 2 * MARGIN
    centre = {part: (x[part], MARGIN + i * ROW) for i, row in enumerate(rows) for part in row}
    yield (f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" '
           f'font-family="sans-serif" font-size="13" text-anchor="middle">')
    yield "<!-- Drawn by docs/draw_parts.py from the Makefile: make picture -->"
    yield ('<defs><marker id="tip" viewBox="0 0 8 8" refX="8" refY="4" markerWidth="7" markerHeight="7" '
           'orient="auto"><path d="M0 0L8 4L0 8z" fill="#567"/></marker></defs>')
    yield f'<rect width="{width}" height="{height}" fill="#fff"/>'
    for chain in chains:
        x, y = centre[chain[0]]
        path = f"M{x} {y + HEIGHT}"
        y += HEIGHT
        for part in chain[1:]:
            to_x, to_y = centre[part]
            half = (y + to_y) // 2
            path += f"C{x} {half} {to_x} {half} {to_x} {to_y}"
            x, y = to_x, to_y
            if isinstance(part, tuple):
                y += HEIGHT
                path += f"V{y}"
        yield f'<path d="{path}" fill="none" stroke="#567" marker-end="url(#tip)"/>'
    for part, (kind, folder, _) in parts.items():
        x, y = centre[part]
        fill = "#d7e6f7" if kind == "program" else "#eef0e4"
        yield (f'<rect x="{x - WIDTH // 2}" y="{y}" width="{WIDTH}" height="{HEIGHT}" rx="5" '
               f'fill="{fill}" stroke="#345"/>')
        yield f'<text x="{x}" y="{y + 18}" font-weight="bold">{part.strip()}</text>'
        size = min(10, round(1.75 * WIDTH / len(folder), 1))
        yield f'<text x="{x}" y="{y + 33}" font-size="{size}" fill="#345">{folder}/</text>'
    yield "</svg>"


def main():
    parts = parts_of(sys.stdin.read())
    uses = reduced({part: parts[part][2] for part in parts})
    rows, chains = rows_of(parts, uses)
    links = links_of(rows, chains)
    rows = arranged(rows, links)
    print("\n".join(draw(parts, rows, chains, places(rows, links))))


main()
