"""With default settings, a local program without a key can write to the default tenant and read nothing."""
import json
import re
import shlex
import subprocess
import time

from harness import BINARY, DEFAULT_ACCESS, Server, check, until
from ports import free_port

API = "/api/v1/belfry/"
JSON = {"Content-Type": "application/json"}


def belfry(server, *words):
    return subprocess.run([BINARY, *words, "--data", server.data], capture_output=True, text=True, check=True).stdout


def key_from_hint(server, response):
    """Runs the command that a 401 response names, and returns the header with the new key."""
    status, body, _ = response
    command = re.search(r"`belfry (keys create [^`]+)`", body.decode())
    check(status == 401 and command, f"HTTP {status} {body}")
    return {"Authorization": "Bearer " + belfry(server, *shlex.split(command[1])).strip()}


def test_every_route_that_reads_requires_a_credential():
    with Server(env=DEFAULT_ACCESS) as server:
        routes = json.loads(server.request("GET", API + "routes", None, server.admin())[1])["routes"]
        reading = [route for route in routes if route["access"] == "read"]
        check(len(reading) > 200, f"{len(reading)} routes")
        for route in reading:
            path = re.sub(r"/[:*]\w+", "/x", route["path"])
            status = server.request(route["method"].replace("gRPC", "POST"), path, "")[0]
            check(status == 401, f"{route['method']} {path}: HTTP {status}")


def test_a_401_names_the_command_for_a_key_that_works():
    requests = [
        ("GET", "/api/v1/query?query=1", None, {}),
        ("GET", "/api/v1/query?query=1", None, {"X-Scope-OrgID": "shop"}),
        ("POST", "/api/v1/import/prometheus", "up 1\n", {"X-Scope-OrgID": "shop"}),
        ("POST", API + "dashboards", '{"format": 1, "title": "Rooms", "panels": []}', JSON),
        ("GET", API + "users", None, {}),
    ]
    with Server(env=DEFAULT_ACCESS) as server:
        for method, path, body, headers in requests:
            key = key_from_hint(server, server.request(method, path, body, headers))
            status, answer, _ = server.request(method, path, body, headers | key)
            check(status < 300, f"{method} {path}: HTTP {status} {answer}")


def test_a_write_without_a_key_reaches_only_the_default_tenant():
    sample = json.dumps({"name": "stray", "timestamp": int(time.time() * 1000), "value": 1})
    with Server(env=DEFAULT_ACCESS) as server:
        for path, body, headers in [
            ("/api/v1/import/prometheus", "stray 1\n", {"X-Scope-OrgID": "shop"}),
            ("/api/v1/import/prometheus", "stray 1\n", {"X-Belfry-Origin-Tenant": "shop"}),
            ("/insert/jsonline", '{"_msg": "stray"}\n', {"AccountID": "12"}),
            ("/monasca/v2.0/metrics?tenant_id=shop", sample, JSON),
        ]:
            status = server.request("POST", path, body, headers)[0]
            check(status in (401, 403), f"{path} {headers}: HTTP {status}")
        check(server.request("POST", "/api/v1/import/prometheus", "room_temperature 21.5\n")[0] == 204, "a plain write")
        check("21.5" in belfry(server, "query", "room_temperature"), "commands use the data directory's key")


def test_a_heartbeat_without_a_key_gets_no_monitors():
    monitor = {"name": "shop", "type": "http", "target": "http://127.0.0.1:9/private", "locations": ["edge"]}
    agent = {"id": "00000000-0000-4000-8000-000000000001", "name": "edge", "monitors": True, "monitor_protocol": 2}
    with Server(env=DEFAULT_ACCESS) as server:
        check(server.request("POST", API + "monitors", json.dumps(monitor), server.admin())[0] == 201, "the monitor")
        status, answer, _ = server.request("POST", API + "agents/heartbeat", json.dumps(agent))
        check(status == 200 and b"private" not in answer, f"HTTP {status} {answer}")
        answer = server.request("POST", API + "agents/heartbeat", json.dumps(agent), server.admin())[1]
        check(b"private" in answer, answer)


def test_kafka_clients_produce_without_a_key_but_cannot_consume_or_list():
    broker = f"127.0.0.1:{free_port()}"

    def kcat(*arguments, text=""):
        done = subprocess.run(
            ["kcat", "-b", broker, *arguments], input=text, capture_output=True, text=True, timeout=60
        )
        return done.stdout + done.stderr

    with Server("--set", f"kafka.listen={broker}", env=DEFAULT_ACCESS) as server:
        kcat("-P", "-t", "orders", "-X", "enable.idempotence=true", text="private\n")
        denied = kcat("-C", "-e", "-t", "orders")
        check("private" not in denied and "authorization failed" in denied.lower(), denied)
        check("orders" not in kcat("-L"), "the topic is listed")
        until("the log names the command", lambda: any("belfry keys create" in line for line in server.output))
        key = belfry(server, "keys", "create", "consumer", "--scope", "read").strip()
        settings = (
            "security.protocol=SASL_PLAINTEXT",
            "sasl.mechanism=PLAIN",
            "sasl.username=any",
            f"sasl.password={key}",
        )
        consumed = kcat("-C", "-e", "-t", "orders", *(word for setting in settings for word in ("-X", setting)))
        check("private" in consumed, consumed)
