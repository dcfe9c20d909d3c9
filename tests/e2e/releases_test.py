"""The current program opens data that released versions wrote, gives the same answers, and keeps accepting writes.

tests/golden/releases/README.md describes the fixtures and how to add a release.
"""
import concurrent.futures
import contextlib
import glob
import json
import os
import shutil
import socket
import subprocess
import tempfile
import time
import urllib.parse

import s3_test
from capture_rig import CaptureServer, in_namespace
from drill_clock import DrillClock
from fake_bucket import BUCKET, FakeBucket
from harness import BINARY, CONNECTION_ERRORS, Failure, Server, check, until
from ports import free_port

RELEASES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "golden", "releases")
PASSWORD = "open sesame 1"
API = "/api/v1/belfry/"
QUEUE = API + "queue/"
WAIT_S = 90
# Retention must not remove fixture data, however late the test runs, and the server must add no data of its own.
SETTINGS = (
    "host.enabled=false",
    "self.enabled=false",
    "alarms.history=100y",
    "blob.retention=200y",
    "kafka.retention=200y",
    "notify.log=10y",  # the maximum
)
FLAGS = ["--retention", "200y"] + [x for s in SETTINGS for x in ("--set", s)]
# For cases with saved state. Their retention is saved too, and incidents are archived at once.
STATE_FLAGS = [*FLAGS[2:], "--set", "insights.incident_window=1s"]
TRACES = [f"{(i + 1) * 0x9E3779B97F4A7C15F39CC0605CEDC835 % 2**128:032x}" for i in range(40)]
DELIVERY_LOG_S = 9 * 365 * 86400
# Nodes store each other's addresses. No other test uses this loopback address, and the ports are below the ephemeral
# range, so the kernel never assigns them.
FIXTURE_HOST = "127.155.175.33"
NODE_PORTS = (21531, 21532, 21533)
LOCK_PORT = 21530
UPSTREAM = f"{FIXTURE_HOST}:21534"  # of the agent's backlog
CLUSTER_SECRET = "the cluster secret of the release fixtures"


def call(server, method, path, body=None, want=200, **headers):
    """Sends a request as the owner of the data directory, and retries it during a leader election."""
    headers = {**server.admin(), "Content-Type": "application/json", **headers}
    deadline = time.monotonic() + WAIT_S
    while True:
        status, answer, _ = server.request(method, path, None if body is None else json.dumps(body), headers)
        if status != 503 or time.monotonic() > deadline:
            break
        time.sleep(0.1)
    check(status == want, f"{method} {path}: HTTP {status} {answer[:300]!r}")
    return json.loads(answer) if answer else None


def log_in(server, name):
    user = {"name": name, "password": PASSWORD, "domain": {"name": "Default"}}
    body = {"auth": {"identity": {"methods": ["password"], "password": {"user": user}}}}
    status, answer, _ = server.request(
        "POST", "/identity/v3/auth/tokens", json.dumps(body), {"Content-Type": "application/json"}
    )
    return status, json.loads(answer)["token"]["project"]["id"] if status == 201 else None


def picked(rows, *names):
    return sorted(([row.get(name) for name in names] for row in rows), key=json.dumps)


def newest_of_keys(answer):
    """Compaction may remove the older records of a key at any time."""
    return answer and {record["key"]: record["value"] for record in answer["records"]}


