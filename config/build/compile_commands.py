"""Writes a compilation database with one entry per source file: compile_commands.py OUTPUT COMPILER FLAGS..."""
import json
import sys
from pathlib import Path

from units import write_if_changed


def main() -> None:
    output, *command = sys.argv[1:]
    files = [Path("main.cpp"), *sorted(Path("src").rglob("*.cpp")), *sorted(Path("tests").rglob("*.cpp"))]
    entries = [{"directory": str(Path.cwd()), "file": str(f), "arguments": [*command, "-c", str(f)]} for f in files]
    write_if_changed(Path(output), "[\n" + ",\n".join(map(json.dumps, entries)) + "\n]\n")


if __name__ == "__main__":
    main()
