"""Apache Kafka's command-line tools against three nodes, before and after a failover and a restart.

    SDKS=build/sdks python3 tests/e2e/kafka_tools.py      (make clients installs the jars)
"""
import json
import re
import subprocess
import sys
import tempfile

from cluster_test import wait
from harness import Failure, check
from java_programs import JARS, JAVA, admin_login, run_tests, write_properties
from kafka_applications import Deployment

PACKAGE = "org.apache.kafka.tools."
# By script name: the main class, and its option for client settings.
TOOLS = {
    "acls": (PACKAGE + "AclCommand", "--command-config"),
    "broker-api-versions": (PACKAGE + "BrokerApiVersionsCommand", "--command-config"),
    "cluster": (PACKAGE + "ClusterTool", "--config"),
    "configs": ("kafka.admin.ConfigCommand", "--command-config"),
    "console-consumer": (PACKAGE + "consumer.ConsoleConsumer", "--consumer.config"),
    "console-producer": (PACKAGE + "ConsoleProducer", "--producer.config"),
    "consumer-groups": (PACKAGE + "consumer.group.ConsumerGroupCommand", "--command-config"),
    "consumer-perf-test": (PACKAGE + "ConsumerPerformance", "--consumer.config"),
    "delete-records": (PACKAGE + "DeleteRecordsCommand", "--command-config"),
    "features": (PACKAGE + "FeatureCommand", "--command-config"),
    "get-offsets": (PACKAGE + "GetOffsetShell", "--command-config"),
    "groups": (PACKAGE + "GroupsCommand", "--command-config"),
    "leader-election": (PACKAGE + "LeaderElectionCommand", "--admin.config"),
    "log-dirs": (PACKAGE + "LogDirsCommand", "--command-config"),
    "metadata-quorum": (PACKAGE + "MetadataQuorumCommand", "--command-config"),
    "reassign-partitions": (PACKAGE + "reassign.ReassignPartitionsCommand", "--command-config"),
    "streams-application-reset": (PACKAGE + "StreamsResetter", "--config-file"),
    "topics": (PACKAGE + "TopicCommand", "--command-config"),
    "transactions": (PACKAGE + "TransactionsCommand", "--command-config"),
    "verifiable-consumer": (PACKAGE + "VerifiableConsumer", "--consumer.config"),
    "verifiable-producer": (PACKAGE + "VerifiableProducer", "--producer.config"),
}
OWN_JVM = ("console-", "verifiable-")  # they read standard input or finish in a shutdown hook


class Tools:
    """Counts the failures, so that one run shows all of them."""

    def __init__(self, belfry, directory, jvm):
        self.belfry, self.directory, self.jvm, self.failures = belfry, directory, jvm, 0
        self.login = write_properties(directory + "/admin.properties", admin_login(belfry.leader()))

    def file(self, content):
        with open(self.directory + "/input.json", "w") as file:
            json.dump(content, file)
        return file.name

    def run(self, line, *patterns, text="", fails=False, tries=1):
        name, *words = line.split()
        main, option = TOOLS[name]
        connect = ["--bootstrap-server", self.belfry.brokers, option, self.login]
        command = [main, *(words + connect if name == "cluster" else connect + words)]
        for _ in range(tries):
            status, output = self.alone(command, text) if name.startswith(OWN_JVM) else self.shared(command)
            has_failed = status != 0 or bool(re.search(r"Exception|^Error", output, re.M))
            if has_failed == fails and all(re.search(pattern, output, re.M) for pattern in patterns):
                return
        self.failures += 1
        print(f"kafka-{line}: exit status {status}, expected {patterns}\n{output[:1200]}", flush=True)

    def alone(self, command, text):
        done = subprocess.run([*JAVA, "-cp", JARS, *command], input=text, capture_output=True, text=True, timeout=300)
        return done.returncode, done.stdout + done.stderr

    def shared(self, command):
        print(*command, sep="\t", file=self.jvm.stdin, flush=True)
        output = ""
        for line in self.jvm.stdout:
            if line.startswith("exit status "):
                return int(line.split()[2]), output[:-1]
            output += line
        raise Failure(f"{command} ended the JVM: {output}")

    def shows(self, line, *patterns):
        """A read-only command. The node that it reaches may not have the latest change yet."""
        self.run(line, *patterns, tries=3)


def create_and_write(t):
    t.run("topics --create --topic a --partitions 1 --replication-factor 3 --config retention.ms=7200000", "Created")
    t.run("topics --create --topic a", "already exists", fails=True)
    t.run("console-producer --topic a --property parse.key=true", text="".join(f"k{i}\tv{i}\n" for i in range(10)))
    t.run("console-consumer --topic a --from-beginning --max-messages 6 --group g", r"\Av0\nv1\nv2\nv3\nv4\nv5$")
    t.run("topics --alter --topic a --partitions 2")
    for size in range(1000, 1005):  # each goes to a random node
        t.run(f"configs --alter --topic a --add-config max.message.bytes={size}", "Completed")
    t.run("configs --alter --topic a --add-config max.message.bytes=99999 --delete-config retention.ms", "Completed")
    records = t.file({"version": 1, "partitions": [{"topic": "a", "partition": 0, "offset": 2}]})
    t.run(f"delete-records --offset-json-file {records}", r"a-0\s+low_watermark: 2")
    t.run("verifiable-producer --topic b --max-messages 500 --acks -1", '"sent":500,"acked":500')
    t.run("verifiable-consumer --topic b --group-id v --max-messages 500", '"offset":500}],"success":true')