def answers(server, begin_s, keys):
    """The answers that every release's data supports, without fields that change over time."""
    end_s = begin_s + 3600

    def ask(path, tenant="default", **params):
        path = f"/api/v1/{path}?{urllib.parse.urlencode(params)}"
        data = call(server, "GET", path, **{"X-Scope-OrgID": tenant})["data"]
        return data["result"] if isinstance(data, dict) and "result" in data else data

    def logs(query, tenant="default", **params):
        params = {"query": query, "start": begin_s, "end": end_s, "limit": 1000, **params}
        answer = call(
            server, "GET", "/loki/api/v1/query_range?" + urllib.parse.urlencode(params), **{"X-Scope-OrgID": tenant}
        )
        return sorted(answer["data"]["result"], key=json.dumps)

    def read(path, tenant="default", **params):
        """Returns None if the release did not store this kind of data."""
        path += "?" + urllib.parse.urlencode(params) if params else ""
        status, answer, _ = server.request("GET", path, None, {"X-Scope-OrgID": tenant, "Accept": "application/json"})
        check(status in (200, 404), f"{path}: HTTP {status} {answer[:300]!r}")
        return None if status == 404 else json.loads(answer) if answer[:1] in b"{[" else answer.decode()

    def traces(query, tenant="default"):
        found = read("/tempo/api/search", tenant, q=query, limit=100, spss=10, **span)
        return sorted(found["traces"], key=json.dumps)

    span = {"start": begin_s, "end": end_s}
    alarms = call(server, "GET", API + "alarms")["alarms"]
    history = [
        {"alarm_id": a["id"], **row}
        for a in alarms
        for row in call(server, "GET", f"{API}alarms/{a['id']}/history")["entries"]
    ]
    return {
        "floats": ask("query_range", query="temperature", step=60, **span),
        "rates": ask("query", query="sum by (host) (rate(requests_total[10m]))", time=end_s - 60),
        "other tenant": ask("query_range", "shop", query="temperature", step=60, **span),
        "histograms": ask("query", query="latency", time=end_s - 60),
        "quantiles": ask("query_range", query="histogram_quantile(0.9, latency)", step=60, **span),
        "exemplars": ask("query_exemplars", query="requests_total", **span),
        "series": ask("series", **{"match[]": '{__name__!=""}'}, **span),
        "labels": ask("label/host/values", **span),
        "lines": logs('{app="shop"}', direction="forward"),
        "lines of the other tenant": logs('{app="shop"}', "shop"),
        "lines with a word": logs('{app="shop"} |= "Ledger.java:42)"'),
        "lines a minute": logs('sum by (host) (count_over_time({app="shop"}[5m]))', step=60),
        "bytes a minute": logs('sum by (host) (bytes_over_time({app="shop"}[5m]))', step=60),
        "traces": [read(f"/jaeger/api/traces/{trace}") for trace in TRACES],
        "traces with errors": traces("{ status = error }"),
        "traces by attribute": traces('{ span.room = "attic" && duration > 20ms }'),
        "traces of the other tenant": traces("{}", "shop"),
        "a body": read(API + "blobs/order-7"),
        "records of a topic": read(API + "queue/topics/orders/records", **{"from": "oldest"}),
        "newest records of keys": newest_of_keys(read(API + "queue/topics/rooms/records", **{"from": "oldest"})),
        "positions of groups": read(API + "queue/groups"),
        "definitions": picked(
            call(server, "GET", API + "alarm-definitions")["definitions"],
            "id",
            "name",
            "language",
            "expression",
            "severity",
            "match_by",
            "annotations",
            "alarm_actions",
        ),
        "alarms": picked(alarms, "id", "name", "labels", "created_ms"),
        "history": picked(history, "alarm_id", "kind", "at_ms", "old", "new", "reason"),
        "methods": picked(call(server, "GET", API + "notification-methods")["methods"], "id", "name", "type"),
        "silences": picked(call(server, "GET", API + "silences")["silences"], "id", "matchers", "comment", "ends_ms"),
        "routing": call(server, "GET", API + "routing")["yaml"],
        "monitors": picked(call(server, "GET", API + "anomaly-monitors")["monitors"], "id", "name", "query", "step_ms"),
        "dashboards": [
            call(server, "GET", f"{API}dashboards/{row['id']}")
            for row in call(server, "GET", API + "dashboards")["dashboards"]
        ],
        "keys": picked(call(server, "GET", API + "keys")["keys"], "id", "name", "tenant", "scope", "created_ms"),
        "a key reads": server.request(
            "GET", "/api/v1/query?query=1", None, {"Authorization": "Bearer " + keys["read"], "X-Forwarded-For": "::2"}
        )[0],
        "a user logs in": log_in(server, "ann"),
    }


