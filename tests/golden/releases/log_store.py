"""Writes a log store with one block of addresses and IDs: BELFRY=path log_store.py DIRECTORY"""
import json
import random
import shutil
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "e2e"))
from harness import Server, check  # noqa: E402

bits = random.Random(1).getrandbits
values = [
    [
        str(1_790_000_000 * 10**9 + i * 10**6),
        f"10.{bits(2)}.{bits(8)}.{bits(8)} id={bits(64):016X} Order{bits(24)} accepted after {bits(9)} ms",
    ]
    for i in range(2_500)
]
with Server("--auth", "off", "--retention", "200y", "--set", "self.enabled=false") as server:
    body = json.dumps({"streams": [{"stream": {"app": "shop"}, "values": values}]})
    check(server.request("POST", "/loki/api/v1/push", body, {"Content-Type": "application/json"})[0] == 204, "push")
    server.request("GET", "/loki/api/v1/labels")  # waits until the store has the lines
    server.stop()
    shutil.copytree(Path(server.data) / "logs", sys.argv[1])
