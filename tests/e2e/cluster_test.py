"""Three real nodes on this machine: they join, answer alike, and lose nothing when the one that leads is killed."""
import http.client
import json
import os
import re
import shutil
import socket
import subprocess
import tempfile
import threading
import time

import releases_test
from harness import BINARY, CONNECTION_ERRORS, Server, check, check_data_layout, until
from logs_test import lines_of
from ports import free_ports

QUIET = {"BELFRY_HOST__ENABLED": "false", "BELFRY_SELF__ENABLED": "false"}


def wait(what, condition, wait_s=60):
    """`until` for clusters, whose nodes may be unreachable meanwhile."""
    return until(what, condition, wait_s, retry=CONNECTION_ERRORS)


class Cluster:
    """`nodes[i]` has the number i + 1."""

    writable_path = "/-/writable"  # what the start waits for

    def __init__(self, size, *more, first_data=None, env=None):
        """`first_data`: a data directory, which the first node gets a copy of. In the values of `env` {dir} and {node} are replaced."""
        self.dir = tempfile.mkdtemp(prefix="belfry-cluster-")
        if first_data:
            shutil.copytree(first_data, os.path.join(self.dir, "node1"))
        self.nodes = []
        ports = free_ports(size)
        for i, port in enumerate(ports):
            flags = ["--listen", f"127.0.0.1:{port}", "--cluster-secret-file", os.path.join(self.dir, "secret"), *more]
            if i:
                flags += ["--join", f"127.0.0.1:{ports[0]}"]
            own = {k: v.format(dir=self.dir, node=i + 1) for k, v in (env or {}).items()}
            self.nodes.append(Server(*flags, env={**QUIET, **own}, data=os.path.join(self.dir, f"node{i + 1}")))

    def __enter__(self):
        try:
            for node in self.nodes:
                node.start(wait_s=60)
            voters = min(len(self.nodes), 5)  # the number of voters stays odd
            wait("all nodes vote", lambda: self.report()["voters"] >= voters)
            wait("the first node accepts writes", lambda: self.nodes[0].request("GET", self.writable_path)[0] == 200)
        except BaseException as failure:
            self.__exit__(failure)
            raise
        return self

    def __exit__(self, failure=None, *_):
        for node in self.nodes:
            if failure and node.process:
                print(f"{node.data}, exit status {node.process.poll()}:", *node.output[-40:], sep="\n")
            if node.process and node.process.poll() is None:
                node.kill()
        try:
            for node in [] if failure else self.nodes:
                check_data_layout(node.data)
        finally:
            shutil.rmtree(self.dir, ignore_errors=True)

    def alive(self):
        return [n for n in self.nodes if n.process and n.process.poll() is None and n.port]

    def report(self, node=None):
        return json.loads((node or self.alive()[0]).request("GET", "/api/v1/belfry/nodes")[1])

    def leader(self):
        def find():
            number = self.report()["leader"]
            return next((n for i, n in enumerate(self.nodes) if i + 1 == number and n in self.alive()), None)

        return wait("a leader", find)

    def command(self, node, *words):
        """`belfry ...` as a person types it on the machine of that node."""
        done = subprocess.run(
            [BINARY, *words, "--data", node.data], capture_output=True, text=True, timeout=30, env=node.env
        )
        check(done.returncode == 0, f"{words}: {done.stdout}{done.stderr}")
        return done.stdout


