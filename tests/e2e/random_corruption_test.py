"""Corrupts a random byte in every kind of file. A single node never crashes or returns a wrong result silently, and the
nodes of a cluster end with all acknowledged data.

The test functions run a few rounds. `make corruption` runs this file as a program, with the full counts.
"""
import argparse
import collections
import concurrent.futures
import glob
import json
import os
import random
import re
import shutil
import sys
import tempfile
import time
import urllib.parse

from cluster_operations_test import START_S, wait_logged, wait_writable
from cluster_repair_test import SCRUB
from cluster_test import Cluster
from corruption_test import belfry
from harness import Failure, Server, check
from releases_test import API, FLAGS, QUEUE, RELEASES, TRACES, call, wait
from topic_archives_test import SMALL, write_and_archive

sys.path.append(RELEASES)
import fill  # noqa: E402

BEGIN_S = int(time.time()) // 3600 * 3600 - 7200
# These hold no data, or are written anew by every start.
NOT_STORED = re.compile(
    r"lock|server\.json|.*\.created|.*\.tmp|(snapshots|config_files|diagnostics|reserve)/.*|.*/spare-(N|reserve)"
)
# These have padding, or a last write that may be incomplete. In all other files, `verify` must find every wrong byte.
PARTLY_UNUSED = re.compile(r".*\.(seg|arc|sqlite-wal|sqlite-shm)|.*/raft-vote")
# A cluster node must get rid of a wrong byte in these. It recovers from the others without its peers.
REPLACED = re.compile(r".*\.(seg|arc|mdb|sqlite|sqlite-wal|key)|.*/(manifest|compacted-N-N|raft-start|counts)")
STORE_KINDS = {f"{store}/{name}" for store in ("metrics", "traces", "logs", "blobs") for name in ("manifest", "*.mdb")}
JOURNAL_KINDS = {
    f"{log}/{name}" for log in ("log", "topics") for name in ("N.seg", "N.idx", "N.map", "clean", "spare-inventory")
}
DATABASE_KINDS = {f"{name}.sqlite{suffix}" for name in ("catalog", "alarms", "notify") for suffix in ("", "-wal")}
OTHER_KINDS = {"topics/N-N.arc", "trends/counts", "alarms/windows", "clock", "identity.key", "log_sources.json"}
KINDS = STORE_KINDS | JOURNAL_KINDS | DATABASE_KINDS | OTHER_KINDS
CLUSTER_KINDS = {"cluster.json", "cluster.json.spare", "log_marks.json"} | {
    f"{log}/raft-{name}" for log in ("log", "topics") for name in ("start", "vote")
}
SLOW_KINDS = {"topics/compacted-N-N", "transform.position"}  # the server writes them after 15 s


def files_by_kind(data):
    found = collections.defaultdict(list)
    for directory, _, names in os.walk(data):
        for path in sorted(os.path.join(directory, name) for name in names):
            name = os.path.relpath(path, data)
            kind = re.sub(r"\d+", "N", re.sub(r"[^/]*\.mdb$", "*.mdb", name))
            kind = "topics/archive manifest" if name.endswith("0" * 20 + ".seg") else kind
            try:
                if not NOT_STORED.fullmatch(kind) and os.path.getsize(path) > 0:
                    found[kind].append(name)
            except FileNotFoundError:
                pass  # a running server deleted it
    return found


def flip_random_byte(path, rng):
    """Leaves out the zeros at the end, such as the preallocated part of a segment. Returns the offset."""
    with open(path, "r+b", buffering=0) as file:
        content = file.read()
        offset = rng.randrange(len(content.rstrip(b"\0")) or len(content))
        file.seek(offset)
        file.write(bytes([content[offset] ^ rng.randrange(1, 256)]))
    return offset


