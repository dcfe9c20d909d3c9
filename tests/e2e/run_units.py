"""Runs a doctest binary on all cores: run_units.py BINARY [DOCTEST FILTERS]. Ends with `N passed, N failed`."""
import pathlib
import re
import sys
import tempfile

import parallel

CASES_PER_JOB = 20
SLOW_S = 10
DURATION = re.compile(r"^(\d+\.\d+) s: (.*)\n", re.M)
FAILURES = re.compile(r"^\[doctest\] test cases:.*\|\s*(\d+) failed", re.M)
DECORATION = re.compile(r"^(\[doctest\] .*\n|=+\n\S+:\d+:\nTEST CASE: .*\n\n(?=\d+\.\d+ s: )|=+\n)", re.M)
SKIP_MESSAGE = re.compile(r"MESSAGE: skipped: (.*)")


def skipped_cases(report):
    """A case skips itself with MESSAGE("skipped: reason"). Its duration follows its messages in the report."""
    start = 0
    for duration in DURATION.finditer(report):
        messages, start = report[start : duration.start()], duration.end()
        if (found := SKIP_MESSAGE.search(messages)) and "ERROR: " not in messages:
            yield f"{duration[2]}: {found[1]}"


def main():
    command = sys.argv[1:]
    (counted,) = parallel.run([parallel.Job("count", [*command, "--count"])], 1)
    if not counted.ok:
        sys.exit(counted.output)
    total = int(re.search(r"current filters: (\d+)", counted.output)[1])
    passed, failed, skipped = 0, [], []
    # doctest reports to a file, because log lines on stderr would land in the middle of its lines
    with tempfile.TemporaryDirectory(prefix="belfry-units-") as reports:
        jobs = []
        for first in range(1, total + 1, CASES_PER_JOB):
            name = f"cases-{first}-{min(first + CASES_PER_JOB - 1, total)}"
            shard = [f"--first={first}", f"--last={first + CASES_PER_JOB - 1}", f"--out={reports}/{name}"]
            jobs.append(parallel.Job(name, [*command, "--duration", *shard]))
        for done in parallel.run(jobs, parallel.job_count(per_core=1)):
            path = pathlib.Path(reports, done.name)
            report = path.read_text(errors="replace") if path.exists() else ""
            failures = FAILURES.findall(report)
            first, last = map(int, done.name.split("-")[1:])
            if failures:  # a crash leaves no summary
                skips = list(skipped_cases(report))
                skipped += skips
                passed += last - first + 1 - int(failures[-1]) - len(skips)
            for seconds, name in DURATION.findall(report):
                if float(seconds) >= SLOW_S:
                    print(f"slow   {name} ({float(seconds):.0f} s)", flush=True)
            if not done.ok or not failures:  # a sanitizer fails the process, not a test case
                failed += [done.name] * max([1, *map(int, failures)])
                print(f"FAILED {done.name}\n{done.output}{DURATION.sub('', DECORATION.sub('', report))}", flush=True)
    return parallel.summary(passed, failed, skipped)


if __name__ == "__main__":
    sys.exit(main())
