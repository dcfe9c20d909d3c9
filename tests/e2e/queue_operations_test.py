"""Operating the queue: access rules, waiting requests, transaction subscribers, lag metrics, offset resets and search."""
import contextlib
import glob
import json
import os
import resource
import socket
import struct
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor, wait

from harness import BINARY, Server, check
from ports import free_port
from queue_test import QUIET, ROOT, ask, eventually, values
from web_socket import WebSocket


def cli(server, *words):
    return subprocess.check_output([BINARY, *words, "--data", server.data], text=True)


def admin(server, tenant="default"):
    return {**server.admin(), "X-Scope-OrgID": tenant}


def kafka_request(connection, key, version, body):
    """The response after its header; b"" if the server closes the connection."""
    connection.sendall(struct.pack(">ihhih", 10 + len(body), key, version, 1, -1) + body)
    size = connection.recv(4, socket.MSG_WAITALL)
    return size and connection.recv(struct.unpack(">i", size)[0], socket.MSG_WAITALL)[4:]


def test_deleting_a_topic_ends_its_waiting_fetches():
    port = free_port()
    with Server(env={**QUIET, "BELFRY_KAFKA__LISTEN": f"127.0.0.1:{port}"}) as server, ThreadPoolExecutor() as pool:
        ask(server, "POST", "topics", {"name": "a"})
        topics = struct.pack(">ih", 1, 1) + b"a" + struct.pack(">i", 1)
        fetch = struct.pack(">iiiib", -1, 60_000, 1, 1000, 0) + topics + struct.pack(">iqi", 0, 0, 1000)
        with socket.create_connection(("127.0.0.1", port), 30) as kafka:
            response = pool.submit(kafka_request, kafka, 1, 4, fetch)
            check(not wait([response], timeout=0.5).done, "the fetch must wait")
            server.request("DELETE", ROOT + "topics/a", headers=admin(server))
            unknown_topic = 3
            check(response.result()[4:].startswith(topics + struct.pack(">ih", 0, unknown_topic)), response.result())


def test_revoking_a_key_closes_its_kafka_and_websocket_connections():
    port = free_port()
    with Server(env={**QUIET, "BELFRY_KAFKA__LISTEN": f"127.0.0.1:{port}"}) as server:
        ask(server, "POST", "topics", {"name": "orders"})
        key = json.loads(cli(server, "keys", "create", "reader", "--scope", "read", "--json"))
        secret = b"\0any\0" + key["key"].encode()
        path = ROOT + "topics/orders/subscribe"
        headers = ["Authorization: Bearer " + key["key"]]
        with socket.create_connection(("127.0.0.1", port), 15) as kafka, WebSocket(
            server.port, path, headers=headers
        ) as subscriber:
            kafka_request(kafka, 17, 1, b"\0\5PLAIN")
            check(kafka_request(kafka, 36, 0, struct.pack(">i", len(secret)) + secret)[:2] == b"\0\0", "authenticated")
            check(subscriber.status == 101, "subscribed")
            cli(server, "keys", "revoke", key["id"])
            check(kafka.recv(1) == b"", "the idle Kafka connection is closed")
            frame = subscriber.socket.recv(4, socket.MSG_WAITALL)
            check(frame[0] == 0x88 and frame[2:] == struct.pack(">H", 1008), f"the WebSocket is closed: {frame}")


def test_a_kafka_client_behind_a_local_proxy_must_authenticate():
    port = free_port()
    with open("/proc/self/comm") as file:
        env = {**QUIET, "BELFRY_KAFKA__LISTEN": f"127.0.0.1:{port}", "BELFRY_AUTH__PROXY_PROGRAMS": file.read().strip()}
    with Server(env=env), socket.create_connection(("127.0.0.1", port), 15) as kafka:
        check(kafka_request(kafka, 18, 0, b"")[:2] == b"\0\0", "ApiVersions is answered")
        check(kafka_request(kafka, 3, 1, struct.pack(">i", -1)) == b"", "Metadata is refused")


