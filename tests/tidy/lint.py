"""Runs clang-tidy on C++ files, grouped into unity units. A file that passed is skipped until it, a header that it includes
directly, or the linter's settings change: python3 tests/tidy/lint.py [--jobs N] FILE... -- COMPILER FLAGS"""
import concurrent.futures
import hashlib
import os
import re
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "config" / "build"))
import units  # noqa: E402

LINTER = "clang-tidy-22"
# constants such as 30 * 60'000 are meant as they stand, and a unity unit includes .cpp files
WITHOUT = "-bugprone-implicit-widening-of-multiplication-result,-bugprone-suspicious-include"
UNITS = Path("build/lint")
UNIT_LINES = 7000
PASSED = os.path.join(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"), "belfry-lint")


def read(path):
    with open(path, "rb") as f:
        return f.read()


def headers(path):
    """Our own headers that a file includes itself."""
    found = []
    for name in re.findall(rb'(?m)^#include "([^"]+)"', read(path)):
        for room in ("src", "tests"):
            header = os.path.join(room, name.decode())
            if os.path.exists(header):
                found.append(header)
                break
    return found


def key_of(path, settings):
    out = hashlib.sha256(settings)
    for one in [path, *headers(path)]:
        out.update(one.encode() + b"\0" + read(one))
    return out.hexdigest()


def mark_of(path, settings):
    return Path(PASSED, key_of(path, settings))


def unused_using_declarations(path):
    """clang-tidy applies misc-unused-using-decls only to the main file, which in a unity unit has nothing but includes."""
    text = read(path).decode()
    for found in re.finditer(r"^using [\w:]+::(\w+);", text, re.M):
        if len(re.findall(rf"\b{found[1]}\b", text)) == 1:
            yield f"{path}: unused using-declaration: {found[1]}"


def lint(name, unit, flags, settings):
    if unused := [finding for source in unit.sources for finding in unused_using_declarations(source.path)]:
        return "\n".join(unused)
    marks = [mark_of(source.path, settings) for source in unit.sources]
    path = UNITS / f"{name}.cpp"
    units.write_if_changed(path, unit.text())
    done = subprocess.run(
        [LINTER, "--quiet", r"--header-filter=\.cpp$", f"--checks={WITHOUT}", path, "--", *flags],
        capture_output=True,
        text=True,
    )
    if done.returncode == 0:
        for mark in marks:
            mark.touch()
        return ""
    errors = [line for line in done.stderr.splitlines() if "generated" not in line]
    return done.stdout + "\n".join(errors) or f"{path}: {LINTER} ended with {done.returncode}"


def main():
    split = sys.argv.index("--")
    files, flags = sys.argv[1:split], sys.argv[split + 1 :]
    jobs = os.cpu_count()
    if files[:1] == ["--jobs"]:
        jobs, files = int(files[1]), files[2:]
    os.makedirs(PASSED, exist_ok=True)
    version = subprocess.run([LINTER, "--version"], capture_output=True, check=True).stdout
    settings = read(".clang-tidy") + version + " ".join([WITHOUT, *flags]).encode()
    UNITS.mkdir(parents=True, exist_ok=True)
    changed = [path for path in files if not mark_of(path, settings).exists()]
    planned = {}
    for root in ("src", "tests"):
        sources = units.load([path for path in changed if path.startswith(root)], UNITS.parent, f"lint-{root}")
        planned.update({f"{root}-{name}": unit for name, unit in units.plan(sources, UNIT_LINES).items()})
    failed = 0
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        for text in pool.map(lambda item: lint(*item, flags, settings), planned.items()):
            if text:
                failed += 1
                print(text, flush=True)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
