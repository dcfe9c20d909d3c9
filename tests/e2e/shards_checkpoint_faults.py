"""Owners that crash or freeze in the middle of a checkpoint, which shards_kafka.py runs."""
import contextlib
import hashlib
import json
import signal

from bucket_proxy import BucketProxy
from cluster_test import Cluster, wait
from harness import check, freeze
from shards_rig import NumberedLoad, get, shard_status, wait_for_balance, wait_for_checkpoints
from shards_test import restart_without_shard_files, status_text

# The requests of a checkpoint; {} is the shard's prefix.
UPLOAD, MANIFEST = r"PUT {}.*\.mdb", r"(?i)PUT {}.*manifest.*"
PUBLISH, LIST, CLEAN_UP = "PUT {}state", "LIST {}", "DELETE {}.*"


class FaultyCluster:
    """Three nodes under load. The faults hit the owner of shard 0."""

    def __init__(self, cluster, proxy, prefix):
        self.cluster, self.proxy, self.prefix, self.wrong_deletions = cluster, proxy, prefix, []
        self.load, proxy.observe = NumberedLoad(cluster), self.note_deletion

    def state(self):
        return json.loads(self.proxy.read(self.prefix + "state"))

    def note_deletion(self, method, key):
        """An owner uploads a missing object again, so a check at the end would not find these."""
        if method == "DELETE" and key.removesuffix(".stub") in {self.prefix + f["key"] for f in self.state()["files"]}:
            self.wrong_deletions.append(key)

    @contextlib.contextmanager
    def owner_at(self, step):
        self.load.advance()
        with self.proxy.hold(step.format(self.prefix)) as request:
            yield self.cluster.nodes[shard_status(self.cluster.nodes[0])["shards"][0]["node"] - 1], request

    def wait_for_successor(self):
        """Until it has published a checkpoint with objects of its own."""
        epoch = self.state()["epoch"]
        wait("a successor", lambda: any(int(f["key"].split("/")[0]) > epoch for f in self.state()["files"]), 120)

    def verify(self):
        self.load.stop()
        wait_for_checkpoints(self.cluster.nodes[0])
        for node in self.cluster.nodes:
            node.kill()
        check(not self.wrong_deletions, f"objects in use were deleted: {self.wrong_deletions}")
        for file in self.state()["files"]:
            check(hashlib.sha256(self.proxy.read(self.prefix + file["key"])).hexdigest() == file["sha256"], file)
        restart_without_shard_files(self.cluster)
        self.load.check_stored_once(self.cluster.nodes[1])
        self.load.check_span_metrics(self.cluster.nodes[2])


@contextlib.contextmanager
def faulty_cluster(backends):
    with BucketProxy(backends.bucket) as backends.bucket, backends.cluster(checkpoint_retention="2s") as cluster:
        rig = FaultyCluster(cluster, backends.bucket, f"{backends.topic}/shards/0/")
        yield rig
        rig.verify()


def check_a_crash_at_each_step_loses_and_doubles_nothing(backends):
    with faulty_cluster(backends) as rig:
        for step in (UPLOAD, MANIFEST, PUBLISH, LIST, CLEAN_UP):
            for takes_effect in (False, True):
                with rig.owner_at(step) as (owner, request):
                    owner.kill()
                    check(not takes_effect or request.forward() in (200, 204), step)
                if takes_effect:  # otherwise, the same node continues with its local files
                    rig.wait_for_successor()
                owner.start(wait_s=120)
                wait_for_balance(rig.cluster)


def check_an_owner_that_wakes_up_damages_nothing(backends):
    with faulty_cluster(backends) as rig:
        for step, late_status in ((UPLOAD, 200), (PUBLISH, 412), (LIST, 200), (CLEAN_UP, 204)):
            with rig.owner_at(step) as (owner, request):
                freeze(owner.process)
                rig.wait_for_successor()
                check(request.forward() == late_status, f"{step}: {request.response}")
            owner.process.send_signal(signal.SIGCONT)
            wait_for_balance(rig.cluster)


def check_a_lost_response_damages_nothing(backends):
    with faulty_cluster(backends) as rig:
        for step, is_replaced in ((UPLOAD, False), (PUBLISH, False), (PUBLISH, True)):
            with rig.owner_at(step) as (owner, request):
                epoch = rig.state()["epoch"]
                check(request.forward() == 200, step)
                request.lose_response()
                if is_replaced:
                    freeze(owner.process)
                    rig.wait_for_successor()
            owner.process.send_signal(signal.SIGCONT)
            wait_for_balance(rig.cluster)
            wait_for_checkpoints(owner)
            check(is_replaced or rig.state()["epoch"] == epoch, "the owner recognizes its own write")


def check_a_bucket_that_ignores_conditions_is_refused(backends):
    with BucketProxy(backends.bucket) as backends.bucket:
        backends.bucket.checks_conditions = False
        cluster = Cluster(3, env=backends.env())
        cluster.writable_path += "?ignore_shards=true"
        with cluster:
            for node in cluster.nodes:
                wait("the status names the cause", lambda: "ignores If-None-Match" in status_text(node))
                check(get(node, "/api/v1/query", query="up")[0] == 503, "no shard is served")
            backends.bucket.checks_conditions = True
            wait_for_balance(cluster)
