#!/usr/bin/env python3
"""Writes the fixture cases of a release with that release's binary, and records its answers. See README.md."""
import concurrent.futures
import glob
import http.server
import json
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "e2e"))
import capture_rig  # noqa: E402
import events_test  # noqa: E402
import releases_test  # noqa: E402
import s3_test  # noqa: E402
import shards_rig  # noqa: E402
import team_test  # noqa: E402
from fake_bucket import FakeBucket  # noqa: E402
from harness import BINARY, Server, check, encode_series, snappy  # noqa: E402
from releases_test import API, FIXTURE_HOST, PASSWORD, QUEUE, STATE_FLAGS, TRACES, WAIT_S  # noqa: E402
from releases_test import call, records, wait  # noqa: E402

NEVER = 4102444800000  # 2100
HOST_NAME = "belfry-fixture"
WEBHOOK_PORT = 21540
KAFKA_PORTS = {"stopped": 21541, "killed": 21542, "cluster": 21543}
# A backup omits the span counts, and a cluster may skip their last sample while it has no leader to write it.
RESUMES_SPAN_COUNTS = ("stopped", "killed")
# Segments are preallocated, and a killed server does not truncate them.
SMALL_SEGMENTS = ("--set", "journal.segment_bytes=1MiB", "--set", "journal.block_bytes_max=256KiB")


def write(server, tenant, series):
    body = snappy(b"".join(encode_series(*one) for one in series))
    headers = {"Content-Encoding": "snappy", "Content-Type": "application/x-protobuf", "X-Scope-OrgID": tenant}
    status, answer, _ = server.request("POST", "/api/v1/write", body, headers)
    check(status == 204, f"write: HTTP {status} {answer}")


def belfry(server, *words, text=None):
    done = subprocess.run([BINARY, *words, "--data", server.data], input=text, capture_output=True, text=True)
    check(done.returncode == 0, f"{words}: {done.stdout} {done.stderr}")
    return done.stdout


def samples(server, begin_ms):
    times = [begin_ms + i * 15_000 for i in range(236)]
    for tenant, hosts in (("default", ("a", "b", "c")), ("shop", ("till",))):
        for n, host in enumerate(hosts):
            exemplars = [(times[i], float(i), {"trace_id": f"{host}{i}"}) for i in (40, 120)]
            write(
                server,
                tenant,
                [
                    ({"__name__": "temperature", "host": host}, [(t, 20 + n + i % 7 / 4) for i, t in enumerate(times)]),
                    (
                        {"__name__": "requests_total", "host": host},
                        [(t, float(i * 3 % 500)) for i, t in enumerate(times)],
                        exemplars,
                    ),
                    (
                        {"__name__": "latency", "host": host},
                        [(t, (i * 2.5, [i, 2 * i, 3 * i + n])) for i, t in enumerate(times)],
                    ),
                ],
            )


