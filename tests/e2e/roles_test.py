"""Who may call which route, in which tenant. BELFRY_GOLDEN=1 rewrites tests/golden/access.txt."""
import collections
import difflib
import json
import os
import re
import socket
import struct
from pathlib import Path

from cluster_test import wait
from harness import Server, check
from ports import free_port
from queue_operations_test import kafka_request

API = "/api/v1/belfry/"
GOLDEN = Path(__file__).parent.parent / "golden/access.txt"
ENV = {"BELFRY_IDENTITY__PASSWORD_COST_LOG2": "10", "BELFRY_HOST__ENABLED": "false"}
PASSWORD = "a-long-password"
USER_ROLES = "viewer editor tenant-admin monasca-agent delegate monasca-read-only-user monasca-user admin".split()


def post(server, path, body, headers):
    status, text, _ = server.request("POST", API + path, json.dumps(body), headers)
    check(status < 300, f"POST {path}: {status} {text}")
    return json.loads(text)


def sign_in(server, name, projects):
    """Creates a user, and returns the headers of its session."""
    post(server, "users", {"name": name, "password": PASSWORD, "projects": projects}, server.admin())
    _, text, headers = server.request("POST", API + "login", json.dumps({"user": name, "password": PASSWORD}))
    return {"Cookie": headers["set-cookie"].split(";")[0], "X-Belfry-Csrf": json.loads(text)["csrf"]}


def callers(server):
    """Headers by name. All credentials belong to the tenant shop."""
    out = {"remote": {"X-Forwarded-For": "192.0.2.1"}, "local": {}}
    for scope in ("ingest", "read", "admin"):
        key = post(server, "keys", {"name": scope, "scope": scope}, {**server.admin(), "X-Scope-OrgID": "shop"})
        out[scope + "-key"] = {"Authorization": "Bearer " + key["key"]}
    return out | {role: sign_in(server, "user-" + role, {"shop": [role]}) for role in USER_ROLES}


def read_status(stream):
    head = b"".join(iter(lambda: stream.readline() or b"\r\n", b"\r\n"))
    if length := re.search(rb"content-length: (\d+)", head, re.I):
        stream.read(int(length[1]))
    return int(head.split()[1])


def allowed(server, route, everybody, tenant):
    """Pipelines one request per caller. The unknown encoding ends an authorized one before it can change anything."""
    method, path = route["method"].replace("gRPC", "POST"), re.sub(r"/[:*]\w+", "/x", route["path"])
    common = {"Host": "127.0.0.1", "X-Scope-OrgID": tenant, "Content-Encoding": "unknown", "Content-Length": 1}
    heads = ("".join(f"{name}: {value}\r\n" for name, value in (own | common).items()) for own in everybody.values())
    with socket.create_connection(("127.0.0.1", server.port), 60) as connection, connection.makefile("rb") as stream:
        connection.sendall("".join(f"{method} {path} HTTP/1.1\r\n{head}\r\nx" for head in heads).encode())
        return " ".join(name for name in everybody if read_status(stream) not in (401, 403))


def test_every_route_admits_the_roles_of_the_golden_table():
    groups = collections.defaultdict(list)
    with Server(env=ENV) as server:
        everybody = callers(server)
        for route in json.loads(server.request("GET", API + "routes")[1])["routes"]:
            own, foreign = (allowed(server, route, everybody, tenant) for tenant in ("shop", "default"))
            check(route["access"] == "open" or "tenant-admin" not in foreign, f"reaches another tenant: {route}")
            check(route["scope"] == "tenant" or "tenant-admin" not in own, f"reaches the installation: {route}")
            policy = "{action} (scope {scope}, credential {credential})".format(**route)
            heading = f"{policy}\n  own tenant: {own}\n  foreign tenant: {foreign}\n"
            groups[heading].append("    {path} {method} on {placement}\n".format(**route))
    table = "\n".join(heading + "".join(sorted(rows)) for heading, rows in sorted(groups.items()))
    if os.environ.get("BELFRY_GOLDEN"):
        GOLDEN.write_text(table)
    difference = "\n".join(difflib.unified_diff(GOLDEN.read_text().splitlines(), table.splitlines(), lineterm=""))
    check(not difference, f"if this is intended, run the test with BELFRY_GOLDEN=1:\n{difference}")


