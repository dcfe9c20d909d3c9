"""A storm of alarms with root-cause analysis on and off: notification latency, write latency and the number of analyses."""
import argparse
import os
import statistics
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))
from alarms_test import DEFINITIONS, METHODS, call, put  # noqa: E402
from cluster_test import QUIET, wait  # noqa: E402
from harness import Server  # noqa: E402
from insights_test import send_shop  # noqa: E402
from notify_test import Hook  # noqa: E402

WAVES, WAVE_S = 20, 0.4  # later waves fire while the earlier ones are analyzed


def percentiles(name, seconds):
    cuts = statistics.quantiles(seconds, n=100)
    return {f"{name} p50 (ms)": cuts[49] * 1000, f"{name} p99 (ms)": cuts[98] * 1000}


def storm(server, hook, alarms, environments):
    fired, writes = {}, []
    for wave in range(WAVES):
        began, sample = time.monotonic(), [(int(time.time() * 1000), 9)]
        numbers = range(wave, alarms, WAVES)
        labels = [{"service": "web", "environment": f"env-{n % environments}", "queue": str(n)} for n in numbers]
        server.write([({"__name__": "depth", **one}, sample) for one in labels])
        fired.update({str(n): began for n in numbers})
        while (start := time.monotonic()) < began + WAVE_S:
            put(server, "probe", 1)
            writes.append(time.monotonic() - start)
            time.sleep(0.01)
    wait("all notifications", lambda: len(hook.seen) >= alarms)
    delays = [at - fired[body["metrics"][0]["dimensions"]["queue"]] for at, body in zip(hook.at, hook.bodies())]
    return {**percentiles("sample to webhook", delays), **percentiles("write", writes)}


def measure(analyzes, options):
    hook = Hook()
    with Server("--set", f"insights.analyze_alarms={str(analyzes).lower()}", env=QUIET) as server:
        for n in range(options.environments):
            send_shop(server, int(time.time()) - 60, f"env-{n}", is_faulty=True)
        receiver = call(server, "POST", METHODS, {"name": "hook", "type": "WEBHOOK", "address": hook.url}, 201)
        definition = {"name": "deep", "language": "monasca", "expression": "max(depth) > 5"}
        definition.update(match_by=["service", "environment", "queue"], alarm_actions=[receiver["id"]])
        call(server, "POST", DEFINITIONS, definition, 201)
        time.sleep(2)
        out = storm(server, hook, options.alarms, options.environments)
        wait("the analyses", lambda: server.counter("belfry_alarm_analysis_results_total") >= options.alarms * analyzes)
        out["analyses"] = server.counter("belfry_alarm_analysis_runs_total")
        out["analysis CPU (s)"] = server.counter("belfry_alarm_analysis_cpu_seconds_total")
    hook.stop()
    return out


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--alarms", type=int, default=1000)
    parser.add_argument("--environments", type=int, default=100, help="each has two services and 720 spans")
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    rounds = [(measure(False, options), measure(True, options)) for _ in range(options.rounds)]
    print(f"{'median of the rounds':28}{'off':>10}{'on':>10}")
    for name in rounds[0][0]:
        off, on = (statistics.median(one[name] for one in side) for side in zip(*rounds))
        print(f"{name:28}{off:10.2f}{on:10.2f}")


if __name__ == "__main__":
    main()