class Load(threading.Thread):
    """Writes one sample after the other, each by another node, until it is taken."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.cluster = cluster
        self.taken = {}  # time -> value
        self.longest_s = 0.0
        self.ends = threading.Event()
        self.start()

    def run(self):
        number = 0
        while not self.ends.is_set():
            number += 1
            now_ms = max(int(time.time() * 1000), max(self.taken, default=0) + 1)
            began = time.monotonic()
            while not self.ends.is_set():
                nodes = self.cluster.alive()
                try:
                    status, _ = nodes[number % len(nodes)].write([({"__name__": "load"}, [(now_ms, number)])])
                except (OSError, http.client.HTTPException):
                    status = 0
                if status in (200, 204):
                    self.taken[now_ms] = number
                    self.longest_s = max(self.longest_s, time.monotonic() - began)
                    break
                time.sleep(0.02)

    def stop(self):
        self.ends.set()
        self.join(60)
        check(not self.is_alive(), "the writer hangs")


def stored(node):
    found = node.query("load[10m]")
    return {round(t * 1000): float(v) for t, v in found[0]["values"]} if found else {}


def test_the_leader_is_killed_under_load_and_nothing_acknowledged_is_lost():
    with Cluster(3) as cluster:
        load = Load(cluster)
        time.sleep(1)
        killed = cluster.leader()
        killed.kill()
        time.sleep(3)
        check(len(cluster.alive()) == 2, "another node ended, too")
        cluster.leader()
        killed.start(wait_s=60)
        time.sleep(1)
        load.stop()
        print(f"       {len(load.taken)} samples; the longest wait was {load.longest_s:.2f} s")
        check(load.longest_s < 5, f"writes stopped for {load.longest_s:.1f} s")
        for node in cluster.nodes:
            answer = stored(node)
            lost = sorted(set(load.taken.items()) - set(answer.items()))
            check(not lost, f"{len(lost)} of {len(load.taken)} are missing, like {lost[:3]}")
            check(len(answer) <= len(load.taken) + 1, "samples that nobody has sent")


def test_keys_hold_on_all_nodes_and_another_node_can_be_made_the_leader():
    with Cluster(3) as cluster:
        first, second, third = cluster.nodes
        made = cluster.command(second, "keys", "create", "by-two", "--scope", "admin")
        key = {"Authorization": "Bearer " + re.search(r"bf_a_\w+", made)[0]}
        check("by-two" in cluster.command(third, "keys", "list"), "a key made at one node is unknown at another")
        status, answer, _ = second.request("POST", "/api/v1/belfry/nodes/3/lead", headers=key)
        check(status < 300, f"HTTP {status} {answer[:200]!r}")
        check(cluster.leader() is third, "node 3 was to lead")
        check("by-two" in cluster.command(first, "keys", "list"), "the key is gone")
        status, answer, _ = first.request("DELETE", "/api/v1/belfry/nodes/2", headers=key)
        check(status == 409, f"of two voters neither could fail: HTTP {status} {answer[:200]!r}")
        for node in cluster.nodes:
            check(node.stop() == 0, "\n".join(node.output[-20:]))


def test_a_node_exposes_each_of_its_own_series_once():
    with Cluster(1) as cluster:
        lines = cluster.nodes[0].request("GET", "/metrics")[1].decode().splitlines()
        series = [line.rsplit(" ", 1)[0] for line in lines if line and not line.startswith("#")]
        twice = {name for name in series if series.count(name) > 1}
        check("belfry_cluster_sent_bytes_total" in series and not twice, f"duplicate series: {twice}")


def status_of(node, *words):
    """(exit code, output) of `belfry WORDS status`."""
    command = [BINARY, *words, "status", "--data", node.data]
    done = subprocess.run(command, capture_output=True, text=True, timeout=30, env=node.env)
    return done.returncode, done.stdout + done.stderr


def is_healthy(node):
    """Rejected writes do not count, because the status reports those of an election for over a minute."""
    output = status_of(node)[1]
    failing = set(re.findall(r"^(.+?) \((?:notice|warning|error)\): ", output, re.MULTILINE))
    return output.startswith("All accepted data is stored") or (
        output.startswith("Data from") and failing <= {"Ingestion"}
    )


def test_the_status_names_a_lost_node_and_fails_without_a_quorum():
    with Cluster(3) as cluster:
        first, second, third = cluster.nodes
        wait("all is well", lambda: is_healthy(first))
        third.kill()
        wait("the lost node is named", lambda: "degraded. Unreachable: node 3 (" in status_of(first)[1])
        wait("two nodes are a quorum", lambda: status_of(first)[0] == 0 and status_of(first, "cluster")[0] == 0)
        wait("it is counted", lambda: first.counter("belfry_cluster_unreachable_nodes") == 1)
        wait("there is a leader", lambda: first.counter("belfry_cluster_has_leader") == 1)
        second.kill()
        wait("there is no leader", lambda: first.counter("belfry_cluster_has_leader") == 0)
        code, text = status_of(first)
        check(code == 1 and "cannot reach a cluster leader" in text and "node 2 (" in text, f"{code}: {text}")
        code, text = status_of(first, "cluster")
        check(code == 1 and "no quorum: 1 of 3" in text and text.count("unreachable") == 2, f"{code}: {text}")
        backup = [BINARY, "backup", f"{cluster.dir}/stale.tar", "--data", first.data]
        made = subprocess.run(backup, capture_output=True, text=True, timeout=60, env=first.env)
        check(made.returncode == 1 and "may be stale" in made.stderr, made)
        wait("the topics have no leader either", lambda: first.counter("belfry_cluster_topics_have_leader") == 0)
        second.start(wait_s=60)
        wait("the quorum is back", lambda: status_of(first)[0] == 0 and status_of(first, "cluster")[0] == 0)


def test_the_status_of_a_non_voting_node_fails_when_the_leader_is_lost():
    cluster = Cluster(2)
    replica = cluster.nodes.pop()
    with cluster:
        cluster.nodes.append(replica.start(wait_s=60))
        wait("it follows", lambda: status_of(replica)[0] == 0 and status_of(replica, "cluster")[0] == 0)
        cluster.nodes[0].kill()
        wait("both fail", lambda: status_of(replica)[0] == 1 and status_of(replica, "cluster")[0] == 1)


def test_what_a_released_version_wrote_becomes_the_first_node_and_a_single_node_again():
    release = os.path.join(releases_test.RELEASES, "9f487ee")
    with open(os.path.join(release, "answers.json")) as f:
        kept = json.load(f)

    def compare(node, when):
        answers = json.loads(json.dumps(releases_test.answers(node, kept["begin_s"], kept["keys"])))
        for what, answer in kept["answers"].items():
            check(answers[what] == answer, f"{when}, {what}: {answers[what]!r:.1500}\nwas\n{answer!r:.1500}")

    with Cluster(3, *releases_test.FLAGS, first_data=os.path.join(release, "data")) as cluster:
        for i, node in enumerate(cluster.nodes):
            compare(node, f"node {i + 1}")
        status = cluster.command(cluster.nodes[1], "cluster", "status")
        check(len(status.splitlines()) == 4 and "leader" in status, status)
        cluster.command(cluster.nodes[1], "cluster", "move-leader", "3")
        cluster.command(cluster.nodes[1], "cluster", "move-leader", "3")  # it leads already
        check(cluster.leader() is cluster.nodes[2], "node 3 was to lead")
        for node in cluster.nodes:
            check(node.stop() == 0, "\n".join(node.output[-20:]))
        last = cluster.nodes[2]
        cluster.command(last, "cluster", "dissolve")
        with Server(*releases_test.FLAGS, data=last.data, env=QUIET) as alone:
            compare(alone, "alone again")
            check(cluster.report(alone)["cluster"] is None, "it still takes itself for a node")


def test_lines_that_followers_take_on_their_own_ports_and_from_files_are_kept_once():
    env = {"BELFRY_SYSLOG__LISTEN": "127.0.0.1:0", "BELFRY_FILES__PATHS": "{dir}/lines-{node}.log"}
    with Cluster(3, env=env) as cluster:
        killed = cluster.leader()
        followers = [(i + 1, node) for i, node in enumerate(cluster.nodes) if node is not killed]
        sockets = {
            i: socket.create_connection(("127.0.0.1", dict(node.doors("syslog"))["tcp"])) for i, node in followers
        }
        sent = []
        for number in range(400):
            if number == 100:
                killed.kill()
            for i, _ in followers:
                sent += [f"file {i} {number}", f"syslog {i} {number}"]
                with open(f"{cluster.dir}/lines-{i}.log", "a") as f:
                    f.write(f"file {i} {number}\n")
                sockets[i].sendall(f"<13>till: syslog {i} {number}\n".encode())
            time.sleep(0.005)
        for _, node in followers:
            found = []

            def all_there():
                found[:] = [line for _, line in lines_of(node, '{service_name=~"till|lines-.*"}')]
                return len(found) >= len(sent)

            wait("all lines", all_there)
            check(sorted(found) == sorted(sent), f"{len(found)} lines, and not {len(sent)}")


def test_the_next_leader_goes_on_with_a_scrape_configuration_that_only_the_first_had():
    cluster = Cluster(3, env={"BELFRY_SCRAPE__CONFIG_FILE": "{dir}/scrape-{node}.yml"})
    first, _, third = cluster.nodes
    target = third.flags[third.flags.index("--listen") + 1]
    job = f"{{job_name: third, scrape_interval: 1s, static_configs: [{{targets: ['{target}']}}]}}"
    with open(f"{cluster.dir}/scrape-1.yml", "w") as f:
        f.write(f"scrape_configs: [{job}]\n")
    with cluster:
        check(cluster.leader() is first, "node 1 was to lead")
        wait("a scrape", lambda: third.query('up{job="third"}'))
        first.kill()
        killed_s = time.time()
        newest = 'timestamp(up{job="third"})'
        wait("the next leader scrapes", lambda: any(float(r["value"][1]) > killed_s for r in third.query(newest)))


def test_a_node_whose_disk_is_full_lets_another_one_lead():
    with Cluster(3) as cluster:
        full = cluster.nodes[1]
        check(full.stop() == 0, "\n".join(full.output[-20:]))
        full.env["BELFRY_QUEUE__DISK_FULL_RATIO"] = "0.001"
        full.start(wait_s=60)
        cluster.command(full, "cluster", "move-leader", "2")
        wait("another node leads", lambda: cluster.report()["leader"] in (1, 3), 20)
        status, answer = full.write([({"__name__": "load"}, [(int(time.time() * 1000), 1)])])
        check(status < 300, f"HTTP {status} {answer[:200]!r}")
