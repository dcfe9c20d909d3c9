"""A released route, flag or configuration key still exists, unless the upgrade notes of a later release name it.

`BELFRY_RELEASE=COMMIT python3 tests/e2e/run.py released_test` writes a release's lists to `tests/golden/releases`.
"""
import glob
import json
import os
import pathlib
import re
import subprocess

from harness import BINARY, Server, check

RELEASES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "golden", "releases")
CHANGELOG = pathlib.Path(__file__).resolve().parents[2] / "docs/reference/upgrading.md"


def run(*arguments):
    return subprocess.run([BINARY, *arguments], capture_output=True, text=True, check=True).stdout


def keys():
    section, found = "", []
    for line in run("check-config", "--defaults").splitlines():
        if m := re.match(r"\[+(\w+(?:\.\w+)*)\]+$", line.lstrip("#")):
            section = m[1]
        elif m := re.match(r"#?([a-z]\w*) = ", line):
            found.append(f"{section}.{m[1]}")
    return found


def flags():
    found, commands = [], re.findall(r"(?m)^  ([a-z][a-z-]+) {2,}\S", run("--help").split("Subcommands:")[1])
    for command in commands:
        text = run(command, "--help")
        nested = (
            re.findall(r"(?m)^  ([a-z][a-z-]+) {2,}\S", text.split("Subcommands:")[1]) if "Subcommands:" in text else []
        )
        for words in [[command], *([command, one] for one in nested)]:
            names = re.findall(r"(?m)^  (?:-\w,)?(--[a-z][a-z-]+)", run(*words, "--help"))
            found += [" ".join([*words, name]) for name in ["", *names]]
    return [one.strip() for one in found]


def routes():
    with Server() as s:
        rows = json.loads(s.request("GET", "/api/v1/belfry/routes", headers=s.admin())[1])["routes"]
    return [f"{row['method']} {row['path']} {row['access']}" for row in rows]


def later_notes(changelog, release, version):
    """The notes above those of `release`, whose heading has its version or, for releases without one, its commit."""
    notes = re.search(r"(?ms)^## Upgrade notes$.*?(?=^## |\Z)", changelog)[0]
    own = re.search("(?m)^### " + (re.escape(version) + r"\b" if version else f".*`{release}`"), notes)
    check(own or not version, f"the changelog has no heading for {version}")
    return notes[notes.index("\n### ") : own and own.start()]


def is_named(kind, row, notes):
    """Whether a code span is `METHOD /path`, `/path`, `belfry command --flag`, `belfry command` or `section.key`."""
    spans = {" ".join(span.split("=")[0].split()).removeprefix("belfry ") for span in re.findall(r"`([^`]+)`", notes)}
    words = row.split()
    if kind == "routes":
        return bool(spans & {" ".join(words[:2]), words[1]})
    return row in spans


def unannounced(kind, released, offered, notes):
    gone = set(released) - set(offered)
    # The flags of a removed command need no mention of their own.
    return sorted(
        row
        for row in gone
        if not is_named(kind, row, notes) and not (kind == "flags" and row.rpartition(" ")[0] in gone)
    )


def test_only_later_notes_announce_a_removal():
    changelog = """## Upgrade notes
`a.intro`
### 0.3.0
`a.new = false`, `a.longer_name`, `GET /new`, `belfry old`, `belfry get --new`, `belfry keys`
### 0.2.0
`a.earlier`
### 2027-01-02 (`c2c6d0fa`)
## Rollback
`a.rollback`
"""
    notes = later_notes(changelog, "359365b0", "0.2.0")
    for kind, named, unnamed in (
        ("keys", ["a.new"], ["a.earlier", "a.intro", "a.longer", "a.rollback"]),
        ("routes", ["GET /new read"], ["PUT /new admin"]),
        ("flags", ["old", "old --all", "get --new"], ["apply --new", "keys --json"]),
    ):
        found = unannounced(kind, [*named, *unnamed, "keys"], ["keys"], notes)
        check(found == unnamed, f"{kind}: {found}")
    for release in ("c2c6d0fa", "9f487ee"):
        found = unannounced("keys", ["a.earlier", "a.rollback"], [], later_notes(changelog, release, ""))
        check(found == ["a.rollback"], f"{release}: {found}")


def test_nothing_that_was_released_is_gone_unannounced():
    offered = {"keys": keys(), "flags": flags(), "routes": routes()}
    if name := os.environ.get("BELFRY_RELEASE"):
        os.makedirs(os.path.join(RELEASES, name), exist_ok=True)
        pathlib.Path(RELEASES, name, "version.txt").write_text(run("version").split()[1] + "\n")
        for kind, rows in offered.items():
            with open(os.path.join(RELEASES, name, kind + ".txt"), "w") as f:
                f.write("\n".join(sorted(rows)) + "\n")
    for kind, rows in offered.items():
        lists = glob.glob(os.path.join(RELEASES, "*", kind + ".txt"))
        check(lists and len(rows) > 50, f"{kind}: {len(lists)} lists, {len(rows)} rows today")
        for path in map(pathlib.Path, lists):
            version = path.with_name("version.txt")
            notes = later_notes(
                CHANGELOG.read_text(), path.parent.name, version.read_text().strip() if version.exists() else ""
            )
            gone = unannounced(kind, path.read_text().splitlines(), rows, notes)
            check(not gone, f"{path}: removed, but not named in the later notes of {CHANGELOG.name}: {gone}")
