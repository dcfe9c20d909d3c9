"""Runs every test_* of the *_test.py files beside it (or of those named) and the crash tests, each in a process of its
own, TEST_JOBS at a time. Ends with `N passed, N failed`."""
import argparse
import glob
import importlib
import os
import sys

import parallel

HERE = os.path.dirname(os.path.abspath(__file__))
CRASH_TESTS = ("crash_test", "alarms_crash_test")  # programs of their own, with rounds
# These saturate the CPU. They start first, so that they do not end last.
LOAD = ("torture_test", "any_node_test", "kafka_faults_test", "mixed_load_test")
BUILDS = ("package_test",)  # needs what `make package-test` builds
# Slow, so they run only by name: `make drills`, `make floods`, `make runbook-test`, `make test-image` and `make test-kubernetes`.
BY_NAME = (
    "drills_belfry_test",
    "drills_causes_test",
    "drills_deployments_test",
    "drills_events_test",
    "drills_hosts_test",
    "drills_machine_test",
    "drills_services_test",
    "drills_slos_test",
    "floods_test",
    "body_floods_test",
    "cluster_upgrade_test",
    "shards_upgrade_test",
    "cluster_hosts_test",
    "cluster_outage_test",
    "container_test",
    "kubernetes_cluster_test",
    "kubernetes_chart_test",
    "kubernetes_drills_test",
    "kubernetes_monitoring_test",
)
# What `--any-node` leaves out: modules and tests that are not about what a server answers.
ONE_SERVER = {
    "budgets_test": "restarts servers, and starts a cluster itself",
    "body_limits_test": "limits the memory of one process",
    "cluster_test": "starts clusters itself",
    "cluster_operations_test": "starts clusters itself",
    "cluster_repair_test": "starts clusters itself",
    "cluster_restore_test": "starts clusters itself",
    "data_directory_test": "replaces files of one server, and starts a cluster itself",
    "disk_stall_test": "stalls the disk of one process, and starts a cluster itself",
    "dns_discovery_test": "runs in its own network namespace",
    "events_test": "restarts servers",
    "history_test": "copies between two servers",
    "host_collectors_test": "starts agents, and kills one process",
    "incidents_test": "restarts servers, and starts a cluster itself",
    "insights_test": "starts a cluster itself",
    "full_disk_test": "fills the disk of one process",
    "kubernetes_state_test": "starts a cluster itself",
    "kubernetes_test": "counts the watches of one server",
    "fleet_test": "starts agents and clusters itself",
    "fleet_capture_test": "starts agents and clusters itself",
    "kafka_cluster_test": "starts clusters itself",
    "random_corruption_test": "starts clusters itself",
    "topic_archives_test": "starts clusters itself",
    "topic_size_limit_test": "starts clusters itself",
    "team_test": "restarts servers, and starts a cluster itself",
    "secrets_test": "reads the files and the log of one server",
    "registry_test": "kills servers, and starts a cluster itself",
    "torture_test": "starts clusters itself",
    "any_node_test": "runs this",
    "kafka_faults_test": "Kafka's clients ask the node that leads by themselves",
    "manual_test": "runs the examples for a single node",
    "mixed_load_test": "starts clusters itself",
    "test_a_three_node_cluster_opens_and_fails_over": "starts a cluster itself",
    "capture_profile_test": "captured tables stay on their node",
    "capture_metadata_test": "captured tables stay on their node",
    "capture_stacks_test": "captured tables stay on their node",
    "capture_test": "captured tables stay on their node",
    "capture_programs_test": "captured tables stay on their node",
    "capture_topology_test": "captured tables stay on their node",
    "pxl_api_test": "a script runs on one node, which counts its own streams",
    "shards_test": "starts clusters itself",
    "shards_adoption_test": "starts sharded servers itself",
    "shards_backup_test": "starts sharded servers itself",
    "shards_cache_test": "starts sharded servers itself",
    "shards_cloud_test": "runs in its own network namespace",
    "shards_delegation_test": "starts clusters itself",
    "shards_handover_test": "starts clusters itself",
    "shards_recovery_test": "starts sharded servers itself",
    "shards_logs_test": "starts sharded servers itself",
    "shards_outputs_test": "starts clusters itself",
    "shards_thresholds_test": "starts clusters itself",
    "resource_files_test": "reads the status of the node that applies the directory",
    "configuration_test": "each node reports its own files",
    "edge_agent_test": "starts agents, and sets the clocks of single processes",
    "egress_test": "starts agents, and counts the connections of one process",
    "s3_test": "kills and backs up one process",
    "released_test": "asks the program, not a server",
    "proxy_test": "a server recognizes a proxy by its process; here that is three_nodes.py",
    "query_memory_test": "measures the memory of one process",
    "machine_test": "takes memory and files away from one process",
    "test_one_command_encrypts_every_port_and_the_command_line_speaks_it": "a certificate belongs to one node",
    "test_a_kafka_client_behind_a_local_proxy_must_authenticate": "connects to the Kafka port of one node",
    "test_revoking_a_key_closes_its_kafka_and_websocket_connections": "connects to the Kafka port of one node",
    "test_requests_that_wait_for_a_transaction_hold_no_worker_and_keep_their_order": "a node counts its own requests",
    "test_one_tenant_cannot_take_all_kafka_connections": "connects to the Kafka port of one node",
    "test_one_tenant_cannot_take_all_subscribers": "each node has its own limit",
    "test_a_write_does_not_wake_the_subscribers_and_ingestion_of_other_topics": "inspects the threads of one process",
    "test_every_route_admits_the_roles_of_the_golden_table": "the node that receives a request authorizes it",
    "test_a_viewer_cannot_join_a_kafka_consumer_group_and_the_denial_is_audited": "connects to one node's Kafka port",
    "test_syslog_over_tls": "a certificate belongs to one node",
    "test_a_start_says_what_matters_in_five_lines": "a cluster says more",
    "test_a_busy_port_is_a_warning_and_stands_on_the_status_page": "looks for the number of one process",
    "test_a_second_server_on_the_same_port_says_who_has_it": "looks for the number of one process",
    "test_a_second_server_on_the_same_data_is_refused": "looks for the number of one process",
    "test_a_snapshot_is_made_listed_restored_and_removed": "a snapshot belongs to the node that was asked for it",
    "test_what_statsd_has_counted_is_written_at_the_stop": "needs a node that leads; here all stop",
    "test_what_is_open_to_others_does_not_start_by_accident": "a cluster has its secret, and starts",
}


