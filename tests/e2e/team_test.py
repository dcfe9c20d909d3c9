"""Members, invitations, sessions and the audit log, through the API."""
import concurrent.futures
import json
import os
import subprocess
import time
import urllib.parse

from cluster_test import Cluster, wait
from harness import BINARY, Server, check
from pxl_api_test import new_key

FAST = {"BELFRY_IDENTITY__PASSWORD_COST_LOG2": "4"}
PASSWORD = "planted-password"
API = "/api/v1/belfry/"


def call(server, who, method, path, body=None, expect=None):
    status, raw, _ = server.request(method, path if path[0] == "/" else API + path, body and json.dumps(body), who)
    check(status == expect if expect else status < 300, f"{method} {path}: {status} {raw[:300]!r}")
    return json.loads(raw) if raw.startswith(b"{") else None


def session_from(server, method, path, body, who=None):
    status, raw, headers = server.request(method, API + path, json.dumps(body), who)
    check(status == 200, f"{path}: {status} {raw!r}")
    return {"Cookie": headers["set-cookie"].split(";")[0], "X-Belfry-Csrf": json.loads(raw)["csrf"]}


def login(server, name, password=PASSWORD):
    return session_from(server, "POST", "login", {"user": name, "password": password}, {"User-Agent": "team-test"})


def add_user(server, name, **projects):
    roles = {tenant: [role] for tenant, role in projects.items()}
    call(server, server.admin(), "POST", "users", {"name": name, "password": PASSWORD, "projects": roles})
    return login(server, name)


def audit(server, who=None, **query):
    return call(server, who or server.admin(), "GET", "audit?" + urllib.parse.urlencode(query))["entries"]


def test_a_tenant_admin_manages_only_the_members_and_keys_of_the_tenant():
    with Server(env=FAST) as server:
        ann = add_user(server, "ann", shop="tenant-admin")
        bob = add_user(server, "bob", shop="viewer", billing="editor")
        add_user(server, "eve", billing="viewer")
        root = add_user(server, "root", billing="viewer", shop="admin")
        call(server, {**root, "X-Scope-OrgID": "third"}, "GET", "members")
        members = call(server, ann, "GET", "members")["members"]
        check([m["name"] for m in members] == ["ann", "bob", "root"] and "billing" not in str(members), members)
        call(server, ann, "PUT", "users/bob", {"password": "taken-over"}, 403)
        call(server, ann, "PUT", "members/bob", {"role": "viewer", "password": "taken-over"}, 400)
        call(server, ann, "PUT", "members/bob", {"role": "delegate"}, 400)
        call(server, ann, "PUT", "members/eve", {"role": "viewer"}, 404)
        for name in ("ann", "root"):
            call(server, ann, "DELETE", "members/" + name, expect=403)
        bob_in_shop = {**bob, "X-Scope-OrgID": "shop"}
        call(server, ann, "PUT", "members/bob", {"role": "Admin"})
        call(server, bob_in_shop, "GET", "users", expect=403)
        token = call(server, bob_in_shop, "POST", "invitations", {"role": "admin"})["token"]
        call(server, ann, "DELETE", "members/bob")
        call(server, bob_in_shop, "GET", "dashboards", expect=403)
        call(server, bob, "GET", "dashboards")
        call(server, {}, "POST", "invitations/inspect", {"token": token}, 404)

        for scope, tenant in (("admin", "shop"), ("read", "billing")):
            key = call(server, server.admin(), "POST", "keys", {"name": "other", "scope": scope, "tenant": tenant})
            call(server, ann, "DELETE", "keys/" + key["id"], expect=404)
        call(server, ann, "POST", "keys", {"name": "k", "scope": "admin"}, 403)
        call(server, ann, "POST", "keys", {"name": "k", "scope": "read", "permissions": ["pxl-payloads"]}, 403)
        own = call(server, ann, "POST", "keys", {"name": "k", "scope": "read"})
        check([key["id"] for key in call(server, ann, "GET", "keys")["keys"]] == [own["id"]], "only the own key")

        for tenant, role in (("billing", "admim"), ("billing", "nova-user"), ("shop", "Veiwer")):
            call(server, server.admin(), "PUT", "users/eve", {"project": tenant, "role": role}, 400)
        changed = call(server, server.admin(), "PUT", "users/eve", {"project": "shop", "role": "nova-user"})
        check("grant no access" in changed["warnings"][0], changed)


def key_of(server, who, scope, **more):
    made = call(server, who, "POST", "keys", {"name": scope, "scope": scope, **more})
    return made["id"], {"Authorization": "Bearer " + made["key"]}


