"""Runs test programs concurrently, each in a process group of its own, and counts their results."""
import collections
import concurrent.futures
import os
import re
import signal
import subprocess
import tempfile
import threading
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
    cpu_s: float | None = None  # of the job and the children that it waited for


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
        timeout = threading.Timer(job.timeout_s, kill_group, [process.pid])
        timeout.start()
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        timeout.cancel()
        note = f"killed by {signal.Signals(-process.returncode).name}\n" if process.returncode < 0 else ""
        if note and time.monotonic() - began >= job.timeout_s:
            note = f"timed out after {job.timeout_s} s\n"
        kill_group(process.pid)
        running.discard(process.pid)
        output.seek(0)
        text = output.read().decode(errors="replace") + note
    reasons = re.findall(r"skipped: (.+)", text) if process.returncode == SKIP_STATUS else []
    ok = process.returncode == 0 or bool(reasons)
    seconds, cpu_s = time.monotonic() - began, usage.ru_utime + usage.ru_stime
    return Done(job.name, ok, text, seconds, reasons[-1] if reasons else "", cpu_s)


class CpuLoad:
    """The share of the CPU time that processes with normal priority used lately."""

    PERIOD_S = 0.5

    def __init__(self):
        self.ticks, self.read_at, self.share = self.read(), time.monotonic(), 1.0

    @staticmethod
    def read():
        with open("/proc/stat") as f:
            user, nice, system, idle, iowait, irq, softirq, steal = map(int, f.readline().split()[1:9])
        return user + system + iowait + irq + softirq + steal, nice + idle

    def has_room(self):
        """True at most once per period, so that the load of the last job shows before the next one starts."""
        if time.monotonic() - self.read_at < self.PERIOD_S:
            return False
        before, self.ticks, self.read_at = self.ticks, self.read(), time.monotonic()
        busy, spare = (now - then for now, then in zip(self.ticks, before))
        self.share = (self.share + busy / max(1, busy + spare)) / 2
        return self.share < 0.5


def run(jobs, count, count_max=0):
    """Starts the jobs in order and yields each result when it is there.

    `count` jobs run at a time, and up to `count_max` while half of the CPU is idle.
    """
    waiting, started, running, load = collections.deque(jobs), set(), set(), CpuLoad()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    pool = concurrent.futures.ThreadPoolExecutor(max(count, count_max))
    try:
        while waiting or started:
            while waiting and (len(started) < count or (load.has_room() and len(started) < count_max)):
                started.add(pool.submit(run_one, waiting.popleft(), running))
            ended, started = concurrent.futures.wait(started, CpuLoad.PERIOD_S, concurrent.futures.FIRST_COMPLETED)
            yield from (future.result() for future in ended)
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
        times = f"{done.seconds:.1f} s" + ("" if done.cpu_s is None else f", CPU {done.cpu_s:.1f} s")
        print(f"{verdict:6} {done.name} ({times})\n{COUNTS.sub('', done.output)}", end="", flush=True)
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
