"""Lines and spans on three nodes: each once, whoever reads or sends them when the node that leads is lost."""
import collections
import contextlib
import json
import os
import threading
import time

from cluster_test import QUIET, Cluster, wait
from harness import Failure, Server, check
from logs_test import lines_of

JSON = {"Content-Type": "application/json"}
TRACE, SPAN = "5b8aa5a2d2c872e8321cf37308d69df2", "051581bf3cb55c13"


def requests():
    """What senders repeat until they have an answer: name -> (path, body)."""
    now_ns = time.time_ns()
    service = {"attributes": [{"key": "service.name", "value": {"stringValue": "repeats"}}]}
    record = {"timeUnixNano": str(now_ns), "body": {"stringValue": "by OpenTelemetry"}}
    span = {"traceId": TRACE, "spanId": SPAN, "name": "by OpenTelemetry", "kind": 1}
    span |= {"startTimeUnixNano": str(now_ns), "endTimeUnixNano": str(now_ns + 1_000_000)}
    other = {"traceId": TRACE, "id": SPAN[::-1], "name": "by zipkin", "localEndpoint": {"serviceName": "repeats"}}
    other |= {"timestamp": now_ns // 1000, "duration": 1000}
    return {
        "/v1/logs": {"resourceLogs": [{"resource": service, "scopeLogs": [{"logRecords": [record]}]}]},
        "/loki/api/v1/push": {"streams": [{"stream": {"app": "repeats"}, "values": [[str(now_ns), "by Loki"]]}]},
        "/v1/traces": {"resourceSpans": [{"resource": service, "scopeSpans": [{"spans": [span]}]}]},
        "/api/v2/spans": [other],
    }


def spans_of(node, trace):
    found = json.loads(node.request("GET", f"/api/v2/trace/{trace}")[1])
    return sorted(span["name"] for span in found)


def test_what_is_sent_again_because_the_leader_was_lost_is_there_once():
    with Cluster(3) as cluster:
        lost = cluster.leader()
        all_requests = requests()

        def send(node, path, body):
            status, answer, _ = node.request("POST", path, json.dumps(body), JSON)
            return status < 300

        for path, body in all_requests.items():
            check(send(lost, path, body), path)
        lost.kill()  # as if before its answers
        for path, body in all_requests.items():
            wait(path, lambda: send(cluster.alive()[0], path, body))
        lines = sorted(line for _, line in lines_of(cluster.alive()[0], '{service_name="repeats"}'))
        check(lines == ["by Loki", "by OpenTelemetry"], str(lines))
        spans = spans_of(cluster.alive()[0], TRACE)
        check(spans == ["by OpenTelemetry", "by zipkin"], str(spans))


class Writer(threading.Thread):
    """Programs that write to a file on each machine, which is rotated now and then."""

    ROTATE_EVERY = 7_000  # lines: new files are looked for every 5 seconds

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.cluster, self.ends, self.lines = cluster, threading.Event(), []
        self.start()

    def path(self, number):
        return f"{self.cluster.dir}/lines-{number}.log"

    def run(self):
        count = 0
        while not self.ends.is_set():
            for number in range(1, len(self.cluster.nodes) + 1):
                with open(self.path(number), "a") as f:
                    for i in range(10):
                        self.lines.append(f"node {number} line {count + i}")
                        f.write(self.lines[-1] + "\n")
                if count and count % self.ROTATE_EVERY == 0:
                    os.rename(self.path(number), f"{self.path(number)}.{count}")
            count += 10
            time.sleep(0.01)

    def compare(self, nodes):
        self.ends.set()
        self.join()
        for node in nodes:
            found = []

            def all_there():
                found[:] = [line for _, line in lines_of(node, '{service_name=~"lines.*"}')]
                return len(found) >= len(self.lines)

            with contextlib.suppress(Failure):
                wait("all lines", all_there, 20)
            time.sleep(0.5)  # what comes twice comes later
            all_there()
            lost = sorted(set(self.lines) - set(found))
            twice = sorted((collections.Counter(found) - collections.Counter(self.lines)).elements())
            check(not lost and not twice, f"{len(lost)} lost, like {lost[:3]}; {len(twice)} twice, like {twice[:3]}")


def test_files_are_read_once_while_one_leader_after_the_other_is_killed():
    with Cluster(3, env={"BELFRY_FILES__PATHS": "{dir}/lines-{node}.log"}) as cluster:
        writer = Writer(cluster)
        for _ in range(4):
            time.sleep(1)
            killed = cluster.leader()
            killed.kill()
            time.sleep(1.5)
            killed.start(wait_s=60)
        writer.compare(cluster.nodes)


def test_a_node_whose_log_is_damaged_copies_the_stores_and_reads_its_files_on():
    with Cluster(3, env={"BELFRY_FILES__PATHS": "{dir}/lines-{node}.log"}) as cluster:
        writer = Writer(cluster)
        time.sleep(3)
        leader = cluster.leader()
        damaged = next(node for node in cluster.nodes if node is not leader)
        damaged.kill()
        log = os.path.join(damaged.data, "log")
        for name in os.listdir(log):
            if name.endswith(".seg"):
                os.truncate(os.path.join(log, name), 4_200)  # its header, and little more
        damaged.start(wait_s=60)
        check(any("copying the stores" in line for line in damaged.output), "it has made no copy")
        writer.compare(cluster.nodes)


def test_the_next_leader_sends_lines_on_from_where_the_last_one_was():
    with Server(env=QUIET) as other:
        env = {"BELFRY_FORWARD__TO": f"http://127.0.0.1:{other.port}"}
        with Cluster(3, env=env) as cluster:
            sent = []

            def send():
                sent.append(f"line {len(sent)}")
                body = {"streams": [{"stream": {"app": "shop"}, "values": [[str(time.time_ns()), sent[-1]]]}]}

                def taken():
                    return cluster.alive()[0].request("POST", "/loki/api/v1/push", json.dumps(body), JSON)[0] < 300

                wait("a line is taken", taken)

            def arrived():
                return sorted(line for _, line in lines_of(other, '{app="shop"}'))

            for _ in range(20):
                send()
            wait("lines arrive", lambda: len(arrived()) >= len(sent))
            time.sleep(1)  # until the position is written
            cluster.leader().kill()
            for _ in range(20):
                send()
            wait("the others arrive", lambda: len(arrived()) >= len(sent))
            check(arrived() == sorted(sent), f"{len(arrived())} lines, not {len(sent)}")


def send_errors(node, batches, lines=50):
    """Lines with whole seconds, as syslog has them. Returns how many were acknowledged."""
    for _ in range(batches):
        values = [[str(int(time.time()) * 10**9), f"ERROR declined {os.urandom(8).hex()}"] for _ in range(lines)]
        body = json.dumps({"streams": [{"stream": {"app": "till"}, "values": values}]})
        wait("a push", lambda: node.request("POST", "/loki/api/v1/push", body, JSON)[0] == 204)
    return batches * lines


def check_errors_counted(node, expected):
    def counted():
        found = node.query('sum(sum_over_time({"log.error", app="till"}[1h]))', time.time() + 60)
        return float(found[0]["value"][1]) if found else 0

    wait(f"{expected} errors are counted", lambda: counted() >= expected)
    check(counted() == expected, f"log.error has {counted()} of {expected} errors")


def test_log_counters_are_exact_after_kill_9():
    with Server(env=QUIET) as server:
        sent = 0
        for _ in range(3):
            sent += send_errors(server, 3)
            check_errors_counted(server, sent)
            sent += send_errors(server, 3)
            server.kill()
            server.start()
            check_errors_counted(server, sent)


def test_log_counters_are_exact_after_a_failover():
    with Cluster(3) as cluster:
        lost = cluster.leader()
        sent = sum(send_errors(node, 1) for node in cluster.nodes)
        check_errors_counted(lost, sent)
        sent += sum(send_errors(node, 1) for node in cluster.nodes)
        lost.kill()
        sent += send_errors(cluster.alive()[0], 1)
        check_errors_counted(cluster.leader(), sent)