def test_access_ends_with_the_user_or_key_that_granted_it():
    def grants(who):
        link = lambda: {"token": call(server, who, "POST", "login_links", {})["token"]}
        invitation = {"token": call(server, who, "POST", "invitations", {"role": "viewer"})["token"]}
        credentials = [key_of(server, who, "admin")[1], key_of(server, who, "read", permissions=["editor"])[1]]
        return [*credentials, session_from(server, "POST", "login", link())], link(), invitation

    def check_ended(credentials, link, invitation):
        for who in credentials:
            check(server.request("GET", API + "keys", headers=who)[0] in (401, 403), f"{who} still manages keys")
        call(server, credentials[1], "GET", "dashboards", expect=401)
        call(server, {}, "POST", "invitations/inspect", invitation, 404)
        status, body, _ = server.request("POST", API + "login", json.dumps(link))
        check(status == 401 or json.loads(body)["role"] == "read", body)

    endings = {
        "ann": ("DELETE", None),
        "bob": ("PUT", {"enabled": False}),
        "eve": ("PUT", {"project": "default", "role": "viewer"}),
    }
    with Server(env=FAST) as server:
        for name, (method, body) in endings.items():
            user = add_user(server, name, default="admin")
            first_id, first = key_of(server, user, "admin")
            second = key_of(server, first, "admin")[1]
            of_first = grants(first)
            call(server, second, "DELETE", "keys/" + first_id)  # a rotation
            check_ended(*of_first)
            granted, agent = [grants(user), grants(second)], key_of(server, user, "ingest")[1]
            check(audit(server, category="login", user=name, q="link"), "a link's sign-in names its creator")
            call(server, server.admin(), method, "users/" + name, body)
            call(server, second, "GET", "keys", expect=401)
            for one in granted:
                check_ended(*one)
            check(server.request("POST", "/api/v1/import/prometheus", "up 1\n", agent)[0] == 204, "an ingest key")


def test_a_removed_member_stays_signed_out_and_is_audited_as_denied():
    with Server(env=FAST) as server:
        ann = add_user(server, "ann", default="editor")
        call(server, server.admin(), "DELETE", "members/ann")
        call(server, {}, "POST", "login", {"user": "ann", "password": PASSWORD}, 401)
        call(server, server.admin(), "PUT", "users/ann", {"project": "default", "role": "editor"})
        check(not call(server, ann, "GET", "session")["authenticated"], "the old session has returned")
        wait("the denial", lambda: audit(server, category="denial", q="no role"))
        check(len(audit(server, category="login", user="ann")) == 1, audit(server, category="login"))


def test_an_invitation_works_once_and_needs_the_password_of_an_existing_account():
    with Server(env=FAST) as server:
        ann = add_user(server, "ann", shop="tenant-admin")
        add_user(server, "root", default="admin")

        def invite(**more):
            return call(server, ann, "POST", "invitations", {"role": "editor", **more})

        def accept(invitation, user, password=PASSWORD):
            body = json.dumps({"token": invitation["token"], "user": user, "password": password})
            return server.request("POST", API + "invitations/accept", body)[0]

        first = invite()
        for name in ("root", "ROOT", "admin", "local"):
            check(accept(first, name, "taken-over") == 409, name)
        check(accept(first, "new", "short") == 400, "a short password")
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            statuses = sorted(pool.map(lambda name: accept(first, name), "abcd"))
        check(statuses == [200, 404, 404, 404], statuses)
        check(accept(invite(), "root") == 200, "an existing account joins")
        check(call(server, login(server, "root"), "GET", "session")["tenants"] == ["default", "shop"], "both tenants")

        revoked = invite()
        call(server, ann, "DELETE", "invitations/" + revoked["id"])
        expired = invite(expires_ms=int(time.time() * 1000) + 2000)
        wait("expiry", lambda: not call(server, ann, "GET", "invitations")["invitations"])
        check([accept(revoked, "x"), accept(expired, "y")] == [404, 404], "revoked and expired")
        check(first["token"] not in str(audit(server)), "the token is in the audit log")