def records(server, topic, until_ms=None, committed="true"):
    path = f"{QUEUE}topics/{topic}/records?from=oldest&limit=1000&committed={committed}"
    return [r for r in call(server, "GET", path)["records"] if until_ms is None or r["time_ms"] <= until_ms]


def instant_query(server, expression, time_s, tenant="default"):
    path = "/api/v1/query?" + urllib.parse.urlencode({"query": expression, "time": time_s})
    return picked(call(server, "GET", path, **{"X-Scope-OrgID": tenant})["data"]["result"], "metric", "value")


def case_answers(server, fixture):
    """Extends `answers` for a fixture case. Leaves out generated prose and anything written after the fixture."""
    until_ms = fixture["written_ms"]
    found = answers(server, fixture["begin_s"], fixture["keys"])
    deliveries = call(server, "GET", API + "deliveries?status=sent&limit=1000")["deliveries"]
    transitions = [(r["key"], json.loads(r["value"])) for r in records(server, "belfry.transitions", until_ms)]
    return found | {
        # Once flushed, series of the same day are listed even if they have no sample in the range.
        "series": [s for s in found["series"] if s["__name__"] in ("latency", "requests_total", "temperature")],
        "alarms": [row for row in found["alarms"] if row[3] <= until_ms],
        "history": [row[:-1] for row in found["history"] if row[2] <= until_ms],  # the last column is the reason
        "deliveries": picked(
            [row for row in deliveries if row["at_ms"] <= until_ms],
            *("at_ms", "alarm_id", "transition_id", "state", "method_id", "type", "attempts", "code"),
        ),
        "transitions topic": [[key, t["old"], t["alarm"]["state"], t["at_ms"]] for key, t in transitions],
        "uptime monitors": picked(call(server, "GET", API + "monitors")["monitors"], "id", "name", "interval_ms"),
        "saved scripts": call(server, "GET", "/api/v1/pxl/script?name=rooms")["script"]
        if "saved_script" in fixture
        else None,
        "span metrics": instant_query(server, '{__name__=~"traces_.*"}', fixture["counted_s"]),
        "compacted records": records(server, "settings"),
        "committed records": records(server, "payments", until_ms),
        "uncommitted records": records(server, "payments", until_ms, committed="false"),
    }


def state_answers(server, fixture):
    """What a server has derived or its users have configured. Much of it expires, so it is read at the fixture's time."""
    until_ms = fixture["state_ms"]
    span = f"start={fixture['begin_s']}&end={until_ms / 1000}"

    def get(path, tenant="default"):
        return call(server, "GET", API + path, **{"X-Scope-OrgID": tenant})

    def identity(headers):
        session = json.loads(server.request("GET", API + "session", None, headers)[1])
        return [session["authenticated"], session["role"], session["tenant"]]

    events = get(f"events?{span}")["events"]
    groups = [get(f"errors/{group['id']}?{span}") for group in get(f"errors?{span}")["groups"]]
    incidents = [
        get(f"incidents/{one['id']}") for one in get("incidents")["incidents"] if one["started_ms"] <= until_ms
    ]
    audit = get(f"audit?limit=1000&to_ms={until_ms}")["entries"]
    invitation = call(server, "POST", API + "invitations/inspect", {"token": fixture["invitation"]})
    return {
        "events": picked(events, "id", "time_ms", "kind", "version", "group", "author"),
        "posted events": picked([one for one in events if one["kind"] == "custom"], "title", "description", "url"),
        "error groups": picked(
            groups,
            *("id", "type", "message", "stacktrace", "status", "status_ms", "status_by"),
            *("first_seen_ms", "last_seen_ms", "versions", "count"),
        ),
        "incidents": sorted(
            [one["id"], one["started_ms"], one["resolved_ms"], picked(one["alarms"], "id", "fired_ms", "resolved_ms")]
            for one in incidents
        ),
        "SLOs": picked(get("slos")["slos"], "name", "revision", "settings", "alarm_definition_ids"),
        "owners of resources": picked([one["owner"] for one in get("resources/slo")["metadata"]], "set", "file"),
        "users": picked(get("users")["users"], "id", "name", "enabled", "projects", "created_ms"),
        "members": picked(get("members", "shop")["members"], "name", "roles"),
        "keys of the other tenant": picked(get("keys", "shop")["keys"], "id", "name", "scope", "permissions"),
        "sessions": picked(get("sessions?all=true")["sessions"], "id", "user", "created_ms"),
        "credentials": {name: identity(headers) for name, headers in fixture["credentials"].items()},
        "invitations": picked(
            [invitation, *get("invitations", "shop")["invitations"]], "id", "tenant", "role", "note", "expires_ms"
        ),
        "audit log": picked(audit, "id", "time_ms", "category", "user", "tenants", "action", "target"),
        "audited changes": sorted([one["id"], change["field"]] for one in audit for change in one.get("changes", [])),
        "retention": picked([get("storage")], "retention_ms", "retention_bytes"),
    }