def test_tenants_have_a_partition_limit_and_ingestion_offsets_need_edit_permission():
    settings = ["--set", "kafka.tenant_partitions_max=3", "--set", 'kafka.ingest=[{topic = "air", as = "influx"}]']
    with Server(*settings, env=QUIET) as server:
        post = lambda path, body, tenant: server.request("POST", ROOT + path, json.dumps(body), admin(server, tenant))[
            0
        ]
        check(post("topics", {"name": "a", "partitions": 3}, "shop") == 200, "within the limit")
        check(post("topics", {"name": "b"}, "shop") == 422, "beyond the limit")
        check(post("topics/c/records", {"value": "x"}, "shop") == 422, "also when created automatically")
        check(post("topics", {"name": "a", "partitions": 3}, "bank") == 200, "another tenant has its own share")
        ask(server, "POST", "topics", {"name": "air"})
        positions = {"positions": [{"topic": "air", "offset": 9}]}
        ask(server, "POST", "groups/belfry/positions", positions, 403)
        epoch = ask(server, "POST", "transactions/t", {})["epoch"]
        ask(server, "POST", f"transactions/t/positions?epoch={epoch}", {"group": "belfry", **positions}, 403)
        with WebSocket(server.port, ROOT + "topics/air/subscribe?group=belfry") as client:
            check(client.status == 403, f"HTTP {client.status}")
        check(post("groups/belfry/positions", positions, "default") == 204, "an administrator may")


def test_one_tenant_cannot_take_all_kafka_connections():
    port = free_port()
    env = {**QUIET, "BELFRY_KAFKA__LISTEN": f"127.0.0.1:{port}", "BELFRY_KAFKA__CONNECTIONS_MAX": "8"}
    with Server(env=env) as server, contextlib.ExitStack() as sockets:

        def connect(tenant):
            body = json.dumps({"name": os.urandom(8).hex(), "scope": "read"})
            key = json.loads(server.request("POST", "/api/v1/belfry/keys", body, admin(server, tenant))[1])["key"]
            secret = b"\0any\0" + key.encode()
            kafka = sockets.enter_context(socket.create_connection(("127.0.0.1", port), 15))
            kafka_request(kafka, 17, 1, b"\0\5PLAIN")
            return kafka_request(kafka, 36, 0, struct.pack(">i", len(secret)) + secret)[:2]

        check({connect("shop") for _ in range(6)} == {b"\0\0"}, "a tenant may use three quarters")
        check(connect("shop") == b"", "the next connection is closed")
        check(connect("bank") == connect("default") == b"\0\0", "the last quarter is for the other tenants")


def test_one_tenant_cannot_take_all_subscribers():
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with Server(env=QUIET) as server, contextlib.ExitStack() as sockets:

        def subscribe(tenant):
            headers = [f"{name}: {value}" for name, value in admin(server, tenant).items()]
            return sockets.enter_context(WebSocket(server.port, ROOT + "topics/a/subscribe", headers=headers)).status

        for tenant in "shop", "bank", "default":
            server.request("POST", ROOT + "topics", '{"name": "a"}', admin(server, tenant))
        check({subscribe("shop") for _ in range(750)} == {101}, "a tenant may use three quarters")
        check(subscribe("shop") == 422, "the last quarter is reserved")
        check(subscribe("bank") == subscribe("default") == 101, "for the other tenants")


def test_subscribers_that_stop_reading_hold_little_memory():
    with Server(env=QUIET) as server, contextlib.ExitStack() as sockets:
        for _ in range(24):
            ask(server, "POST", "topics/a/records", [{"value": "x" * 100_000}] * 9)
        before = server.memory_mb()
        subscribe = lambda: sockets.enter_context(WebSocket(server.port, ROOT + "topics/a/subscribe?from=oldest"))
        for _ in range(40):
            subscribe()
        reader, count = subscribe(), 0
        while count < 24 * 9:  # by then, the others have filled their buffers
            count += len(json.loads(reader.read())["records"])
        check(server.memory_mb() - before < 250, f"{server.memory_mb() - before} MB")


