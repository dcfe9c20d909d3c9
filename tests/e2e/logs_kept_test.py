"""What happens to lines after they came in: deletion, retention and merging under load, and kill -9 in the middle of it."""
import collections
import itertools
import json
import os
import subprocess
import threading
import time
import urllib.parse

from harness import BINARY, Server, check
from logs_test import QUIET, SECOND_NS, ask, lines_of, push

# Everything that takes minutes and hours otherwise.
HASTY = ("logs.seal_interval=200ms", "logs.fold_interval=500ms", "logs.head_bytes_max=1MiB")
ROUNDS = 4


def delete(server, query, **params):
    path = "/loki/api/v1/delete?" + urllib.parse.urlencode({"query": query, "start": 0, **params})
    return server.request("POST", path, headers=server.admin())


class Load:
    """Sends lines of sources that stay and of some that are deleted one after the other."""

    def __init__(self, server):
        self.server = server
        self.numbers = itertools.count()
        self.sent = collections.defaultdict(set)  # by source, whether answered or not
        self.taken = collections.defaultdict(set)
        self.deleted, self.maybe_deleted = set(), set()  # lines
        self.first = 0  # of the sources that are not deleted yet

    def run(self, seconds):
        self.ends = threading.Event()
        threads = [threading.Thread(target=self.guard, args=(self.send,)) for _ in range(3)]
        threads.append(threading.Thread(target=self.guard, args=(self.delete,)))
        for thread in threads:
            thread.start()
        time.sleep(seconds)
        self.server.kill()
        self.ends.set()
        for thread in threads:
            thread.join()

    def guard(self, work):
        try:
            while not self.ends.is_set():
                work()
        except OSError:
            pass  # killed in flight: it may have been taken

    def send(self):
        number = next(self.numbers)
        app = ("stays", "old", f"goes{self.first + number % 3}")[number % 3]
        line = f"{number} " + "x" * (number % 7 * 500)
        # lines of the source `old` are older than its rule allows
        time_ns = time.time_ns() - (7200 * SECOND_NS if app == "old" else 0)
        self.sent[app].add(line)
        code, answer, _ = push(self.server, {"app": app}, [[str(time_ns), line]])
        check(code == 204, f"HTTP {code} {answer!r}")
        self.taken[app].add(line)

    def delete(self):
        app = f"goes{self.first}"
        before = set(self.taken[app])
        self.maybe_deleted |= self.sent[app]
        code, answer, _ = delete(self.server, f'{{app="{app}"}}')
        check(code == 204, f"HTTP {code} {answer!r}")
        self.maybe_deleted |= self.sent[app]
        self.deleted |= before
        self.first += 1

    def compare(self):
        found = collections.Counter(line for _, line in lines_of(self.server, "{}", start=0))
        self.maybe_deleted |= self.sent[f"goes{self.first}"]
        taken = set().union(*(lines for app, lines in self.taken.items() if app != "old"))
        twice = [line for line, count in found.items() if count > 1]
        lost = taken - self.maybe_deleted - set(found)
        back = (self.deleted | self.sent["old"]) & set(found)
        for what, lines in (("twice", twice), ("lost", lost), ("back", back)):
            check(not lines, f"{len(lines)} of {len(taken)} lines {what}, like {sorted(lines)[:3]}")


def test_lines_are_there_once_after_kill_9_while_others_are_deleted_and_expire():
    rule = 'logs.retention=[{app="old", keep="1h"}]'
    flags = [word for value in (*HASTY, rule) for word in ("--set", value)]
    with Server(*flags, env=QUIET) as server:
        load = Load(server)
        for _ in range(ROUNDS):
            load.run(1.5)
            server.start()
            load.compare()
        check(len(load.taken["stays"]) > 20 and load.deleted, "nothing has happened")


def test_a_rule_that_is_longer_than_the_retention_is_rejected():
    rule = ("--set", 'logs.retention=[{app="audit", keep="60d"}]')
    with Server(*rule, env=QUIET) as server:
        body = json.dumps({"retention": "30d", "confirm": True})
        status, text, _ = server.request("PUT", "/api/v1/belfry/storage", body, server.admin())
        check(status == 400 and b"logs.retention, rule 1" in text, text)
        server.stop()
        command = [BINARY, "serve", "--data", server.data, "--listen", "127.0.0.1:0", "--retention", "30d", *rule]
        done = subprocess.run(command, capture_output=True, text=True, env={**os.environ, **QUIET}, timeout=60)
        check(done.returncode != 0 and "rule 1: keep = 60d exceeds the retention of 30d" in done.stderr, done.stderr)


def test_a_deletion_with_a_line_filter_has_taken_effect_when_it_returns():
    with Server(env=QUIET) as server:
        now_ns = time.time_ns()
        for app in ("shop", "pay"):
            lines = [[str(now_ns - i), f"{app} {'password=x' if i % 4 == 0 else i}"] for i in range(100)]
            push(server, {"app": app}, lines)
        code, body, _ = delete(server, '{app="shop"} |= "password"')
        check(code == 204, f"HTTP {code} {body!r}")
        for restarted in (False, True):
            check(len(lines_of(server, "{}")) == 175, f"restarted: {restarted}")
            check({line for _, line in lines_of(server, '{} |= "password"')} == {"pay password=x"}, restarted)
            found = ask(server, "query", query="sum(count_over_time({}[1h]))")["data"]["result"]
            check(found[0]["value"][1] == "175", found)
            if not restarted:
                server.kill()
                server.start()


def test_a_deletion_by_a_metadata_field_removes_only_the_lines_with_that_value():
    with Server(env=QUIET) as server:
        now_ns = time.time_ns()
        fields = [{"user.email": "ann@example.com"}, {"user.email": "bob@example.com"}, {}]
        push(server, {"app": "shop"}, [[str(now_ns - i), f"line {i}", one] for i, one in enumerate(fields)])
        query = '{app="shop"} | user_email="ann@example.com"'
        check([line for _, line in lines_of(server, query)] == ["line 0"], "the query selects one line")
        check(delete(server, query, to=1)[0] == 400, "an unknown parameter is rejected")
        code, body, _ = delete(server, query)
        check(code == 204, f"HTTP {code} {body!r}")
        for _ in range(2):
            check([line for _, line in lines_of(server, '{app="shop"}')] == ["line 1", "line 2"], "the others stay")
            server.kill()
            server.start()


def test_a_deletion_holds_at_once_in_every_answer():
    with Server(env=QUIET) as server:
        now_ns = time.time_ns()
        for app in ("shop", "pay"):
            push(server, {"app": app}, [[str(now_ns - i * SECOND_NS), f"{app} {i}"] for i in range(100)])
        code, _, _ = delete(server, '{app="shop"}', end=(now_ns - 10 * SECOND_NS) // SECOND_NS)
        check(code == 204, f"HTTP {code}")
        code, _, _ = delete(server, '{app="pay"}')
        check(code == 204, f"HTTP {code}")
        left = [line for _, line in lines_of(server, "{}")]
        check(10 <= len(left) <= 12 and "shop 0" in left, left)
        found = ask(server, "query", query="sum(count_over_time({}[1h]))")["data"]["result"]
        check(found[0]["value"][1] == str(len(left)), found)
        check(ask(server, "label/app/values")["data"] == ["shop"], "a source without lines")
