"""Runs test programs concurrently, each in a process group of its own, and counts their results."""
import concurrent.futures
import os
import re
import signal
import subprocess
import tempfile
import time
import traceback
from dataclasses import dataclass, field

from harness import SKIP_STATUS, Skipped

# What `summary` prints
COUNTS = re.compile(r"^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?.*\n", re.M)
SKIP_LINE = re.compile(r"^SKIP +(.*)\n", re.M)


@dataclass
class Job:
    name: str
    command: list
    env: dict = field(default_factory=dict)
    timeout_s: float = 1800


@dataclass
class Done:
    name: str
    ok: bool
    output: str
    seconds: float
    skip_reason: str = ""  # a skipped job is also `ok`


def job_count(per_core):
    return int(os.environ.get("TEST_JOBS") or per_core * len(os.sched_getaffinity(0)))


def kill_group(pid):
    try:
        os.killpg(pid, signal.SIGKILL)
    except ProcessLookupError:
        pass


def run_one(job, running):
    began = time.monotonic()
    # a file, not a pipe: a server that a failed test leaves behind would keep a pipe open
    with tempfile.TemporaryFile() as output:
        process = subprocess.Popen(
            job.command,
            env={**os.environ, "PYTHONUNBUFFERED": "1", **job.env},
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=subprocess.STDOUT,
            process_group=0,
        )
        running.add(process.pid)
        note = ""
        try:
            if process.wait(job.timeout_s) < 0:
                note = f"killed by {signal.Signals(-process.returncode).name}\n"
        except subprocess.TimeoutExpired:
            note = f"timed out after {job.timeout_s} s\n"
        kill_group(process.pid)
        running.discard(process.pid)
        output.seek(0)
        text = output.read().decode(errors="replace") + note
    reasons = re.findall(r"skipped: (.+)", text) if process.wait() == SKIP_STATUS else []
    ok = process.returncode == 0 or bool(reasons)
    return Done(job.name, ok, text, time.monotonic() - began, reasons[-1] if reasons else "")


def run(jobs, count):
    """Starts the jobs in order, `count` at a time, and yields each result when it is there."""
    running = set()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    pool = concurrent.futures.ThreadPoolExecutor(count)
    try:
        for future in concurrent.futures.as_completed([pool.submit(run_one, job, running) for job in jobs]):
            yield future.result()
    finally:
        pool.shutdown(wait=False, cancel_futures=True)
        for pid in list(running):
            kill_group(pid)


def call(name, test):
    """Runs a function in this process."""
    began, ok, output, skip_reason = time.monotonic(), True, "", ""
    try:
        test()
    except Skipped as skipped:
        skip_reason = skipped.reason
    except Exception:
        ok, output = False, traceback.format_exc()
    return Done(name, ok, output, time.monotonic() - began, skip_reason)


def report(results):
    """Prints each result of `run` or `call` and then the summary. Returns the exit code."""
    passed, failed, skipped = 0, [], []
    for done in results:
        if done.skip_reason:
            skipped.append(f"{done.name}: {done.skip_reason}")
        elif done.ok:
            passed += 1
        else:
            failed.append(done.name)
        verdict = "skip" if done.skip_reason else "ok" if done.ok else "FAILED"
        print(f"{verdict:6} {done.name} ({done.seconds:.1f} s)\n{COUNTS.sub('', done.output)}", end="", flush=True)
    return summary(passed, failed, skipped)


def summary(passed, failed, skipped=()):
    """Prints the closing line and returns the exit code. A selection that matches no test is an error.

    `failed` holds names, and `skipped` holds "name: reason".
    """
    for line in skipped:
        print(f"SKIP   {line}")
    if failed:
        print("failed: " + " ".join(failed))
    print(closing_line(passed, len(failed), len(skipped)), flush=True)
    return 1 if failed or not (passed or skipped) else 0


def closing_line(passed, failed, skipped):
    return f"{passed} passed, {failed} failed" + (f", {skipped} skipped" if skipped else "")