def test_idle_kafka_connections_free_their_buffers():
    port = free_port()
    env = {**QUIET, "BELFRY_KAFKA__LISTEN": f"127.0.0.1:{port}", "MALLOC_MMAP_THRESHOLD_": "131072"}
    with Server(env=env) as server, contextlib.ExitStack() as sockets:
        before = server.memory_mb("RssAnon")
        for _ in range(200):
            connection = sockets.enter_context(socket.create_connection(("127.0.0.1", port), 15))
            check(kafka_request(connection, 18, 0, b"x" * 900_000)[:2] == b"\0\0", "ApiVersions")
        eventually("180 MB of requests are freed", lambda: server.memory_mb("RssAnon") - before < 60)


def test_a_write_does_not_wake_the_subscribers_and_ingestion_of_other_topics():
    def wakeups(name):
        for task in glob.glob(f"/proc/{server.process.pid}/task/*/status"):
            with contextlib.suppress(OSError), open(task) as file:
                fields = {line.split(":")[0]: line.split()[-1] for line in file}
                if fields["Name"] == name:
                    return int(fields["voluntary_ctxt_switches"])
        return None

    with Server("--set", 'kafka.ingest=[{topic = "quiet", as = "influx"}]', env=QUIET) as server:
        ask(server, "POST", "topics", {"name": "quiet"})
        with WebSocket(server.port, ROOT + "topics/quiet/subscribe") as client:
            threads = "subscribers", "topic-feeds"
            eventually("the threads run", lambda: all(wakeups(name) is not None for name in threads))
            began = time.monotonic()
            before = {name: wakeups(name) for name in threads}
            for _ in range(300):
                ask(server, "POST", "topics/busy/records", {"value": "x"})
            for name in threads:
                count = wakeups(name) - before[name]
                # Each also has a timer, which fires at most five times per second.
                check(count < 100 + 20 * (time.monotonic() - began), f"300 writes woke {name} {count} times")
            ask(server, "POST", "topics/quiet/records", {"value": "air temperature=21"})
            check(json.loads(client.read())["records"][0]["offset"] == 0, "the subscriber gets its own topic")
            eventually("the record is ingested", lambda: server.query("air_temperature"))


def test_the_built_in_lag_alarm_selects_large_and_growing_lag():
    with Server(env={"BELFRY_HOST__ENABLED": "false", "BELFRY_ALARMS__READY_MADE": "true"}) as server:

        def expressions():
            found = json.loads(server.request("GET", "/api/v1/belfry/alarm-definitions")[1])["definitions"]
            return [d["expression"] for d in found if d["name"] == "Kafka consumer lag is growing"]

        eventually("the alarm is defined", expressions)
        now_ms = int(time.time() * 1000)
        lags = {"stuck": (900, 5000), "recovering": (9000, 5000), "small": (1, 50), "console-consumer-7": (900, 5000)}
        for group, (before, now) in lags.items():
            labels = {"__name__": "kafka_consumergroup_lag_sum", "consumergroup": group, "topic": "orders"}
            server.write([(labels, [(now_ms - 600_000, before), (now_ms, now)])])
        firing = lambda: [r["metric"]["consumergroup"] for r in server.query(expressions()[0], now_ms / 1000 + 1)]
        eventually("all groups are stored", lambda: len(server.query("kafka_consumergroup_lag_sum")) == len(lags))
        check(firing() == ["stuck"], f"{firing()}")


def test_a_timestamp_outside_the_limits_of_a_topic_is_a_client_error():
    with Server(env=QUIET) as server:
        settings = {"message.timestamp.before.max.ms": "3600000"}
        ask(server, "POST", "topics", {"name": "a", "partitions": 2, "settings": settings})
        records = [{"partition": 0, "value": "valid"}, {"partition": 1, "value": "old", "time_ms": 1000}]
        ask(server, "POST", "topics/a/records", records, 400)
        ask(server, "POST", "topics/a/records", {"value": "new"})
        check(values(server, "a") == ["new"], f"{values(server, 'a')}")


