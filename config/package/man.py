#!/usr/bin/env python3
"""man.py [EMULATOR ...] PROGRAM: the manual page belfry(1), made from what the program says of its commands."""
import re
import subprocess
import sys


def words(text):
    return text.replace("\\", "\\\\").replace("-", "\\-").replace("\n.", "\n\\&.").replace("\n'", "\n\\&'")


def run(program, *arguments):
    return subprocess.run([*program, *arguments], capture_output=True, text=True, check=True).stdout


def usage(program, name):
    return run(program, name, "--help").split("\n", 1)[1].strip()  # the first line is the summary


def main(program):
    version = run(program, "version").split()[1]
    commands = re.findall(r"(?m)^  ([a-z][a-z-]+) {2,}(\S.*)$", run(program, "--help").split("Subcommands:")[1])
    page = [
        f'.TH BELFRY 1 "" "belfry {version}" "User commands"',
        ".SH NAME\nbelfry \\- self-hosted monitoring server for metrics, logs and traces",
        ".SH SYNOPSIS\n.B belfry\n[\\fICOMMAND\\fR] [\\fIOPTIONS\\fR]",
        ".SH DESCRIPTION\nWithout a command, the server starts. Most other commands connect to a running server, which they find by its data\n"
        "directory (\\fB\\-\\-data\\fR), or by \\fB\\-\\-url\\fR and \\fB\\-\\-key\\fR.",
        ".SH COMMANDS",
    ]
    for name, summary in commands:
        page.append(f".SS {words(name)}\n{words(summary)}.\n.PP\n.nf\n{words(usage(program, name))}\n.fi")
    page += [
        ".SH EXIT STATUS\n0: success. 1: failure or a negative result. 2: invalid usage.",
        ".SH FILES\n.TP\n/etc/belfry/belfry.toml\nThe service configuration. It lists every key with its default.\n"
        ".TP\n/var/lib/belfry\nThe data directory of the service.",
        ".SH ENVIRONMENT\n.TP\nBELFRY_URL, BELFRY_KEY\nThe server URL and its API key.\n"
        ".TP\nBELFRY_SECTION__KEY\nSets a configuration key, overriding the file.",
    ]
    print("\n".join(page))


if __name__ == "__main__":
    main(sys.argv[1:])
