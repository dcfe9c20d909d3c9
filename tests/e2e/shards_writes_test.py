"""Metric metadata and oversized requests in sharded mode."""
import re
import time

from harness import Server, check
from shards_rig import get, make_span, own_backends, send_spans, wait_for_balance, wait_for_shards
from trace_queries_test import attribute, resource

NAMES = [f"family_{number}" for number in range(12)]


def import_families(node, help_text):
    text = "".join(
        f"# HELP {name} {help_text}\n# TYPE {name} summary\n" + "".join(f'{name}_sum{{n="{n}"}} 1\n' for n in range(9))
        for name in NAMES
    )
    return node.request("POST", "/api/v1/import/prometheus", text)[0]


def check_help(node, help_text):
    described = get(node, "/api/v1/metadata")[1]["data"]
    for name in NAMES:
        check(described.get(name) == [{"type": "summary", "help": help_text, "unit": ""}], described.get(name))
    listed = get(node, "/api/v1/belfry/metrics", prefix="family_")[1]["metrics"]
    check([metric["help"] for metric in listed] == [help_text] * len(NAMES), listed)


def test_metadata_survives_a_partial_deletion_and_is_written_without_a_leader():
    with own_backends() as backends, backends.cluster() as cluster:
        check(import_families(cluster.nodes[0], "first") == 204, "the import")
        node = cluster.nodes[1]
        path = '/api/v1/admin/tsdb/delete_series?match[]={n=~"[1-8]"}'
        check(node.request("POST", path, headers=node.admin())[0] == 204, "the deletion")
        check_help(node, "first")
        for other in (cluster.nodes[0], cluster.nodes[2]):
            other.kill()
        check(import_families(node, "second") == 204, "the import without a quorum")
        cluster.nodes[0].start()
        wait_for_balance(cluster)
        check_help(node, "second")


def test_a_request_that_expands_beyond_the_limit_is_rejected_early():
    with own_backends() as backends, Server(env=backends.env()) as server:
        wait_for_shards(server)
        spans = resource("large", [make_span(n, 1, 0, "work", time.time_ns(), 1) for n in range(1, 2_000)])
        spans["resource"]["attributes"] += [attribute(f"key{n}", "x " * 5_000) for n in range(100)]
        status, body, _ = send_spans(server, [spans])
        check(status == 413 and b"smaller batches" in body, (status, body))
        with open(f"/proc/{server.process.pid}/status") as file:
            peak_mib = int(re.search(r"VmHWM:\s*(\d+)", file.read())[1]) >> 10
        check(peak_mib < 600, f"{peak_mib} MiB")