def test_requests_that_wait_for_a_transaction_hold_no_worker_and_keep_their_order():
    with Server("--set", "http.workers=2", env=QUIET) as server, ThreadPoolExecutor(6) as programs:
        ask(server, "POST", "topics", {"name": "out"})
        first = ask(server, "POST", "transactions/till", {})["epoch"]

        def write(name):
            epoch = ask(server, "POST", "transactions/till", {})["epoch"]
            ask(server, "POST", f"transactions/till/topics/out?epoch={epoch}", {"value": name})
            ask(server, "POST", f"transactions/till/commit?epoch={epoch}", status=204)

        waiting = []
        for name in "123456":
            waiting.append(programs.submit(write, name))
            eventually("it is deferred", lambda: server.counter("belfry_http_deferred_requests") == len(waiting))
        ask(server, "POST", f"transactions/till/commit?epoch={first}", status=204)
        for one in waiting:
            one.result()
        check(values(server, "out") == list("123456"), f"in the order of arrival: {values(server, 'out')}")


def grow_to_partitions(server, port, topic, count):
    with socket.create_connection(("127.0.0.1", port), 15) as kafka:
        secret = b"\0any\0" + server.admin()["Authorization"].split()[1].encode()
        kafka_request(kafka, 17, 1, b"\0\5PLAIN")
        kafka_request(kafka, 36, 0, struct.pack(">i", len(secret)) + secret)
        request = struct.pack(f">ih{len(topic)}siii?", 1, len(topic), topic.encode(), count, -1, 10_000, False)
        check(kafka_request(kafka, 37, 0, request)[10 + len(topic) :][:2] == b"\0\0", "a partition is added")


def test_subscribers_that_split_a_topic_read_an_added_partition_from_its_start():
    port = free_port()
    with Server(env={**QUIET, "BELFRY_KAFKA__LISTEN": f"127.0.0.1:{port}"}) as server:
        ask(server, "POST", "topics", {"name": "t", "partitions": 2})
        produce = lambda value, p: ask(server, "POST", "topics/t/records", {"value": value, "partition": p})
        committed = lambda: [p["offset"] for g in ask(server, "GET", "groups")["groups"] for p in g["positions"]]
        path = ROOT + "topics/t/subscribe?group=g&from=newest&partitions="
        with WebSocket(server.port, path + "0"):
            eventually("the start offset is committed", lambda: committed() == [0])
        grow_to_partitions(server, port, "t", 3)
        for partition in range(3):
            produce("early", partition)
        with WebSocket(server.port, path + "0") as subscriber:
            subscriber.read()
            subscriber.write('{"partition": 0, "offset": 0}')
            eventually("the group commits after the topic has grown", lambda: committed() == [1])
        server.kill()
        server.start()
        for partition, expected in (1, "late"), (2, "early"):
            with WebSocket(server.port, path + str(partition)) as subscriber:
                produce("late", partition)
                first = json.loads(subscriber.read())["records"][0]["value"]
                check(first == expected, f"partition {partition} starts at {first}")


def test_a_subscriber_group_misses_nothing_that_was_produced_after_it_started():
    port = free_port()
    with Server(env={**QUIET, "BELFRY_KAFKA__LISTEN": f"127.0.0.1:{port}"}) as server:
        ask(server, "POST", "topics/t/records", {"value": "before"})
        path = ROOT + "topics/t/subscribe?group=g&from=newest"
        groups = lambda: ask(server, "GET", "groups")["groups"]
        with WebSocket(server.port, path):
            eventually("the start offset is committed", lambda: any(g["positions"] for g in groups()))
        eventually("the subscriber is gone", lambda: not groups()[0]["members"])
        grow_to_partitions(server, port, "t", 2)
        ask(server, "POST", "topics/t/records", [{"value": f"p{p}", "partition": p} for p in (0, 1)])
        with WebSocket(server.port, path) as subscriber:
            found = []
            while len(found) < 2:
                found += [record["value"] for record in json.loads(subscriber.read())["records"]]
        check(sorted(found) == ["p0", "p1"], found)