def test_sessions_end_on_request_and_with_a_new_password():
    with Server(env=FAST) as server:
        ann, bob = add_user(server, "ann", shop="viewer"), add_user(server, "bob", shop="tenant-admin")
        other = login(server, "ann")
        server.stop()
        server.start()
        (listed,) = [s for s in call(server, ann, "GET", "sessions")["sessions"] if not s["current"]]
        check((listed["address"], listed["user_agent"]) == ("127.0.0.1", "team-test"), listed)
        call(server, bob, "GET", "sessions?all=true", expect=403)
        call(server, bob, "DELETE", "sessions/" + listed["id"], expect=404)
        call(server, {"Cookie": ann["Cookie"]}, "DELETE", "sessions", expect=403)
        call(server, ann, "DELETE", "sessions")
        call(server, other, "GET", "sessions", expect=401)
        call(server, bob, "GET", "sessions")
        call(server, ann, "PUT", "account/password", {"current_password": "wrong", "password": "new-password"}, 400)
        renewed = session_from(
            server, "PUT", "account/password", {"current_password": PASSWORD, "password": "new-password"}, ann
        )
        call(server, ann, "GET", "sessions", expect=401)
        check(len(call(server, renewed, "GET", "sessions")["sessions"]) == 1, "one session")
        login(server, "ann", "new-password")


def test_the_audit_log_has_no_secrets_and_survives_log_deletion_a_crash_and_a_restore():
    with Server(env=FAST) as server:
        ann = {**add_user(server, "ann", shop="tenant-admin"), "X-Forwarded-For": "192.0.2.7"}
        bob = add_user(server, "bob", billing="editor", shop="viewer")
        call(server, {}, "POST", "login", {"user": PASSWORD, "password": PASSWORD}, 401)
        call(server, bob, "GET", "audit?token=planted", expect=403)
        call(server, {}, "GET", "audit", expect=401)
        call(server, ann, "GET", "audit?tenant=billing", expect=403)
        for table in ("http_events", "process_stats", "spans"):
            script = f"import px\npx.display(px.DataFrame('{table}'))"
            call(server, server.admin(), "POST", "/api/v1/pxl", {"script": script})
        key = call(server, ann, "POST", "keys", {"name": "ci", "scope": "read"})["key"]
        receiver = {"name": "chat", "type": "slack", "address": f"http://127.0.0.1:{server.port}/planted"}
        call(server, ann, "POST", "notification-methods", receiver)
        call(
            server,
            ann,
            "POST",
            "silences",
            {
                "matchers": [{"name": "a", "op": "=", "value": "b"}],
                "comment": "c",
                "ends_ms": int(time.time() + 600) * 1000,
            },
        )
        deletion = urllib.parse.urlencode({"query": '{app=~".+"} |= "planted"', "start": 1})
        call(server, ann, "POST", "/loki/api/v1/delete?" + deletion)
        definition = {"name": "Load", "language": "promql", "expression": "node_load1 > 4"}
        created = call(server, ann, "POST", "alarm-definitions", definition)
        call(server, ann, "PUT", "alarm-definitions/" + created["id"], {**definition, "expression": "node_load1 > 8"})
        server.kill()
        server.start()

        (update,) = audit(server, ann, q="UPDATE load")
        check(
            [update[k] for k in ("user", "via", "address", "forwarded_for")]
            == ["ann", "session", "127.0.0.1", "192.0.2.7"],
            update,
        )
        check(
            update["changes"] == [{"field": "expression", "before": '"node_load1 > 4"', "after": '"node_load1 > 8"'}],
            update,
        )
        for words in ("create chat", "create key ci", "silence", 'telemetry.delete {app=~".+"}', "login bob"):
            check(audit(server, ann, q=words), f"no entry for {words}")
        check(audit(server, category="denial", user="bob")[0]["action"] == "audit.read", "the denial")
        captures = [(entry["user"], entry["detail"]) for entry in audit(server, category="capture")]
        check(captures == [("local", "read http_events")], captures)
        check("billing" not in str(audit(server, ann)) and not audit(server, ann, q="billing"), "another tenant")
        everything = audit(server)
        check("planted" not in str(everything) and key not in str(everything), everything)
        page = call(server, server.admin(), "GET", "audit?limit=3")
        check(page["entries"] + audit(server, cursor=page["next_cursor"]) == everything, "paging")

        archive, restored = (os.path.join(server.own_dir, name) for name in ("backup.tar", "restored"))
        for words in (["backup", archive, "--data", server.data], ["restore", archive, "--data", restored]):
            subprocess.run([BINARY, *words], check=True, stdout=subprocess.DEVNULL, timeout=120)
        check(audit(server)[0]["action"] == "backups.download", "the download")
        with Server(data=restored) as copy:
            check(audit(copy) == everything, "the restored log differs")


