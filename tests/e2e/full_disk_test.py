"""Servers and agents on a disk that another program has filled to the last byte."""
import glob
import json
import os
import re
import time

import harness
from alarms_test import DEFINITIONS, QUIET, call, put
from corruption_test import belfry
from drill_rig import URL, drill
from drills_hosts_test import fill_and_free
from fleet_rig import agents, new_key, plain_agent
from harness import Server, check
from logs_test import lines_of, push
from notify_test import Hook
from small_disk import on_small_disks

DAY_NS = 86_400 * 10**9
FREE = 'node_filesystem_avail_bytes{instance="db-1",mountpoint="/var"}'


def until(what, condition):
    return harness.until(what, condition, 90, pause_s=0.25)


def settings(*pairs):
    return [word for pair in pairs for word in ("--set", pair)]


def host_of(disk):
    return settings(f"host.root={disk.root}", "host.instance=db-1", "host.store_interval=1s")


class Agent(Server):
    command = "agent"

    def __init__(self, server, *flags, data=None):
        to = ["--to", f"http://127.0.0.1:{server.port}", "--key", new_key(server, "ingest")["key"]]
        super().__init__(*to, *settings("agent.hostname=db-1"), *flags, data=data)


def write_status(server):
    return server.write([({"__name__": "probe"}, [(int(time.time() * 1000), 1)])])[0]


def wait_for_sample_of_full_disk(server):
    query = f"timestamp({FREE}) > {time.time()} and {FREE} == 0"
    until("a new sample shows the full disk", lambda: server.query(query))


def check_login(server):
    token = re.search(r"#t=(\w+)", belfry("open", "--data", server.data).stdout)[1]
    status, body, _ = server.request("POST", "/api/v1/belfry/login", json.dumps({"token": token}))
    check(status == 200, body)


def route_to_hook(server):
    hook = Hook()
    routing = {
        "route": {"receiver": "pager", "group_by": ["alertname"], "group_wait": "0s", "group_interval": "1s"},
        "receivers": [{"name": "pager", "webhook_configs": [{"url": hook.url}]}],
    }
    yaml = "".join(f"{key}: {json.dumps(value)}\n" for key, value in routing.items())
    status, body, _ = server.request("PUT", "/api/v1/belfry/routing", yaml, server.admin())
    check(status == 200, body)
    return hook


def define_disk_alarm(server, name):
    definition = {"name": name, "language": "promql", "expression": f"{FREE} < 1e7", "interval_ms": 1000}
    call(server, "POST", DEFINITIONS, definition, 201)


def notified(hook, name):
    alerts = [alert for _, body in hook.seen for alert in json.loads(body)["alerts"]]
    return [alert["status"] for alert in alerts if alert["labels"]["alertname"] == name]


@on_small_disks("ext4", "tmpfs")
def test_a_server_alerts_restarts_and_recovers_on_a_full_disk(disk):
    with Server(*host_of(disk), *settings("alarm.hold_back=0s"), data=f"{disk.path}/data") as server:
        hook = route_to_hook(server)
        define_disk_alarm(server, "full")
        put(server, "acknowledged", 1)
        with disk.kept_full():
            until("ingestion is rejected", lambda: write_status(server) == 503)
            until("the alarm is notified", lambda: notified(hook, "full"))
            check_login(server)
            for _ in range(100):  # far more than SQLite has preallocated
                new_key(server, "read")
            for number, end in enumerate((server.stop, server.kill, server.stop)):
                end()
                disk.fill()
                server.start()
                check(server.query("last_over_time(acknowledged[1h])"), "an acknowledged sample is lost")
                wait_for_sample_of_full_disk(server)
                check_login(server)
                define_disk_alarm(server, f"restart {number}")
                until("a new alarm is notified", lambda: notified(hook, f"restart {number}"))
            check(notified(hook, "full") == ["firing"], notified(hook, "full"))
            check(call(server, "GET", "/api/v1/belfry/status")["disk"]["guard"] == "full", "the status is not full")
        until("ingestion resumes", lambda: write_status(server) == 204)
        until("the alarm resolves", lambda: notified(hook, "full") == ["firing", "resolved"])
        server.stop()
        verified = belfry("verify", server.data)
        check(verified.returncode == 0, verified)


@on_small_disks("ext4", "tmpfs")
def test_a_server_starts_on_a_disk_that_was_filled_while_it_was_stopped(disk):
    with Server(*host_of(disk), *settings("alarm.hold_back=0s"), data=f"{disk.path}/data") as server:
        hook = route_to_hook(server)
        define_disk_alarm(server, "full")
        server.stop()
        with disk.kept_full():
            server.start()
            until("the alarm is notified", lambda: notified(hook, "full"))
            check_login(server)


