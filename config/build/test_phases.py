"""Runs the phases of `make test` and prints the time of each. Its arguments are further goals to build in the background.

Most tests wait for timers, so the compiler runs beside them at idle priority."""
import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

Lane = tuple[str, ...]  # arguments of make, run in order
Stage = tuple[Lane, ...]  # run concurrently

# web-test comes first, because it rewrites web/dist, which the program embeds.
BUILD: Stage = (("web-test", "release"), ("test-inputs",))
# The load tests saturate the CPU and the drills run on an accelerated clock, so other tests would time out beside them.
SERVER_TESTS: tuple[Stage, ...] = (
    (("e2e E2E_LOAD=only",),),
    (("drills",),),
    (("e2e E2E_LOAD=skip",), ("browser-test",)),
)
UNIT_BUILD = "unit-build BUILD=release"
LAST: Stage = (("unit BUILD=release",), ("client-test",), ("package-test",))

ALREADY_BUILT = ("-o", "release", "-o", "test-deps")
IDLE_PRIORITY = ("nice", "-n", "19", "chrt", "--idle", "0")


@dataclass(frozen=True)
class Phase:
    goal: str
    is_ok: bool
    start_s: float
    wall_s: float
    cpu_s: float


def run_lane(lane: Lane, make: tuple[str, ...], began: float) -> list[Phase]:
    phases = []
    for goal in lane:
        start = time.monotonic()
        process = subprocess.Popen([*make, *goal.split()], stdin=subprocess.DEVNULL)
        _, status, usage = os.wait4(process.pid, 0)
        phases.append(
            Phase(goal, status == 0, start - began, time.monotonic() - start, usage.ru_utime + usage.ru_stime)
        )
    return phases


def run_stage(stage: Stage, make: tuple[str, ...], began: float) -> list[Phase]:
    with ThreadPoolExecutor(len(stage)) as pool:
        return [phase for lane in pool.map(lambda lane: run_lane(lane, make, began), stage) for phase in lane]


def minutes(seconds: float) -> str:
    return f"{int(seconds) // 60:3}:{int(seconds) % 60:02}"


def print_times(phases: list[Phase], wall_s: float) -> None:
    print(" start   wall    CPU  phase")
    for phase in sorted(phases, key=lambda phase: phase.start_s):
        times = " ".join(map(minutes, (phase.start_s, phase.wall_s, phase.cpu_s)))
        print(f"{times}  {phase.goal}{'' if phase.is_ok else ' (failed)'}")
    print(f"       {minutes(wall_s)} {minutes(sum(phase.cpu_s for phase in phases))}  total")


def main() -> int:
    began = time.monotonic()
    phases = run_stage(BUILD, ("make",), began)
    if all(phase.is_ok for phase in phases):
        make = ("make", *ALREADY_BUILT)
        with ThreadPoolExecutor(1) as pool:
            background = pool.submit(run_lane, (UNIT_BUILD, *sys.argv[1:]), (*IDLE_PRIORITY, *make), began)
            for stage in SERVER_TESTS:
                phases += run_stage(stage, make, began)
            phases += background.result()
        phases += run_stage(LAST, make, began)
    print_times(phases, time.monotonic() - began)
    return 0 if all(phase.is_ok for phase in phases) else 1


if __name__ == "__main__":
    sys.exit(main())
