"""Topics over HTTP: records, transactions, and records that are metrics and spans."""
import base64
import glob
import json
import os
import signal
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

from cluster_test import status_of
from harness import Server, check, freeze, until
from ports import free_port
from web_socket import WebSocket

ROOT = "/api/v1/belfry/queue/"
QUIET = {"BELFRY_HOST__ENABLED": "false", "BELFRY_SELF__ENABLED": "false"}


def ask(server, method, path, body=None, status=200):
    found, answer, _ = server.request(method, ROOT + path, None if body is None else json.dumps(body))
    check(found == status, f"{method} {path}: HTTP {found} {answer[:300]!r}")
    return json.loads(answer) if answer else None


def values(server, topic, **params):
    query = "&".join(f"{k}={v}" for k, v in {"from": "oldest", **params}.items())
    return [r["value"] for r in ask(server, "GET", f"topics/{topic}/records?{query}")["records"]]


def test_a_transaction_counts_whole_with_positions_of_groups():
    with Server(env=QUIET) as server:
        ask(server, "POST", "topics", {"name": "in"})
        ask(server, "POST", "topics", {"name": "out", "partitions": 3})
        opened = ask(server, "POST", "transactions/till", {"timeout_ms": 5000})
        epoch = f"?epoch={opened['epoch']}"
        ask(server, "POST", f"transactions/till/topics/out{epoch}", [{"key": str(i), "value": i} for i in range(9)])
        ask(server, "POST", f"transactions/till/topics/in{epoch}", {"value": "done"})
        positions = [{"topic": "in", "partition": 0, "offset": 1}]
        ask(server, "POST", f"transactions/till/positions{epoch}", {"group": "g", "positions": positions}, 204)
        check(values(server, "out") == [] and len(values(server, "out", committed="false")) == 9, "not committed yet")
        check(ask(server, "GET", "transactions")["transactions"][0]["id"] == "till", "it is open")
        ask(server, "POST", "transactions/till", {"on_open": "error"}, 409)
        ask(server, "POST", f"transactions/till/commit{epoch}", status=204)
        check(sorted(values(server, "out")) == [str(i) for i in range(9)], "all of it")
        check(ask(server, "GET", "groups")["groups"][0]["positions"][0]["offset"] == 1, "the position")

        second = ask(server, "POST", "transactions/till", {})
        ask(server, "POST", f"transactions/till/topics/out{epoch}", {"value": "late"}, 409)
        mine = f"?epoch={second['epoch']}"
        ask(server, "POST", f"transactions/till/topics/out{mine}", {"value": "wrong"})
        ask(server, "POST", f"transactions/till/cancel{mine}", status=204)
        check("wrong" not in values(server, "out"), "cancelled")

        third = ask(server, "POST", "transactions/till", {"timeout_ms": 500})
        time.sleep(2.5)
        ask(server, "POST", f"transactions/till/commit?epoch={third['epoch']}", status=409)
        ask(server, "POST", "topics/belfry.metrics/records", {"value": "mine"}, 409)


def test_a_retried_commit_gets_the_outcome_of_the_first():
    with Server(env=QUIET) as server:
        for name in "abc":
            ask(server, "POST", "topics", {"name": name})

        def begin():
            epoch = ask(server, "POST", "transactions/t", {})["epoch"]
            for topic in "abc":
                ask(server, "POST", f"transactions/t/topics/{topic}?epoch={epoch}", {"value": str(epoch)})
            return epoch

        def end(epoch, outcome, part=""):
            ask(server, "POST", f"transactions/t/{outcome}?epoch={epoch}{part}", status=204)
            opposite = "cancel" if outcome == "commit" else "commit"
            ask(server, "POST", f"transactions/t/{opposite}?epoch={epoch}{part}", status=409)

        committed = begin()
        end(committed, "commit")
        cancelled = begin()
        end(cancelled, "cancel")
        still_open = begin()
        for _ in range(2):
            end(still_open, "commit", "&topic=a")
            end(still_open, "cancel", "&topic=b&partition=0")
            end(committed, "commit")
            end(cancelled, "cancel")
            server.kill()
            server.start()
        check(values(server, "a") == [str(committed), str(still_open)], "each is committed once")
        check(values(server, "b") == values(server, "c") == [str(committed)], "a retry ended the open transaction")


