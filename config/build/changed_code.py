"""Prints the unit test folders, or the fuzzers, of the C++ code that has changed since a commit."""
import argparse
import re
import subprocess
from pathlib import Path

# Code that starts threads, or guards what they share
THREAD_PRIMITIVE = (
    "std::(j?thread|async|atomic|[a-z_]*mutex|[a-z]+_lock|lock_guard|condition_variable|call_once|latch|barrier)"
    "|thread_local|pthread_|uv_async_|BoundedQueue|EventFlag|Periodic"
)


def changed_files(base: str) -> list[Path]:
    commands = (["git", "diff", "--name-only", base], ["git", "ls-files", "--others", "--exclude-standard"])
    return [Path(name) for command in commands for name in subprocess.check_output(command, text=True).splitlines()]


def test_folders(changed: list[Path]) -> list[str]:
    """tests/store belongs to src/store, and tests/cluster_links to src/cluster/links."""
    folders = {path.parts[1] for path in Path("tests").glob("*/**/*_test.cpp")}
    inner = ["_".join(path.parts[1:]) for path in changed if path.parts[0] in ("src", "tests")]
    return sorted(folder for folder in folders if any(path.startswith(folder + "_") for path in inner))


def using_threads(changed: list[Path], base: str) -> list[Path]:
    """Before or after the change. A header and its source file count as one, because the header declares the mutex."""
    found: set[Path] = set()
    for version in ("--untracked", base):
        command = ["git", "grep", "-lE", "-e", THREAD_PRIMITIVE, version, "--", "*.h", "*.cpp"]
        grep = subprocess.run(command, stdout=subprocess.PIPE, text=True)
        if grep.returncode != 1:  # no match
            grep.check_returncode()
        found |= {Path(name.removeprefix(f"{base}:")).with_suffix("") for name in grep.stdout.splitlines()}
    return [path for path in changed if path.with_suffix("") in found]


def fuzzers(changed: list[Path]) -> list[str]:
    """Those that changed themselves, or that include a header from a directory with a change."""
    directories = {path.parent for path in changed}
    names = []
    for source in sorted(Path("tests/fuzz").glob("*_fuzz.cpp")):
        headers = re.findall(r'^#include "(.+)"', source.read_text(), re.M)
        if source in changed or any(Path("src", header).parent in directories for header in headers):
            names.append(source.name.removesuffix("_fuzz.cpp"))
    return names


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("what", choices=("folders", "threaded-folders", "fuzzers"))
    parser.add_argument("since", metavar="COMMIT")
    args = parser.parse_args()
    changed = [path for path in changed_files(args.since) if path.suffix in (".h", ".cpp")]
    if args.what == "threaded-folders":
        changed = using_threads(changed, args.since)
    print(" ".join(fuzzers(changed)) if args.what == "fuzzers" else ",".join(test_folders(changed)))


if __name__ == "__main__":
    main()