def test_a_subscriber_gets_whole_transactions_in_order_and_resumes_between_overlapping_ones():
    with Server(env=QUIET) as server:
        ask(server, "POST", "topics", {"name": "out"})
        epochs = {name: ask(server, "POST", f"transactions/{name}", {})["epoch"] for name in "abc"}
        for value in "a1", "b1", "c1", "a2", "b2" + "x" * 300_000, "b3":
            ask(server, "POST", f"transactions/{value[0]}/topics/out?epoch={epochs[value[0]]}", {"value": value})
        ask(server, "POST", "topics/out/records", {"value": "p"})
        path = ROOT + "topics/out/subscribe?mode=transactions&from=oldest&group=g"
        summary = lambda m: (m["id"], [r["value"][:2] for r in m["records"]], m["complete"])
        expected = [
            ("0-0", ["a1", "a2"], True),
            ("0-1", ["b1", "b2"], False),
            ("0-1", ["b3"], True),
            ("0-6", ["p"], True),
        ]
        committed = lambda: [p["offset"] for g in ask(server, "GET", "groups")["groups"] for p in g["positions"]]
        for skipped in 0, 1:
            with WebSocket(server.port, path) as client:
                for name, end in [("b", "commit"), ("c", "cancel"), ("a", "commit")] if skipped == 0 else []:
                    ask(server, "POST", f"transactions/{name}/{end}?epoch={epochs[name]}", status=204)
                found = [json.loads(client.read()) for _ in expected[skipped:]]
                check([summary(m) for m in found] == expected[skipped:], f"{[summary(m) for m in found]}")
                done = found[-skipped]["next"]  # first only transaction a, then all
                client.write(json.dumps({"partition": 0, "next": done}))
                eventually("the offset is committed", lambda: committed() == [done])
        check(ask(server, "GET", "groups")["groups"][0]["lag"] == 0, "nothing is left")
        listed = ask(server, "GET", "topics/out/transactions?from=2")["transactions"]
        check([t["id"] for t in listed] == ["0-2", "0-6"], f"a listing skips transactions that began earlier: {listed}")
        ask(server, "GET", "topics/out/transactions/0-3", status=404)


def test_the_command_line_produces_lines_as_they_arrive_and_consumes_past_the_response_limit():
    with Server(env=QUIET) as server:
        ask(server, "POST", "topics", {"name": "lines"})
        command = [BINARY, "queue", "produce", "lines", "--data", server.data]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as producer:
            producer.stdin.write(b"first\nsec")
            eventually("the line is sent before the input ends", lambda: values(server, "lines") == ["first"])
            check(producer.communicate(b"ond\n\n" + b"\n" * 70_000 + b"last")[0] == b"70004 records written\n", "count")
        check(values(server, "lines", limit=3) == ["first", "second", ""], "a line can span two reads")
        check(cli(server, "queue", "consume", "lines", "--limit", "1") == "last\n", "the last line needs no line feed")
        ask(server, "POST", "topics", {"name": "large", "partitions": 3})
        for i in range(24):
            ask(server, "POST", "topics/large/records", {"partition": i % 3, "value": f"{i:02}" + "x" * 900_000})
        printed = [line[:2] for line in cli(server, "queue", "consume", "large", "--limit", "7").splitlines()]
        check(sorted(printed) == [f"{i:02}" for i in range(3, 24)], f"the last seven of each partition: {printed}")


def test_lag_is_a_metric_and_the_command_line_resets_offsets_and_searches_records():
    with Server("--set", "self.interval=1s", env={"BELFRY_HOST__ENABLED": "false"}) as server:
        records = [
            {"key": f"k{i}", "value": f"order {i}", "time_ms": 1_700_000_000_000 + i * 1000} for i in range(1200)
        ]
        ask(server, "POST", "topics/orders/records", records)
        check(len(cli(server, "queue", "consume", "orders", "--from", "oldest").splitlines()) == 1200, "all records")
        check(cli(server, "queue", "search", "orders", "order 1199") == "0:1199\tk1199\torder 1199\n", "the match")
        lag = lambda: [r["value"][1] for r in server.query('kafka_consumergroup_lag{consumergroup="g",topic="orders"}')]
        for target, expected in ("oldest", 1200), ("1000", 200), ("2023-11-14T22:13:30Z", 1190), ("newest", 0):
            cli(server, "queue", "reset", "g", "orders", "--to", target)
            check(ask(server, "GET", "groups")["groups"][0]["lag"] == expected, target)
        cli(server, "queue", "reset", "g", "orders", "--to", "1100")
        cli(server, "queue", "reset", "g", "orders", "--to", "oldest", "--dry-run")
        eventually("the lag is a metric", lambda: lag() == ["100"])
        check(server.request("DELETE", ROOT + "groups/g", headers=admin(server))[0] == 204, "the group is deleted")
        eventually("its series ends", lambda: lag() == [])


