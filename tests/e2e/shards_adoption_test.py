"""`belfry shards adopt`. shards_kafka.py runs the `check_` function against real servers."""
import glob
import json
import os
import random
import shutil
import subprocess
import tempfile

import releases_test
from cluster_test import QUIET, Cluster, status_of, wait
from corruption_test import refused_start
from harness import BINARY, Server, check
from logs_test import lines_of, push
from shards_cache_test import QUICK_COMPACTION
from shards_queries import NOW_S, check_same_responses, difference, send_telemetry
from shards_rig import Backends, get, own_backends, restart_all, shard_status, wait_for_balance, wait_for_shards
from shards_test import delete_some, restart_without_shard_files, status_text, write_now


def adopt(server, *flags, status=0):
    command = [BINARY, "shards", "adopt", "--data", server.data, *flags]
    done = subprocess.run(command, capture_output=True, text=True, timeout=180)
    check(done.returncode == status, done)
    return done.stdout + done.stderr


def restart(server, env):
    server.stop()
    server.env = {**{name: value for name, value in server.env.items() if "SHARDS" not in name}, **env}
    wait_for_shards(server.start())


def local_files(server):
    return [path for store in ("logs", "traces") for path in glob.glob(f"{server.data}/{store}/*.mdb")]


def write_line(server, text, days_ago=0):
    check(push(server, {"app": "a"}, [[str((NOW_S - days_ago * 86_400) * 10**9), text]])[0] == 204, text)


def stored_lines(server):
    return sorted(line for _, line in lines_of(server, '{app="a"}', start=NOW_S - 6 * 86_400))


def check_a_cluster_moves_its_data_to_the_bucket(backends):
    with Cluster(3, env={**QUIET, **QUICK_COMPACTION}) as cluster, Server(env=QUIET) as reference:
        send_telemetry(cluster.nodes, 0)
        restart_all(cluster, **backends.env())
        wait_for_balance(cluster)
        send_telemetry(cluster.nodes, 1)
        for half in (0, 1):
            send_telemetry([reference], half)
        follower = next(node for node in cluster.nodes if node is not cluster.leader())
        adopt(follower)
        check_same_responses(cluster.nodes, reference)
        check(local_files(follower), "nothing is deleted without the flag")
        adopt(follower, "--delete-local")
        wait("the local copies are deleted", lambda: not any(map(local_files, cluster.nodes)), 120)
        delete_some(follower)
        delete_some(reference)
        restart_without_shard_files(cluster)
        owner = cluster.nodes[shard_status(follower)["adopted"]["node"] - 1]
        owner.kill()
        wait_for_balance(cluster)
        check_same_responses(cluster.alive(), reference)


def test_a_cluster_moves_its_data_to_the_bucket():
    with own_backends() as backends:
        check_a_cluster_moves_its_data_to_the_bucket(backends)


def test_an_adoption_can_be_undone_until_the_local_copies_are_deleted():
    with own_backends() as backends, Server(env={**QUIET, **QUICK_COMPACTION}) as server:
        sharded = backends.env(count=1)
        check("[shards]" in adopt(server, status=2), "the error names the section")
        write_line(server, "1")
        restart(server, sharded)
        adopt(server)
        restart(server, {})
        write_line(server, "2")
        restart(server, sharded)
        check(stored_lines(server) == ["1", "2"], "the outdated upload is not used")

        backends.bucket.fault = lambda method, key: "throttle" if ".mdb" in key else None
        check("shards.bucket" in adopt(server, "--delete-local", status=1), "a failed upload names the setting")
        server.kill()
        check(local_files(server), "a failed upload deletes nothing")
        backends.bucket.fault = lambda method, key: None
        adopt(server.start(), "--delete-local")
        wait("the local copies are deleted", lambda: not local_files(server))
        wait_for_shards(server)
        check(stored_lines(server) == ["1", "2"], stored_lines(server))
        server.stop()
        server.env = {name: value for name, value in server.env.items() if "SHARDS" not in name}
        check("--delete-local" in refused_start(server), "it must not start without its data")


