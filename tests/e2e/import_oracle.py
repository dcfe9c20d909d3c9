"""Imports a real Prometheus and compares query results; VictoriaMetrics then reads Belfry's export. Run by `make import-oracle`."""
import json
import math
import random
import ssl
import subprocess
import tempfile
import urllib.request
from pathlib import Path
from typing import Any

from harness import (
    STALE,
    WRITE_HEADERS,
    Server,
    check,
    double_field,
    encode_labels,
    encode_series,
    field,
    int_field,
    snappy,
    until,
)
from history_test import HOUR_MS, NOW_MS, QUIET, belfry, faults, proxy, url
from ports import free_port
from prometheus_client import wait_for
from ways_out_client import Prometheus

STEP_MS, STEPS, NEW_COUNTER_STEP = 30_000, 720, 100
BEGIN_MS = NOW_MS - STEPS * STEP_MS - 600_000
CONFIG = "global:\n  external_labels: {cluster: prod.eu, replica: a}\n"
FLAGS = (
    "--web.enable-remote-write-receiver",
    "--enable-feature=native-histograms",
    "--storage.remote.read-sample-limit=10",
    "--storage.remote.read-max-bytes-in-frame=300",
)
PASSWORD_HASH = "$2b$04$JY9neHENfn4S0h0rC5UaBOrTcN6eq8lJG4cuTnFQyCiExJHOwJlny"  # bcrypt of "p@ss"

OVER_TIME = "avg min max sum count last present stddev stdvar".split()
RANGE_FUNCTIONS = "rate irate increase delta idelta deriv changes resets".split() + [
    f"{f}_over_time" for f in OVER_TIME
]
QUERIES = [
    *(f"{f}({series})" for f in RANGE_FUNCTIONS for series in ("requests_total[7m]", "duration_bucket[1h]")),
    *(f"{f}_over_time(memory_bytes[1h])" for f in OVER_TIME),
    *(
        f"{f} {rest}"
        for f in "sum avg min max count group stddev stdvar".split()
        for rest in ("(memory_bytes)", "by (cluster) (rate(requests_total[5m]))")
    ),
    *(f"{f}(temperature)" for f in "abs ceil floor round sqrt exp ln log2 sgn sin timestamp".split()),
    *(f"requests_total {op} on (instance) group_left temperature" for op in ("+", "-", "*", "/", "%", ">", "<= bool")),
    *(f"requests_total {op} on (instance) (temperature > 0)" for op in ("and", "or", "unless")),
    *(f"histogram_{f}({h})" for f in ("count", "sum") for h in ("latency", "sum(latency)", "weights")),
    *(f"histogram_quantile({q}, rate(duration_bucket[10m]))" for q in (0.1, 0.5, 0.99)),
    *"latency weights sum(latency) count(latency) special memory_bytes requests_total temperature".split(),
    "histogram_fraction(0, 2, latency)",
    "count_over_time(latency[1h])",
    "count_over_time(special[1h])",
    'requests_total{cluster="prod.eu"}',
    'requests_total{cluster=""}',
    'requests_total{cluster!~"prod.*",replica=""}',
    'count by (__name__) ({__name__=~".+"})',
    'absent(memory_bytes{pod="web-3"})',
    'absent_over_time(memory_bytes{pod="web-3"}[20m])',
    "sum(memory_bytes offset 1h)",
    f"memory_bytes @ {(BEGIN_MS + HOUR_MS) // 1000}",
    "topk(2, temperature)",
    "bottomk(1, temperature)",
    "quantile(0.9, temperature)",
    "quantile_over_time(0.9, temperature[30m])",
    "predict_linear(temperature[1h], 600)",
    "max_over_time(sum(memory_bytes)[1h:1m])",
    'label_replace(memory_bytes, "n", "$1", "pod", "web-(.*)")',
    'count_values("sign", sgn(temperature))',
    "clamp(temperature, -5, 5)",
]


