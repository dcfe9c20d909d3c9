"""Log lines in sharded mode are stored exactly once, however they are batched and retried."""
import signal
import socket
import struct
import time

from alarms_test import call
from cluster_test import wait
from harness import Server, check, freeze
from logs_test import push
from shards_rig import count_lines, own_backends, start_all, wait_for_shards
from trends_test import check_deleted_span_metrics_do_not_return


def fluent_chunk(chunk_id, seconds):
    """A message in Forward mode with ten events, the first without a timestamp."""
    text = lambda value: b"\xd9" + bytes([len(value)]) + value.encode()
    event = lambda n: b"\x92\xce" + struct.pack(">I", n and seconds) + b"\x81" + text("log") + text(f"{chunk_id} {n}")
    return b"\x93" + text("a") + b"\x9a" + b"".join(map(event, range(10))) + b"\x81" + text("chunk") + text(chunk_id)


def send_chunks(server, *chunks):
    with socket.create_connection(("127.0.0.1", server.doors("fluent")[0][1]), timeout=60) as client:
        client.sendall(b"".join(chunks))
        received = b""
        while received.count(b"ack") < len(chunks):
            received += client.recv(1000)


def test_equal_lines_are_kept_and_retries_are_not():
    with own_backends() as backends:
        with Server(env={**backends.env(count=2), "BELFRY_FLUENT__LISTEN": "127.0.0.1:0"}) as server:
            wait_for_shards(server)
            seconds = int(time.time()) - 2
            lines = [[str((seconds - 1) * 10**9), "starting"]] + [[str(seconds * 10**9), "x" * 200]] * 20_000
            wait("an accepted write", lambda: push(server, {"app": "a"}, lines)[0] == 204)
            check(count_lines(server) == len(lines), f"{count_lines(server)} of the equal lines")

            deletion = f"/loki/api/v1/delete?query=%7Bapp%3D%22z%22%7D&start={seconds}"
            check(server.request("POST", deletion, headers={**server.admin(), "X-Scope-OrgID": "other"})[0] == 204, "")
            check(push(server, {"app": "a"}, lines)[0] == 204, "the retry")
            check(count_lines(server) == len(lines), "a retry after another tenant's deletion is recognized")

            send_chunks(server, fluent_chunk("first", seconds))
            send_chunks(server, fluent_chunk("second", seconds), fluent_chunk("first", seconds))
            check(count_lines(server, '{tag="a"}') == 20, "a chunk is recognized in another batch")


def test_syslog_lines_are_stored_once_although_their_write_timed_out():
    with own_backends() as backends:
        env = {**backends.env(count=1, session_timeout="60s"), "BELFRY_SYSLOG__LISTEN": "127.0.0.1:0"}
        with Server(env=env) as server, socket.socket() as client:
            wait_for_shards(server)
            client.connect(("127.0.0.1", dict(server.doors("syslog"))["tcp"]))
            prefix = f"<14>1 {time.strftime('%FT%TZ', time.gmtime(time.time() - 2))} host a - - - "
            send = lambda text: client.sendall(f"{prefix}{text}\n".encode())
            count = lambda text: count_lines(server, f'{{service_name="a"}} |= "{text}"')
            for sent in (1, 2):
                send("equal")
                wait("a line that equals an earlier one", lambda: count("equal") == sent)
            freeze(backends.broker.process)
            try:
                send("delayed")
                wait("a failed write", lambda: server.counter("belfry_shards_failing") == 1)
            finally:
                backends.broker.process.send_signal(signal.SIGCONT)
            send("last")
            wait("the last line", lambda: count("last") == 1)
            check(count("delayed") == 1, f"{count('delayed')} copies")


def test_deleted_log_counts_do_not_return_in_a_replay():
    with own_backends() as backends, Server(env=backends.env(count=1, checkpoint_interval="1h")) as server:
        counted = lambda: {series["metric"]["component"] for series in server.query('{"log.error"}[1h]')}

        def log_error(service):
            line = [[str(time.time_ns() - 10**9), "failed"]]
            wait("an accepted write", lambda: push(server, {"service_name": service, "level": "error"}, line)[0] == 204)
            wait("the count", lambda: service in counted())

        wait_for_shards(server)
        # Its samples are also replicated to the node's own store.
        call(
            server, "POST", "/api/v1/belfry/alarm-definitions", {"name": "a", "expression": "count(log.error) > 0"}, 201
        )
        log_error("deleted")
        deletion = "/api/v1/admin/tsdb/delete_series?match[]=%7Bcomponent%3D%22deleted%22%7D"
        check(server.request("POST", deletion, headers=server.admin())[0] == 204 and not counted(), "the deletion")
        log_error("earlier")
        server.kill()
        wait_for_shards(server.start())
        log_error("kept")
        check(counted() == {"earlier", "kept"}, counted())