def test_a_stalled_consumer_of_the_adopted_shard_is_replaced():
    with own_backends() as backends, tempfile.NamedTemporaryFile(buffering=0) as properties:
        with Server(env=QUIET) as server:
            write_line(server, "1")
            restart(server, backends.env(count=1, properties=properties.name))
            properties.write(b"fetch.wait.max.ms=300000\n")  # only a new client reads the file
            adopt(server)
            write_line(server, "2")
            wait("the stall is reported", lambda: "has stalled" in json.dumps(shard_status(server)["adopted"]))
            properties.truncate(0)
            wait("it has recovered", lambda: "has stalled" not in json.dumps(shard_status(server)))
            check(stored_lines(server) == ["1", "2"], stored_lines(server))


def test_a_backup_from_before_the_adoption_cannot_hide_or_replace_the_adopted_data():
    with own_backends() as backends, Server(env=QUIET) as server:
        backup = os.path.join(server.own_dir, "backup.tar")
        subprocess.run([BINARY, "backup", backup, "--data", server.data], capture_output=True, check=True)
        write_line(server, "after the backup")
        restart(server, backends.env(count=1))
        adopt(server)
        server.stop()
        shutil.rmtree(server.data)
        subprocess.run([BINARY, "restore", backup, "--data", server.data], capture_output=True, check=True)
        server.start()
        wait("the status has the remedy", lambda: "belfry shards adopt" in status_text(server))
        check(get(server, "/loki/api/v1/labels")[0] == 503, "no result lacks the adopted data")
        adopt(server)
        wait_for_shards(server)
        check(stored_lines(server) == ["after the backup"], stored_lines(server))
        adopt(server, "--delete-local", status=1)

        server.stop()
        server.env.update(Backends(backends.brokers, backends.bucket).env(count=1))
        server.start()
        wait("an empty bucket is reported", lambda: "lacks the adopted data" in status_text(server))
        restart(server, {**server.env, "BELFRY_SHARDS__ACCEPT_DATA_LOSS": "true"})
        check(stored_lines(server) == [], "queries work again")


def test_a_node_without_the_section_is_kept_out_of_the_cluster():
    with own_backends() as backends, backends.cluster(count=3) as cluster:
        node = cluster.nodes[2]
        node.stop()
        node.env = {name: value for name, value in node.env.items() if "SHARDS" not in name}
        node.start()
        wait("the status names the cause", lambda: "[shards]" in status_of(node, "cluster")[1])
        check(status_of(node)[0] == 1 and write_now(node) == 503, "it accepts no data")
        check("warnings" in get(node, "/api/v1/query", query="up")[1], "its results are marked")
        node.stop()
        shutil.rmtree(node.data)
        command = [BINARY, "serve", "--data", node.data, *node.flags]
        done = subprocess.run(command, env=node.env, capture_output=True, text=True, timeout=60)
        check(done.returncode != 0 and "[shards]" in done.stderr, done)


def test_retention_empties_stores_that_get_no_new_data():
    with own_backends() as backends, Server(env={**QUIET, **QUICK_COMPACTION}) as server:
        write_line(server, "adopted", days_ago=5)
        restart(server, backends.env(count=1))
        write_line(server, "sharded", days_ago=5)
        adopt(server)
        check(stored_lines(server) == ["adopted", "sharded"], stored_lines(server))
        restart(server, {**backends.env(count=1, checkpoint_retention="2s"), "BELFRY_SERVER__RETENTION": "1d"})
        wait("retention", lambda: not stored_lines(server) and not local_files(server))
        wait("the bucket", lambda: not any("/logs/" in key and ".mdb" in key for key in list(backends.bucket.objects)))


