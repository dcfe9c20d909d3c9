"""SIGTERM during long operations ends the process promptly, with exit code 0."""
import concurrent.futures
import contextlib
import os
import random
import subprocess
import time

from cluster_operations_test import START_S, wait_logged
from cluster_test import QUIET, Cluster
from disk_stall_test import stall_library, stalled
from harness import BINARY, Server, check
from ports import free_ports


@contextlib.contextmanager
def joining(cluster, port):
    """Yields a node that is starting with --join at that port."""
    flags = ["--listen", f"127.0.0.1:{free_ports(1)[0]}", "--join", f"127.0.0.1:{port}"]
    node = Server(*flags, "--cluster-secret-file", f"{cluster.dir}/secret", env=QUIET, data=f"{cluster.dir}/new")
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        pool.submit(node.start, START_S)
        try:
            yield node
        finally:
            node.kill()


def test_sigterm_while_no_member_is_reachable():
    with Cluster(1) as cluster, joining(cluster, free_ports(1)[0]) as node:
        wait_logged(node, "cannot join yet")
        check(node.stop() == 0, node.output)


def test_sigterm_while_the_leader_prepares_the_copy():
    with stall_library() as env, Cluster(1, env={**env, "STALL_FILE": "{dir}/stall"}) as cluster:
        leader = cluster.nodes[0]
        with joining(cluster, leader.port) as node:
            wait_logged(node, "joined")
            with stalled(leader):
                wait_logged(node, "copying the stores")
                check(node.stop() == 0, node.output)


def test_sigterm_cancels_a_backup():
    noise = random.Random(1)
    with Server("--set", "http.drain=5m", env=QUIET) as server:
        for key in range(64):  # more than the socket buffers hold
            status = server.request("PUT", f"/api/v1/belfry/blobs/{key}", noise.randbytes(1 << 20))[0]
            check(status < 300, f"HTTP {status}")
        with subprocess.Popen([BINARY, "backup", "-", "--data", server.data], stdout=subprocess.PIPE) as backup:
            check(backup.stdout.read(1), "the backup has not begun")
            server.process.terminate()
            while backup.stdout.read(1 << 16):
                time.sleep(0.01)
        check(backup.returncode == 1, f"the backup exited with {backup.returncode}")
        check(server.process.wait(20) == 0, server.output)
        check(not os.listdir(f"{server.data}/snapshots"), "temporary files remain")
