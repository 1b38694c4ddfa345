#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
#
# write_synopses.py - lists the options of each command in its manual; `make manuals` runs it.
#
# write_synopses.py PROGRAMS MANUALS, two folders. It replaces the section SYNOPSIS with what --help says,
# which comes from the rows of base/option.h. The rest of a manual is written by hand.
import re
import subprocess
import sys
from pathlib import Path

# Nearly every command has these; they would hide the others.
COMMON = {"--help", "--version", "--color", "--no-color"}
OPTION = re.compile(r"^  (?:(-\w), |    )?(--[a-z-]+)(?: ([A-Z]\S*|\w+\|\S+))?", re.M)
MACROS = {"[": "Oo", "]": "Oc", "|": "|", "...": "...", ",": "\\&, Ns"}


def mdoc(text):
    """'[--wait SECONDS] NAME' becomes 'Oo Fl -wait Ar seconds Oc Ar name'."""
    def macro(word):
        if word.startswith("-"):
            return "Fl " + word[1:]
        return MACROS.get(word) or ("Ar " + word.lower() if word.isupper() else "Cm " + word)
    return " ".join(map(macro, re.findall(r"\.\.\.|[][|]|[\w=-]+|,", text.replace("]...", "...]"))))


def synopsis(programs, words):
    """The lines for a command, or for all of its subcommands."""
    said = subprocess.check_output([programs / words[0], *words[1:], "--help"], text=True)
    subcommands = re.search(r"^Subcommands:\n(.*?)\n\n", said, re.M | re.S)
    if subcommands:
        for word in re.findall(r"^  (\S+)", subcommands[1], re.M):
            yield from synopsis(programs, words + [word])
        return
    usage = said.split("\n\n")[0]
    skipped = COMMON | set(re.findall(r"--[a-z-]+", usage))
    options = [f"[{letter or name} {value}]" for letter, name, value in OPTION.findall(said) if name not in skipped]
    for form in usage.splitlines():
        parts = re.split(r"\[OPTION\]?\.\.\.\]?", form.split(" ".join(words), 1)[1])
        if len(parts) == 2:
            parts[1:1] = options
        yield ".Nm " + " ".join(words)
        yield from ("." + mdoc(part) for part in parts if part.strip())


def main(programs, manuals):
    for page in [*manuals.glob("holdfast-*.8"), *manuals.glob("cm*.8"), *manuals.glob("*d.8")]:
        before, rest = page.read_text().split(".Sh SYNOPSIS\n")
        lines = [".Sh SYNOPSIS", '.\\" "make manuals" writes this section.', *synopsis(programs, page.stem.split("-"))]
        page.write_text(before + "\n".join(lines) + rest[rest.index("\n.Sh "):])


main(*map(Path, sys.argv[1:]))