def test_programs_that_wait_for_a_transaction_have_it_after_each_other():
    with Server(env=QUIET) as server, ThreadPoolExecutor() as programs:
        ask(server, "POST", "topics", {"name": "out"})
        first = ask(server, "POST", "transactions/till", {})

        def write(name):
            epoch = f"?epoch={ask(server, 'POST', 'transactions/till', {})['epoch']}"
            for part in "ab":
                ask(server, "POST", f"transactions/till/topics/out{epoch}", {"value": name + part})
                time.sleep(0.1)
            ask(server, "POST", f"transactions/till/commit{epoch}", status=204)

        waiting = [programs.submit(write, name) for name in "123"]
        time.sleep(0.5)
        ask(server, "POST", f"transactions/till/commit?epoch={first['epoch']}", status=204)
        for one in waiting:
            one.result()
        found = values(server, "out")
        check(sorted(found) == ["1a", "1b", "2a", "2b", "3a", "3b"], f"all of them: {found}")


def test_transactions_are_found_by_id_time_and_order_and_end_in_parts():
    with Server(env=QUIET) as server:
        ask(server, "POST", "topics", {"name": "out", "partitions": 2, "settings": {"belfry.description": "ours"}})
        ask(server, "POST", "topics/out/records", {"partition": 0, "value": "alone"})
        epoch = f"?epoch={ask(server, 'POST', 'transactions/till', {})['epoch']}"
        both = [{"partition": p, "value": f"{p}{n}"} for p in (0, 1) for n in "ab"]
        ask(server, "POST", f"transactions/till/topics/out{epoch}", both)
        listed = ask(server, "GET", "topics/out/transactions")["transactions"]
        check([(t["state"], t["records"]) for t in listed] == [("committed", 1), ("open", 2)], f"listed: {listed}")
        ask(server, "POST", f"transactions/till/commit{epoch}&topic=out&partition=0", status=204)
        check(values(server, "out") == ["alone", "0a", "0b"], "one partition is committed")
        check(ask(server, "GET", "transactions/till")["state"] == "open", "the rest is open")
        ask(server, "POST", f"transactions/till/cancel{epoch}", status=204)
        check(ask(server, "GET", "transactions/till")["state"] == "cancelled", "the rest was cancelled")
        last = ask(server, "GET", "topics/out/transactions?last=true")["transactions"][0]
        found = ask(server, "GET", f"topics/out/transactions/{last['id']}")
        check([r["value"] for r in found["items"]] == ["0a", "0b"] and found["complete"], f"by its id: {found}")
        other = ask(server, "GET", "topics/out/transactions?partition=1")["transactions"][0]
        check(other["state"] == "cancelled", f"the other partition: {other}")
        ask(server, "GET", "topics/out/transactions/0-2", status=404)
        positions = {"positions": [{"topic": "out", "partition": 0, "offset": 2}]}
        ask(server, "POST", "groups/g/positions", positions, 204)
        check(ask(server, "GET", "groups")["groups"][0]["positions"][0]["offset"] == 2, "the position that was set")


def test_records_of_topics_become_metrics_and_spans():
    feeds = '[{topic = "air", as = "influx"}, {topic = "traces", as = "otlp_traces"}]'
    with Server("--set", "kafka.ingest=" + feeds, env=QUIET) as server:
        now = time.time_ns()
        lines = [{"value": f"air,room=attic temperature={20 + i} {now + i * 1_000_000}"} for i in range(5)]
        ask(server, "POST", "topics/air/records", lines + [{"value": "this is no line"}])
        span = {
            "traceId": "ab" * 16,
            "spanId": "cd" * 8,
            "name": "x",
            "startTimeUnixNano": now,
            "endTimeUnixNano": now + 1,
        }
        resource = {"attributes": [{"key": "service.name", "value": {"stringValue": "till"}}]}
        batch = {"resourceSpans": [{"resource": resource, "scopeSpans": [{"spans": [span]}]}]}
        ask(server, "POST", "topics/traces/records", {"value": batch})
        end = time.monotonic() + 15
        found = trace = None
        while time.monotonic() < end and not (found and trace == 200):
            found = server.query('max_over_time(air_temperature{room="attic"}[5m])')
            trace = server.request("GET", "/jaeger/api/traces/" + "ab" * 16)[0]
            time.sleep(0.1)
        check(found and found[0]["value"][1] == "24", f"the metric: {found}")
        check(trace == 200, "the trace")
        lag = {p["topic"]: p["lag"] for p in ask(server, "GET", "groups")["groups"][0]["positions"]}
        check(lag == {"air": 0, "traces": 0}, f"all was read: {lag}")


