"""Runbooks that need control over the hosts: DNS names and small disks. They need root, for private namespaces."""
import base64
import concurrent.futures
import contextlib
import ctypes
import glob
import os
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time

from alarms_test import ALARMS, DEFINITIONS, call
from cluster_operations_test import START_S, has, start_together, wait_logged, wait_members, wait_writable, write
from cluster_restore_test import refused_start
from cluster_test import QUIET, Cluster, is_healthy, status_of, wait
from harness import BINARY, Server, check, until
from logs_test import lines_of, push

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "torture"))
from hosts import Hosts, address, run

CLONE_NEWNS = 0x20000
NAMES = ("a.belfry.test", "b.belfry.test", "c.belfry.test")
DISK_BYTES = 48 << 20


@contextlib.contextmanager
def mounted(*words):
    """A mount that only this process and its children see."""
    check(ctypes.CDLL(None).unshare(CLONE_NEWNS) == 0, "cannot create a mount namespace: run this test as root")
    run("mount", "--make-rprivate", "/")
    run("mount", *words)
    try:
        yield
    finally:
        run("umount", "--lazy", words[-1])


class HostedNode(Server):
    """A server in a network namespace of its own, which the test reaches at that namespace's loopback address."""

    def move_to(self, hosts, host):
        hosts.add(host)
        self.host, self.namespace = host, f"/run/netns/{hosts.space(host)}"
        self.launcher = hosts.command(host, BINARY)

    def connection(self, timeout=30):
        connection = super().connection(timeout)
        self.in_namespace(connection.connect)
        return connection

    def in_namespace(self, function):
        def enter_and_call():
            with open(self.namespace) as namespace:
                check(ctypes.CDLL(None).setns(namespace.fileno(), 0) == 0, "cannot enter the network namespace")
            return function()

        with concurrent.futures.ThreadPoolExecutor(1) as thread:
            return thread.submit(enter_and_call).result()


@contextlib.contextmanager
def name_server(node, ip, records):
    """A DNS server on a node's loopback interface. Without records, it never responds."""
    stop = threading.Event()

    def serve():
        while not stop.is_set():
            with contextlib.suppress(socket.timeout):
                query, client = listener.recvfrom(512)
                end = query.index(0, 12)
                found = records.get(query[13 : 13 + query[12]].decode()) if query[end + 2] == 1 else None  # type A
                answer = struct.pack(">HHHIH", 0xC00C, 1, 1, 1, 4) + socket.inet_aton(found) if found else b""
                header = query[:2] + struct.pack(">5H", 0x8180, 1, bool(answer), 0, 0)
                if records:
                    listener.sendto(header + query[12 : end + 5] + answer, client)

    with node.in_namespace(lambda: socket.socket(socket.AF_INET, socket.SOCK_DGRAM)) as listener:
        listener.bind((ip, 53))
        listener.settimeout(0.1)
        thread = threading.Thread(target=serve)
        thread.start()
        try:
            yield
        finally:
            stop.set()
            thread.join()


def test_nodes_with_one_command_line_follow_their_dns_names():
    cluster = Cluster(0)
    secret, hosts_file = f"{cluster.dir}/secret", f"{cluster.dir}/hosts"
    flags = ["--listen", "0.0.0.0:2353", "--cluster-secret-file", secret]
    flags += ["--join", ",".join(f"{name}:2353" for name in NAMES)]
    cluster.nodes = [HostedNode(*flags, env=QUIET, data=f"{cluster.dir}/{name}") for name in NAMES]
    for path, text in ((secret, "s" * 32), (hosts_file, "")):
        with open(path, "w") as f:
            f.write(text)

    def start_at(places):
        """Starts nodes at new IP addresses, and updates their names."""
        for node, host in places.items():
            node.move_to(hosts, host)
        with open(hosts_file, "w") as f:
            f.writelines(f"{address(node.host)} {name}\n" for node, name in zip(cluster.nodes, NAMES))
        start_together(list(places))
        wait_members(cluster, [1, 2, 3])
        listed = {node["address"] for node in cluster.report()["nodes"]}
        check(listed == {f"{name}:2353" for name in NAMES}, f"members are recorded as {listed}")

    with contextlib.ExitStack() as cleanup:
        cleanup.enter_context(mounted("--bind", hosts_file, "/etc/hosts"))
        hosts = Hosts()
        cleanup.callback(hosts.remove)
        cleanup.push(cluster)
        first, second, third = cluster.nodes
        start_at({first: 1, second: 2, third: 3})
        write(first, "created")
        second.kill()
        write(first, "one_moves")
        start_at({second: 12})
        for node in cluster.nodes:
            node.kill()
        start_at({first: 3, second: 1, third: 23})  # two of them get the former address of another node
        write(third, "all_moved")
        second.kill()
        third.kill()
        second.move_to(hosts, 23)  # DNS still has this address under the third node's name
        second.start(60)
        start_at({third: 33})
        for node in cluster.nodes:
            wait("it has all samples", lambda: all(has(node, name) for name in ("created", "one_moves", "all_moved")))


