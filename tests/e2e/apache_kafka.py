"""A broker of Apache Kafka from its jars (make clients and make bench-kafka install them), for tests and benches."""
import socket
import subprocess
import time

from harness import check, until

SCRAM_MECHANISMS = ("SCRAM-SHA-256", "SCRAM-SHA-512")


def start_kafka(jars, data, port, scram=None, **more):
    """One node with its data in `data`; `more` are further settings, with _ for a dot.

    `scram` is (port, user, password), and adds a listener that requires SCRAM-SHA-256 or SCRAM-SHA-512. With
    `ssl_keystore_location`, that listener also requires TLS.
    """
    settings = {
        "process.roles": "broker,controller",
        "node.id": 1,
        "controller.quorum.voters": f"1@127.0.0.1:{port + 1}",
        "listeners": f"PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{port + 1}",
        "controller.listener.names": "CONTROLLER",
        "log.dirs": data + "/log",
        "offsets.topic.replication.factor": 1,
        "transaction.state.log.replication.factor": 1,
        "transaction.state.log.min.isr": 1,
        **{name.replace("_", "."): value for name, value in more.items()},
    }
    users = []
    if scram:
        scram_port, user, password = scram
        settings["listeners"] += f",SASL_PLAINTEXT://127.0.0.1:{scram_port}"
        protocol = "SASL_SSL" if "ssl_keystore_location" in more else "SASL_PLAINTEXT"
        protocols = f"CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:{protocol}"
        settings["listener.security.protocol.map"] = protocols
        settings["sasl.enabled.mechanisms"] = ",".join(SCRAM_MECHANISMS)
        for mechanism in SCRAM_MECHANISMS:
            login = "org.apache.kafka.common.security.scram.ScramLoginModule required;"
            settings[f"listener.name.sasl_plaintext.{mechanism.lower()}.sasl.jaas.config"] = login
            users += ["--add-scram", f"{mechanism}=[name={user},password={password}]"]
    file = data + "/server.properties"
    with open(file, "w") as f:
        f.writelines(f"{name}={value}\n" for name, value in settings.items())
    java = ["java", "-Xmx1g", "-cp", jars + "/*"]
    quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
    format_it = ["kafka.tools.StorageTool", "format", "-t", "MkU3OEVBNTcwNTJENDM2Qk", "-c", file, *users]
    subprocess.run([*java, *format_it], check=True, **quiet)
    return restart_kafka(jars, data)


def restart_kafka(jars, data):
    command = ["java", "-Xmx1g", "-cp", jars + "/*", "kafka.Kafka", data + "/server.properties"]
    return subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


def group_state(jars, brokers, group):
    """The state of a consumer group and its member count, such as ["Stable", "3"]."""
    command = ["java", "-cp", jars + "/*", "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand"]
    command += ["--bootstrap-server", brokers, "--describe", "--group", group, "--state"]
    return subprocess.run(command, capture_output=True, text=True).stdout.split()[-2:]


def wait_for(port, server):
    def connect():
        check(server.poll() is None, "the server exited")
        return socket.create_connection(("127.0.0.1", port), 1)

    until(f"port {port} is open", connect, 60, retry=OSError).close()
    time.sleep(2)
