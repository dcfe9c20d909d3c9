"""Runs test programs concurrently, each in a process group of its own."""
import concurrent.futures
import os
import signal
import subprocess
import tempfile
import time
from dataclasses import dataclass, field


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
    return Done(job.name, process.wait() == 0, text, time.monotonic() - began)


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


def summary(passed, failed):
    """Prints the closing line and returns the exit code. A selection that matches no test is an error."""
    if failed:
        print("failed: " + " ".join(failed))
    print(f"{passed} passed, {len(failed)} failed", flush=True)
    return 1 if failed or not passed else 0