def test_a_subscriber_gets_committed_records_and_its_group_goes_on_where_it_was():
    with Server(env=QUIET) as server:
        ask(server, "POST", "topics/orders/records", [{"value": str(i)} for i in range(3)])
        path = ROOT + "topics/orders/subscribe?from=oldest&group=till"

        def read(client, count):
            out = []
            while len(out) < count:
                out += json.loads(client.read())["records"]
            return [r["value"] for r in out]

        with WebSocket(server.port, path) as client:
            check(client.status == 101, f"HTTP {client.status}")
            check(read(client, 3) == ["0", "1", "2"], "what was there")
            epoch = ask(server, "POST", "transactions/t", {})["epoch"]
            ask(server, "POST", f"transactions/t/topics/orders?epoch={epoch}", {"value": "later"})
            client.write('{"partition": 0, "offset": 1}')
            ask(server, "POST", f"transactions/t/commit?epoch={epoch}", status=204)
            check(read(client, 1) == ["later"], "when it is committed")
            (group,) = ask(server, "GET", "groups")["groups"]
            check(group["state"] == "Stable" and [m["client"] for m in group["members"]] == ["WebSocket"], f"{group}")
            check(server.request("DELETE", ROOT + "groups/till", headers=server.admin())[0] == 409, "it is in use")
        idle = lambda: [g for g in ask(server, "GET", "groups")["groups"] if g["positions"] and not g["members"]]
        eventually("the offset is committed, and the member is gone", idle)
        with WebSocket(server.port, path) as client:
            check(read(client, 2) == ["2", "later"], "from where it has acknowledged")
        with WebSocket(server.port, ROOT + "topics/none/subscribe") as client:
            check(client.status == 404, f"HTTP {client.status}")


def test_http_stores_a_record_as_it_was_sent_or_says_what_it_ignored():
    with Server(env=QUIET) as server, ThreadPoolExecutor(4) as writers:
        for empty in {"order": 7, "paid": True}, {"value_base64": 5}:
            ask(server, "POST", "topics/a/records", empty, 400)
        for record in (
            {"value": "a", "topic": "b"},
            {"records": [{"value": "a"}], "key": "b"},
            {"value": "b", "value_base64": "YQ=="},
            {"value": "a", "time_ms": "1700000000000"},
            {"value": "a", "partition": 0.5},
            {"value": "a", "headers": "b"},
            {"value": "a", "headers": [{"key": "b", "value": "c"}]},
        ):
            check(ask(server, "POST", "topics/lenient/records", record)["warnings"], record)
        server.request("POST", ROOT + "topics/lenient/records", '{"value": "b", "value": "a"}')
        check(values(server, "lenient") == ["a"] * 8, values(server, "lenient"))
        post = lambda body: server.request("POST", ROOT + "topics/a/records", body)[0]
        exact = '{"z": 12345678901234567.89, "a": 340282366920938463463374607431768211455}'
        check(post('{"value": %s}\n{"value": "\\ud83d\\udd14\\n"}' % exact) == 200, "one record per line")
        check(values(server, "a") == [exact, "\U0001f514\n"], f"stored: {values(server, 'a')}")

        headers = [{"name": "z", "value": "1"}, {"name": "z", "value": None}, {"name": "a", "value_base64": "/w=="}]
        ask(server, "POST", "topics/b/records", [{"key": "k", "headers": headers}, {"headers": {"n": 1.50}}])
        fetched = ask(server, "GET", "topics/b/records")
        found = [r["headers"] for r in fetched["records"]]
        check(found == [headers, [{"name": "n", "value": "1.5"}]], f"headers: {found}")
        ask(server, "POST", "topics/copy/records", fetched)
        check(ask(server, "GET", "topics/copy/records") == fetched, "fetched records can be produced again")

        for n in range(20):  # the first writers of a topic race to create it
            list(writers.map(lambda _: ask(server, "POST", f"topics/day-{n}/records", {"value": "a"}), range(4)))


def test_a_fetch_over_many_partitions_stops_at_the_size_limit_and_says_where_to_continue():
    with Server(env=QUIET) as server:
        ask(server, "POST", "topics", {"name": "wide", "partitions": 8})
        for partition in range(8):
            ask(server, "POST", "topics/wide/records", {"partition": partition, "value": "x" * 3_000_000})
        for query in "from=oldest", "from=newest", "search=x":
            fetched = ask(server, "GET", "topics/wide/records?" + query)
            check(len(fetched["records"]) == 6, f"{query}: {len(fetched['records'])} records")
            check(fetched["truncated"] and fetched["next"] == [1] * 6 + [0] * 2, f"{query}: {fetched['next']}")


