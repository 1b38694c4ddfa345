#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Compare the causes that `holdfast status` can print with those in "When it fails".

A cause is the fifth argument of a call of survey_find(). The page quotes it in the first column of
a table headed "cause", with an ellipsis for each variable part; one at the end may be left out.
"""
import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
STRING = r'"(?:[^"\\]|\\.)*"'


def arguments(text):
    """The arguments of a call, from the text behind its opening parenthesis."""
    found, depth = [""], 0
    for token in re.finditer(STRING + "|.", text, re.S):
        depth += {"(": 1, ")": -1}.get(token[0], 0)
        if depth < 0:
            break
        if token[0] == "," and depth == 0:
            found.append("")
        else:
            found[-1] += token[0]
    return found


def printed():
    for path in (ROOT / "cli/status").glob("*.c"):
        source = path.read_text()
        for call in re.finditer(r"\tsurvey_find\(", source):
            argument = arguments(source[call.end():])[4].strip()
            if not re.fullmatch(rf"({STRING}\s*)+", argument):
                sys.exit(f"{path.name}: a cause must be a string literal, not {argument}")
            text = "".join(piece[1:-1] for piece in re.findall(STRING, argument))
            yield re.sub(r"(%[.*\dlz]*[dusg])+", "…", text).rstrip("…: ")


def quoted():
    page = (ROOT / "docs/guide/troubleshooting.md").read_text()
    for table in re.findall(r"^\| cause \|.*\n((?:\|.*\n)+)", page, re.M):
        for row in table.splitlines():
            for text in re.findall(r"`([^`]+)`", row.split("|")[1]):
                yield text.rstrip("…: ")


in_source, on_page = set(printed()), set(quoted())
for cause in sorted(in_source - on_page):
    print(f"troubleshooting.md lacks: {cause}")
for cause in sorted(on_page - in_source):
    print(f"holdfast status never prints: {cause}")
sys.exit(not in_source or in_source != on_page)
