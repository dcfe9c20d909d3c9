"""Back-tests the default anomaly alarm on the real series of the Numenta Anomaly Benchmark (github.com/numenta/NAB), beside the
rule "outside last week's range".

An alarm that starts inside a labelled window finds that anomaly; any other is false. As in NAB, the first 15% of a series (at most
750 samples) is not scored. In the order of their paths, the series alternate between a tuning and a held-out half.
"""
import argparse
import bisect
import calendar
import collections
import csv
import json
import os
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))
from alarms_test import call  # noqa: E402
from harness import Server, check  # noqa: E402

WEEK_MS = 7 * 86_400_000
HALVES = {"tuning": slice(0, None, 2), "held-out": slice(1, None, 2)}
Series = collections.namedtuple("Series", "path times values windows scored_from")


def parse_ms(text):
    return calendar.timegm(time.strptime(text[:19], "%Y-%m-%d %H:%M:%S")) * 1000


def load(directory, half):
    """Yields the series, moved to the recent past by whole weeks."""
    with open(os.path.join(directory, "labels", "combined_windows.json")) as f:
        labels = json.load(f)
    for path in sorted(path for path in labels if path.startswith("real"))[HALVES[half]]:
        with open(os.path.join(directory, "data", path)) as f:
            samples = sorted({parse_ms(row["timestamp"]): float(row["value"]) for row in csv.DictReader(f)}.items())
        shift = (int(time.time() * 1000) - samples[-1][0]) // WEEK_MS * WEEK_MS
        times = [ms + shift for ms, _ in samples]
        windows = [(parse_ms(start) + shift, parse_ms(end) + shift) for start, end in labels[path]]
        yield Series(path, times, [value for _, value in samples], windows, times[min(750, len(times) * 15 // 100)])


def trivial_alarms(series, margin):
    was_outside = False
    for i, (ms, value) in enumerate(zip(series.times, series.values)):
        week = series.values[bisect.bisect_left(series.times, ms - WEEK_MS) : i]
        low, high = min(week, default=value), max(week, default=value)
        is_outside = max(low - value, value - high) > margin * (high - low)
        if is_outside and not was_outside:
            yield ms
        was_outside = is_outside


def detector_alarms(server, series, sensitivity):
    monitor = {"query": f'nab{{path="{series.path}"}}', "sensitivity": sensitivity}
    was_firing = False
    for start in range(series.times[0], series.times[-1], 4 * WEEK_MS):
        body = {"monitor": monitor, "from_ms": start, "to_ms": min(start + 4 * WEEK_MS - 1, series.times[-1])}
        for result in call(server, "POST", "/api/v1/belfry/anomaly-monitors/preview", body)["series"]:
            for ms, level in zip(result["times_ms"], result["levels"]):
                if level == "STRONG" and not was_firing:
                    yield ms
                was_firing = level == "STRONG"


def score(series, alarms):
    alarms = [ms for ms in alarms if ms >= series.scored_from]
    return collections.Counter(
        labelled=len(series.windows),
        found=sum(any(start <= ms <= end for ms in alarms) for start, end in series.windows),
        false=sum(not any(start <= ms <= end for start, end in series.windows) for ms in alarms),
        weeks=(series.times[-1] - series.scored_from) / WEEK_MS,
    )


def summary(scores):
    total = sum(scores, collections.Counter())
    rates = [one["false"] / one["weeks"] for one in scores]
    return (
        f"found {total['found']} of {total['labelled']}; {total['false'] / total['weeks']:.2f} false alarms per series "
        f"and week, more than one in {sum(rate > 1 for rate in rates)} of {len(rates)} series"
    )


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", help="a checkout of NAB")
    parser.add_argument("--half", choices=HALVES, default="tuning")
    args = parser.parse_args()
    scores = collections.defaultdict(list)
    with Server("--set", "server.retention=400d") as server:
        for series in load(args.directory, args.half):
            labels = {"__name__": "nab", "path": series.path}
            status, body = server.write([(labels, list(zip(series.times, series.values)))])
            check(status == 204, f"{series.path}: HTTP {status} {body}")
            for margin in (0, 0.1):
                scores[f"outside last week's range + {margin:.0%}"].append(
                    score(series, trivial_alarms(series, margin))
                )
            for sensitivity in ("low", "medium", "high"):
                scores[f"{sensitivity} sensitivity"].append(score(series, detector_alarms(server, series, sensitivity)))
    for name, results in scores.items():
        print(f"{name}: {summary(results)}")


if __name__ == "__main__":
    main()
