"""A minute of tests/torture, where a test may make network namespaces."""
import os
import subprocess
import sys

from harness import SKIP_STATUS, check, skip

RUN = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "torture", "run.py")
FAULTS = (
    "kill -9 the leader",
    "cut the leader off",
    "nobody hears the leader",
    "cut one link",
    "fill the leader's disk",
    "cut a file of a follower",
    "move leadership",
    "restart a node",
)


def test_nothing_is_lost_while_nodes_die_links_are_cut_and_disks_are_full():
    done = subprocess.run(
        [sys.executable, RUN, "--seconds", "60", "--seed", "1", *(f"--fault={name}" for name in FAULTS)],
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )
    if done.returncode == SKIP_STATUS:
        skip(done.stdout.splitlines()[-1].removeprefix("skipped: "))
    check(done.returncode == 0, done.stdout[-20_000:])
    for line in done.stdout.splitlines()[1:]:
        print("       " + line)
