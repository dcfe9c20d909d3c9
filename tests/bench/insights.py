"""Response time of root-cause analysis over 100,000 series, a million spans and 1 GB of logs, with a planted cause.

All data lies in the 25 minutes that are analyzed. During the last five, one pod of one service is slow and uses more
CPU, and another service logs a rare new error. The benchmark fails unless the analysis reports both."""
import argparse
import itertools
import json
import os
import random
import statistics
import sys
import tempfile
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))
from harness import Server, check  # noqa: E402

SERIES, SPANS, LOG_BYTES = 100_000, 1_000_000, 10**9
SERVICES, PODS_PER_SERVICE, HOSTS = 100, 4, 50
BASELINE_S, TOTAL_S, SCRAPE_S, BATCH_S = 1200, 1500, 15, 5
SPANS_PER_TRACE = 10
CULPRIT = (37, 2)  # service and pod
RARE_ERROR_SERVICE, RARE_ERROR = 5, "ledger checksum mismatch"
PODS = list(itertools.product(range(SERVICES), range(PODS_PER_SERVICE)))
NOUNS = "cart order user invoice stock price coupon parcel".split()
MESSAGES = [form.format(noun) for noun in NOUNS for form in ("{} loaded", "saved {}", "cache miss for {} entry")]
BOUNDS = "0.005 0.01 0.025 0.05 0.1 0.25 0.5 1 2.5 +Inf".split()


def post(server, path, body):
    while True:
        status, response, _ = server.request("POST", path, body, {"Content-Type": "application/json"})
        if status != 503:
            check(status < 300 and b"rejected" not in response, f"{path}: {status} {response[:300]}")
            return response
        time.sleep(0.5)


def names_of(service, pod):
    return f"service-{service}", f"service-{service}-{pod}", f"host-{(service * PODS_PER_SERVICE + pod) % HOSTS}"


def all_series():
    """Yields the name, the labels, and the level of a gauge or the rate of a counter."""
    for host in range(HOSTS):
        labels = {"job": "node", "instance": f"host-{host}:9100"}
        for cpu, mode in itertools.product(range(16), "idle user system iowait irq softirq steal nice".split()):
            yield "node_cpu_seconds_total", {**labels, "cpu": str(cpu), "mode": mode}, 0.65 if mode == "idle" else 0.05
        yield "node_memory_MemTotal_bytes", labels, 64e9
        yield "node_memory_MemAvailable_bytes", labels, 30e9
    for service, pod, host in itertools.starmap(names_of, PODS):
        labels = {"namespace": "shop", "pod": pod, "container": service, "node": host}
        yield "container_cpu_usage_seconds_total", labels, 0.2
        yield "container_memory_working_set_bytes", labels, 3e8
        for noun in NOUNS:
            labels = {"namespace": "shop", "pod": pod, "service": service, "route": "/" + noun}
            for code, rate in ("200", 10), ("404", 0.2), ("500", 0.02):
                yield "http_requests_total", {**labels, "code": code}, rate
            yield "http_request_duration_seconds_count", labels, 10
            yield "http_request_duration_seconds_sum", labels, 0.3
            for rate, bound in enumerate(BOUNDS, 1):
                yield "http_request_duration_seconds_bucket", {**labels, "le": bound}, rate
    for number in itertools.count():
        for service, pod, _ in itertools.starmap(names_of, PODS):
            yield f"application_gauge_{number}", {"namespace": "shop", "pod": pod, "service": service}, 100


def load_metrics(server, begin_s):
    offsets = range(0, TOTAL_S + 1, SCRAPE_S)
    timestamps = json.dumps([(begin_s + offset) * 1000 for offset in offsets])
    noises = [[random.uniform(0.95, 1.05) for _ in offsets] for _ in range(100)]

    def line(name, labels, level):
        values = [level * noise for noise in random.choice(noises)]
        if name.startswith("container_cpu") and labels["pod"] == names_of(*CULPRIT)[1]:
            values = [value * (5 if offset > BASELINE_S else 1) for value, offset in zip(values, offsets)]
        if name.endswith(("_total", "_count", "_sum", "_bucket")):
            values = itertools.accumulate(value * SCRAPE_S for value in values)
        text = ",".join(["%.2f"] * len(offsets)) % tuple(values)
        return f'{{"metric":{json.dumps({"__name__": name, **labels})},"timestamps":{timestamps},"values":[{text}]}}'

    lines = itertools.starmap(line, itertools.islice(all_series(), SERIES))
    while batch := list(itertools.islice(lines, 1000)):
        post(server, "/api/v1/import", "\n".join(batch))


