"""Data that leaves a sharded cluster as it arrives: forwarding and live tails."""
import http.server
import json
import pathlib
import tempfile
import threading
import time
import urllib.parse

from cluster_test import QUIET, Cluster, wait
from harness import Server, check
from logs_test import push
from ports import free_port
from releases_test import eventually
from shards_rig import NumberedLoad, count_lines, own_backends, wait_for_balance, wait_for_checkpoints, wait_for_shards
from shards_test import restart_without_shard_files, status_text
from web_socket import WebSocket


def test_the_forwarding_backlog_survives_the_loss_of_all_disks():
    address = f"127.0.0.1:{free_port()}"
    with own_backends() as backends, Server("--listen", address, env=QUIET) as destination:
        with backends.cluster(env={"BELFRY_FORWARD__TO": f"http://{address}"}, checkpoint_retention="2s") as cluster:
            node = cluster.nodes[0]

            def has_backlog():
                return any("backlog" in key for key in list(backends.bucket.objects))

            load = NumberedLoad(cluster)
            load.advance(2 * load.STREAMS)
            load.stop()
            eventually(load.check_stored_once, destination)
            destination.stop()
            load = NumberedLoad(cluster, load.count)
            for _ in range(2):
                load.advance(load.STREAMS)
                wait_for_checkpoints(node)
            wait("the status reports the destination", lambda: "forward" in status_text(node))
            load.stop()
            check(has_backlog(), "the checkpoints hold the backlog")
            restart_without_shard_files(cluster)
            destination.start()
            eventually(load.check_stored_once, destination)
            load.check_stored_once(node)
            for server in (destination, node):
                load.check_span_metrics(server)
            wait("the backlog is deleted", lambda: not has_backlog(), 120)


def test_a_pending_forwarding_request_is_resent_unchanged_after_a_restart():
    requests = []

    class Destination(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            requests.append((self.headers["Idempotency-Key"], self.rfile.read(int(self.headers["Content-Length"]))))
            self.send_error(504)

        def log_message(self, *_):
            pass

    with own_backends() as backends, http.server.ThreadingHTTPServer(("127.0.0.1", 0), Destination) as destination:
        threading.Thread(target=destination.serve_forever, daemon=True).start()
        with tempfile.NamedTemporaryFile("w", suffix=".yml") as file:
            url = f"http://127.0.0.1:{destination.server_port}"
            print(f"belfry_logs: [{{url: '{url}', queue_config: {{batch_send_deadline: 1s}}}}]", file=file, flush=True)
            with Server(env={**backends.env(count=1), "BELFRY_FORWARD__FILE": file.name}) as server:
                wait_for_shards(server)
                write = lambda: push(server, {"app": "a"}, [[str(time.time_ns()), "line"]])[0] == 204
                wait("an accepted write", write)
                wait("a request", lambda: requests)
                check(write() and count_lines(server) == 2, "another line is queued")
                server.stop(60)
                before = len(requests)
                server.start()
                wait("the resend", lambda: len(requests) > before + 1)
                check(len(set(requests)) == 1, set(requests))
        destination.shutdown()


def test_a_live_tail_gets_the_lines_of_all_shards_across_a_takeover():
    path = "/loki/api/v1/tail?" + urllib.parse.urlencode({"query": '{app="numbered", part!="0"}'})
    with own_backends() as backends, backends.cluster(checkpoint_interval="1h") as cluster:
        with WebSocket(cluster.nodes[0].port, path, timeout=60) as tail:
            check(tail.status == 101, f"HTTP {tail.status}")
            load = NumberedLoad(cluster)
            load.advance(2 * load.STREAMS)
            cluster.nodes[1].kill()
            wait_for_balance(cluster)
            load.advance(load.STREAMS)
            load.stop()
            expected, found = [n for n in range(1, load.count + 1) if n % load.STREAMS != 0], []
            while len(found) < len(expected):
                frame = json.loads(tail.read())
                check("dropped_entries" not in frame, frame)
                found += [int(value[1]) for stream in frame["streams"] for value in stream["values"]]
            check(sorted(found) == expected, found)


def test_forwarding_continues_on_a_node_without_the_file_and_after_the_file_gets_an_error():
    with own_backends() as backends, Server(env=QUIET) as destination, tempfile.NamedTemporaryFile("w") as file:
        url = f"http://127.0.0.1:{destination.port}"
        valid = f"belfry_logs: [{{url: '{url}', queue_config: {{batch_send_deadline: 1s}}}}]"
        sent = 0
        for env in (backends.env(), QUIET):
            pathlib.Path(file.name).write_text(valid)
            cluster = Cluster(3, env=env)
            for node in cluster.nodes[: 3 if env is QUIET else 2]:
                node.env["BELFRY_FORWARD__FILE"] = file.name
            with cluster:
                if env is not QUIET:
                    wait_for_balance(cluster)
                    cluster.nodes[2].stop(60)  # it may have opened its shards before the file was replicated
                    cluster.nodes[2].start()
                    wait_for_balance(cluster)
                pathlib.Path(file.name).write_text("belfry_logs: [{url: ")
                cluster.leader().kill()
                for sent in range(sent + 1, sent + 31):
                    stream, lines = {"app": "a", "n": str(sent)}, [[str(time.time_ns()), "line"]]
                    wait("an accepted write", lambda: push(cluster.alive()[0], stream, lines)[0] == 204)
                wait("all lines are forwarded", lambda: count_lines(destination) == sent, 60)


def test_the_shards_send_their_backlogs_in_step():
    rounds, is_up = [], threading.Event()

    class Destination(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"]))
            if not is_up.is_set():
                return self.send_error(503)
            rounds.extend(number for number, name in enumerate(names) if name.encode() in body)
            self.send_response(204)
            self.end_headers()

        def log_message(self, *_):
            pass

    names = ["QWERTY", "ASDFGH", "ZXCVBN"]  # Snappy keeps the first occurrence of each as it is
    with own_backends() as backends, http.server.ThreadingHTTPServer(("127.0.0.1", 0), Destination) as destination:
        threading.Thread(target=destination.serve_forever, daemon=True).start()
        with tempfile.NamedTemporaryFile("w", suffix=".yml") as file:
            url = f"http://127.0.0.1:{destination.server_port}"
            print(f"remote_write: [{{url: '{url}', queue_config: {{max_samples_per_send: 1}}}}]", file=file, flush=True)
            with backends.cluster(
                env={"BELFRY_FORWARD__FILE": file.name}, forward_lead_max="1s", checkpoint_interval="1h"
            ) as cluster:
                node = cluster.nodes[0]
                for name in names:
                    samples = [(time.time_ns() // 10**6, 1)]
                    check(node.write([({"__name__": name, "n": str(n)}, samples) for n in range(30)])[0] == 204, name)
                    wait("all shards have the samples", lambda: len(node.query(name)) == 30)
                    time.sleep(1.1)  # more than the lead
                cluster.nodes[1].kill()  # its shards replay Kafka
                wait_for_balance(cluster)
                is_up.set()
                wait("the backlog", lambda: len(rounds) >= 90, 120)
                check(rounds == sorted(rounds), rounds)
        destination.shutdown()