def test_the_newest_records_are_counted_without_markers_and_aborted_records():
    with Server(env=QUIET) as server:
        ask(server, "POST", "topics", {"name": "a"})
        for batch, end in (["1"], "commit"), (["2"], "commit"), (["3"], "commit"), (["aborted"] * 50, "cancel"):
            epoch = ask(server, "POST", "transactions/t", {})["epoch"]
            ask(server, "POST", f"transactions/t/topics/a?epoch={epoch}", [{"value": value} for value in batch])
            ask(server, "POST", f"transactions/t/{end}?epoch={epoch}", status=204)
        newest = lambda **params: values(server, "a", **{"from": "newest"}, **params)
        for limit, expected in (0, []), (1, ["3"]), (2, ["2", "3"]), (4, ["1", "2", "3"]):
            check(newest(limit=limit) == expected, f"limit {limit}: {newest(limit=limit)}")
        epoch = ask(server, "POST", "transactions/t", {})["epoch"]
        ask(server, "POST", f"transactions/t/topics/a?epoch={epoch}", {"value": "open"})
        check(newest(limit=2, committed="false") == ["aborted", "open"], "with uncommitted records")


def test_ignored_fields_are_warnings_unless_the_request_would_do_harm():
    with Server(env=QUIET) as server:
        for field, value in ("description", "x"), ("settings", "retention.ms=-1"), ("partitions", "4"):
            made = ask(server, "POST", "topics", {"name": field, field: value})
            check(field in made["warnings"][0], made)
        twice = server.request("POST", ROOT + "topics", b'{"name": "b", "partitions": 4, "partitions": 1}')
        check(twice[0] == 200 and "duplicate field" in twice[2]["warning"], f"a duplicate field: {twice}")
        ask(server, "POST", "topics", {"name": "a", "partitions": 2, "settings": None})
        for field, value in ("timeout_ms", "900"), ("timeout", 900), ("on_open", True):
            check(field in ask(server, "POST", f"transactions/{field}", {field: value})["warnings"][0], field)
        epoch = f"?epoch={ask(server, 'POST', 'transactions/t', {})['epoch']}"
        position = {"topic": "a", "partition": 1, "offset": 1}
        for body in position, {"positions": [{**position, "partition": "one"}]}:
            ask(server, "POST", "groups/g/positions", body, 400)
            ask(server, "POST", "transactions/t/positions" + epoch, {"group": "g", **body}, 400)
        ask(server, "POST", "transactions/t/topics/a" + epoch, [{"partition": 0}, {"partition": 1}])
        for end in "commit", "cancel":
            ask(server, "POST", f"transactions/t/{end}{epoch}&partition=0", status=400)
        check(ask(server, "GET", "transactions/t")["state"] == "open", "no part of it has ended")


def test_a_large_record_does_not_stop_a_subscriber():
    with Server(env=QUIET) as server:
        zeros = base64.b64encode(bytes(2_200_000)).decode()  # 13 MB as a JSON string
        for record in {"value": "x" * 5_000_000}, {"value_base64": zeros}, {"value": "after"}:
            ask(server, "POST", "topics/scans/records", record)
        with WebSocket(server.port, ROOT + "topics/scans/subscribe?from=oldest") as client:
            found = [json.loads(client.read())["records"][0] for _ in range(3)]
        check(len(found[0]["value"]) == 5_000_000 and found[1]["value_base64"] == zeros, "the large records")
        check(found[2]["value"] == "after", "the record after them")


def external_broker():
    """A second Belfry, and the address of its Kafka port."""
    address = f"127.0.0.1:{free_port()}"
    return Server(env={**QUIET, "BELFRY_KAFKA__LISTEN": address}), address


def eventually(what, condition):
    until(what, condition, 40, pause_s=0.1)


def test_ingestion_from_an_external_broker_uses_the_configured_group():
    broker, address = external_broker()
    with broker, tempfile.TemporaryDirectory() as directory:
        properties = os.path.join(directory, "kafka.properties")
        with open(properties, "w") as file:
            file.write("group.id=staging\n")
        ask(broker, "POST", "topics/air/records", {"value": "air temperature=21"})
        feeds = '[{topic = "air", as = "influx", brokers = "%s", properties = "%s"}]' % (address, properties)
        with Server("--set", "kafka.ingest=" + feeds, env=QUIET):
            committed = lambda: [g["name"] for g in ask(broker, "GET", "groups")["groups"] if g["positions"]]
            eventually("an offset is committed", committed)
            check(committed() == ["staging"], f"groups: {committed()}")