def test_the_lag_series_of_a_group_that_is_deleted_right_after_a_crash_ends():
    with Server("--set", "self.interval=2s", env={"BELFRY_HOST__ENABLED": "false"}) as server:
        ask(server, "POST", "topics/orders/records", {"value": "a"})
        for group in "deleted", "kept":
            cli(server, "queue", "reset", group, "orders", "--to", "oldest")
        groups = lambda: sorted(r["metric"]["consumergroup"] for r in server.query("kafka_consumergroup_lag"))
        eventually("both groups have a lag", lambda: groups() == ["deleted", "kept"])
        server.kill()
        server.start()
        check(
            server.request("DELETE", ROOT + "groups/deleted", headers=admin(server))[0] == 204, "the group is deleted"
        )
        eventually("its series ends", lambda: groups() == ["kept"])


def test_the_series_of_a_tenant_end_if_its_last_topic_is_deleted_right_before_a_restart():
    for end in Server.kill, Server.stop:
        with Server("--set", "self.interval=2s", env={"BELFRY_HOST__ENABLED": "false"}) as server:
            shop = lambda: admin(server, "shop")  # the key changes at a restart
            path = "/api/v1/query?query=kafka_topic_partitions"
            series = lambda: json.loads(server.request("GET", path, headers=shop())[1])["data"]["result"]
            server.request("POST", ROOT + "topics", json.dumps({"name": "orders"}), shop())
            eventually("the topic has a series", series)
            check(server.request("DELETE", ROOT + "topics/orders", headers=shop())[0] == 204, "the topic is deleted")
            end(server)
            server.start()
            eventually("its series ends", lambda: not series())


def test_the_fetch_version_of_kafka_go_gets_no_empty_batches():
    port = free_port()
    with Server(env={**QUIET, "BELFRY_KAFKA__LISTEN": f"127.0.0.1:{port}"}) as server:

        def write(tenant, text):
            status = server.request("POST", "/insert/jsonline", json.dumps({"_msg": text}), admin(server, tenant))[0]
            check(status == 204, f"HTTP {status}")

        write("default", "first")
        for _ in range(50):  # offsets without records for the default tenant
            write("other", os.urandom(60_000).hex())
        write("default", "second")
        write("other", "last")
        topic = struct.pack(">ih", 1, 11) + b"belfry.logs" + struct.pack(">i", 1)
        with socket.create_connection(("127.0.0.1", port), 30) as kafka:
            for isolation in 0, 1:
                offset, end, delivered = 0, 1, b""
                while offset < end:
                    request = struct.pack(">iiiibii", -1, 0, 1, 1000, isolation, 0, -1) + topic
                    request += struct.pack(">iiqqii", 0, -1, offset, 0, 1000, 0)
                    partition = kafka_request(kafka, 1, 10, request)[10 + len(topic) :]
                    _, error, end, _, _, _, size = struct.unpack_from(">ihqqqii", partition)
                    check(error == 0 and size > 0, f"error {error}, {size} bytes at offset {offset}")
                    batches = partition[-size:]
                    while batches:
                        base, length, attributes, last, count = struct.unpack_from(">qi9xhi30xi", batches)
                        check(count == 1 and attributes == 0, f"an empty batch or a marker at offset {base}")
                        check(base + last >= offset, "the batch does not advance the consumer")
                        if base >= offset:
                            check(b"_msg" in batches[: 12 + length], "a placeholder is delivered")
                            delivered += batches[: 12 + length]
                        offset, batches = base + last + 1, batches[12 + length :]
                check(delivered.count(b"first") == delivered.count(b"second") == 1, "each record arrives once")


def test_an_unsupported_request_version_is_logged():
    port = free_port()
    with Server(env={**QUIET, "BELFRY_KAFKA__LISTEN": f"127.0.0.1:{port}"}) as server:
        with socket.create_connection(("127.0.0.1", port), 15) as kafka:
            check(kafka_request(kafka, 11, 99, b"") == b"", "the connection stays open")
        eventually("it is logged", lambda: any("api_key=11 version=99" in line for line in server.output))