def test_nodes_connect_while_the_first_name_server_is_down():
    cluster = Cluster(0)
    secret, resolv_conf = f"{cluster.dir}/secret", f"{cluster.dir}/resolv.conf"
    flags = ["--listen", "0.0.0.0:2353", "--cluster-secret-file", secret]
    flags += ["--join", ",".join(f"{name}:2353" for name in NAMES[:2])]
    cluster.nodes = [HostedNode(*flags, env=QUIET, data=f"{cluster.dir}/{name}") for name in NAMES[:2]]
    for path, text in ((secret, "s" * 32), (resolv_conf, "nameserver 127.0.0.2\nnameserver 127.0.0.1\n")):
        with open(path, "w") as f:
            f.write(text)
    with contextlib.ExitStack() as cleanup:
        cleanup.enter_context(mounted("--bind", resolv_conf, "/etc/resolv.conf"))
        hosts = Hosts()
        cleanup.callback(hosts.remove)
        for host, node in enumerate(cluster.nodes, 1):
            node.move_to(hosts, host)
            cleanup.enter_context(name_server(node, "127.0.0.2", {}))  # delays every lookup by five seconds
            cleanup.enter_context(name_server(node, "127.0.0.1", {"a": address(1), "b": address(2)}))
        cleanup.push(cluster)
        start_together(cluster.nodes)
        wait_writable(cluster.nodes)
        write(cluster.nodes[1], "joined")
        wait("the first node has the sample", lambda: has(cluster.nodes[0], "joined"))


def test_a_leader_behind_an_mtu_black_hole_is_replaced():
    cluster = Cluster(0)
    with contextlib.ExitStack() as cleanup:
        hosts = Hosts()
        cleanup.callback(hosts.remove)
        for host in (1, 2, 3):
            flags = ["--listen", "0.0.0.0:2353", "--cluster-secret-file", f"{cluster.dir}/secret"]
            flags += ["--set", f"cluster.address={address(host)}:2353"]
            flags += ["--join", f"{address(1)}:2353"] if host > 1 else []
            cluster.nodes.append(HostedNode(*flags, env=QUIET, data=f"{cluster.dir}/node{host}"))
            cluster.nodes[-1].move_to(hosts, host)
            # Segmentation offload would carry large packets past the MTU of a virtual link.
            run("ip", "-n", hosts.space(host), "link", "set", "eth0", "gso_max_segs", "1")
        cleanup.enter_context(cluster)
        wait_writable(cluster.nodes)
        leader = cluster.leader()
        others = [node for node in cluster.nodes if node is not leader]
        set_mtu = lambda mtu: run("ip", "-n", hosts.space("net"), "link", "set", f"h{leader.host}", "mtu", str(mtu))
        set_mtu(1400)
        wait("the leader is not writable", lambda: leader.request("GET", "/-/writable")[0] == 503)
        wait("another node leads", lambda: cluster.report(others[0])["leader"] in [node.host for node in others])
        for node in others:
            line = [str(time.time_ns()), os.urandom(8192).hex()]
            wait("a large write is accepted", lambda: push(node, {"app": "large"}, [line])[0] == 204)
        check(leader.request("GET", "/-/writable")[0] == 503, "the former leader is writable")
        set_mtu(1500)
        wait_writable(cluster.nodes)
        wait("it has caught up", lambda: len(lines_of(leader, '{app="large"}')) == 2)


def test_a_node_catches_up_on_a_disk_that_is_over_half_full():
    env = {
        "BELFRY_JOURNAL__SEGMENT_BYTES": "1MiB",
        "BELFRY_JOURNAL__SPARE_SEGMENTS_MAX": "0",
        "BELFRY_QUEUE__RETENTION_BYTES": "0",
        "BELFRY_QUEUE__DISK_RESERVE_BYTES": "1MiB",
        "BELFRY_ALARMS__WINDOWS_INTERVAL": "1s",
        **{f"BELFRY_{store}__SEAL_INTERVAL": "1s" for store in ("METRIC", "LOGS")},
    }
    cluster = Cluster(3, env=env)
    first, _, third = cluster.nodes
    sent = []

    def add_lines():
        """About 3 MiB that do not compress."""
        for _ in range(12):
            lines = [[str(time.time_ns()), base64.b64encode(os.urandom(4096)).decode()] for _ in range(64)]
            wait("the lines are accepted", lambda: push(first, {"app": "noise"}, lines)[0] == 204)
            sent.extend(text for _, text in lines)

    def segments(node):
        return set(glob.glob(f"{node.data}/log/*.seg"))

    def store_bytes():
        return sum(map(os.path.getsize, glob.glob(f"{third.data}/logs/*.mdb")))

    os.mkdir(third.data)
    with mounted("-t", "tmpfs", "-o", f"size={DISK_BYTES},mode=700", "tmpfs", third.data), cluster:
        while store_bytes() <= DISK_BYTES / 2:
            add_lines()
            wait("the WAL is trimmed", lambda: len(segments(third)) <= 2)
        third.stop()
        write(first, "meanwhile")
        others = cluster.alive()
        missed = set.union(*map(segments, others))
        add_lines()
        for node in others:  # a running node has the newest records in memory, and retains its WAL after serving a copy
            node.stop()
        start_together(others)
        wait("no WAL has what the node missed", lambda: not any(segments(node) & missed for node in others))
        third.start(START_S)
        wait_logged(third, "deleting local data to make space")
        wait_logged(third, "replaced the stores")
        wait_writable([third])
        wait_members(cluster, [1, 2, 3])
        wait("it has the sample", lambda: has(third, "meanwhile"))
        check(sorted(text for _, text in lines_of(third, '{app="noise"}')) == sorted(sent), "the log lines differ")
        wait("it is healthy", lambda: is_healthy(third))


