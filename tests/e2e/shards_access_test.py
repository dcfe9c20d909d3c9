"""Credentials at a sharded node that has no leader."""
import contextlib
import json

from cluster_test import wait
from harness import check
from shards_rig import own_backends, wait_for_balance
from web_socket import WebSocket

KEYS = "/api/v1/belfry/keys"


def create_key(node):
    key = json.loads(node.request("POST", KEYS, json.dumps({"name": "a", "scope": "admin"}), node.admin())[1])
    return key["id"], {"X-Api-Key": key["key"]}


def write(node, headers):
    return node.request("POST", "/api/v1/import/prometheus", "up 1\n", headers)[0]


def test_a_node_without_a_leader_stops_accepting_keys_that_may_be_revoked():
    with own_backends() as backends, backends.cluster(count=3, auth_grace="3s") as cluster:
        leader = cluster.leader()
        stale, other = [node for node in cluster.nodes if node is not leader]
        (revoked_id, revoked), (_, kept) = create_key(leader), create_key(leader)
        check(write(stale, revoked) == write(stale, kept) == 204, "writes with a quorum")
        stale.kill()
        check(leader.request("DELETE", f"{KEYS}/{revoked_id}", headers=leader.admin())[0] < 300, "the revocation")
        leader.kill()
        other.kill()
        stale.start(wait_s=60)
        wait("a write with the local key", lambda: write(stale, stale.admin()) == 204)
        check(write(stale, revoked) == 503, "a write with the revoked key")
        status, body, _ = stale.request("GET", "/api/v1/query?query=up", headers=revoked)
        check(status == 503 and b"shards.auth_grace" in body, (status, body))
        check(stale.request("GET", "/api/v1/belfry/nodes", headers=kept)[0] == 200, "the status stays readable")

        leader.start(wait_s=60)
        wait("the revocation arrives", lambda: write(stale, revoked) == 401 and write(stale, kept) == 204)
        wait_for_balance(cluster)
        path = "/loki/api/v1/tail?query=%7Bapp=%22a%22%7D"
        with WebSocket(stale.port, path, timeout=60, headers=["X-Api-Key: " + kept["X-Api-Key"]]) as tail:
            check(tail.status == 101, tail.status)
            leader.kill()
            with contextlib.suppress(ConnectionError):
                check(False, f"the tail is still open: {tail.read()}")