def now_s(fixture):
    """The time of the servers that `open_case` runs."""
    return time.time() + fixture.get("clock_shift_s", 0)


def resumed_span_counts(server, fixture):
    """Samples dated after the fixture, which the server can only derive from the trend checkpoint and the WAL."""
    now_ms = int(now_s(fixture) * 1000)
    expression = f"last_over_time(traces_spanmetrics_calls_total[{now_ms - fixture['written_ms']}ms])"
    return [[labels, value] for labels, (_, value) in instant_query(server, expression, now_ms / 1000)]


def wait(what, condition):
    """`until` that also retries failed checks."""
    return until(what, condition, WAIT_S, retry=(*CONNECTION_ERRORS, Failure), pause_s=0.1)


def eventually(verify, *arguments):
    """Repeats a check on a cluster node, which serves stale data until it has caught up."""
    wait("the node has caught up", lambda: verify(*arguments) is None)


@contextlib.contextmanager
def fixture_addresses():
    """Reserves the ports of FIXTURE_HOST against another test run on the same machine."""
    with socket.socket() as lock:
        wait("no other run uses the fixture addresses", lambda: lock.bind((FIXTURE_HOST, LOCK_PORT)) is None)
        yield


def cluster_nodes(directory, *flags):
    """The servers for `directory`/node1 to node3. Tests reach them on an ephemeral port, and peers on a fixed one."""
    secret = os.path.join(directory, "secret")
    with open(os.open(secret, os.O_WRONLY | os.O_CREAT, 0o600), "w") as f:
        f.write(CLUSTER_SECRET)
    nodes = []
    for number, port in enumerate(NODE_PORTS, 1):
        own = ["--cluster-secret-file", secret]
        for key in ("cluster.address", "server.aliases"):
            own += ["--set", f"{key}={FIXTURE_HOST}:{port}"]
        if number > 1:
            own += ["--join", f"{FIXTURE_HOST}:{NODE_PORTS[0]}"]
        nodes.append(Server(*flags, *own, data=os.path.join(directory, f"node{number}")))
    return nodes


def leader_of(nodes):
    """Waits until one of the running nodes is the leader and all of them serve topics."""

    def find():
        alive = [node for node in nodes if node.process.poll() is None]
        reports = [call(node, "GET", API + "nodes") for node in alive]
        for node in alive:
            call(node, "GET", QUEUE + "groups")
        leaders = [node for node, report in zip(alive, reports) if report["self"] == report["leader"]]
        return len({report["leader"] for report in reports}) == 1 and leaders

    return wait("the cluster has a leader", find)[0]