def test_ingestion_entries_that_share_a_topic_and_a_group_id_each_get_all_records():
    broker, address = external_broker()
    with broker, tempfile.NamedTemporaryFile("w") as properties:
        print("group.id=staging", file=properties, flush=True)
        ask(broker, "POST", "topics", {"name": "air", "partitions": 4})
        ask(broker, "POST", "topics/air/records", [{"value": f"air,room={p} t=1", "partition": p} for p in range(4)])
        entry = '{topic = "air", as = "influx", tenant = "%s", brokers = "%s", properties = "%s"}'
        feeds = ", ".join(entry % (tenant, address, properties.name) for tenant in "ab")
        with Server("--set", f"kafka.ingest=[{feeds}]", env=QUIET) as server:
            for tenant in "ab":
                query = lambda: server.request("GET", "/api/v1/query?query=air_t", headers={"X-Scope-OrgID": tenant})
                eventually(f"{tenant} has all records", lambda: len(json.loads(query()[1])["data"]["result"]) == 4)
            names = sorted(group["name"] for group in ask(broker, "GET", "groups")["groups"])
            check([n.split("-")[:4] for n in names] == [["belfry", "ingest", t, "influx"] for t in "ab"], names)


def test_a_future_timestamp_does_not_block_ingestion_from_an_external_broker():
    broker, address = external_broker()
    with broker:
        ask(broker, "POST", "topics/air/records", {"value": f"tomorrow 1 {int(time.time() + 86400) * 1000}"})
        feeds = '[{topic = "air", as = "prometheus", brokers = "%s"}]' % address
        with Server("--set", "kafka.ingest=" + feeds, env=QUIET) as server:
            eventually("the record is read", lambda: any("metric.future_max" in line for line in server.output))
            ask(broker, "POST", "topics/air/records", {"value": "today 1"})
            eventually("the next record is ingested", lambda: server.query("today"))


def forwarding(address, *topics):
    outlets = ", ".join('{from = "%s", topic = "%s", brokers = "%s"}' % (*pair, address) for pair in topics)
    return Server("--set", f"kafka.send=[{outlets}]", env=QUIET)


def test_forwarding_sends_large_records_and_skips_only_those_that_the_external_broker_rejects():
    broker, address = external_broker()
    with broker, forwarding(address, ("orders", "roomy"), ("orders", "tight")) as server:
        ask(broker, "POST", "topics", {"name": "roomy"})
        ask(broker, "POST", "topics", {"name": "tight", "settings": {"max.message.bytes": "300000"}})
        sent = ["before", "x" * 1_200_000, *(c * 200_000 for c in "abc"), "after"]
        ask(server, "POST", "topics/orders/records", [{"value": v} for v in sent])
        eventually("the last record arrives", lambda: all("after" in values(broker, t) for t in ("roomy", "tight")))
        check(values(broker, "roomy") == sent, "every record, once")
        check(values(broker, "tight") == sent[:1] + sent[2:], "every record that fits, once")
        refusals = lambda: json.loads(server.request("GET", "/api/v1/belfry/status")[1])["refusals"]
        eventually("the status names the record", lambda: [r["total"] for r in refusals()] == [1])
        check(server.counter("belfry_kafka_send_skipped_records_total", topic="tight") == 1, "it is counted")


def test_forwarding_skips_only_the_records_that_the_external_broker_finds_invalid():
    broker, address = external_broker()
    with broker:
        ask(broker, "POST", "topics", {"name": "latest", "settings": {"cleanup.policy": "compact"}})
        with forwarding(address, ("orders", "latest")) as server:
            records = [{"value": str(i)} if i in (2, 130) else {"key": str(i), "value": str(i)} for i in range(150)]
            ask(server, "POST", "topics/orders/records", records)
            eventually("both are counted", lambda: server.counter("belfry_kafka_send_skipped_records_total") == 2)
            ask(server, "POST", "topics/orders/records", {"key": "last", "value": "last"})
            read = lambda: [
                r["value"] for r in ask(broker, "GET", "topics/latest/records?from=oldest&limit=1000")["records"]
            ]
            eventually("the last record arrives", lambda: "last" in read())
            check(read() == [r["value"] for r in records if "key" in r] + ["last"], "every valid record, once")


def test_the_status_shows_forwarding_that_keeps_failing():
    broker, address = external_broker()
    with broker, forwarding(address, ("orders", "belfry.logs")) as server:
        ask(server, "POST", "topics/orders/records", {"value": "read-only there"})
        eventually("it is reported", lambda: "kafka.send cannot forward orders" in status_of(server)[1])


def test_the_status_shows_bridges_whose_local_topic_does_not_exist():
    broker, address = external_broker()
    send = 'kafka.send=[{from = "orders", topic = "copy", brokers = "%s"}]' % address
    with broker, Server("--set", send, "--set", 'kafka.ingest=[{topic = "air", as = "influx"}]', env=QUIET) as server:
        for bridge, topic in ("kafka.ingest", "air"), ("kafka.send", "orders"):
            is_reported = lambda: f"{bridge} is waiting for topic {topic}" in status_of(server)[1]
            eventually("it is reported", is_reported)
            check(status_of(server)[0] == 0, "a topic that is yet to be created is no failure")
            ask(server, "POST", "topics", {"name": topic})
            eventually("the report ends", lambda: not is_reported())