@on_small_disks("ext4", "tmpfs")
def test_an_agent_reports_its_full_disk_after_its_reserve_is_used_up(disk):
    flags = host_of(disk) + settings("queue.disk_preallocate_bytes=4KiB")
    with Server(*QUIET) as server, Agent(server, *flags, data=f"{disk.path}/agent") as agent:
        put(agent, "acknowledged", 1)
        with disk.kept_full():
            until("the WAL rejects host metrics", lambda: agent.counter("belfry_queue_refused_total", reason="disk"))
            wait_for_sample_of_full_disk(server)
            agent.kill()
            killed_ms = time.time() * 1000
            agent.start()
            wait_for_sample_of_full_disk(server)
            until("heartbeats arrive", lambda: agents(server).get("db-1", {}).get("started_ms", 0) > killed_ms)
            until("the buffered sample arrives", lambda: server.query("acknowledged"))
        until("ingestion resumes", lambda: write_status(agent) == 204)
        until("forwarding resumes", lambda: server.query("probe"))


@on_small_disks("ext4", "tmpfs")
def test_an_agent_forwards_logs_from_a_nearly_full_disk(disk):
    with open(f"{disk.path}/other", "wb") as other:
        os.posix_fallocate(other.fileno(), 0, disk.free_bytes() - (20 << 20))
    with Server(*QUIET) as server, Agent(server, *host_of(disk), data=f"{disk.path}/agent") as agent:
        for _ in range(45):  # more than the disk can hold
            lines = [[str(time.time_ns() + i), os.urandom(10_000).hex()] for i in range(50)]
            until("the agent accepts lines", lambda: push(agent, {"app": "db"}, lines)[0] == 204)
        until("all lines are forwarded", lambda: agent.counter("belfry_forward_lines_total") >= 45 * 50)
        check(push(agent, {"app": "shop"}, [[str(time.time_ns()), "no space left"]])[0] == 204, "push")
        until("the last line is stored", lambda: lines_of(server, '{app="shop"}'))


@on_small_disks("ext4")
def test_a_server_with_a_full_disk_stores_the_host_metrics_of_agents(disk):
    with Server(*QUIET, data=f"{disk.path}/data") as server, Agent(server, *host_of(disk)) as agent:
        with disk.kept_full():
            until("ingestion is rejected", lambda: write_status(server) == 503)
            put(agent, "buffered", 1)
            until("the agent retries", lambda: any("the disk is full" in line for line in agent.output))
            url, key = f"http://127.0.0.1:{server.port}", new_key(server, "ingest")
            with plain_agent(url, key, "web-1", "--set", "agent.interval=1s"):
                until("an agent without a buffer reports", lambda: server.query('node_load1{instance="web-1"}'))
                newer = f'timestamp(node_load1{{instance="web-1"}}) > {time.time() + 5}'
                until("it keeps reporting", lambda: server.query(newer))
            wait_for_sample_of_full_disk(server)
            check(not server.query("buffered"), "other metrics use the reserve")
        until("the buffered sample arrives", lambda: server.query("buffered"))


@drill()
def test_a_full_disk_that_a_server_shares_with_its_agent_sends_one_message(site):
    site.install(agent=False, warm_up_s=0)
    machine = site.server.machine
    key = site.call("POST", "keys", {"name": "agent", "scope": "ingest"})["key"]
    flags = ["--to", URL, "--key", key, *settings(f"host.root={machine.root}", f"host.instance={machine.name}")]
    agent = Server(*flags, env=site.server.env, data=machine.root + "/var/agent")
    agent.command = "agent"
    site.processes.append(agent.start(60))
    site.stay_silent(100)
    fill_and_free(site, machine)


def log_bytes(server):
    stores = call(server, "GET", "/api/v1/belfry/status")["stores"]
    return next(store["bytes"] for store in stores if store["id"] == "logs")


def store_flood(server, time_ns):
    """About 6 MB in a compacted file, beside one line of another stream."""
    check(push(server, {"app": "shop"}, [[str(time_ns), "sold"]])[0] == 204, "push")
    for batch in range(12):
        lines = [[str(time_ns + batch * 1000 + i), os.urandom(500).hex()] for i in range(1000)]
        check(push(server, {"app": "flood"}, lines)[0] == 204, "push")
    server.stop()
    server.flags += settings("logs.fold_interval=1s", "queue.disk_reserve_bytes=1MiB")
    server.start()
    until("the lines are compacted", lambda: not glob.glob(f"{server.data}/logs/seal*"))
    check(log_bytes(server) > 5 << 20, "the flood is too small")


@on_small_disks("ext4", "tmpfs")
def test_a_deletion_frees_space_on_a_disk_without_a_free_byte(disk):
    with Server(*QUIET, data=f"{disk.path}/data") as server:
        store_flood(server, time.time_ns() - 60 * 10**9)
        until("ingestion is rejected", lambda: disk.fill() or write_status(server) == 503)
        call(server, "POST", f'/loki/api/v1/delete?query={{app="flood"}}&start={int(time.time()) - 3600}', None, 204)
        until("the space is freed", lambda: log_bytes(server) < 1 << 20)
        check([line for _, line in lines_of(server, '{app=~".+"}')] == ["sold"], "the other stream has changed")


@on_small_disks("ext4", "tmpfs")
def test_retention_deletes_files_on_a_disk_that_stays_full(disk):
    with Server(*QUIET, data=f"{disk.path}/data") as server:
        store_flood(server, time.time_ns() - 3 * DAY_NS)
        server.stop()
        server.flags += settings("server.retention=1d")
        with disk.kept_full():
            server.start()
            until("the expired files are deleted", lambda: not glob.glob(f"{server.data}/logs/*.mdb"))