def test_a_role_applies_only_in_its_tenant():
    with Server(env=ENV) as server:
        ann = sign_in(server, "ann", {"shop": ["editor"], "billing": ["viewer"]})
        dashboard = json.dumps({"format": 1, "title": "Orders", "panels": []})
        save = lambda who, tenant: server.request(
            "POST", API + "dashboards", dashboard, {**who, "X-Scope-OrgID": tenant}
        )[0]
        check([save(ann, tenant) for tenant in ("shop", "billing", "default")] == [200, 403, 403], "saving")
        for tenant in ("shop", "billing"):
            session = json.loads(server.request("GET", API + "session", None, {**ann, "X-Scope-OrgID": tenant})[1])
            check(("dashboards.write" in session["actions"]) == (tenant == "shop"), session)
        check(json.loads(server.request("GET", API + "frame", None, ann)[1])["tenants"] == ["billing", "shop"], "menu")
        delegate = sign_in(server, "relay", {"shop": ["tenant-admin", "delegate"]})
        check(save(delegate, "default") == 403, "a delegate does not carry a tenant's role to other tenants")


def test_the_admin_of_the_default_tenant_cannot_gain_more_rights():
    with Server(env=ENV) as server:
        ann = sign_in(server, "ann", {"default": ["tenant-admin"]})
        others = [
            post(server, "keys", {"name": "root", "scope": "admin"}, server.admin())["id"],
            post(server, "keys", {"name": "shop", "scope": "read", "tenant": "shop"}, server.admin())["id"],
        ]
        own = post(server, "keys", {"name": "own", "scope": "read"}, ann)["id"]
        for more in ({"scope": "admin"}, {"tenant": "shop"}, {"permissions": ["pxl-trace"]}):
            status, text, _ = server.request(
                "POST", API + "keys", json.dumps({"name": "k", "scope": "read", **more}), ann
            )
            check(status in (400, 403), f"{more}: {status} {text}")
        check(
            [key["id"] for key in json.loads(server.request("GET", API + "keys", None, ann)[1])["keys"]] == [own],
            "list",
        )
        for key in others:
            check(server.request("DELETE", API + "keys/" + key, None, ann)[0] in (403, 404), "revoking another's key")
        for resource in (
            {"kind": "user", "name": "eve", "password": PASSWORD, "projects": {"default": ["admin"]}},
            {"kind": "dashboard", "name": "d", "tenant": "shop"},
        ):
            body = json.dumps({"resources": [{"resource": resource}]})
            status, text, _ = server.request("POST", API + "resources/apply", body, ann)
            check(status == 403, f"{resource}: {status} {text}")


def test_only_monitors_and_webhooks_of_tenant_users_stay_in_their_tenant():
    with Server(env=ENV) as server:
        ann = sign_in(server, "ann", {"shop": ["editor"]})
        admin = {**server.admin(), "X-Scope-OrgID": "shop"}
        for name, author, path, expected in (
            ("editor", ann, API, [200, 404]),
            ("monasca", ann, "/monasca/v2.0/", [200, 404]),
            ("admin", admin, API, [404, 200]),
            ("monasca-user", sign_in(server, "mona", {"shop": ["monasca-user"]}), API, [404, 200]),
        ):
            transaction = API + "queue/transactions/" + name
            webhook = {"name": name, "type": "WEBHOOK", "address": f"http://127.0.0.1:{server.port}{transaction}"}
            headers = {**author, "Content-Type": "application/json"}
            status, saved, _ = server.request("POST", path + "notification-methods", json.dumps(webhook), headers)
            check(status == 201, saved)
            result = post(server, f"notification-methods/{json.loads(saved)['id']}/test", {}, ann)
            found = [server.request("GET", transaction, None, who)[0] for who in (ann, server.admin())]
            check(found == expected, f"the {name} webhook's write in shop and default: {found} {result}")
        url = f"http://127.0.0.1:{server.port}/api/v1/query?query=1"
        for tenant in ("shop", "default"):
            monitor = {
                "name": tenant,
                "type": "http",
                "target": url,
                "retries": 0,
                "headers": {"X-Scope-OrgID": tenant},
            }
            post(server, "monitors", monitor, ann)
        post(server, "monitors", {**monitor, "name": "admin"}, admin)

        def states():
            monitors = json.loads(server.request("GET", API + "monitors", None, ann)[1])["monitors"]
            return {monitor["name"]: monitor["status"]["state"] for monitor in monitors}

        wait("only the admin's crosses tenants", lambda: states() == {"shop": "up", "default": "down", "admin": "up"})