@contextlib.contextmanager
def running(nodes):
    """Starts the nodes together, because a node may not become ready without a quorum."""
    try:
        with concurrent.futures.ThreadPoolExecutor(len(nodes)) as pool:
            list(pool.map(lambda node: node.start(WAIT_S), nodes))
        if len(nodes) > 1:
            leader_of(nodes)
        yield nodes
    finally:
        for node in nodes:
            if node.process and node.process.poll() is None:
                node.kill()


@contextlib.contextmanager
def sharded_server(directory, bucket, *flags):
    """Runs the broker in `directory`/broker, and yields a server for `directory`/data."""
    from shards_rig import Backends  # it imports this module through cluster_test

    address = f"127.0.0.1:{free_port()}"
    with Server(*FLAGS, *flags, "--set", f"kafka.listen={address}", data=f"{directory}/broker"):
        env = Backends(address, bucket).env(topic="fixture", bucket=f"s3://{BUCKET}/fixture", count=2)
        yield Server(*FLAGS, *flags, env=env, data=f"{directory}/data")


def at_fixture_time(server, directory, fixture):
    """Sets a server's clock back, for data that expires whatever the settings. All servers of a case get the same time."""
    clock = DrillClock(tempfile.mkdtemp(dir=directory), 0)
    clock.shift_wall("server", fixture.setdefault("clock_shift_s", fixture["written_ms"] / 1000 + 60 - time.time()))
    server.env |= clock.environment("server")
    return server


def buffering_agent(directory, *flags):
    agent = Server(
        "--set", "server.retention=200y", *FLAGS[2:], *flags, "--to", f"http://{UPSTREAM}", data=f"{directory}/agent"
    )
    agent.command = "agent"
    return agent


def capture_server(directory):
    return CaptureServer("capture.persist=true", "capture.profile_hz=0", *SETTINGS, data=f"{directory}/data")


@contextlib.contextmanager
def open_case(path, fixture):
    """Runs the servers of a fixture case on a temporary copy of its data."""
    with tempfile.TemporaryDirectory(prefix="belfry-e2e-") as directory, contextlib.ExitStack() as stack:
        shutil.copytree(path, directory, dirs_exist_ok=True)
        data, backup = os.path.join(directory, "data"), os.path.join(directory, "backup.tar")
        if os.path.exists(backup):
            done = subprocess.run([BINARY, "restore", backup, "--data", data], capture_output=True, text=True)
            check(done.returncode == 0, f"restore: {done.stdout}{done.stderr}")
        if os.path.exists(f"{directory}/bucket.zip"):
            bucket = stack.enter_context(FakeBucket())
            bucket.load(f"{directory}/bucket.zip")
        case = os.path.basename(path)
        flags = STATE_FLAGS if "state" in fixture else FLAGS
        if case == "bucket_backup":
            s3_test.belfry(bucket, "restore", s3_test.URL, "--data", data)
        if case == "shards":
            del bucket.objects["fixture/shards/installation"]  # a copy of a server must take its bucket over
            nodes = [stack.enter_context(sharded_server(directory, bucket))]
        elif case == "backlog":
            stack.enter_context(fixture_addresses())
            stack.enter_context(at_fixture_time(buffering_agent(directory), directory, fixture))
            nodes = [Server(*FLAGS, "--set", f"server.aliases={UPSTREAM}", data=data)]
        elif os.path.exists(data):
            nodes = [Server(*flags, data=data)]
        else:
            stack.enter_context(fixture_addresses())
            nodes = cluster_nodes(directory, *flags)
        if "state" in fixture:
            nodes = [at_fixture_time(node, directory, fixture) for node in nodes]
        yield stack.enter_context(running(nodes))


def cases(name):
    """Yields the path and the contents of answers.json for each release that has this case."""
    paths = sorted(glob.glob(os.path.join(RELEASES, "*", name)))
    check(paths, f"no release has the case {name}")
    for path in paths:
        with open(os.path.join(path, "answers.json")) as f:
            yield path, json.load(f)