def test_downsampled_data_gives_a_single_nodes_results_across_the_migration():
    start_s = (NOW_S // 86_400 - 5) * 86_400 + 3_600
    samples = [((start_s + 20 * n) * 1000, n * 7 % 100) for n in range(1, 180)]
    env = {**QUIET, **QUICK_COMPACTION, "BELFRY_METRIC__DOWNSAMPLE": '[{match = "{}", after = "2d", to = "5m"}]'}

    def write(node, rows):
        series = [({"__name__": "c_total"}, rows), ({"__name__": "up"}, [(NOW_S * 1000, 1)])]
        check(node.write(series)[0] == 204, "a write")

        def is_downsampled():
            node.request("POST", "/api/v1/admin/tsdb/compact", headers=node.admin())
            return len(node.query("c_total[1h]", start_s + 3_600)[0]["values"]) < 15

        wait("downsampling", is_downsampled)

    with own_backends() as backends, Server(env=env) as server, Server(env=env) as reference:
        write(reference, samples)
        write(server, samples[:97])
        restart(server, backends.env(count=1))
        write(server, samples[97:])
        adopt(server)
        functions = ("count_over_time", "max_over_time", "avg_over_time", "increase")
        for query in ["c_total", *(f"{name}(c_total[{window}])" for name in functions for window in ("5m", "30m"))]:
            params = {"query": query, "start": start_s, "end": start_s + 4_200, "step": 300}
            found = difference(*(get(node, "/api/v1/query_range", **params) for node in (server, reference)))
            check(not found, f"{query}{found}")


def check_release(server, fixture, name):
    wait_for_shards(server)
    if "written_ms" in fixture:
        releases_test.check_answers(server, fixture, name)
    else:
        releases_test.compare(
            releases_test.answers(server, fixture["begin_s"], fixture["keys"]), fixture["answers"], name
        )


def released_directories():
    """Those of unsharded servers. Captured tables stay on their node, so their fixture has nothing to adopt."""
    patterns = (os.path.join(releases_test.RELEASES, "*", case, "data") for case in ("", "killed", "stopped"))
    for data in sorted(path for pattern in patterns for path in glob.glob(pattern)):
        with open(os.path.join(os.path.dirname(data), "answers.json")) as f:
            yield data, json.load(f)


def check_a_cluster_adopts_every_release(backends):
    for data, fixture in released_directories():
        env = Backends(backends.brokers, backends.bucket).env()
        with Cluster(3, *releases_test.FLAGS, first_data=data, env=env) as cluster:
            wait_for_balance(cluster)
            adopt(cluster.nodes[1], "--delete-local")
            restart_without_shard_files(cluster)
            for node in cluster.nodes:
                releases_test.eventually(check_release, node, fixture, data)


def test_the_data_of_every_release_can_be_adopted():
    for data, fixture in released_directories():
        with own_backends() as backends, tempfile.TemporaryDirectory() as directory:
            copy = shutil.copytree(data, directory + "/data")
            with Server(*releases_test.FLAGS, env=backends.env(count=2), data=copy) as server:
                check_release(server, fixture, data)
                adopt(server, "--delete-local")
                server.kill()
                shutil.rmtree(os.path.join(server.data, "shards"))
                check_release(server.start(), fixture, data)


def test_retries_and_overwrites_across_the_migration():
    with own_backends() as backends, Server(env=QUIET) as server:
        blobs = "/api/v1/belfry/blobs"

        def write(traces):
            check(push(server, {"app": "a"}, [[str(NOW_S * 10**9 + 1), "once"]])[0] == 204, "the line")
            for key, trace in traces.items():
                check(server.request("POST", f"{blobs}/{key}?trace={trace}", "body")[0] == 204, key)

        def listed(trace):
            return sorted(
                blob["key"] for blob in json.loads(server.request("GET", f"{blobs}?trace={trace}")[1])["blobs"]
            )

        write({"kept": 1, "moved": 1, "replaced": 1})
        restart(server, backends.env())
        write({"moved": 2, "replaced": 1})
        check(stored_lines(server) == ["once"], stored_lines(server))
        check((listed(1), listed(2)) == (["kept", "replaced"], ["moved"]), listed(1))
        adopt(server)
        check((listed(1), listed(2)) == (["kept", "replaced"], ["moved"]), listed(1))


def test_an_overwritten_blob_does_not_reappear_when_its_replacement_is_evicted():
    with own_backends() as backends, Server(env={**QUIET, "BELFRY_BLOB__RETENTION_BYTES": "16MiB"}) as server:
        blobs, generator = "/api/v1/belfry/blobs", random.Random(1)

        def put(key, body):
            wait("an accepted blob", lambda: server.request("POST", f"{blobs}/{key}", body)[0] == 204)

        def is_evicted_after_one_more():
            put(generator.getrandbits(64), generator.randbytes(900_000))
            return server.request("GET", f"{blobs}/key")[1] != b"new"

        def check_gone():
            check(server.request("GET", f"{blobs}/key")[0] == 404, "the lookup")
            check(not json.loads(server.request("GET", f"{blobs}?trace=1")[1])["blobs"], "the list")

        put("key?trace=1", "old")
        restart(server, backends.env(count=1))
        put("key?trace=2", "new")
        wait("the eviction", is_evicted_after_one_more)
        restart(server, backends.env(count=1))
        check_gone()
        adopt(server)
        check_gone()