def test_a_burst_of_errors_keeps_its_count_in_a_replay():
    with own_backends() as backends, Server(env=backends.env(count=1, checkpoint_interval="1h")) as server:
        total = lambda: [series["value"][1] for series in server.query('sum(sum_over_time({"log.error"}[1h]))')]
        wait_for_shards(server)
        call(
            server, "POST", "/api/v1/belfry/alarm-definitions", {"name": "a", "expression": "count(log.error) > 0"}, 201
        )
        time_ns = str(time.time_ns() - 10**10)
        for sent in (600, 1200, 1800, 2400):
            lines = [[time_ns, f"failed {sent} {n}"] for n in range(600)]
            wait("an accepted write", lambda: push(server, {"app": "a", "level": "error"}, lines)[0] == 204)
            wait("the count", lambda: total() == [str(sent)])
        server.kill()
        wait_for_shards(server.start())
        push(server, {"app": "b", "level": "error"}, [[time_ns, "failed"]])
        wait("the same count, and one more", lambda: total() == ["2401"])
        server.stop()
        wait_for_shards(server.start())
        push(server, {"app": "b", "level": "error"}, [[time_ns, "failed again"]])
        wait("a line with a timestamp from before the checkpoint", lambda: total() == ["2402"])


def test_deleted_span_metrics_do_not_return_in_a_replay():
    with own_backends() as backends, Server(env=backends.env(count=1, checkpoint_interval="1h")) as server:
        wait_for_shards(server)
        check_deleted_span_metrics_do_not_return(server, wait_for_shards)


def test_a_threshold_alarm_gets_each_line_once_across_leader_failovers():
    with own_backends() as backends, backends.cluster(checkpoint_interval="1h") as cluster:
        leader = cluster.leader()
        follower, server = (node for node in cluster.nodes if node is not leader)
        for limit in (1, 2):
            expression = f"count(log.error, deterministic, 3600) >= {limit}"
            definition = {"name": str(limit), "expression": expression, "match_by": ["n"]}
            call(leader, "POST", "/api/v1/belfry/alarm-definitions", definition, 201)
        time.sleep(2)  # until the definitions are active

        def log_errors(numbers):
            for n in numbers:
                stream, lines = {"n": str(n), "level": "error"}, [[str(time.time_ns()), "failed"]]
                wait("an accepted write", lambda: push(server, stream, lines)[0] == 204)

        def firing(name):
            alarms = call(server, "GET", "/api/v1/belfry/alarms")["alarms"]
            return sorted(int(one["labels"]["n"]) for one in alarms if (one["name"], one["state"]) == (name, "ALARM"))

        log_errors(range(20))
        leader.kill()
        follower.kill()
        log_errors(range(20, 40))
        time.sleep(3)  # in which the counts find no leader
        server.stop()
        start_all(cluster)
        wait_for_shards(server)
        log_errors([40])
        wait("an alarm per line", lambda: firing("1") == list(range(41)), 60)
        check(firing("2") == [], firing("2"))


def test_a_threshold_alarm_does_not_count_replayed_lines_again():
    with own_backends() as backends, Server(env=backends.env(count=1, checkpoint_interval="1h")) as server:

        def log_errors(count):
            lines = [[str(time.time_ns() - n * 10**6), "failed"] for n in range(count)]
            wait("an accepted write", lambda: push(server, {"app": "a", "level": "error"}, lines)[0] == 204)

        states = lambda: {one["name"]: one["state"] for one in call(server, "GET", "/api/v1/belfry/alarms")["alarms"]}
        wait_for_shards(server)
        for limit in (10, 11, 12):
            expression = f"count(log.error, deterministic, 3600) >= {limit}"
            call(
                server, "POST", "/api/v1/belfry/alarm-definitions", {"name": str(limit), "expression": expression}, 201
            )
        time.sleep(2)  # until the definitions are active
        wait("a time at which no window begins", lambda: 1 < time.time() % 60 < 45)
        log_errors(10)
        wait("the first alarm", lambda: states().get("10") == "ALARM")
        server.kill()
        wait_for_shards(server.start())
        log_errors(1)
        wait("the second alarm", lambda: states()["11"] == "ALARM")
        check(states()["12"] == "OK", states())