def test_a_viewer_cannot_join_a_kafka_consumer_group_and_the_denial_is_audited():
    port = free_port()
    with Server(env={**ENV, "BELFRY_KAFKA__LISTEN": f"127.0.0.1:{port}"}) as server:
        for role in ("viewer", "monasca-read-only-user"):
            sign_in(server, role, {"default": [role]})
            secret = f"\0{role}\0{PASSWORD}".encode()
            with socket.create_connection(("127.0.0.1", port), 30) as kafka:
                kafka_request(kafka, 17, 1, b"\0\5PLAIN")
                check(kafka_request(kafka, 36, 0, struct.pack(">i", len(secret)) + secret)[:2] == b"\0\0", "signed in")
                heartbeat = kafka_request(kafka, 12, 0, b"\0\1g\0\0\0\1\0\1m")
                group_authorization_failed = struct.pack(">h", 30)
                check((heartbeat == group_authorization_failed) == (role == "viewer"), f"{role}: {heartbeat}")
        wait("an audit record", lambda: b"Heartbeat" in server.request("GET", API + "audit", None, server.admin())[1])


def test_a_kafka_sign_in_with_a_wrong_key_is_audited():
    port = free_port()
    with Server(env={**ENV, "BELFRY_KAFKA__LISTEN": f"127.0.0.1:{port}"}) as server:
        secret = b"\0key\0wrong"
        with socket.create_connection(("127.0.0.1", port), 30) as kafka:
            kafka_request(kafka, 17, 1, b"\0\5PLAIN")
            check(kafka_request(kafka, 36, 0, struct.pack(">i", len(secret)) + secret)[:2] != b"\0\0", "signed in")
        wait("a denial", lambda: b"SaslAuthenticate" in server.request("GET", API + "audit", None, server.admin())[1])


def test_successful_kafka_admin_changes_are_audited():
    def text(value):
        return struct.pack(">h", len(value)) + value.encode()

    port = free_port()
    with Server(env={**ENV, "BELFRY_KAFKA__LISTEN": f"127.0.0.1:{port}"}) as server:
        ann = sign_in(server, "ann", {"shop": ["tenant-admin"]})
        secret = f"\0ann\0{PASSWORD}".encode()
        one, timeout = struct.pack(">i", 1), struct.pack(">i", 30_000)
        topic = one + text("orders")
        with socket.create_connection(("127.0.0.1", port), 30) as kafka:
            kafka_request(kafka, 17, 1, text("PLAIN"))
            kafka_request(kafka, 36, 0, struct.pack(">i", len(secret)) + secret)
            kafka_request(kafka, 20, 0, one + text("missing") + timeout)
            kafka_request(kafka, 19, 1, one + text("dry-run") + struct.pack(">ihii", 1, 1, 0, 0) + timeout + b"\1")
            commit = (8, text("billing") + topic + one + struct.pack(">iq", 0, 0) + text(""))
            for key, body in (
                (19, topic + struct.pack(">ihii", 1, 1, 0, 0) + timeout),
                (37, topic + struct.pack(">ii", 2, -1) + timeout + b"\0"),
                (33, one + b"\2" + text("orders") + one + text("retention.ms") + text("60000") + b"\0"),
                (21, topic + one + struct.pack(">iq", 0, -1) + timeout),
                commit,
                (47, text("billing") + topic + one + struct.pack(">i", 0)),
                commit,
                (42, one + text("billing")),
                (20, topic + timeout),
            ):
                kafka_request(kafka, key, 0, body)
        entries = json.loads(server.request("GET", API + "audit?category=change&user=ann", None, ann)[1])["entries"]
        found = [f"{entry['target']} {entry['detail']}" for entry in reversed(entries) if entry["via"] == "kafka"]
        expected = [
            "KAFKA CreateTopics topic orders",
            "KAFKA CreatePartitions topic orders: 2 partitions",
            "KAFKA AlterConfigs topic orders: retention.ms=60000",
            "KAFKA DeleteRecords topic orders: partition 0 before offset 0",
            "KAFKA OffsetDelete group billing: partitions=1",
            "KAFKA DeleteGroups group billing",
            "KAFKA DeleteTopics topic orders",
        ]
        check(found == expected, found)
