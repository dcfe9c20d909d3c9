"""Kafka clusters as managed services run them, which shards_kafka.py starts: with three brokers, or with OAUTHBEARER."""
import base64
import contextlib
import http.server
import json
import re
import subprocess
import tempfile
import threading
import time

from apache_kafka import start_kafka, wait_for
from cluster_test import wait
from harness import Server, check
from shards_handover_test import under_load
from shards_rig import wait_for_balance, wait_for_shards
from shards_test import status_text, write_now

BROKERS_PORT, OAUTH_PORT = 9110, 9120  # and the next nine, in the network namespace that `seaweedfs` creates
CLIENT_SECRET = "hush-client"
TOKEN_LIFETIME_S = 10


def start_broker(stack, jars, port, **settings):
    broker = start_kafka(jars, stack.enter_context(tempfile.TemporaryDirectory()), port, **settings)
    stack.callback(lambda: (broker.kill(), broker.wait()))
    return broker


def check_three_brokers_can_lose_one(backends, jars):
    """The victim coordinates the consumer group, and leads a third of the partitions."""
    ports = {node: BROKERS_PORT + 2 * node for node in (1, 2, 3)}
    settings = {
        "controller_quorum_voters": ",".join(f"{node}@127.0.0.1:{port + 1}" for node, port in ports.items()),
        "default_replication_factor": 3,
        "min_insync_replicas": 2,
        "offsets_topic_replication_factor": 3,
        "offsets_topic_num_partitions": 1,
        "group_initial_rebalance_delay_ms": 0,
    }
    with contextlib.ExitStack() as stack:
        brokers = {node: start_broker(stack, jars, port, node_id=node, **settings) for node, port in ports.items()}
        for node, port in ports.items():
            wait_for(port, brokers[node])
        backends.brokers = ",".join(f"127.0.0.1:{port}" for port in ports.values())
        with backends.cluster(session_timeout="30s") as cluster, under_load(cluster, allows_failures=True) as queries:
            tool = ["java", "-cp", jars + "/*", "org.apache.kafka.tools.TopicCommand", "--describe"]
            tool += ["--bootstrap-server", backends.brokers, "--topic", "__consumer_offsets"]
            coordinator = int(re.search(rb"Leader: (\d)", subprocess.check_output(tool, stderr=subprocess.DEVNULL))[1])
            brokers[coordinator].kill()
            time.sleep(45)  # longer than the election and the group's session
            check(all(write_now(node) == 204 for node in cluster.nodes), "writes")
            failures = len(queries.failures)
            node = cluster.nodes[2]
            queries.remove(node)
            node.stop(60)
            queries.add(node.start(wait_s=120))
            wait_for_balance(cluster)
            check(len(queries.failures) == failures, f"after the election: {queries.failures[failures:]}")


class TokenEndpoint(http.server.BaseHTTPRequestHandler):
    """Issues unsigned JWTs, which a broker's default validator accepts."""

    def log_message(self, *_):
        pass

    def do_POST(self):
        form = self.rfile.read(int(self.headers["Content-Length"]))
        login = "Basic " + base64.b64encode(f"belfry:{CLIENT_SECRET}".encode()).decode()
        is_valid = self.headers["Authorization"] == login and b"grant_type=client_credentials" in form
        parts = (
            {"alg": "none"},
            {"sub": "belfry", "iat": int(time.time()), "exp": int(time.time()) + TOKEN_LIFETIME_S},
        )
        token = "".join(
            base64.urlsafe_b64encode(json.dumps(part).encode()).decode().rstrip("=") + "." for part in parts
        )
        granted = {"access_token": token, "expires_in": TOKEN_LIFETIME_S}
        body = json.dumps(granted if is_valid else {"error": "invalid_client"}).encode()
        self.send_response(200 if is_valid else 401)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def check_tokens_from_an_oidc_provider(backends, jars):
    provider = http.server.ThreadingHTTPServer(("127.0.0.1", 0), TokenEndpoint)
    threading.Thread(target=provider.serve_forever, daemon=True).start()
    listeners = {"PLAINTEXT": OAUTH_PORT, "CONTROLLER": OAUTH_PORT + 1, "OAUTH": OAUTH_PORT + 2}
    login = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required"
    settings = {
        "listeners": ",".join(f"{name}://127.0.0.1:{port}" for name, port in listeners.items()),
        "listener_security_protocol_map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,OAUTH:SASL_PLAINTEXT",
        "sasl_enabled_mechanisms": "OAUTHBEARER",
        "listener_name_oauth_oauthbearer_sasl_jaas_config": login + ' unsecuredLoginStringClaim_sub="broker";',
        "connections_max_reauth_ms": 60_000,  # so that a connection ends with its token
        "offsets_topic_num_partitions": 1,
        "group_initial_rebalance_delay_ms": 0,
    }
    properties = backends.directory / "oauth.properties"
    text = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.method=oidc\n"
    text += f"sasl.oauthbearer.token.endpoint.url=http://127.0.0.1:{provider.server_port}/token\n"
    text += f"sasl.oauthbearer.client.id=belfry\nsasl.oauthbearer.client.secret={CLIENT_SECRET}"
    properties.write_text(text + "\n")
    with contextlib.ExitStack() as stack:
        wait_for(listeners["OAUTH"], start_broker(stack, jars, OAUTH_PORT, **settings))
        with Server(
            env=backends.env(count=1, brokers=f"127.0.0.1:{listeners['OAUTH']}", properties=properties)
        ) as server:
            wait_for_shards(server)
            for _ in range(3 * TOKEN_LIFETIME_S):
                check(write_now(server) == 204 and server.query("up"), "a write across renewals")
                time.sleep(1)
            server.stop()
            properties.write_text(text + "-wrong\n")
            server.start()
            wait("the provider's reason", lambda: "invalid_client" in status_text(server))