def test_the_status_shows_ingestion_from_an_unreachable_broker():
    broker, address = external_broker()
    feeds = '[{topic = "air", as = "influx", brokers = "%s"}]' % address
    with Server("--set", "kafka.ingest=" + feeds, env=QUIET) as server:
        is_reported = lambda: "kafka.ingest cannot consume air" in status_of(server)[1]
        eventually("it is reported", is_reported)
        with broker:
            ask(broker, "POST", "topics", {"name": "air"})
            eventually("the report ends", lambda: not is_reported())


def test_ingestion_starts_over_when_the_external_topic_is_recreated():
    broker, address = external_broker()
    produce = lambda names: ask(broker, "POST", "topics/air/records", [{"value": f"air,room={n} t=1"} for n in names])
    with broker:
        produce("abc")
        feeds = '[{topic = "air", as = "influx", brokers = "%s"}]' % address
        with Server("--set", "kafka.ingest=" + feeds, env=QUIET) as server:
            eventually("the old topic is ingested", lambda: len(server.query("air_t")) == 3)
            freeze(server.process)  # so that it never sees the new topic shorter than its offset
            check(broker.request("DELETE", ROOT + "topics/air", headers=broker.admin())[0] == 204, "it is deleted")
            produce("defgh")
            server.process.send_signal(signal.SIGCONT)
            eventually("all of the new topic is ingested", lambda: len(server.query("air_t")) == 8)


def test_the_status_fails_after_a_corrupt_record_was_skipped():
    with Server(env=QUIET) as server:
        for value in "before", "corrupt me", "after":
            ask(server, "POST", "topics/orders/records", {"value": value})
        check(server.stop() == 0, "a clean stop")
        for path in glob.glob(server.data + "/topics/*.seg"):
            with open(path, "r+b") as file:
                if (at := file.read(1 << 20).find(b"corrupt me")) >= 0:
                    file.seek(at)
                    file.write(b"C")
        server.start()
        check(values(server, "orders") == ["before", "after"], "only the corrupt record is missing")
        eventually("it is reported", lambda: status_of(server)[0] == 1)
        check("corrupt" in status_of(server)[1], status_of(server)[1])


def test_a_corrupt_transaction_marker_changes_no_outcome():
    outcomes = ("cancel", "commit", "cancel", "commit")
    with Server(env=QUIET) as server:
        ask(server, "POST", "topics", {"name": "orders"})
        for number, outcome in enumerate(outcomes):
            epoch = ask(server, "POST", "transactions/t", {})["epoch"]
            ask(server, "POST", f"transactions/t/topics/orders?epoch={epoch}", {"value": f"order {number}"})
            ask(server, "POST", f"transactions/t/{outcome}?epoch={epoch}", status=204)
        server.kill()
        (path,) = [p for p in glob.glob(server.data + "/topics/*.seg") if b"order 0" in open(p, "rb").read(1 << 20)]
        with open(path, "r+b") as file:
            content = file.read(1 << 20)
            for number in range(len(outcomes)):
                # The marker follows its record. It has the attributes "transactional, control" and one offset.
                file.seek(content.index(b"\0\x30\0\0\0\0", content.index(b"order %d" % number)))
                file.write(b"\xff")
        for stop in server.kill, server.stop, server.kill:
            server.start()
            check(values(server, "orders") == ["order 1", "order 3"], values(server, "orders"))
            listed = [t["state"] for t in ask(server, "GET", "topics/orders/transactions")["transactions"]]
            check(listed == ["cancelled", "committed"] * 2, listed)
            stop()


