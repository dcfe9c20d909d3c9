"""Adds up what every part of `make test` printed, as one line `N passed, N failed`."""
import glob
import os
import re
import sys

passed = failed = 0
FAILURE = re.compile(r"^FAIL.*\n(?:(?!ok |FAIL|\d+ passed).*\n)*", re.M)
for path in sorted(glob.glob(os.path.join(sys.argv[1], "*.txt"))):
    with open(path, errors="replace") as f:
        text = f.read()
    for failure in FAILURE.findall(text):  # repeated here, because a CI log may keep only its end
        name, *details = failure.splitlines()
        print("\n".join(line[:400] for line in [name, *details[-6:]]))
    node = re.findall(r"^(?:#|ℹ) (pass|fail) (\d+)$", text, re.M)
    passed += sum(int(n) for kind, n in node if kind == "pass")
    failed += sum(int(n) for kind, n in node if kind == "fail")
    plain = re.findall(r"^(\d+) passed, (\d+) failed", text, re.M)
    if plain:
        passed, failed = passed + int(plain[-1][0]), failed + int(plain[-1][1])
print(f"{passed} passed, {failed} failed")
sys.exit(1 if failed or not passed else 0)