def lines(server, begin_s):
    """Log lines in several formats, with structured metadata, for two tenants."""
    for tenant, hosts in (("default", ("a", "b")), ("shop", ("till",))):
        for n, host in enumerate(hosts):
            values = []
            for i in range(100):
                time_ns = (begin_s + 30 * i) * 10**9 + i * 1_000_003 % 10**9
                day = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(time_ns // 10**9))
                ident = f"{(i + 1) * 0x9E3779B97F4A7C15F39CC0605CEDC835 % 2**128:032x}"
                text = (
                    f'{day}.{time_ns // 10**6 % 1000:03}Z level=info msg="cache hit" took={i * 37 % 900}ms id={ident}',
                    json.dumps(
                        {
                            "level": "error",
                            "msg": f"till {i % 7} is closed",
                            "order": i * i,
                            "to": f"10.0.{n}.{i % 250}",
                        }
                    ),
                    f"ERROR Ledger - booking {ident[:8]} failed\n\tat Ledger.book(Ledger.java:{i})\n\tat caf\u00e9",
                    f'10.1.2.{i % 200} - - "GET /items/{i * 7919 % 10007} HTTP/1.1" 200 {i * 104729 % 60000}',
                )[i % 4]
                values.append([str(time_ns), text, {"trace_id": ident} if i % 3 == 0 else {}])
            body = {"streams": [{"stream": {"app": "shop", "host": host}, "values": values}]}
            headers = {"Content-Type": "application/json", "X-Scope-OrgID": tenant}
            status, answer, _ = server.request("POST", "/loki/api/v1/push", json.dumps(body), headers)
            check(status == 204, f"push: HTTP {status} {answer}")


def attributes(**values):
    kinds = {str: "stringValue", int: "intValue", float: "doubleValue", bool: "boolValue"}
    return [{"key": k.replace("_", "."), "value": {kinds[type(v)]: v}} for k, v in values.items()]


def spans(server, begin_s):
    """Traces of two services and two tenants, with events, links and errors, and a request body."""
    for i, trace in enumerate(TRACES):
        begin_ns = (begin_s + 60 * i) * 10**9 + i * 1_000_003
        resources = []
        for n, service in enumerate(("web", "ledger")):
            span = {
                "traceId": trace,
                "spanId": f"{i * 2 + n + 1:016x}",
                "parentSpanId": f"{i * 2 + 1:016x}" if n else "",
                "name": ("GET /items", "book")[n],
                "kind": 2 + n,
                "startTimeUnixNano": str(begin_ns + n * 1_000_000),
                "endTimeUnixNano": str(begin_ns + (50 - 10 * n + i) * 1_000_000),
                "attributes": attributes(room=("attic", "hall")[i % 2], order=i * i, took=i / 8, warm=i % 3 == 0),
                "status": {"code": 2, "message": "closed"} if i % 7 == 0 else {},
                "events": [{"timeUnixNano": str(begin_ns + 2_000_000), "name": "found", "attributes": attributes(n=i)}],
                "links": [{"traceId": TRACES[i - 1], "spanId": f"{i + 1:016x}"}] if i % 5 == 4 else [],
            }
            resource = {"attributes": attributes(service_name=service, host_name="a")}
            resources.append({"resource": resource, "scopeSpans": [{"scope": {"name": "fill"}, "spans": [span]}]})
        headers = {"Content-Type": "application/json", "X-Scope-OrgID": "shop" if i % 10 == 9 else "default"}
        status, answer, _ = server.request("POST", "/v1/traces", json.dumps({"resourceSpans": resources}), headers)
        check(status == 200, f"traces: HTTP {status} {answer}")
    path = f"{API}blobs/order-7?trace={TRACES[7]}&span={15:016x}"
    status, answer, _ = server.request("POST", path, '{"order": 7}', {"Content-Type": "application/json"})
    check(status == 204, f"a body: HTTP {status} {answer}")


def current_span(server, digit):
    """Unlike a late span, it starts a series that continues after a restart."""
    now_ns = str(time.time_ns())
    span = {"traceId": digit * 32, "spanId": digit * 16, "name": "GET /items", "kind": 2}
    span |= {"startTimeUnixNano": now_ns, "endTimeUnixNano": now_ns}
    resource = {"resource": {"attributes": attributes(service_name="web")}, "scopeSpans": [{"spans": [span]}]}
    call(server, "POST", "/v1/traces", {"resourceSpans": [resource]})


def transaction(server, name, topic, new_records, outcome, positions=None):
    """`outcome` is "commit", "cancel", or None to leave the transaction open."""
    path = f"{QUEUE}transactions/{name}"
    epoch = call(server, "POST", path, {"timeout_ms": 900_000})["epoch"]
    call(server, "POST", f"{path}/topics/{topic}?epoch={epoch}", new_records)
    if positions:
        call(server, "POST", f"{path}/positions?epoch={epoch}", {"group": "readers", "positions": positions}, 204)
    if outcome:
        call(server, "POST", f"{path}/{outcome}?epoch={epoch}", None, 204)


def kcat(broker, *arguments, text=""):
    subprocess.run(
        ["kcat", "-b", broker, *arguments], input=text, text=True, capture_output=True, check=True, timeout=60
    )


def topics(server, broker):
    """Records from HTTP and Kafka clients, committed and aborted transactions, group offsets and compacted topics."""
    compact = {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0", "delete.retention.ms": str(NEVER)}
    for topic in (
        {"name": "orders", "partitions": 3},
        {"name": "payments"},
        {"name": "rooms", "settings": {"cleanup.policy": "compact"}},
        {"name": "settings", "settings": compact},
    ):
        call(server, "POST", QUEUE + "topics", topic)
    for topic, new_records in {
        "orders": [{"key": f"k{i}", "value": f"order {i}", "headers": {"till": str(i % 2)}} for i in range(30)],
        "rooms": [{"key": f"r{i % 5}", "value": f"{i} degrees"} for i in range(40)],
        "settings": [{"key": f"s{i % 5}", "value": f"version {i}"} for i in range(40)] + [{"key": "s0", "value": None}],
    }.items():
        call(server, "POST", f"{QUEUE}topics/{topic}/records", new_records)
    for outcome, offset in (("commit", 2), ("cancel", 5)):
        positions = [{"topic": "orders", "partition": 0, "offset": offset}]
        transaction(server, "till", "orders", {"partition": 0, "value": outcome}, outcome, positions)
    for i, outcome in enumerate(("commit", "cancel", "commit")):
        transaction(server, "cashier", "payments", [{"value": f"{outcome} {i}{part}"} for part in "ab"], outcome)
    kcat(broker, "-P", "-t", "payments", "-z", "zstd", "-X", "enable.idempotence=true", text="idempotent\n" * 20)
    kcat(broker, "-P", "-t", "payments", "-X", "transactional.id=kcat", text="transactional\n")
    kcat(broker, "-G", "auditors", "-e", "-X", "auto.offset.reset=earliest", "orders")


def definitions(server):
    method = {"name": "hook", "type": "WEBHOOK", "address": f"http://{FIXTURE_HOST}:{WEBHOOK_PORT}/"}
    made = call(server, "POST", API + "notification-methods", method, 201)
    actions = {"alarm_actions": [made["id"]], "ok_actions": [made["id"]]}
    too_warm = {"expression": "last(now_temperature) > 30", "match_by": ["host"], "severity": "HIGH", **actions}
    for body in (
        {"name": "too warm", **too_warm},
        {"name": "absent", "language": "promql", "expression": "absent(nothing_at_all)", "interval_ms": 1000},
        {"name": "told", "expression": "max(cpu{host=web}) > 90 times 3", "alarm_actions": [made["id"]]},
    ):
        call(server, "POST", API + "alarm-definitions", {"annotations": {"summary": "of a test"}, **body}, 201)
    matcher = {"name": "host", "op": "=", "value": "c"}
    silence = {"matchers": [matcher], "ends_ms": NEVER, "comment": "is being moved"}
    call(server, "POST", API + "silences", silence, 201)
    call(server, "PUT", API + "routing", {"yaml": "route:\n  receiver: hook\n  group_by: [host]\n"})
    monitor = {"name": "odd", "query": "temperature", "step_ms": 60_000, "training_ms": 3_600_000}
    call(server, "POST", API + "anomaly-monitors", monitor, 201)
    panel = {"id": 1, "type": "text", "x": 0, "y": 0, "w": 24, "h": 4, "text": "Rooms of the house"}
    call(server, "POST", API + "dashboards", {"format": 1, "title": "Rooms", "panels": [panel]})
    call(server, "POST", API + "monitors", {"name": "backup", "type": "heartbeat", "interval_ms": 86_400_000}, 201)
    call(server, "PUT", "/api/v1/pxl/script?name=rooms", {"script": "import px\npx.display(px.DataFrame('metrics'))"})


def alarms(server):
    """Makes an alarm fire, resolve and fire again, with notifications."""

    def has_state(name, state):
        return any(a["name"] == name and a["state"] == state for a in call(server, "GET", API + "alarms")["alarms"])

    for value in (20, 35, 20, 40):
        write(server, "default", [({"__name__": "now_temperature", "host": "a"}, [(int(time.time() * 1000), value)])])
        wait("the alarm changes state", lambda: has_state("too warm", "ALARM" if value > 30 else "OK"))
        time.sleep(3)  # so that the first incident is archived before the second one begins
    wait("the PromQL alarm fires", lambda: has_state("absent", "ALARM"))
    wait("notifications are sent", lambda: len(call(server, "GET", API + "deliveries?status=sent")["deliveries"]) >= 3)


def events(server):
    """A detected deployment, a posted event, and error groups of each status."""
    events_test.serve(server, "1.0", events_test.now_ms() - 130_000)
    events_test.serve(server, "1.1", events_test.now_ms() - 65_000)
    posted = {"title": "Cache was flushed", "description": "by the night job", "url": "https://ci.example.org/7"}
    call(server, "POST", API + "events", posted | {"service": "checkout", "environment": "production"}, 201)
    counts = {"price": 3, "tax": 2, "refund": 1}
    for function, count in counts.items():
        for _ in range(count):
            events_test.fail(server, "1.1", function)()
    wait(
        "exceptions are counted",
        lambda: list(events_test.counts(server, service="checkout").values()) == list(counts.values()),
    )
    for group, status in zip(
        call(server, "GET", API + "errors?service=checkout")["groups"][1:], ("resolved", "ignored")
    ):
        call(server, "PUT", f"{API}errors/{group['id']}/status", {"status": status}, 204)


def team(server):
    """Members of each role with their sessions, keys, an invitation and a denied request. Returns their credentials."""
    credentials = {}
    for name, role in (("vic", "viewer"), ("eve", "editor"), ("tom", "tenant-admin")):
        credentials[name] = team_test.add_user(server, name, shop=role)
    team_test.call(server, credentials["vic"], "POST", "keys", {"name": "denied", "scope": "read"}, 403)
    key = team_test.call(server, credentials["tom"], "POST", "keys", {"name": "grafana", "scope": "read"})["key"]
    editor_key = belfry(server, "keys", "create", "ci", "--scope", "editor", "--tenant", "shop").split()[-1]
    credentials["key of a member"] = {"Authorization": "Bearer " + key}
    credentials["editor key"] = {"Authorization": "Bearer " + editor_key}
    invitation = team_test.call(server, credentials["tom"], "POST", "invitations", {"role": "editor", "note": "new"})
    return {"credentials": credentials, "invitation": invitation["token"]}


def fill(nodes, broker):
    """Writes every kind of data through the first node, and returns what is needed to query it."""
    server = nodes[0]
    begin_s = int(time.time()) // 3600 * 3600 - 7200
    call(server, "PUT", API + "storage", {"retention": "200y", "retention_bytes": "50GiB", "confirm": True})
    samples(server, begin_s * 1000)
    lines(server, begin_s)
    spans(server, begin_s)
    current_span(server, "e")
    events(server)
    spans_written_s = time.time()
    slo = "{kind: slo, name: checkout, service: checkout, environment: production, objective: 99.9}"
    belfry(server, "apply", "-", "--set", "git", text=slo)
    credentials = team(server)
    topics(server, broker)
    definitions(server)
    alarms(server)
    user = ("ann", "--project", "shop", "--role", "monasca-user", "--password-stdin")
    belfry(server, "user", "add", *user, text=PASSWORD)
    keys = {
        scope: belfry(server, "keys", "create", scope, "--scope", scope).split()[-1] for scope in ("read", "ingest")
    }
    wait("both topics are compacted", lambda: len(records(server, "rooms") + records(server, "settings")) == 10)
    for node in nodes:
        wait("each node has compacted", lambda: len(glob.glob(f"{node.data}/topics/compacted-*-0")) == 2)
    call(server, "POST", QUEUE + "topics/rooms/records", {"key": "r0", "value": "not compacted yet"})
    # A periodic checkpoint of the span counts, so that the killed server has one too.
    checkpoint = os.path.join(server.data, "trends", "counts")
    wait("span counts are saved", lambda: os.stat(checkpoint).st_mtime > spans_written_s + 30)
    times = {"begin_s": begin_s, "counted_s": int(time.time()) - 15, "state_ms": int(time.time() * 1000)}
    return times | credentials | {"keys": keys, "saved_script": True}


def snapshot_answers(server, fixture):
    """Returns the fixture with the running server's answers, which the saved data must reproduce."""
    fixture = fixture | {"written_ms": int(time.time() * 1000)}
    state = releases_test.state_answers(server, fixture)
    check(all(state.values()), f"a kind of state is missing: {state}")
    return fixture | {"state": state, "answers": releases_test.case_answers(server, fixture)}


def stop(server):
    check(server.stop(WAIT_S) == 0, "\n".join(server.output[-20:]))


def kafka_flags(case):
    broker = f"{FIXTURE_HOST}:{KAFKA_PORTS[case]}"
    return broker, ("--set", f"kafka.listen={broker}")


def write_stopped_and_backup(work):
    broker, flags = kafka_flags("stopped")
    with Server(*STATE_FLAGS, *SMALL_SEGMENTS, *flags, data=f"{work}/stopped/data") as server:
        fixture = snapshot_answers(server, fill([server], broker))
        belfry(server, "backup", f"{work}/backup/backup.tar")
        with FakeBucket() as bucket:
            s3_test.back_up(bucket, server)
            bucket.save(f"{work}/bucket_backup/bucket.zip")
        backup = fixture | {"written_ms": int(time.time() * 1000)}
        stop(server)
    return {"backup": backup, "bucket_backup": backup, "stopped": fixture | {"written_ms": int(time.time() * 1000)}}


def write_killed(work):
    broker, flags = kafka_flags("killed")
    with Server(*STATE_FLAGS, *SMALL_SEGMENTS, *flags, data=f"{work}/killed/data") as server:
        fixture = fill([server], broker)
        transaction(server, "cashier", "payments", {"value": "left open"}, None)
        fixture = snapshot_answers(server, fixture)
        # The checkpoint of the span counts does not include this span.
        current_span(server, "f")
        server.kill()
    check(not glob.glob(f"{server.data}/*/*.mdb"), "the stores were flushed before the kill")
    return {"killed": fixture | {"written_ms": int(time.time() * 1000)}}


def write_cluster(work):
    broker, flags = kafka_flags("cluster")
    nodes = releases_test.cluster_nodes(f"{work}/cluster", *STATE_FLAGS, *SMALL_SEGMENTS)
    nodes[0].flags += flags
    try:
        for node in nodes:
            node.start(WAIT_S)
        wait("all nodes vote", lambda: call(nodes[0], "GET", API + "nodes")["voters"] == len(nodes))
        check(releases_test.leader_of(nodes) is nodes[0], "the node with the Kafka port must be the leader")
        fixture = fill(nodes, broker)
        # Each node has its own cookie name.
        fixture["credentials"] = {name: one for name, one in fixture["credentials"].items() if "Cookie" not in one}
        belfry(nodes[0], "cluster", "move-leader", "2")  # so that the logs span several terms
        fixture = snapshot_answers(releases_test.leader_of(nodes), fixture)
    finally:
        for node in nodes:
            if node.process:
                stop(node)
    return {"cluster": fixture | {"written_ms": int(time.time() * 1000)}}


def write_telemetry(server):
    fixture = {"begin_s": int(time.time()) // 3600 * 3600 - 7200}
    samples(server, fixture["begin_s"] * 1000)
    spans(server, fixture["begin_s"])
    lines(server, fixture["begin_s"])
    return fixture | {
        "answers": releases_test.telemetry_answers(server, fixture),
        "written_ms": int(time.time() * 1000),
    }


def write_shards(work):
    with FakeBucket() as bucket:
        with releases_test.sharded_server(f"{work}/shards", bucket, *SMALL_SEGMENTS) as server, server:
            shards_rig.wait_for_shards(server)
            fixture = write_telemetry(server)
            shards_rig.wait_for_checkpoints(server)
        bucket.save(f"{work}/shards/bucket.zip")
    return {"shards": fixture}


def write_backlog(work):
    # An agent answers no queries, so a server with the same data gives the expected answers.
    with releases_test.Server(*releases_test.FLAGS) as reference:
        fixture = write_telemetry(reference)
    flags = (*SMALL_SEGMENTS, "--set", "queue.disk_preallocate_bytes=0")
    with releases_test.buffering_agent(f"{work}/backlog", *flags) as agent:
        samples(agent, fixture["begin_s"] * 1000)
        spans(agent, fixture["begin_s"])
        lines(agent, fixture["begin_s"])
        wait("a request has failed", lambda: agent.counter("belfry_forward_retries_total"))
    return {"backlog": fixture}


def write_captured(work):
    capture_rig.enter_namespace()  # of this thread only
    with releases_test.capture_server(f"{work}/captured") as server:
        with capture_rig.program(8080, "/usr/bin/python3", "-m", "http.server", "-b", "127.0.0.1", "8080", cwd="/tmp"):
            capture_rig.output_of("curl", "http://127.0.0.1:8080/fixture")
            rows = server.exactly(2, "http_events", "df.req_path == '/fixture'")
    return {"captured": {"rows": rows, "written_ms": int(time.time() * 1000)}}


def verify(target, fixture):
    """Checks that the release itself can open the copy."""
    with releases_test.open_case(target, fixture) as (server, *_):
        if "keys" not in fixture:
            return releases_test.eventually(releases_test.check_telemetry, server, fixture, target)
        releases_test.check_answers(server, fixture, target)
        if os.path.basename(target) in RESUMES_SPAN_COUNTS:
            wait("span counts resume", lambda: releases_test.resumed_span_counts(server, fixture))
            time.sleep(1)  # for the rest of that interval's samples
            fixture["resumed_span_counts"] = releases_test.resumed_span_counts(server, fixture)


def save(source, target, fixture):
    """Copies a case as Git will store it."""
    shutil.rmtree(target, ignore_errors=True)
    for directory, subdirectories, names in os.walk(source):
        subdirectories[:] = set(subdirectories) - {"diagnostics"}  # it describes the machine
        for name in set(names) - {"lock", "server.json", "secret"}:
            with open(os.path.join(directory, name), "rb") as f:
                content = f.read()
            check(os.path.dirname(source).encode() not in content, f"{directory}/{name} contains a local path")
            copy = os.path.join(target, os.path.relpath(directory, source), name)
            os.makedirs(os.path.dirname(copy), exist_ok=True)
            with open(copy, "wb") as f:
                f.write(content)
    fixture = json.loads(json.dumps(fixture))
    if "answers" in fixture:
        verify(target, fixture)
        fixture.pop("clock_shift_s", None)
    with open(os.path.join(target, "answers.json"), "w") as f:
        json.dump(fixture, f, sort_keys=True)
        f.write("\n")


class Webhook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


def main():
    check(socket.gethostname() == HOST_NAME, f"nodes store the host name, so it must be {HOST_NAME}: see README.md")
    # The capture comes last, because its thread stays in another network namespace.
    writers = {
        "stopped": write_stopped_and_backup,
        "backup": write_stopped_and_backup,
        "bucket_backup": write_stopped_and_backup,
        "killed": write_killed,
        "cluster": write_cluster,
        "shards": write_shards,
        "backlog": write_backlog,
        "captured": write_captured,
    }
    cases = [case for case in writers if case in (sys.argv[2:] or writers)]
    check(set(sys.argv[2:]) <= set(cases), f"the cases are {', '.join(writers)}")
    fixtures = {}
    with tempfile.TemporaryDirectory(prefix="belfry-fill-") as work:
        for case in writers:
            os.mkdir(os.path.join(work, case))
        with releases_test.fixture_addresses(), http.server.HTTPServer((FIXTURE_HOST, WEBHOOK_PORT), Webhook) as hook:
            threading.Thread(target=hook.serve_forever, daemon=True).start()
            with concurrent.futures.ThreadPoolExecutor() as pool:
                for job in [pool.submit(f, work) for f in dict.fromkeys(map(writers.get, cases))]:
                    fixtures |= job.result()
            hook.shutdown()
        for case in cases:
            save(os.path.join(work, case), os.path.join(sys.argv[1], case), fixtures[case])


if __name__ == "__main__":
    main()
