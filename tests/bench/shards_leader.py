"""`make bench-shards-leader`: the CPU time of each of three sharded nodes that scrape and evaluate rules, by `shards.delegate`."""
import http.server
import json
import os
import pathlib
import sys
import tempfile
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))

import alarms_test  # noqa: E402
from shards_delegation_test import Exporter  # noqa: E402
from shards_rig import own_backends  # noqa: E402

TARGETS, METRICS, RULES = 40, 40, 20  # a metric has 50 series
WARM_UP_S, MEASURED_S = 6, 10


def measure(scrape_file, delegate):
    with own_backends() as backends:
        settings = {"delegate": delegate, "checkpoint_interval": "5m"}
        with backends.cluster(env={"BELFRY_SCRAPE__CONFIG_FILE": scrape_file}, **settings) as cluster:
            leader = cluster.leader()
            for n in range(RULES):
                query = f"quantile(0.9, m{n}) > 100"
                rule = {"name": f"r{n}", "expression": query, "language": "promql", "interval_ms": 2000}
                alarms_test.call(leader, "POST", alarms_test.DEFINITIONS, rule, 201)
            nodes = sorted(cluster.nodes, key=lambda node: node is not leader)
            cpu_s = lambda: [node.cpu_s() for node in nodes]
            time.sleep(WARM_UP_S)
            before = cpu_s()
            time.sleep(MEASURED_S)
            return [100 * (end - begin) / MEASURED_S for begin, end in zip(before, cpu_s())]


def main():
    exporter = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Exporter)
    exporter.names = [f"m{n}" for n in range(METRICS)]
    threading.Thread(target=exporter.serve_forever, daemon=True).start()
    targets = [{"targets": [f"127.0.0.1:{exporter.server_port}"], "labels": {"t": str(n)}} for n in range(TARGETS)]
    with tempfile.TemporaryDirectory() as directory:
        file = pathlib.Path(directory, "scrape.yml")
        job = {"job_name": "j", "scrape_interval": "1s", "static_configs": targets}
        file.write_text(json.dumps({"scrape_configs": [job]}))
        for delegate in ("false", "true"):
            leader, *followers = (f"{share:.1f}%" for share in measure(str(file), delegate))
            print(f"shards.delegate = {delegate}: leader {leader} of a core, followers {' and '.join(followers)}")


if __name__ == "__main__":
    main()
