#!/usr/bin/env python3
"""Holds the manual against itself and the program: every link of README.md and docs/ leads somewhere, every page is
reached from the README, every section of configuration keys is named, and the UI's help links have targets.
Prints `file:line: what`; exit 1 on any."""
import os
import re
import subprocess
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
LINK = re.compile(r"\]\(([^)\s]+)\)")
ROUTES = "web/src/routes.ts"


def anchors(text):
    """The names that a renderer gives to headings: lower case, blanks as hyphens, other signs gone."""
    found = set()
    for heading in re.findall(r"(?m)^#+ (.+)$", re.sub(r"(?ms)^```.*?^```", "", text)):
        found.add(re.sub(r"[^\w\- ]", "", heading.lower()).strip().replace(" ", "-"))
    return found


def read(path):
    with open(os.path.join(ROOT, path), encoding="utf-8") as f:
        return f.read()


def broken_help_links(pages):
    for target in re.findall(r"help: '(.+)'", read(ROUTES)):
        name, _, anchor = target.partition("#")
        text = pages.get(f"docs/{name}.md")
        if text is None or (anchor and anchor not in anchors(text)):
            yield f"{ROUTES}: {target}: the manual has no such section"


def main():
    listed = subprocess.run(
        ["git", "ls-files", "-co", "--exclude-standard", "README.md", "docs"], cwd=ROOT, capture_output=True, text=True
    )
    pages = {path: read(path) for path in listed.stdout.split() if path.endswith(".md")}
    problems, linked = [], {"README.md"}
    for path, text in pages.items():
        for n, line in enumerate(text.split("\n"), 1):
            for target in LINK.findall(line):
                if re.match(r"[a-z]+:", target):
                    continue
                name, _, anchor = target.partition("#")
                other = os.path.normpath(os.path.join(os.path.dirname(path), name)) if name else path
                if not os.path.exists(os.path.join(ROOT, other)):
                    problems.append(f"{path}:{n}: {target}: there is no such file")
                elif anchor and anchor not in anchors(pages.get(other) or read(other)):
                    problems.append(f"{path}:{n}: {target}: there is no such heading")
                linked.add(other)
    problems += [f"{path}: no page links to it" for path in pages if path not in linked]
    problems += broken_help_links(pages)
    manual = "\n".join(pages.values())
    sections = re.findall(r"(?m)^\[+([a-z_]+)[\].]", read("config/belfry.toml"))
    problems += [f"docs: no page names a key of section {s}" for s in sorted(set(sections)) if f"`{s}." not in manual]
    print("\n".join(problems) or "docs: clean")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