def inspect_topics(t):
    t.shows("topics --list", "^a$", "^b$")
    t.shows("topics --describe --topic a", r"PartitionCount: 2\s+ReplicationFactor: 3", "max.message.bytes=99999")
    t.shows("topics --describe --topics-with-overrides", r"Topic: a\s")
    t.shows("topics --describe --under-replicated-partitions --topic a", r"Topic: a\s+Partition: 1")  # a node is down
    t.shows("topics --describe --unavailable-partitions", r"\A\Z")
    t.shows("configs --describe --topic a", r"\A.*\n\s+max.message.bytes=99999.*\n\Z")
    t.shows("configs --describe --topic a --all", "cleanup.policy=delete")
    t.shows("get-offsets --topic a --time earliest", "^a:0:2$", "^a:1:0$")
    t.shows("get-offsets --topic a --time latest", "^a:0:10$")
    t.shows("get-offsets --topic a --time max-timestamp", r"^a:0:\d$")
    t.shows("get-offsets --topic a --time 1000", "^a:0:2$")
    t.shows("console-consumer --topic a --partition 0 --offset 8 --max-messages 2 --property print.key=true", "k9\tv9")
    t.shows("consumer-perf-test --topic b --messages 500 --timeout 120000", ", 500, ")


def manage_groups(t):
    t.shows("consumer-groups --list", "^g$", "^v$")
    t.shows("consumer-groups --list --state", r"^g\s+Empty")
    t.shows("groups --list", r"^g\s+Classic")
    t.shows("consumer-groups --describe --group g", r"^g\s+a\s+0\s+6\s+10\s+4\s")
    t.shows("consumer-groups --describe --group g --state", r"Empty\s+0")
    t.shows("consumer-groups --describe --all-groups --members --verbose", "'g' has no active members")
    for target, offset in [
        ("--to-earliest", 2),
        ("--shift-by 3", 5),
        ("--to-datetime 2001-01-01T00:00:00.000", 2),
        ("--to-latest", 10),
    ]:
        t.run(f"consumer-groups --reset-offsets --group g --topic a:0 {target} --execute", rf"^g\s+a\s+0\s+{offset}\s")
        check(t.belfry.group_offsets("g")[0] == offset, f"{target}: {t.belfry.group_offsets('g')}")
    t.run("consumer-groups --reset-offsets --group g --topic a:0 --to-offset 7 --dry-run --export", "^a,0,7$")
    t.run("consumer-groups --delete-offsets --group g --topic a", "Successful")
    check(not t.belfry.group_offsets("g"), "the offsets of g remain")

    t.belfry.ask("POST", "topics", {"name": "v-totals-changelog"})
    t.run("streams-application-reset --application-id v --input-topics b", "Done")
    check(t.belfry.group_offsets("v") == {0: 0} and not t.belfry.partitions("v-totals-changelog"), "v is not reset")
    t.run("consumer-groups --delete --group v", "was successful")


def inspect_transactions(t):
    epoch = t.belfry.ask("POST", "transactions/till", {"timeout_ms": 600_000})["epoch"]
    t.belfry.ask("POST", f"transactions/till/topics/b?epoch={epoch}", {"value": "open"})
    t.shows("transactions list", r"^till\s.*Ongoing")
    t.shows("transactions describe --transactional-id till", r"Ongoing.*b-0")
    t.shows("transactions describe-producers --topic b --partition 0", r"\s500\s*$")
    t.shows("transactions find-hanging --topic b --partition 0 --max-transaction-timeout 0", r"\ATopic.*\n\Z")
    t.run("transactions forceTerminateTransaction --transactionalId till")
    wait("the transaction is aborted", lambda: t.belfry.committed_end("b") == 502)


def inspect_cluster(t):
    t.shows("cluster cluster-id", r"Cluster ID: \S+")
    t.shows("cluster list-endpoints", *(address.split(":")[1] for address in t.belfry.brokers.split(",")))
    t.shows("broker-api-versions", r"Produce\(0\): .*usable")
    t.shows("features describe")
    t.shows("configs --describe --entity-type brokers --entity-name 1 --all", "All configs for broker 1")
    t.shows("configs --describe --entity-type clients")
    t.shows("log-dirs --describe --topic-list a", '"partition":"a-0","size":[1-9]')
    t.shows("leader-election --election-type preferred --topic a --partition 0", "Valid replica already elected")
    t.shows("reassign-partitions --list", "No partition reassignments found")


def reject_unsupported(t):
    """Each has to fail with a message, not hang."""
    t.run("acls --list", "Belfry has no ACLs", fails=True)
    t.run("metadata-quorum describe --status", "UnsupportedVersion", fails=True)
    t.run("configs --alter --entity-type brokers --entity-name 1 --add-config log.retention.ms=1", fails=True)


def test_tools_across_a_failover():
    runner = [*JAVA, "-cp", JARS, "tests/clients/kafka/newer/RunTools.java"]
    with tempfile.TemporaryDirectory() as directory, Deployment(3) as belfry, subprocess.Popen(
        runner, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
    ) as jvm:
        t = Tools(belfry, directory, jvm)
        create_and_write(t)
        killed = belfry.leader()
        killed.kill()
        wait("the topics have a leader", lambda: belfry.partitions("a"))
        inspect_topics(t)
        killed.start(wait_s=60)
        for step in manage_groups, inspect_transactions, inspect_cluster, reject_unsupported:
            step(t)
        t.run("topics --delete --topic a")
        check(not belfry.partitions("a"), "the topic remains")
        check(not t.failures, f"{t.failures} commands failed")


if __name__ == "__main__":
    sys.exit(run_tests(globals()))
