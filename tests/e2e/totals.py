"""Adds up what every part of `make test` printed, as one line `N passed, N failed`, and `, N skipped` if any were."""
import glob
import os
import re
import sys

import parallel

passed = failed = skipped = 0
skips, failures = [], []  # repeated here, because a CI log may keep only its end
FAILURE = re.compile(r"^FAIL.*\n(?:(?!ok |skip |SKIP |FAIL|\d+ passed).*\n)*", re.M)
for path in sorted(glob.glob(os.path.join(sys.argv[1], "*.txt"))):
    with open(path, errors="replace") as f:
        text = f.read()
    skips += [f"SKIP   {line}" for line in parallel.SKIP_LINE.findall(text)]
    for failure in FAILURE.findall(text):
        name, *details = failure.splitlines()
        failures += [name, *details[-6:]]
    node = re.findall(r"^(?:#|ℹ) (pass|fail|skipped) (\d+)$", text, re.M)
    passed += sum(int(n) for kind, n in node if kind == "pass")
    failed += sum(int(n) for kind, n in node if kind == "fail")
    skipped += sum(int(n) for kind, n in node if kind == "skipped")
    if plain := parallel.COUNTS.findall(text):
        passed += int(plain[-1][0])
        failed += int(plain[-1][1])
        skipped += int(plain[-1][2] or 0)
for line in skips + failures:
    print(line[:400])
print(parallel.closing_line(passed, failed, skipped))
sys.exit(1 if failed or not passed else 0)
