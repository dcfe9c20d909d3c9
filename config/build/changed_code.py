"""Prints the unit test folders, or the fuzzers, of the C++ code that has changed since a commit."""
import argparse
import re
import subprocess
from pathlib import Path


def changed_files(base: str) -> list[Path]:
    commands = (["git", "diff", "--name-only", base], ["git", "ls-files", "--others", "--exclude-standard"])
    return [Path(name) for command in commands for name in subprocess.check_output(command, text=True).splitlines()]


def test_folders(changed: list[Path]) -> list[str]:
    """tests/store belongs to src/store, and tests/cluster_links to src/cluster/links."""
    folders = {path.parts[1] for path in Path("tests").glob("*/**/*_test.cpp")}
    inner = ["_".join(path.parts[1:]) for path in changed if path.parts[0] in ("src", "tests")]
    return sorted(folder for folder in folders if any(path.startswith(folder + "_") for path in inner))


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
    parser.add_argument("what", choices=("folders", "fuzzers"))
    parser.add_argument("since", metavar="COMMIT")
    args = parser.parse_args()
    changed = [path for path in changed_files(args.since) if path.suffix in (".h", ".cpp")]
    print(",".join(test_folders(changed)) if args.what == "folders" else " ".join(fuzzers(changed)))


if __name__ == "__main__":
    main()