def scrape(step: int, rng: random.Random) -> bytes:
    """Has jitter, counter resets, pod churn, and series that store an external label themselves."""
    ms = BEGIN_MS + step * STEP_MS + rng.randrange(1, 400)
    rows = [("memory_bytes", {"pod": f"web-{step // 15}"}, rng.randrange(10**6))]
    if step and step % 15 == 0:
        rows.append(("memory_bytes", {"pod": f"web-{step // 15 - 1}"}, STALE))
    rows.append(("special", {"text": 'ü "\n'}, rng.choice([math.nan, math.inf, -math.inf, 1e-300, STALE])))
    if step >= NEW_COUNTER_STEP:
        rows.append(("new_total", {}, step - NEW_COUNTER_STEP + 0.9))
    for i in range(4):
        instance = {"instance": f"h{i}"}
        rows.append(("temperature", instance, rng.uniform(-20, 20)))
        for k, cluster in enumerate(({}, {"cluster": "prod.eu"}, {"cluster": "dev"})):
            rows.append(("requests_total", {**instance, **cluster}, 10**4 + step % (100 + i) * (k + 1.5)))
        rows.append(("duration_bucket", {"le": ("0.1", "0.5", "2.5", "+Inf")[i]}, 10**4 + step * (i + 1) ** 2))
        age = step % (150 + 20 * i)
        if age <= 130:
            buckets = [(age + 1) * (b + i + 1) for b in range(3 + age // 50)]
            rows.append(("latency", instance, (age * 1.7, buckets) if age < 130 else (STALE, [])))
    weight = step + 0.25  # a float histogram with one negative bucket
    histogram = (
        double_field(2, weight)
        + double_field(3, -weight)
        + field(8, int_field(2, 1))
        + double_field(10, weight)
        + int_field(15, ms)
    )
    out = field(1, encode_labels({"__name__": "weights"}) + field(4, histogram))
    return out + b"".join(encode_series({"__name__": name, **labels}, [(ms, value)]) for name, labels, value in rows)


def equal(a: Any, b: Any) -> bool:
    if isinstance(a, dict):
        return a.keys() == b.keys() and all(equal(a[key], b[key]) for key in a)
    if isinstance(a, list):
        return len(a) == len(b) and all(map(equal, a, b))
    return a == b or (isinstance(a, str) and math.isclose(float(a), float(b), rel_tol=1e-9))


def by_series(result: list[dict]) -> dict[str, dict]:
    return {json.dumps(row.pop("metric"), sort_keys=True): row for row in result}


def compare_queries(prometheus: Prometheus, server: Server) -> None:
    raw = {"query": '{__name__=~".+"}[1d]', "time": NOW_MS / 1000}
    check(
        equal(by_series(prometheus.query("query", **raw)), by_series(server.api("query", **raw)["result"])),
        "the raw samples differ",
    )
    # No step falls on a sample, because ranges include their start only in Prometheus 2.
    grid = {"start": BEGIN_MS / 1000 + 0.5, "end": NOW_MS / 1000, "step": 67}
    different = []
    for query in QUERIES:
        want = by_series(prometheus.query("query_range", query=query, **grid))
        if not want or not equal(want, by_series(server.api("query_range", query=query, **grid)["result"])):
            different.append(query)
    print(f"{len(QUERIES) - len(different)} of {len(QUERIES)} range queries have equal, non-empty results")
    check(not different, different)


def check_engine_differences(prometheus: Prometheus, server: Server) -> None:
    """Belfry follows Prometheus 3. From equal samples, version 2.42 computes these results differently."""
    at_s = (BEGIN_MS + (NEW_COUNTER_STEP + 3) * STEP_MS) / 1000 + 0.5

    def both(query: str) -> list[dict]:
        return [prometheus.query("query", query=query, time=at_s)[0], server.query(query, at_s)[0]]

    old, new = both('last_over_time(latency{instance="h0"}[1h])')
    check(old["value"][1] == "0" and new["histogram"] == both('latency{instance="h0"}')[1]["histogram"], (old, new))

    # A counter that starts inside the range: version 2 extrapolates to its zero point, and version 3 half an interval at most.
    (first_s, first), *_, (last_s, last) = samples = both("new_total[7m]")[0]["values"]
    slope = (float(last) - float(first)) / (last_s - first_s)
    extrapolated_s = (float(first) / slope, (last_s - first_s) / (len(samples) - 1) / 2)
    for result, extra_s in zip(both("increase(new_total[7m])"), extrapolated_s):
        check(math.isclose(float(result["value"][1]), slope * (extra_s + at_s - first_s), rel_tol=1e-6), result)


def check_selection(prometheus: Prometheus, work: str) -> None:
    with Server(env=QUIET) as server:
        first, last = BEGIN_MS // 1000 + 1000, BEGIN_MS // 1000 + 9000
        selectors = ('requests_total{cluster="prod.eu"}', "latency")
        belfry(
            work,
            url(server),
            "import",
            prometheus.url,
            *(f"--match={one}" for one in selectors),
            f"--start={first}",
            f"--end={last}",
        )
        for selector in selectors:
            want = by_series(prometheus.query("query", query=f"{selector}[{last - first}s]", time=last))
            check(want and equal(want, by_series(server.query(selector.split("{")[0] + "[1d]"))), selector)
        belfry(work, url(server), "import", prometheus.url, "--match=temperature", "--keep-external-labels")
        check(len(server.query('temperature{cluster="prod.eu",replica="a"}[1d]')) == 4, "external labels are missing")


def check_tls_and_password(prometheus: Prometheus, work: str) -> None:
    certificate = "openssl req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem -subj /CN=test"
    subprocess.run(
        [*certificate.split(), "-addext", "subjectAltName=IP:127.0.0.1"], cwd=work, check=True, capture_output=True
    )
    web = {
        "tls_server_config": {"cert_file": "cert.pem", "key_file": "key.pem"},
        "basic_auth_users": {"ann": PASSWORD_HASH},
    }
    Path(work, "web.yml").write_text(json.dumps(web))
    Path(work, "ca.yml").write_text("tls_config: {ca_file: cert.pem}\n")
    Path(work, "login.yml").write_text("tls_config: {ca_file: cert.pem}\nbasic_auth: {username: ann, password: p@ss}\n")
    prometheus.kill()
    prometheus.process = subprocess.Popen(
        [*prometheus.process.args, f"--web.config.file={work}/web.yml"], stderr=subprocess.DEVNULL
    )
    source = f"https://127.0.0.1:{prometheus.port}"

    def is_ready() -> bool:
        request = urllib.request.Request(source + "/-/ready", headers={"Authorization": "Basic YW5uOnBAc3M="})
        try:
            return (
                urllib.request.urlopen(request, context=ssl.create_default_context(cafile=f"{work}/cert.pem")).status
                == 200
            )
        except OSError:
            return False

    until("Prometheus with TLS", is_ready, 30, pause_s=0.2)
    with Server(env=QUIET) as server:
        command = (work, url(server), "import", "--match=temperature")
        check("certificate" in belfry(*command, source, code=1), "an unknown CA is not named")
        check("credentials" in belfry(*command, source, "--http-config-file=ca.yml", code=1), "401 is not explained")
        for address, file in ((source, "login.yml"), (source.replace("//", "//ann:p%40ss@"), "ca.yml")):
            output = belfry(*command, address, "--http-config-file", file)
            check(f"{4 * STEPS} samples imported" in output, output)


def check_victoria_metrics(server: Server, work: str) -> None:
    belfry(work, url(server), "export", "--dir", "export")
    address = f"127.0.0.1:{free_port()}"
    process = subprocess.Popen(
        ["victoria-metrics", f"-httpListenAddr={address}", f"-storageDataPath={work}/vm"], stderr=subprocess.DEVNULL
    )
    try:
        wait_for(f"http://{address}/health", 30)
        body = Path(work, "export/metrics.jsonl.gz").read_bytes()
        urllib.request.urlopen(
            urllib.request.Request(f"http://{address}/api/v1/import", body, {"Content-Encoding": "gzip"})
        )
        export = f"http://{address}/api/v1/export?match[]=memory_bytes&match[]=requests_total"
        until(
            "all samples in VictoriaMetrics",
            lambda: sum(len(json.loads(line)["values"]) for line in urllib.request.urlopen(export)) == 13 * STEPS,
            30,
            pause_s=0.2,
        )
    finally:
        process.kill()
        process.wait()


def main() -> None:
    rng = random.Random(1)
    with tempfile.TemporaryDirectory() as work, Prometheus(work, "source", CONFIG, *FLAGS) as prometheus, Server(
        env=QUIET
    ) as server:
        for step in range(STEPS):
            urllib.request.urlopen(
                urllib.request.Request(prometheus.url + "/api/v1/write", snappy(scrape(step, rng)), WRITE_HEADERS)
            )
        until("a persisted block", lambda: list(Path(prometheus.directory).glob("data/*/meta.json")), 90, pause_s=0.2)
        with proxy(server, faults("/api/v1/write", [None, 503, None, 403])) as flaky:
            belfry(work, flaky, "import", prometheus.url, code=1)
            print(belfry(work, flaky, "import", prometheus.url), end="")
        compare_queries(prometheus, server)
        check_engine_differences(prometheus, server)
        check_selection(prometheus, work)
        check_tls_and_password(prometheus, work)
        check_victoria_metrics(server, work)
    print("5 passed, 0 failed")


if __name__ == "__main__":
    main()