def test_forwarding_splits_large_records_of_built_in_topics():
    broker, address = external_broker()
    with broker, forwarding(address, ("belfry.spans", "spans"), ("belfry.logs", "logs")) as server:
        for topic in "spans", "logs":
            ask(broker, "POST", "topics", {"name": topic, "settings": {"max.message.bytes": "600000"}})
        now = time.time_ns()
        names = [f"{i:03}" + "x" * 3000 for i in range(400)]
        times = {"startTimeUnixNano": now, "endTimeUnixNano": now + 1}
        note = lambda text: [{"key": "note", "value": {"stringValue": text}}]
        spans = [
            {"traceId": "ab" * 16, "spanId": f"{i + 1:016x}", "name": "x", "attributes": note(name), **times}
            for i, name in enumerate(names)
        ]
        resource = {"attributes": [{"key": "service.name", "value": {"stringValue": "till"}}]}
        request = json.dumps({"resourceSpans": [{"resource": resource, "scopeSpans": [{"spans": spans}]}]})
        check(server.request("POST", "/v1/traces", request, {"Content-Type": "application/json"})[0] == 200, "spans")
        lines = "\n".join(json.dumps({"_msg": name}) for name in names)
        check(server.request("POST", "/api/v1/import/logs", lines)[0] == 204, "logs")

        def span_ids():
            resources = [r for value in values(broker, "spans") for r in json.loads(value)["resourceSpans"]]
            check(
                all(r["resource"]["attributes"] == resource["attributes"] for r in resources), "each has the resource"
            )
            return sorted(span["spanId"] for r in resources for scope in r["scopeSpans"] for span in scope["spans"])

        messages = lambda: sorted(json.loads(line)["_msg"] for v in values(broker, "logs") for line in v.split("\n"))
        eventually("all spans arrive", lambda: span_ids() == [span["spanId"] for span in spans])
        eventually("all log lines arrive", lambda: messages() == names)


def test_forwarding_starts_over_when_its_topic_is_recreated():
    broker, address = external_broker()
    with broker, forwarding(address, ("orders", "copy")) as server:
        ask(broker, "POST", "topics", {"name": "copy"})
        sent = []
        for generation, count in ("old", 2), ("new", 3), ("newest", 4):
            sent += [generation] * count
            ask(server, "POST", "topics/orders/records", [{"value": generation}] * count)
            eventually(f"the {generation} records arrive once", lambda: values(broker, "copy") == sent)
            check(
                server.request("DELETE", ROOT + "topics/orders", headers=server.admin())[0] == 204,
                "the topic is deleted",
            )
            if generation == "new":  # the topic's ID is read back from the external broker
                server.kill()
                server.start()


def test_bridges_count_the_records_that_expired_before_they_were_read():
    broker, address = external_broker()
    with broker, Server(env=QUIET) as server:
        ask(broker, "POST", "topics", {"name": "copy"})
        ask(server, "POST", "topics", {"name": "air", "settings": {"retention.bytes": "1"}})
        for value in 1, 2, 3:
            ask(server, "POST", "topics/air/records", {"value": f"air temperature={value}"})
        eventually("two records expire", lambda: len(values(server, "air")) == 1)
        server.stop()
        server.flags += ["--set", 'kafka.send=[{from = "air", topic = "copy", brokers = "%s"}]' % address]
        server.flags += ["--set", 'kafka.ingest=[{topic = "air", as = "influx"}]']
        server.start()
        for bridge in "send", "ingest":
            counted = lambda: server.counter("belfry_kafka_bridge_expired_offsets_total", bridge=bridge, topic="air")
            eventually(f"{bridge} counts them", lambda: counted() == 2)
        eventually("they are logged", lambda: any("before a bridge read them" in line for line in server.output))
        eventually("the rest is forwarded", lambda: values(broker, "copy") == ["air temperature=3"])


def test_ingestion_counts_the_records_that_expired_on_the_external_broker():
    broker, address = external_broker()
    feeds = '[{topic = "air", as = "influx", brokers = "%s"}]' % address

    def produce(rooms):
        for room in rooms:
            ask(broker, "POST", "topics/air/records", {"value": f"air,room={room} t=1"})
        eventually("all but the last record expire", lambda: len(values(broker, "air")) == 1)

    with broker:
        ask(broker, "POST", "topics", {"name": "air", "settings": {"retention.bytes": "1"}})
        produce("ab")
        with Server("--set", "kafka.ingest=" + feeds, env=QUIET) as server:
            counted = lambda: server.counter("belfry_kafka_bridge_expired_offsets_total", bridge="ingest", topic="air")
            eventually("it commits", lambda: any(g["positions"] for g in ask(broker, "GET", "groups")["groups"]))
            check(not counted(), "a new group has missed nothing")
            server.stop()
            produce("cdef")
            server.start()
            eventually("three records are counted", lambda: counted() == 3)


def test_forwarding_resumes_after_the_external_broker_restarts():
    broker, address = external_broker()
    with broker, forwarding(address, ("orders", "copy")) as server:
        ask(broker, "POST", "topics", {"name": "copy"})
        for sent in ["a"], ["a", "b"], ["a", "b", "c"]:
            ask(server, "POST", "topics/orders/records", {"value": sent[-1]})
            eventually(f"{sent} is forwarded", lambda: values(broker, "copy") == sent)
            broker.kill()
            broker.start()


