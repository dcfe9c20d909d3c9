"""Searches in 5 GiB of logs from 30 days (BELFRY=path). Each is timed after a start, then without the result cache."""
import json
import random
import time

from scans import DAY, SECOND_NS, post, run

DAYS = 30
HOSTS = 5
STREAM_BYTES = 128 << 10  # of each app in a request
MESSAGES = ["request completed", "cache miss", "cache hit", "payment authorized"]
MESSAGES += ["retrying upstream", "user logged in", "order placed", "slow query"]
LEVELS = ["error"] + ["warn"] * 4 + ["debug"] * 9 + ["info"] * 50
AGENTS = ["Mozilla/5.0 (X11; Linux x86_64; rv:128.0) Gecko/20100101 Firefox/128.0", "curl/7.88.1"]
RARE_LINE = "NEEDLE blocked 198.51.100.23 trace_id=0af7651916cd43dd8448eb211c80319c"
bits = random.Random(1).getrandbits


def address():
    return f"{10 + bits(7)}.{bits(8)}.{bits(8)}.{bits(8)}"


def nginx(stamp):
    return (
        f'{address()} - - [{stamp}] "GET /api/v1/items/{bits(16)} HTTP/1.1" {200 if bits(6) else 500} {bits(16)} "-" '
        f'"{AGENTS[bits(1)]}" rt=0.{100 + bits(9)} req={bits(64):016x}'
    )


def checkout(stamp):
    return (
        f'{{"ts":"{stamp}","level":"{LEVELS[bits(6)]}","msg":"{MESSAGES[bits(3)]}","user_id":{bits(16)},'
        f'"duration_ms":{bits(11)},"trace_id":"{bits(128):032x}","span_id":"{bits(64):016x}",'
        f'"http":{{"method":"GET","path":"/api/v1/cart"}}}}'
    )


def gateway(stamp):
    return (
        f'ts={stamp} level={LEVELS[bits(6)]} caller=proxy.go:{bits(8)} msg="{MESSAGES[bits(3)]}" '
        f"upstream={address()}:8080 took={bits(9)}.{bits(9)}ms bytes={bits(16)} trace_id={bits(128):032x}"
    )


def billing(stamp):
    source = f"[worker-{bits(4)}] com.example.billing.InvoiceService"
    if bits(3):
        return f"{stamp} INFO  {source} - invoice {bits(20)} booked for customer {bits(32):08x} in {bits(8)} ms"
    frames = "".join(f"\n\tat com.example.billing.Ledger.lambda${bits(3)}(Ledger.java:{bits(9)})" for _ in range(12))
    return f"{stamp} ERROR {source} - request {bits(64):016x} failed{frames}"


def entries(make_line, start_ns, length_ns):
    values, written = [], 0
    while written < STREAM_BYTES:
        time_ns = start_ns + length_ns * written // STREAM_BYTES
        line = make_line(time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time_ns // SECOND_NS)))
        values.append((str(time_ns), line))
        written += len(line)
    return values


def load(server, scale, end, days=DAYS):
    apps = (nginx, checkout, gateway, billing)
    count = max(1, int(scale * (5 << 30)) // (STREAM_BYTES * len(apps)))
    length_ns = (days * DAY - 1) * SECOND_NS // count
    lines = 0
    for i in range(count):
        start_ns = end * SECOND_NS - (count - i) * length_ns
        labels = {"env": "bench", "host": f"web-{i % HOSTS}"}
        streams = [{"stream": {**labels, "app": a.__name__}, "values": entries(a, start_ns, length_ns)} for a in apps]
        if i == count // 2:
            streams[0]["values"].insert(0, (str(start_ns), RARE_LINE))
        lines += sum(len(stream["values"]) for stream in streams)
        post(server, "/loki/api/v1/push", json.dumps({"streams": streams}), "application/json")
    return lines


def requests(end, items):
    def query(logql, verify, days=DAYS):
        params = {"query": logql, "limit": 100, "start": end - days * DAY, "end": end, "step": 6 * 3600}
        return (
            "/loki/api/v1/query_range",
            params,
            lambda answer: verify([v for s in answer["data"]["result"] for _, v in s["values"]]),
        )

    def search(stages, lines):
        return query('{env="bench"} ' + stages, lambda values: len(values) == lines)

    def counts_all(values):
        return sum(map(float, values)) == items

    yield "absent ID", 58, *search('|= "4bf92f3577b34da6a3ce929d0e0e4736"', 0)
    yield "rare ID in any case, as the UI searches", 58, *search('|~ "(?i)0AF7651916CD43DD8448EB211C80319C"', 1)
    yield "absent address", 500, *search('|= "203.0.113.77"', 0)
    yield "rare address", 500, *search('|= "198.51.100.23"', 1)
    yield "rare word", None, *search('|= "NEEDLE"', 1)
    yield "absent alternatives", None, *search('|~ "panic|[Ff]atal"', 0)
    yield "newest 100 errors", None, *search('|= "error"', 100)
    yield "regular expression without an index", None, *search('|~ "[p-z]{12}[0-9]"', 0)
    yield "volume by level", None, *query('sum by (detected_level) (count_over_time({env="bench"}[6h]))', counts_all)
    yield "error volume", None, *query('sum(count_over_time({env="bench"} |= "error" [6h]))', bool)
    p99 = 'quantile_over_time(0.99, {app="checkout"} | json | unwrap duration_ms [6h]) by (host)'
    yield "p99 of a JSON field, 7 days", None, *query(p99, bool, 7)


if __name__ == "__main__":
    run("logs", __doc__, load, requests)