def main():
    p = argparse.ArgumentParser()
    p.add_argument("names", nargs="*", help="files or test names; default: all")
    p.add_argument("--crash-rounds", type=int, default=10)
    p.add_argument("--any-node", action="store_true", help="against three nodes, each request at another one")
    p.add_argument("--load", choices=("only", "skip"), help="the tests that saturate the CPU")
    a = p.parse_args()
    if a.load == "only":
        a.names = LOAD
    left_out = CRASH_TESTS + BUILDS + (LOAD if a.load == "skip" else ())
    if a.any_node:  # before the first test is read
        program = os.environ.get("BELFRY", "build/release/belfry")
        os.environ.update(BELFRY_PROGRAM=program, BELFRY=os.path.join(HERE, "three_nodes.py"), BELFRY_START_S="60")
        left_out += tuple(ONE_SERVER)
        a.crash_rounds = 0
    jobs = []
    for path in sorted(glob.glob(os.path.join(HERE, "*_test.py"))):
        module_name = os.path.basename(path)[:-3]
        if module_name in left_out or (module_name in BY_NAME and not a.names):
            continue
        for name in [n for n in vars(importlib.import_module(module_name)) if n.startswith("test_")]:
            if name not in left_out and (not a.names or module_name in a.names or name in a.names):
                program = f"import sys; sys.path.insert(0, {HERE!r}); import {module_name}; {module_name}.{name}()"
                jobs.append(parallel.Job(f"{module_name}.{name}", [sys.executable, "-c", program]))
    for name in CRASH_TESTS:
        if a.crash_rounds and (not a.names or name in a.names):
            command = [sys.executable, os.path.join(HERE, name + ".py"), "--rounds", str(a.crash_rounds)]
            jobs.append(parallel.Job(name, command, timeout_s=1800 + 60 * a.crash_rounds))
    jobs.sort(key=lambda job: job.name.split(".")[0] not in LOAD)
    # most tests wait for timers and need little CPU; under --any-node each one runs three servers
    count = parallel.job_count(per_core=1 if a.any_node else 2)
    return parallel.report(parallel.run(jobs, count, count if a.any_node else parallel.job_count(per_core=5)))


if __name__ == "__main__":
    sys.exit(main())
