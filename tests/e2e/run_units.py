"""Runs a doctest binary on all cores: run_units.py BINARY [DOCTEST FILTERS]. Ends with `N passed, N failed`."""
import re
import sys

import parallel

CASES_PER_JOB = 20
SLOW_S = 10
DURATION = re.compile(r"^(\d+\.\d+) s: (.*)\n", re.M)
FAILURES = re.compile(r"^\[doctest\] test cases:.*\|\s*(\d+) failed", re.M)
DECORATION = re.compile(r"^(\[doctest\] .*\n|=+\n\S+:\d+:\nTEST CASE: .*\n\n(?=\d+\.\d+ s: )|=+\n)", re.M)


def main():
    command = sys.argv[1:]
    (counted,) = parallel.run([parallel.Job("count", [*command, "--count"])], 1)
    if not counted.ok:
        sys.exit(counted.output)
    total = int(re.search(r"current filters: (\d+)", counted.output)[1])
    ranges = [(first, min(first + CASES_PER_JOB - 1, total)) for first in range(1, total + 1, CASES_PER_JOB)]
    jobs = [parallel.Job(f"cases-{a}-{b}", [*command, "--duration", f"--first={a}", f"--last={b}"]) for a, b in ranges]
    passed, failed = 0, []
    for done in parallel.run(jobs, parallel.job_count(per_core=1)):
        finished, failures = DURATION.findall(done.output), FAILURES.search(done.output)
        failure_count = int(failures[1]) if failures else 0
        passed += max(0, len(finished) - failure_count)
        for seconds, name in finished:
            if float(seconds) >= SLOW_S:
                print(f"slow   {name} ({float(seconds):.0f} s)", flush=True)
        if not done.ok:  # a sanitizer fails the process, not a test case
            failed += [done.name] * max(1, failure_count)
            print(f"FAILED {done.name}\n{DURATION.sub('', DECORATION.sub('', done.output))}", flush=True)
    if not failed and passed != total:
        failed.append(f"only-{passed}-of-{total}-cases-ran")
    return parallel.summary(passed, failed)


if __name__ == "__main__":
    sys.exit(main())