def test_startup_on_a_full_disk_without_a_reserve_names_the_cause():
    with tempfile.TemporaryDirectory() as disk, mounted("-t", "tmpfs", "-o", "size=512m", "tmpfs", disk):
        with Server("--set", "queue.disk_preallocate_bytes=0", env=QUIET, data=f"{disk}/data") as server:
            write(server, "before")
            server.stop()
            subprocess.run(["dd", "if=/dev/zero", f"of={disk}/filler", "bs=1M"], capture_output=True)
            check("is full. Free at least 4 MiB" in refused_start(server), "the cause is named")
            os.truncate(f"{disk}/filler", os.path.getsize(f"{disk}/filler") - (4 << 20))
            server.start()
            check(has(server, "before"), "the sample is gone")


def test_alarms_fire_and_can_be_changed_while_a_full_disk_rejects_ingestion():
    with tempfile.TemporaryDirectory() as disk, mounted("-t", "tmpfs", "-o", "size=512m", "tmpfs", disk):
        with Server("--set", "alarm.hold_back=0s", env=QUIET, data=f"{disk}/data") as server:
            write(server, "before")
            with open(f"{disk}/filler", "wb") as filler:
                space = os.statvfs(disk)
                os.posix_fallocate(filler.fileno(), 0, space.f_bavail * space.f_frsize - (48 << 20))
            sample = lambda: [({"__name__": "during"}, [(int(time.time() * 1000), 1)])]
            until("ingestion is rejected", lambda: server.write(sample())[0] == 503)
            definition = {"name": "seen", "language": "promql", "expression": "vector(1) > 0", "interval_ms": 1000}
            call(server, "POST", DEFINITIONS, definition, 201)
            until("the alarm fires", lambda: call(server, "GET", ALARMS)["counts"]["ALARM"] == 1)
            check(server.write(sample())[0] == 503, "the disk is no longer full")


def test_a_full_disk_accepts_deletions():
    with tempfile.TemporaryDirectory() as disk, mounted("-t", "tmpfs", "-o", "size=512m", "tmpfs", disk):
        with Server(env=QUIET, data=f"{disk}/data") as server:
            write(server, "unwanted")
            check(push(server, {"app": "flood"}, [[str(time.time_ns() - 10**10), "line"]])[0] == 204, "push")
            with open(f"{disk}/filler", "wb") as filler:
                space = os.statvfs(disk)
                os.posix_fallocate(filler.fileno(), 0, space.f_bavail * space.f_frsize - (48 << 20))
            wait("the disk is full", lambda: server.request("GET", "/-/writable")[0] == 503)
            call(server, "POST", "/api/v1/admin/tsdb/delete_series?match[]=unwanted", None, 204)
            call(
                server, "POST", '/loki/api/v1/delete?query={app="flood"}&start=' + str(int(time.time()) - 60), None, 204
            )
            wait("the data is gone", lambda: not has(server, "unwanted") and not lines_of(server, '{app="flood"}'))


def test_health_checks_fail_while_commits_fail_on_a_disk_with_free_space():
    with tempfile.TemporaryDirectory() as disk, mounted("-t", "tmpfs", "-o", "size=512m,nr_inodes=400", "tmpfs", disk):
        with Server("--set", "journal.segment_bytes=1MiB", env=QUIET, data=f"{disk}/data") as server:
            push_noise = lambda: push(server, {"app": "noise"}, [[str(time.time_ns()), os.urandom(50_000).hex()]])[0]

            def fails_without_inodes():
                for _ in range(os.statvfs(disk).f_favail):
                    with contextlib.suppress(OSError):
                        os.close(tempfile.mkstemp(prefix="filler", dir=disk)[0])
                return push_noise() == 503 and server.request("GET", "/-/writable")[0] == 503

            wait("writes and the probe fail", fails_without_inodes)
            status = status_of(server)
            check(status[0] == 1 and "Writes to the write-ahead log are failing" in status[1], status)
            for path in glob.glob(f"{disk}/filler*"):
                os.remove(path)
            wait("writes succeed", lambda: push_noise() == 204)
            check(server.request("GET", "/-/writable")[0] == 200, "it is not writable")