def with_lag_in_records(expected):
    """Earlier releases also counted transaction markers and aborted records as consumer lag."""
    expected = json.loads(json.dumps(expected))
    for group in expected.get("positions of groups", {}).get("groups", []):
        for position in group["positions"]:
            position["lag"] = sum(
                record["partition"] == position["partition"] and record["offset"] >= position["offset"]
                for record in expected["records of a topic"]["records"]
            )
        group["lag"] = sum(position["lag"] for position in group["positions"])
    return expected


def compare(found, expected, when):
    for what, answer in with_lag_in_records(expected).items():
        now = json.loads(json.dumps(found[what]))
        if (
            what == "series"
        ):  # a server that runs long enough adds span metrics, and this API selects whole files by time
            now = [s for s in now if s in answer or not s["__name__"].startswith("traces_")]
        check(now == answer, f"{when}, {what}:\n{json.dumps(now)[:1500]}\nwas\n{json.dumps(answer)[:1500]}")


def check_answers(server, fixture, when):
    expected = dict(fixture["answers"])
    if time.time() > fixture["written_ms"] / 1000 + DELIVERY_LOG_S:
        del expected["deliveries"]
    compare(case_answers(server, fixture), expected, when)
    if "state" in fixture and "clock_shift_s" in fixture:
        compare(state_answers(server, fixture), fixture["state"], when)


def telemetry_answers(server, fixture):
    found = answers(server, fixture["begin_s"], {"read": "none"})
    kinds = ("floats", "rates", "histograms", "quantiles", "exemplars", "lines", "traces")
    return {what: answer for what, answer in found.items() if what.startswith(kinds)}


def check_telemetry(server, fixture, when):
    compare(telemetry_answers(server, fixture), fixture["answers"], when)


def check_span_counts(server, fixture):
    wait(
        f"span counts resume at {fixture['resumed_span_counts']}",
        lambda: resumed_span_counts(server, fixture) == fixture["resumed_span_counts"],
    )


class Writes:
    """Writes each kind of data without changing the fixture's answers, and checks that it can be read back."""

    TENANT = {"X-Scope-OrgID": "later"}

    def __init__(self, fixture=None):
        self.fixture = fixture or {}
        self.written = []  # (name, time in ms)

    def add(self, server, name):
        now_ms = int(now_s(self.fixture) * 1000)
        now_ns = str(now_ms * 10**6)
        sample = {"metric": {"__name__": name}, "values": [1], "timestamps": [now_ms]}
        call(server, "POST", "/api/v1/import", sample, 204, **self.TENANT)
        stream = {"stream": {"app": name}, "values": [[now_ns, name]]}
        call(server, "POST", "/loki/api/v1/push", {"streams": [stream]}, 204, **self.TENANT)
        span = {"traceId": f"{now_ms:032x}", "spanId": "1" * 16, "name": name}
        span |= {"startTimeUnixNano": now_ns, "endTimeUnixNano": now_ns}
        call(server, "POST", "/v1/traces", {"resourceSpans": [{"scopeSpans": [{"spans": [span]}]}]}, **self.TENANT)
        call(server, "POST", API + "dashboards", {"format": 1, "title": name, "panels": []}, **self.TENANT)
        # The fixture may have left this transaction open. Unless it has timed out already, this aborts it.
        transaction = QUEUE + "transactions/cashier"
        epoch = call(server, "POST", transaction, {"on_open": "cancel"})["epoch"]
        call(server, "POST", f"{transaction}/topics/payments?epoch={epoch}", {"value": name})
        call(server, "POST", f"{transaction}/commit?epoch={epoch}", None, 204)
        self.written.append((name, now_ms))

    def check(self, server, fixture):
        def read(path):
            return call(server, "GET", path, **self.TENANT)

        names = [name for name, _ in self.written]
        for name, at_ms in self.written:
            check(instant_query(server, name, at_ms / 1000 + 1, "later"), f"the sample {name} is missing")
            lines = read("/loki/api/v1/query_range?" + urllib.parse.urlencode({"query": f'{{app="{name}"}}'}))
            check([v[1] for s in lines["data"]["result"] for v in s["values"]] == [name], f"log lines: {lines}")
            spans = read(f"/jaeger/api/traces/{at_ms:032x}")["data"][0]["spans"]
            check([span["operationName"] for span in spans] == [name], f"spans: {spans}")
        titles = [row["title"] for row in read(API + "dashboards")["dashboards"]]
        check(sorted(titles) == sorted(names), f"dashboards: {titles}")
        values = [r["value"] for r in records(server, "payments")]
        check(values == [r["value"] for r in fixture["answers"]["committed records"]] + names, f"payments: {values}")