def write_everything(server, nodes, slow):
    fill.samples(server, BEGIN_S * 1000)
    fill.lines(server, BEGIN_S)
    fill.spans(server, BEGIN_S)
    write_and_archive(server, nodes, [])
    compact = {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0"}
    call(server, "POST", QUEUE + "topics", {"name": "rooms", "settings": compact})
    call(server, "POST", QUEUE + "topics/rooms/records", [{"key": f"r{i}", "value": f"{i} C"} for i in range(20)])
    method = {"name": "hook", "type": "WEBHOOK", "address": f"http://127.0.0.1:{server.port}/api/v1/query?query=1"}
    actions = [call(server, "POST", API + "notification-methods", method, 201)["id"]]
    alarm = {"name": "absent", "language": "promql", "expression": "absent(nothing)", "interval_ms": 1000}
    call(server, "POST", API + "alarm-definitions", {**alarm, "alarm_actions": actions}, 201)
    wait("the alarm notifies", lambda: call(server, "GET", API + "deliveries?status=sent")["deliveries"])
    write_more(server, "first")
    for node in nodes if slow else []:
        wait("the topic is compacted", lambda: glob.glob(f"{node.data}/topics/compacted-*-0"))


def write_more(server, name):
    """One acknowledged write to the metric store, the log store, a topic and the catalog."""
    fill.write(server, "default", [({"__name__": "temperature", "host": name}, [((BEGIN_S + 3000) * 1000, 1.0)])])
    stream = {"stream": {"app": "shop", "host": name}, "values": [[str((BEGIN_S + 3000) * 10**9), name]]}
    call(server, "POST", "/loki/api/v1/push", {"streams": [stream]}, 204)
    call(server, "POST", QUEUE + "topics/kept/records", {"value": name})
    call(server, "POST", API + "dashboards", {"format": 1, "title": name, "panels": []})


def read_everything(server):
    """For each query, the result, or None if the response is an error or has a warning."""

    def read(path, pick=lambda answer: answer, **params):
        query = "?" + urllib.parse.urlencode(params) if params else ""
        status, body, headers = server.request("GET", path + query, None, server.admin())
        if status >= 500 or "warning" in headers:
            return None
        return pick(json.loads(body)) if status == 200 else status

    def unordered(rows):
        return sorted(json.dumps(row, sort_keys=True) for row in rows)

    def result(answer):
        return unordered(answer["data"]["result"])

    def rows(field, *columns):
        return lambda answer: unordered([row.get(column) for column in columns] for row in answer[field])

    hour = {"start": BEGIN_S, "end": BEGIN_S + 3600}
    record = rows("records", "offset", "key", "value", "time_ms")
    return {
        "samples": read("/api/v1/query", result, query='{host!=""}[1h]', time=BEGIN_S + 3599),
        "lines": read("/loki/api/v1/query_range", result, query='{app="shop"}', limit=1000, **hour),
        "a word": read("/loki/api/v1/query_range", result, query='{app="shop"} |= "Ledger.java:42)"', **hour),
        "traces": read("/tempo/api/search", lambda answer: unordered(answer["traces"]), q="{}", limit=100, **hour),
        "a trace": read(f"/jaeger/api/traces/{TRACES[7]}", lambda answer: unordered(answer["data"][0]["spans"])),
        "a body": read(API + "blobs/order-7"),
        "records": read(QUEUE + "topics/kept/records", record, **{"from": "oldest", "limit": 1000}),
        "compacted records": read(QUEUE + "topics/rooms/records", record, **{"from": "oldest"}),
        "dashboards": read(API + "dashboards", rows("dashboards", "id", "title")),
        "definitions": read(API + "alarm-definitions", rows("definitions", "id", "name", "expression")),
        "alarms": read(API + "alarms", rows("alarms", "id", "name", "labels", "created_ms")),
        "deliveries": read(API + "deliveries", lambda a: rows("deliveries", "at_ms", "code")(a)[:1], status="sent"),
    }


def status_sentence(server):
    return call(server, "GET", API + "status")["judgement"]["sentence"]


def differences(found, expected):
    return [query for query in expected if found[query] != expected[query]]


class SingleNode:
    """A data directory after a clean shutdown and one after kill -9, each with the results that it must give."""

    def __init__(self, directory, slow):
        self.directory = directory
        with open(f"{directory}/forward.yml", "w") as file:
            file.write("belfry_traces:\n- {file: forwarded.jsonl}\n")
        self.flags = (*FLAGS, "--set", f"forward.file={directory}/forward.yml")
        self.expected = {}
        with Server(*self.flags, env=SMALL) as server:
            write_everything(server, [server], slow)
            self.save(server, "stopped", server.stop)
            server.start()
            for name in ("second", "third"):
                write_more(server, name)
            self.save(server, "killed", server.kill)
        self.kinds = [(case, *kind) for case in self.expected for kind in self.files(case).items()]
        missing = (KINDS | {"forward"} | (SLOW_KINDS if slow else set())) - {
            part for _, kind, _ in self.kinds for part in (kind, kind.split("/")[0])
        }
        check(not missing, f"the data directory has no {missing}")

    def files(self, case):
        return dict(sorted(files_by_kind(f"{self.directory}/{case}").items()))

    def save(self, server, case, end):
        self.expected[case] = read_everything(server)
        empty = [query for query, found in self.expected[case].items() if not found or isinstance(found, int)]
        check(not empty, f"no result for {empty}")
        verified = belfry("verify", server.data)
        check(verified.returncode == 0, f"beside the running server: {verified}")
        end()
        shutil.copytree(server.data, f"{self.directory}/{case}")
        before = self.contents(case)
        verified = belfry("verify", f"{self.directory}/{case}")
        check(verified.returncode == 0 and self.contents(case) == before, f"{case}: {verified}")

    def contents(self, case):
        paths = glob.glob(f"{self.directory}/{case}/**", recursive=True)
        return {path: (os.stat(path).st_mtime_ns, os.stat(path).st_size) for path in paths}

    def run_round(self, seed, number):
        """Returns how the node reacted."""
        rng = random.Random(f"{seed} {number}")
        case, kind, names = self.kinds[number % len(self.kinds)]
        name = rng.choice(names)
        with tempfile.TemporaryDirectory(dir=self.directory) as scratch:
            server = Server(*self.flags, env=SMALL, data=f"{scratch}/data")
            shutil.copytree(f"{self.directory}/{case}", server.data)
            offset = flip_random_byte(f"{server.data}/{name}", rng)
            try:
                return self.judge(server, case, kind, name)
            except Exception as error:
                log = "\n".join(server.output[-15:])
                raise Failure(f"seed {seed}, round {number}, {case}, byte {offset} of {name}: {error!r}\n{log}")
            finally:
                if server.process:
                    server.kill()

    def judge(self, server, case, kind, name):
        verified = belfry("verify", server.data)
        is_found = verified.returncode == 1 and f"{name}: " in verified.stdout
        # After a crash, a page that is also in the -wal file is unused.
        may_be_unused = PARTLY_UNUSED.fullmatch(kind) or (case == "killed" and kind.endswith(".sqlite"))
        check(is_found or (verified.returncode == 0 and may_be_unused), f"verify: {verified}")
        try:
            server.start()
        except Failure:
            status = server.process.wait(5)
            check(status in (1, 2), f"exit status {status}")
            refusals = [line for line in server.output if line.startswith("belfry: ")]
            check(
                refusals and all(part in refusals[0] for part in name.split("/")), "the refusal does not name the file"
            )
            check(is_found, "verify missed it")
            return "refused to start"
        found = read_everything(server)
        status = status_sentence(server)
        check(server.process.poll() is None, "the server ended")
        wrong = differences(found, self.expected[case])
        if not wrong:
            return "right results"
        if case == "killed" and any("incomplete or corrupt last" in line and name in line for line in server.output):
            return "discarded the last write with a warning"
        check(is_found, f"verify missed it, and {wrong} differ")
        silent = [query for query in wrong if found[query] is not None]
        check(not silent or "corrupt" in status, f"silently wrong: {silent}; the status is {status}")
        return "reported"


def run_single_node(seed, rounds, slow):
    """`rounds`: their numbers, which cycle through the kinds of files."""
    with tempfile.TemporaryDirectory(prefix="belfry-corruption-") as directory:
        node = SingleNode(directory, slow)
        with concurrent.futures.ThreadPoolExecutor(2 if slow else 1) as pool:
            jobs = [pool.submit(node.run_round, seed, number) for number in rounds(len(node.kinds))]
        failures = [str(job.exception()) for job in jobs if job.exception()]
        outcomes = collections.Counter(job.result() for job in jobs if not job.exception())
        check(not failures, "\n\n".join(failures) + f"\n{len(failures)} of {len(jobs)} rounds failed")
        return outcomes


class ThreeNodes(Cluster):
    def __init__(self):
        super().__init__(3, *FLAGS, env={**SMALL, **SCRUB})
        self.expected = None

    def fill(self, slow):
        write_everything(self.nodes[0], self.nodes, slow)
        self.expected = read_everything(self.nodes[0])

    def lead(self, node):
        def leads():
            number = self.report(node)["self"]
            node.request("POST", f"{API}nodes/{number}/lead", headers=node.admin())
            return self.report(node)["leader"] == number

        wait("the node leads", leads)

    def wait_complete(self, node):
        def is_complete():
            wrong = differences(read_everything(node), self.expected)
            check(not wrong, f"{wrong} differ")
            return True

        wait(f"{node.data} has all data", is_complete)

    def write(self, name):
        wait_writable(self.nodes)
        leader = self.nodes[0]
        self.wait_complete(leader)
        write_more(leader, name)
        written = ["samples", "lines", "records", "dashboards"]

        def read():
            found = read_everything(leader)
            return None not in found.values() and differences(found, self.expected) == written and found

        self.expected = wait("the writes are visible", read)

    def check_repaired(self, node, kind, name):
        if REPLACED.fullmatch(kind):
            wait(f"{name} is repaired", lambda: f"{name}: " not in belfry("verify", node.data).stdout)
        wait("no node is damaged", lambda: "has corrupt data" not in status_sentence(node))
        self.lead(node)  # only the leader reads topics and alarms from its own files
        for each in self.nodes:
            self.wait_complete(each)

    def run_round(self, rng, kind, while_running):
        """Returns false if no node has such a file."""
        for node in rng.sample(self.nodes, len(self.nodes)):
            if not while_running:
                node.kill() if kind.endswith("-wal") else check(node.stop(START_S) == 0, "a clean shutdown")
            name = rng.choice(files_by_kind(node.data)[kind] or [None])
            if name:
                offset = flip_random_byte(f"{node.data}/{name}", rng)
                state = "running" if while_running else "stopped"
                print(f"{os.path.basename(node.data)}, {state}: byte {offset} of {name}", flush=True)
            if not while_running:
                node.start(START_S)
            if name:
                self.check_repaired(node, kind, name)
                return True
        return False


def run_three_nodes(seed, only):
    """Each kind of file is corrupted on a stopped node, and those that hold replicated data on a running one too."""
    rng = random.Random(seed)
    kinds = sorted(KINDS | CLUSTER_KINDS | SLOW_KINDS | {"topics/archive manifest"})
    rounds = [(kind, False) for kind in kinds] + [(kind, True) for kind in kinds if REPLACED.fullmatch(kind)]
    rounds = [(kind, while_running) for kind, while_running in rounds if re.search(only, kind)]
    with ThreeNodes() as cluster:
        cluster.fill(slow=True)
        for number, (kind, while_running) in enumerate(rounds):
            cluster.write(f"round{number}")
            check(cluster.run_round(rng, kind, while_running), f"no node has {kind}")
        for node in cluster.nodes:
            cluster.lead(node)
            cluster.wait_complete(node)
    return len(rounds)


def test_a_single_node_survives_a_wrong_byte_in_any_file():
    outcomes = run_single_node(seed=1, rounds=lambda kinds: range(0, kinds, 2), slow=False)
    check(outcomes["right results"] > 0 and outcomes["refused to start"] > 0, outcomes)


def test_a_running_leader_repairs_corrupt_topics():
    with ThreeNodes() as cluster:
        cluster.fill(slow=False)
        leader = cluster.leader()
        name = files_by_kind(leader.data)["topics/N-N.arc"][0]
        with open(f"{leader.data}/{name}", "r+b") as file:
            file.seek(4096 + 20)
            file.write(b"corrupt")
        wait_logged(leader, "replaced the stores")
        cluster.check_repaired(leader, "topics/N-N.arc", name)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--rounds", type=int, default=1000, help="on a single node")
    parser.add_argument("--cluster-kinds", default=".", help="a regular expression; empty skips the cluster")
    arguments = parser.parse_args()
    if arguments.rounds:
        outcomes = run_single_node(arguments.seed, lambda _: range(arguments.rounds), slow=True)
        print(f"single node, seed {arguments.seed}: {dict(outcomes)}", flush=True)
    if arguments.cluster_kinds:
        print(f"three nodes, seed {arguments.seed}: {run_three_nodes(arguments.seed, arguments.cluster_kinds)} rounds")


if __name__ == "__main__":
    main()
