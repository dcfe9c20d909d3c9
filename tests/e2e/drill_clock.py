"""The accelerated clock of the drills. It skips ahead only while the processes are idle, so a busy machine slows it down."""
import mmap
import os
import subprocess
import threading
import time

STEP_REAL_S = 0.01
SKIPPED, RATE, SKEWS = range(3)


def is_busy(thread):
    try:
        descriptor = os.open(thread + "/stat", os.O_RDONLY)
        try:
            return os.read(descriptor, 64).rpartition(b") ")[2][:1] in (b"R", b"D")
        finally:
            os.close(descriptor)
    except OSError:
        return False


def wait_until_idle(pids):
    """Includes this process, whose other threads are the mock servers."""
    own = str(threading.get_native_id())
    threads = [
        f"/proc/{pid}/task/{tid}"
        for pid in (*pids, os.getpid())
        for tid in os.listdir(f"/proc/{pid}/task")
        if tid != own
    ]
    deadline = time.monotonic() + 2
    while (threads := list(filter(is_busy, threads))) and time.monotonic() < deadline:
        time.sleep(0.002)


def preload_library(name, directory):
    source = os.path.join(os.path.dirname(os.path.abspath(__file__)), name + ".c")
    subprocess.run(["cc", "-O1", "-shared", "-fPIC", "-o", f"{directory}/{name}.so", source], check=True)
    return f"{directory}/{name}.so"


class DrillClock:
    def __init__(self, directory, step_s):
        self.path, self.step_s, self.slots = directory + "/clock", step_s, {}
        self.library = preload_library("drill_clock", directory)
        with open(self.path, "w+b") as file:
            file.truncate(4096)
            self.shared = memoryview(mmap.mmap(file.fileno(), 4096)).cast("q")
        self.shared[RATE] = round(step_s / STEP_REAL_S) + 1

    def environment(self, host):
        slot = self.slots.setdefault(host, len(self.slots))
        return {"LD_PRELOAD": self.library, "DRILL_CLOCK": self.path, "DRILL_CLOCK_SLOT": str(slot)}

    def elapsed(self):
        return time.monotonic() + self.shared[SKIPPED] / 1e9

    def now(self):
        """The wall time of the first host."""
        return time.time() + (self.shared[SKIPPED] + self.shared[SKEWS]) / 1e9

    def skip(self, seconds):
        self.shared[SKIPPED] += int(seconds * 1e9)

    def shift_wall(self, host, seconds):
        self.shared[SKEWS + self.slots.setdefault(host, len(self.slots))] += int(seconds * 1e9)

    def step(self, pids):
        wait_until_idle(pids)
        self.skip(self.step_s)
        time.sleep(STEP_REAL_S)