def check_single_server(case):
    for path, fixture in cases(case):
        with open_case(path, fixture) as (server,):
            check_answers(server, fixture, f"{path}, first start")
            if "resumed_span_counts" in fixture:
                check_span_counts(server, fixture)
            writes = Writes(fixture)
            writes.add(server, "after_upgrade")
            writes.check(server, fixture)
            check(server.stop(WAIT_S) == 0, "\n".join(server.output[-20:]))
            server.start(WAIT_S)
            check_answers(server, fixture, f"{path}, second start")
            writes.check(server, fixture)


def test_a_cleanly_stopped_directory_opens():
    check_single_server("stopped")


def test_a_directory_after_kill_9_recovers():
    check_single_server("killed")


def test_a_backup_restores():
    check_single_server("backup")


def test_a_bucket_backup_restores():
    check_single_server("bucket_backup")


def test_shards_open_from_their_bucket_and_topic():
    for path, fixture in cases("shards"):
        with open_case(path, fixture) as (server,):
            eventually(check_telemetry, server, fixture, path)


def test_the_backlog_of_an_agent_is_delivered():
    for path, fixture in cases("backlog"):
        with open_case(path, fixture) as (server,):
            eventually(check_telemetry, server, fixture, path)


@in_namespace
def test_captured_tables_open():
    for path, fixture in cases("captured"):
        with tempfile.TemporaryDirectory(prefix="belfry-e2e-") as directory:
            shutil.copytree(path, directory, dirs_exist_ok=True, copy_function=shutil.copy)
            with at_fixture_time(capture_server(directory), directory, fixture) as server:
                rows = wait("rows are restored", lambda: server.rows("http_events", "df.req_path == '/fixture'"))
                found = [{name: row[name] for name in fixture["rows"][0]} for row in rows]
                check(found == fixture["rows"], f"{path}: {found}")


def test_a_three_node_cluster_opens_and_fails_over():
    for path, fixture in cases("cluster"):
        with open_case(path, fixture) as nodes:
            writes = Writes(fixture)
            for number, node in enumerate(nodes, 1):
                eventually(check_answers, node, fixture, f"{path}, node {number}")
                writes.add(node, f"through_node_{number}")
            killed = leader_of(nodes)
            killed.kill()
            leader = leader_of(nodes)
            eventually(check_answers, leader, fixture, f"{path}, after the failover")
            writes.add(leader, "after_failover")
            killed.start(WAIT_S)
            leader_of(nodes)
            for node in nodes:
                eventually(writes.check, node, fixture)
            eventually(check_answers, killed, fixture, f"{path}, after rejoining")


def test_directories_of_earlier_releases_open():
    directories = sorted(glob.glob(os.path.join(RELEASES, "*", "data")))
    check(directories, "no release has a data directory")
    for data in directories:
        with open(os.path.join(os.path.dirname(data), "answers.json")) as f:
            fixture = json.load(f)
        with tempfile.TemporaryDirectory(prefix="belfry-e2e-") as directory:
            copy = shutil.copytree(data, os.path.join(directory, "data"))
            for start in ("first", "second"):  # as the release left it, then as the current program leaves it
                with Server(*FLAGS, data=copy) as s:
                    found = answers(s, fixture["begin_s"], fixture["keys"])
                    compare(found, fixture["answers"], f"{data}, {start} start")
