"""Runs the *_client.py tests of `make client-test` concurrently, or only those named. Ends with `N passed, N failed`."""
import argparse
import os
import sys

import parallel

HERE = os.path.dirname(os.path.abspath(__file__))
DEBIAN_PYTHON = "/usr/bin/python3"  # the one that sees Debian's client libraries


def job(name, *arguments, python=sys.executable, **env):
    return parallel.Job(name, [python, os.path.join(HERE, f"{name}_client.py"), *arguments], env)


def main():
    p = argparse.ArgumentParser(description=__doc__)
    p.add_argument("names", nargs="*")
    p.add_argument("--seconds", default="20", help="how long Prometheus writes")
    a = p.parse_args()
    jobs = [
        job("kafka", python=DEBIAN_PYTHON),
        job("prometheus", "--seconds", a.seconds),
        job("scrape", "--seconds", "10", PYTHONPATH=os.path.abspath("build/peers/usr/lib/python3/dist-packages")),
        *map(job, ("traces", "logs", "ways_out", "monasca", "rules", "alertmanager", "identity", "otel", "mcp")),
        job("statsd", python=DEBIAN_PYTHON),
    ]
    passed, failed, skipped = 0, [], []
    for done in parallel.run([j for j in jobs if not a.names or j.name in a.names], parallel.job_count(per_core=1)):
        counts = (parallel.COUNTS.findall(done.output) or [(int(done.ok and not done.skip_reason), 0)])[-1]
        passed += int(counts[0])
        failed += [done.name] * max(int(counts[1]), not done.ok)
        skipped += [f"{done.name}_client.{line}" for line in parallel.SKIP_LINE.findall(done.output)]
        skipped += [f"{done.name}_client: {done.skip_reason}"] if done.skip_reason else []
        output = parallel.SKIP_LINE.sub("", parallel.COUNTS.sub("", done.output))
        verdict = "skip" if done.skip_reason else "ok" if done.ok else "FAILED"
        print(f"{output}{verdict:6} {done.name}_client ({done.seconds:.1f} s)", flush=True)
    return parallel.summary(passed, failed, skipped)


if __name__ == "__main__":
    sys.exit(main())