def test_forwarding_keeps_an_epoch_timestamp_and_resumes_after_the_destination_topic_is_deleted():
    broker, address = external_broker()
    with broker, forwarding(address, ("orders", "copy")) as server:
        ask(broker, "POST", "topics", {"name": "copy", "partitions": 2})
        ask(server, "POST", "topics/orders/records", {"value": "a", "time_ms": 0})
        eventually("the record is forwarded", lambda: values(broker, "copy") == ["a"])
        check(ask(broker, "GET", "topics/copy/records")["records"][0]["time_ms"] == 1, "the timestamp was replaced")
        check(broker.request("DELETE", ROOT + "topics/copy", headers=broker.admin())[0] == 204, "it is deleted")
        ask(server, "POST", "topics/orders/records", {"value": "b"})
        eventually("the topic is created again", lambda: broker.request("GET", ROOT + "topics/copy")[0] == 200)
        eventually("forwarding resumes before the transaction times out", lambda: "b" in values(broker, "copy"))


def test_shutdown_does_not_wait_for_an_unreachable_external_broker():
    broker, address = external_broker()
    bridges = ("--set", 'kafka.ingest=[{topic = "air", as = "influx", brokers = "%s"}]' % address)
    bridges += ("--set", 'kafka.send=[{from = "orders", topic = "copy", brokers = "%s"}]' % address)
    with broker:
        ask(broker, "POST", "topics", {"name": "copy"})
        ask(broker, "POST", "topics/air/records", {"value": "air temperature=21"})
        with Server(*bridges, env=QUIET) as server:
            ask(server, "POST", "topics/orders/records", {"value": "a"})
            eventually("both bridges work", lambda: values(broker, "copy") and server.query("air_temperature"))
            broker.kill()
            ask(server, "POST", "topics/orders/records", {"value": "b"})
            check(server.stop() == 0, "it stops during a transaction")
            server.start()
            check(server.stop() == 0, "it stops while connecting")


def test_ingestion_accepts_monasca_envelopes_and_indented_json_and_counts_each_record():
    formats = {"air": "influx", "metrics": "monasca_metrics", "logs": "log_json"}
    feeds = ", ".join('{topic = "%s", as = "%s"}' % pair for pair in formats.items())
    with Server("--set", f"kafka.ingest=[{feeds}]", env=QUIET) as server:
        produce = lambda topic, *texts: ask(server, "POST", f"topics/{topic}/records", [{"value": t} for t in texts])
        count = lambda topic, outcome: server.counter("belfry_kafka_feed_records_total", topic=topic, outcome=outcome)
        produce("air", "air a=1", "wrong", "air b=2", "also wrong", "air c=3")
        metric = {
            "name": "pump_speed",
            "dimensions": {"host": "a"},
            "timestamp": int(time.time() * 1000),
            "value": 12.5,
        }
        envelope = {"metric": metric, "meta": {"tenantId": "other", "region": "north"}, "creation_time": 1}
        produce("metrics", envelope, {**metric, "name": "valve_angle"})
        produce("logs", json.dumps({"_msg": "indented"}, indent=2), [{"_msg": "listed"}], "plain\nlines")
        counts = lambda: [(count(topic, "taken"), count(topic, "refused")) for topic in formats]
        eventually("all records are counted", lambda: sum(map(sum, counts())) == 10)
        check(counts() == [(3, 2), (2, 0), (3, 0)], f"taken and refused: {counts()}")
        eventually("both metrics are stored", lambda: server.query("pump_speed") and server.query("valve_angle"))
        stored = lambda: sorted(
            json.loads(line)["_msg"] for v in values(server, "belfry.logs") for line in v.split("\n")
        )
        check(stored() == ["indented", "lines", "listed", "plain"], f"log lines: {stored()}")


def test_an_invalid_monasca_metric_does_not_cost_the_others_in_its_record():
    with Server("--set", 'kafka.ingest=[{topic = "metrics", as = "monasca_metrics"}]', env=QUIET) as server:
        now_ms = int(time.time() * 1000)
        metrics = [{"name": "flow", "dimensions": {"n": str(n)}, "timestamp": now_ms, "value": n} for n in range(7)]
        metrics[0]["value"] = None
        del metrics[4]["name"]
        ask(server, "POST", "topics/metrics/records", [{"value": [{"metric": m} for m in metrics]}, {"value": "text"}])
        rejected = lambda: server.counter("belfry_kafka_feed_records_total", topic="metrics", outcome="refused")
        eventually("each record is counted once", lambda: rejected() == 2)
        eventually("the valid metrics are stored", lambda: len(server.query("flow")) == 5)
