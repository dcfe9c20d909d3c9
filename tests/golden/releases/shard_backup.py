"""Writes a bucket backup with one shard and one log line: BELFRY=path shard_backup.py BUCKET_ZIP"""
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "e2e"))
from harness import Server, check  # noqa: E402
from logs_test import push  # noqa: E402
from shards_backup_test import run_command  # noqa: E402
from shards_rig import own_backends, wait_for_checkpoints, wait_for_shards  # noqa: E402

with own_backends() as backends, Server("--retention", "200y", env=backends.env(count=1)) as server:
    wait_for_shards(server)
    check(push(server, {"app": "shop"}, [[str(1_790_000_000 * 10**9), "backed up"]])[0] == 204, "push")
    wait_for_checkpoints(server)
    check(run_command(server.env, "backup", "s3://bucket/backup", "--shards", "--data", server.data)[0] == 0, "backup")
    server.stop()
    backends.bucket.objects = {key: backends.bucket.read(key) for key in backends.bucket.keys("backup/")}
    backends.bucket.save(sys.argv[1])
