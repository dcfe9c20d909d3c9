"""Runs the test suites that `make test` leaves out: all of them, or those that a change affects, within a time budget.

Ends with `N passed, N failed, N skipped`, counting suites. An affected suite that does not fit the budget is skipped,
also if it turns out not to."""
import argparse
import math
import os
import signal
import subprocess
import sys
import time
from dataclasses import dataclass

MARGIN_MINUTES = 2  # of the budget, for rounding and for what follows the suites
TOOLCHAIN = tuple(
    f"config/build/{name}" for name in "target.mk dependencies.mk toolchain.sh third_party.mk patches/ build.mk".split()
)


@dataclass(frozen=True)
class Suite:
    goal: str  # the arguments of make
    minutes: int  # estimated for two 2 GHz cores, after `make test`
    paths: tuple[str, ...]  # prefixes


def folders(names: str) -> tuple[str, ...]:
    return tuple(f"{root}/{name}" for name in names.split() for root in ("src", "tests"))


# In order of priority
SUITES = (
    Suite("test-image BELFRY=build/release/belfry", 6, ("config/package/", "tests/e2e/container_")),
    Suite(
        "test-systemd",
        5,
        ("config/package/", "src/app/serv", "src/ingest/journald/", "src/fleet/install_text", "tests/release/systemd"),
    ),
    Suite("test-s3 BUILD=release", 10, (*folders("s3/"), "tests/e2e/s3_")),
    Suite("test-shards", 35, (*folders("shard/ kafka/client/"), "tests/e2e/shards_")),
    Suite(
        "test-kubernetes", 20, ("config/helm/", *folders("ingest/kubernetes/ app/operator/"), "tests/e2e/kubernetes_")
    ),
    Suite("runbook-test", 25, (*folders("catalog/ cluster/ datapath/ raft/"), "tests/e2e/cluster_")),
    Suite("tsan-unit tsan-load", 45, ("src/",)),
    Suite("check", 40, ("src/",)),
    Suite("fuzz S=10", 30, (*folders("codec/ ingest/ capture/protocol/ query/"), "tests/fuzz/")),
    Suite("clients", 45, (*folders("kafka/ notify/ ingest/ api/"), "tests/clients/")),
    Suite("test-source-archive", 30, ("config/package/source_archive.mk", "tests/release/source_archive", *TOOLCHAIN)),
    Suite("packaged-e2e", 30, ("config/package/", *TOOLCHAIN)),
    Suite("test-arm64", 70, ("config/package/", "tests/release/", *TOOLCHAIN)),
    Suite("test-distributions", 120, ("config/build/clients.mk", "tests/release/", *TOOLCHAIN)),
)


def affected(base: str) -> list[Suite]:
    changed = subprocess.check_output(["git", "diff", "--name-only", base], text=True).splitlines()
    return [suite for suite in SUITES if any(path.startswith(suite.paths) for path in changed)]


def run_until(suite: Suite, deadline: float) -> int | None:
    """The exit status of make, or None if the suite was stopped at the deadline."""
    with subprocess.Popen(["make", *suite.goal.split()], stdout=sys.stderr, start_new_session=True) as make:
        try:
            return make.wait(None if math.isinf(deadline) else deadline - time.monotonic())
        except subprocess.TimeoutExpired:
            return None
        finally:
            if make.poll() is None:
                os.killpg(make.pid, signal.SIGKILL)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--since", metavar="COMMIT", help="only the suites that the changes since COMMIT affect")
    parser.add_argument("--minutes", type=float, default=float("inf"), help="the time budget")
    args = parser.parse_args()
    deadline = time.monotonic() + 60 * (args.minutes - MARGIN_MINUTES)
    passed = failed = skipped = 0
    for suite in affected(args.since) if args.since else SUITES:
        if time.monotonic() + 60 * suite.minutes > deadline:
            skipped += 1
            print(f"SKIP   make {suite.goal}: needs about {suite.minutes} minutes, more than the budget has left")
        elif (status := run_until(suite, deadline)) is None:
            skipped += 1
            print(f"SKIP   make {suite.goal}: stopped at the end of the budget")
        elif status == 0:
            passed += 1
            print(f"ok     make {suite.goal}")
        else:
            failed += 1
            print(f"FAILED make {suite.goal}")
        sys.stdout.flush()
    print(f"{passed} passed, {failed} failed, {skipped} skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