def attributes(pairs):
    return ",".join(f'{{"key":"{key}","value":{{"stringValue":"{value}"}}}}' for key, value in pairs.items())


def add_trace(spans, start_ns, is_incident):
    """A chain of five services and a database. One trace in 500 fails."""
    chain = [0, *(random.randrange(*tier) for tier in ((1, 10), (10, 30), (30, 60), (60, SERVICES)))]
    trace, span, noun = random.randbytes(16).hex(), random.randbytes(8).hex(), random.choice(NOUNS)
    status, duration_ns = 2 if random.random() < 0.002 else 0, 0
    http = attributes({"http.request.method": "GET", "http.route": "/" + noun, "user.id": random.randrange(10**5)})
    call = "SELECT " + noun, attributes({"db.system": "postgresql", "db.statement": f"SELECT * FROM {noun}"})
    for service in reversed(chain):
        pod = service, random.randrange(PODS_PER_SERVICE)
        for kind, (name, pairs) in (3, call), (2, ("GET /" + noun, http)):
            duration_ns += int(random.lognormvariate(14.5, 0.5))
            if kind == 2 and is_incident and pod == CULPRIT:
                duration_ns += 400_000_000
            start_ns -= 100_000
            parent = "" if kind == 2 and service == 0 else random.randbytes(8).hex()
            spans.setdefault(pod, []).append(
                f'{{"traceId":"{trace}","spanId":"{span}","parentSpanId":"{parent}","name":"{name}","kind":{kind},'
                f'"startTimeUnixNano":"{start_ns}","endTimeUnixNano":"{start_ns + duration_ns}",'
                f'"status":{{"code":{status}}},"attributes":[{pairs}]}}'
            )
            span = parent
        address = f"service-{service}"
        call = "GET", attributes({"server.address": address, "url.full": f"http://{address}/{noun}?id={trace[:4]}"})


def batch_times(start_s, count):
    return sorted(start_s * 10**9 + int(random.random() * BATCH_S * 1e9) for _ in range(count))