def test_audit_entries_name_the_key_and_the_forwarded_address():
    with Server(env=FAST) as server:
        key = call(server, server.admin(), "POST", "keys", {"name": "robot", "scope": "admin"})
        robot = {"Authorization": "Bearer " + key["key"], "X-Forwarded-For": "192.0.2.7"}
        params = {"name": "pxl", "arguments": {"script": "import px\npx.display(px.DataFrame('http_events'))"}}
        call(server, robot, "POST", "/mcp", {"id": 1, "method": "tools/call", "params": params})
        call(server, robot, "POST", "alarm-definitions", {"name": "Load", "language": "promql", "expression": "x > 4"})
        call(server, server.admin(), "DELETE", "keys/" + key["id"])
        found = {(entry["category"], entry["key_name"]) for entry in audit(server, q="robot 192.0.2.7")}
        check(found == {("capture", "robot"), ("change", "robot")}, found)


def test_an_editor_key_applies_resources_only_in_its_tenant():
    with Server(env=FAST) as server:
        ann = add_user(server, "ann", shop="tenant-admin")
        wanted = {"name": "ci", "scope": "read", "permissions": ["editor"]}
        call(server, ann, "POST", "keys", {**wanted, "permissions": ["editor", "pxl-export"]}, 403)
        key = {"Authorization": "Bearer " + call(server, ann, "POST", "keys", wanted)["key"]}
        editor = add_user(server, "bob", shop="editor")
        actions = [call(server, who, "GET", "session")["actions"] for who in (key, editor)]
        check(actions[0] == actions[1], actions)
        body = {"resources": [{"resource": {"kind": "pxl_script", "name": "mine", "script": "import px"}}]}
        call(server, key, "POST", "resources/apply", body)
        call(server, {**key, "X-Scope-OrgID": "default"}, "POST", "resources/apply", body, 403)
        call(server, key, "POST", "keys", wanted, 403)
        new_key(server, "--scope", "editor", "--tenant", "shop")
        keys = call(server, ann, "GET", "keys")["keys"]
        check([(one["scope"], one["permissions"]) for one in keys] == [("read", ["editor"])] * 2, keys)
        call(server, ann, "DELETE", "keys/" + keys[0]["id"])
        check(str(audit(server)).count("scope editor") == 3, audit(server))


def test_denied_reads_are_audited_for_any_user_agent():
    with Server(env=FAST) as server:
        browser = {"User-Agent": "Mozilla/5.0", "X-Forwarded-For": "192.0.2.1"}
        call(server, browser, "GET", "dashboards", expect=401)
        call(server, {**browser, "X-Api-Key": "wrong"}, "GET", "silences", expect=401)
        wait("the wrong key's denial", lambda: "silences" in str(audit(server, category="denial")))
        denials = audit(server, category="denial")
        check(sum(entry["count"] for entry in denials) == 2, denials)


def test_a_flood_of_denials_is_counted_and_hides_no_user():
    with Server(env={**FAST, "BELFRY_AUDIT__RATE_MAX": "5"}) as server:
        bob = add_user(server, "bob", shop="viewer")
        for i in range(300):
            call(server, {}, "DELETE", f"keys/{i % 150}", expect=401)
        call(server, bob, "GET", "keys", expect=403)
        call(server, {}, "POST", "login", {"user": "bob", "password": "wrong"}, 401)
        server.stop()
        server.start()
        denials = audit(server, category="denial")
        check(sum(entry["count"] for entry in denials) == 302 and len(denials) < 30, denials)
        check(audit(server, q="bob wrong password"), denials)
        check(audit(server, category="denial", user="bob")[0]["action"] == "keys.manage", denials)


def test_audit_entries_of_every_node_survive_a_failover():
    with Cluster(3, env=FAST) as cluster:
        leader = cluster.leader()
        first, second = (node for node in cluster.nodes if node is not leader)
        token = call(first, first.admin(), "POST", "invitations", {"role": "viewer"})["token"]
        ann = session_from(second, "POST", "invitations/accept", {"token": token, "user": "ann", "password": PASSWORD})
        call(first, ann, "GET", "keys", expect=403)
        wait("a follower's denial", lambda: audit(second, category="denial", user="ann"))
        (listed,) = call(first, ann, "GET", "sessions")["sessions"]
        call(second, second.admin(), "DELETE", "sessions/" + listed["id"])
        check(not call(first, ann, "GET", "session")["authenticated"], "the session is still valid")
        before = audit(leader)
        check(audit(leader, q="create member ann 127.0.0.1"), before)
        leader.kill()
        cluster.leader()
        check(audit(first) == before and audit(second) == before, "the replicas differ")