def load_spans(server, start_s, is_incident):
    spans, resources = {}, []
    for start_ns in batch_times(start_s, SPANS // SPANS_PER_TRACE * BATCH_S // TOTAL_S + 1):
        add_trace(spans, start_ns, is_incident)
    for pod, items in spans.items():
        resource = dict(zip(("service.name", "k8s.pod.name", "k8s.node.name"), names_of(*pod)))
        pairs = attributes({**resource, "k8s.namespace.name": "shop", "service.version": "1.0"})
        resources.append(f'{{"resource":{{"attributes":[{pairs}]}},"scopeSpans":[{{"spans":[{",".join(items)}]}}]}}')
    post(server, "/v1/traces", f'{{"resourceSpans":[{",".join(resources)}]}}')


def log_line(level, message):
    bits = random.getrandbits(128)
    return (
        f'level={level} logger=shop.api.handler msg="{message}" request_id={bits:032x} user={bits % 99991} method=GET '
        f"path=/api/v2/{NOUNS[bits % 8]}/{bits % 9973} duration={bits % 997}ms bytes={bits % 65521} "
        f"client=10.{bits % 13}.{bits % 251}.{bits % 241} region=eu-west agent=shop-client/4.{bits % 7}"
    )


def load_logs(server, start_s, is_incident):
    """Volumes follow Zipf's law, and every service logs errors all the time. Returns the bytes of text."""
    lines_per_weight = LOG_BYTES * BATCH_S / TOTAL_S / 215 / sum(1 / (service + 1) for service, _ in PODS)
    streams = []
    for service, pod in PODS:
        values = []
        for time_ns in batch_times(start_s, int(lines_per_weight / (service + 1)) + 1):
            entry = ("error", "client went away") if random.random() < 0.002 else ("info", random.choice(MESSAGES))
            values.append([str(time_ns), log_line(*entry)])
        if is_incident and (service, pod) == (RARE_ERROR_SERVICE, 0):
            values[-1][1] = log_line("error", RARE_ERROR)
        labels = dict(zip(("service_name", "pod", "node"), names_of(service, pod)), namespace="shop")
        streams.append({"stream": labels, "values": values})
    post(server, "/loki/api/v1/push", json.dumps({"streams": streams}))
    return sum(len(text) for stream in streams for _, text in stream["values"])


def register_services(server):
    """Only current spans write belfry_service_info. Without it, the entity index has to search the stored spans."""
    for _ in range(3):
        load_spans(server, int(time.time()) - BATCH_S, False)
    while b"service-0" not in server.request("GET", "/api/v1/query?query=belfry_service_info")[1]:
        time.sleep(1)


def load(server):
    """Returns the time of the first data."""
    random.seed(1)
    begin_s, log_bytes = int(time.time()) // 60 * 60 - TOTAL_S - 600, 0
    load_metrics(server, begin_s)
    for offset in range(0, TOTAL_S, BATCH_S):
        load_spans(server, begin_s + offset, offset >= BASELINE_S)
        log_bytes += load_logs(server, begin_s + offset, offset >= BASELINE_S)
    register_services(server)
    print(f"loaded {SERIES:,} series, {SPANS:,} spans and {log_bytes / 1e9:.2f} GB of logs")
    return begin_s


def wait_until_idle(server):
    for _ in range(100):
        cpu_s = server.cpu_s()
        time.sleep(3)
        if server.cpu_s() - cpu_s < 0.1:
            return


def measure(server, title, begin_s, start_s, end_s, runs, is_exact=True):
    elapsed, cpu_s = [], server.cpu_s()
    for run in range(runs):  # each has another baseline, so that no result is cached
        request = {"baseline_start": begin_s + run, "baseline_end": start_s, "start": start_s, "end": end_s}
        if not is_exact:
            request = {"start": start_s + run, "end": end_s}
        began = time.monotonic()
        report = post(server, "/api/v1/insights", json.dumps({**request, "scope": {"service": "service-0"}}))
        elapsed.append(time.monotonic() - began)
    cpu_s = (server.cpu_s() - cpu_s) / runs
    print(f"{title}: median {statistics.median(elapsed):.2f} s, maximum {max(elapsed):.2f} s, {cpu_s:.2f} CPU-seconds")
    report = json.loads(report)
    for cause in report["causes"][:3]:
        print(f"  {cause['confidence']:.2f} {cause['summary']}")
    for omission in report["not_examined"]:
        print(f"  not examined: {omission['reason']}")
    return report["causes"]


def run(directory, runs):
    marker = os.path.join(directory, "begin")
    flags = "--auth", "off", "--set", "host.enabled=false", "--set", "alarms.ready_made=false"
    with Server(*flags, data=os.path.join(directory, "data")) as server:
        if not os.path.exists(marker):
            begin_s = load(server)
            with open(marker, "w") as file:
                file.write(str(begin_s))
        with open(marker) as file:
            begin_s = int(file.read())
        wait_until_idle(server)
        start_s = begin_s + BASELINE_S
        causes = measure(server, "incident", begin_s, start_s, begin_s + TOTAL_S, runs)
        measure(server, "with onset detection", begin_s, start_s, begin_s + TOTAL_S, runs, is_exact=False)
        healthy = measure(server, "healthy", begin_s, start_s - 300, start_s, runs)
    check(causes and names_of(*CULPRIT)[1] in json.dumps(causes[0]), "the first cause names the slow pod")
    check(RARE_ERROR in json.dumps(causes), "the rare error is reported")
    check(all(cause["confidence"] < 0.5 for cause in healthy), "the healthy window has no confident cause")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--data", help="keep the data in this directory, and reuse it in later runs")
    parser.add_argument("--runs", type=int, default=5)
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as temporary:
        run(args.data or temporary, args.runs)


if __name__ == "__main__":
    main()
