"""The resource registry, over all kinds: exports, secrets, permissions and atomic applies."""
import contextlib
import http.client
import json
import socket
import threading
import time

import resource_reference
from alarms_test import call
from cluster_test import QUIET, Cluster, wait
from fleet_rig import bearer, new_key
from harness import Server, check
from team_test import login
from transforms_test import PRE, SPEC

API = "/api/v1/belfry/"
RECEIVER_ROUTES = (API + "notification-methods", "/monasca/v2.0/notification-methods")
PLANTED = "plantedsecret"
PASSWORD = "a long enough password"
ENV = {**QUIET, "BELFRY_IDENTITY__PASSWORD_COST_LOG2": "10"}
SCRIPT = "import px\npx.display(px.GetAgentStatus())\n"
OWN_ROUTES = {
    "alarm": ("POST", API + "alarm-definitions"),
    "anomaly_monitor": ("POST", API + "anomaly-monitors"),
    "dashboard": ("POST", API + "dashboards"),
    "loki_rules": ("POST", "/loki/api/v1/rules/shop"),
    "pxl_destination": ("PUT", "/api/v1/pxl/destinations/vendor"),
    "pxl_schedule": ("POST", "/api/v1/pxl/schedules"),
    "pxl_script": ("PUT", "/api/v1/pxl/script"),
    "receiver": ("POST", API + "notification-methods"),
    "routing": ("PUT", API + "routing"),
    "scrape_job": ("POST", API + "scrape-jobs"),
    "silence": ("POST", API + "silences"),
    "transform": ("PUT", API + "transforms"),
    "uptime_monitor": ("POST", API + "monitors"),
    "user": ("POST", API + "users"),
}


@contextlib.contextmanager
def closed_port():
    """The address of a socket that this test owns, and that refuses connections."""
    with socket.socket() as held:
        held.bind(("127.0.0.1", 0))
        yield f"127.0.0.1:{held.getsockname()[1]}"


def examples(address):
    url = "http://" + address
    exporting = SCRIPT + f"endpoint = px.otel.Endpoint(url='{url}', headers={{'key': '{PLANTED}'}})\n"
    routing = "route: {receiver: hook, routes: [{receiver: own, matchers: [a=b]}]}  # a comment\n"
    routing += f"receivers: [{{name: own, webhook_configs: [{{url: '{url}/{PLANTED}'}}]}}]\n"
    rules = """groups: [{name: g, rules: [{alert: Errors, expr: 'count_over_time({app="x"}[5m]) > 1', for: 1m}]}]"""
    panel = dict(id=1, type="text", title="07:30", x=0, y=0, w=12, h=8, text="no\n  yes: 1e3\n", scale=0.5)
    rows = [
        (
            "alarm",
            "CPU / no",
            dict(
                language="monasca",
                expression="max(cpu) > 90",
                match_by=["host"],
                alarm_actions=["hook"],
                labels={"env": "no"},
            ),
        ),
        (
            "alarm",
            "Down",
            dict(language="promql", expression="absent_metric == 0", for_ms="5m", no_data="keep", severity="high"),
        ),
        ("alarm", "Errors", dict(indicator="error_rate", entity={"name": "shop"}, for_ms=0)),
        ("anomaly_monitor", "load", dict(query="load", hours=[8, 18], n=3, m=1, forecast={"limit": 9.5})),
        ("dashboard", "shop", dict(dashboard=dict(format=1, title="Shop", panels=[panel]))),
        ("loki_rules", "shop", dict(text=rules)),
        ("pxl_destination", "vendor", dict(url=url, headers={"key": PLANTED})),
        ("pxl_schedule", "export", dict(script=exporting, destination="vendor", enabled=False)),
        ("pxl_script", "team/export", dict(script=exporting, vis={"variables": []})),
        ("receiver", "hook", dict(type="webhook", address=f"{url}/{PLANTED}", options={"authorization": PLANTED})),
        ("routing", "default", dict(yaml=routing, templates=[dict(name="a.tmpl", text='{{ define "a" }}a{{ end }}')])),
        ("scrape_job", "basic", dict(targets=[address], username="u", password=PLANTED)),
        ("scrape_job", "bearer", dict(targets=[address], token=PLANTED, interval_ms="1m")),
        ("silence", "window", dict(matchers=[dict(name="a", value="b")], ends_ms="2999-01-01T00:00:00Z", comment="c")),
        ("slo", "shop", dict(monitor="basic", objective=99.5)),
        ("transform", "default", dict(pre_transform_specs=PRE, transform_specs=SPEC)),
        (
            "uptime_monitor",
            "basic",
            dict(type="http", target=url, username="u", password=PLANTED, headers={"k": PLANTED}),
        ),
        (
            "uptime_monitor",
            "bearer",
            dict(type="http", target=url, bearer_token=PLANTED, accepted_statuses=[401], retries=0),
        ),
        ("uptime_monitor", "job", dict(type="heartbeat", schedule="0 3 * * *", token=PLANTED * 2)),
        ("user", "ann", dict(roles={"shop": ["editor"]}, initial_password=PLANTED)),
    ]
    return [dict(kind=kind, name=name, **fields) for kind, name, fields in rows]


def many_alarms(count, threshold=1):
    return [
        dict(kind="alarm", name=f"alarm {i}", language="monasca", expression=f"max(m{i}) > {threshold}")
        for i in range(count)
    ]


def apply(server, resources, want=200, headers=None, **options):
    body = {"resources": [{"file": "all.yaml", "resource": one} for one in resources], "set": "test", **options}
    status, answer, _ = server.request("POST", API + "resources/apply", json.dumps(body), headers or server.admin())
    check(want in (status, None), f"HTTP {status} {answer[:3000]!r}")
    return {**json.loads(answer), "code": status}


def text_of(server, path, headers=None):
    status, body, _ = server.request("GET", path, None, headers or server.admin())
    check(status == 200, f"{path}: HTTP {status} {body[:300]!r}")
    return body.decode()


def secret_fields(server):
    return {
        kind["name"]: kind["secret_fields"]
        for kind in call(server, "GET", API + "resources")["kinds"]
        if not kind["state"]
    }


def sign_in(server, name, tenant, roles):
    call(server, "PUT", f"{API}resources/user/{name}", {"roles": {tenant: roles}, "initial_password": PASSWORD})
    identity = {
        "methods": ["password"],
        "password": {"user": {"name": name, "password": PASSWORD, "domain": {"id": "default"}}},
    }
    body = {"auth": {"identity": identity, "scope": {"project": {"id": tenant}}}}
    status, answer, headers = server.request("POST", "/identity/v3/auth/tokens", json.dumps(body))
    check(status == 201, answer)
    return {"X-Auth-Token": headers["x-subject-token"]}


def test_every_kind_exports_identical_bytes_from_an_empty_server_and_a_second_apply_writes_nothing():
    with closed_port() as address, Server(env=ENV) as first, Server(env=ENV) as second:
        given = {(one["kind"], one["name"]): one for one in examples(address)}
        secrets = secret_fields(first)
        check({kind for kind, _ in given} == set(secrets), "every kind needs an example")
        check(resource_reference.render(first) == resource_reference.PAGE.read_text(encoding="utf-8"), "run make docs")
        apply(first, given.values())
        exported = call(first, "GET", API + "resources/all")["resources"]
        check(len(exported) == len(given), exported)
        for resources in (given.values(), exported):
            result = apply(first, resources, prune=True)
            check(not result["written"] and {c["operation"] for c in result["changes"]} == {"unchanged"}, result)

        # The empty server names the resources whose secrets it needs.
        for error in apply(second, exported, want=400)["errors"]:
            one = exported[error["index"]]
            check("enter" in error["message"], error)
            one.update({k: v for k, v in given[one["kind"], one["name"]].items() if k in secrets[one["kind"]]})
        apply(second, exported)
        second.kill()
        second.start()
        copies = [text_of(server, API + "resources/all?format=yaml") for server in (first, second)]
        check(copies[0] == copies[1], "\n".join(copies))
        check(not apply(second, exported)["written"], "a second apply wrote")
        apply(second, [], prune=True, confirm_prune=True)
        check(text_of(second, API + "resources/all?format=yaml") == "", "pruning left resources")
        check(call(second, "GET", API + "alarm-definitions")["definitions"] == [], "pruning left generated alarms")


def check_who_reads_secrets(server):
    """Released clients keep reading what they could. Whoever sets up a heartbeat or edits a script must see it."""
    heartbeats = {API + "monitors"}
    scripts = {"/api/v1/pxl/script?name=team/export"}
    editor = heartbeats | scripts
    released = editor | set(RECEIVER_ROUTES)
    admin = released | {"/api/v1/pxl/schedules"}
    callers = [("admin key", server.admin(), admin), ("read key", bearer(new_key(server, "read")), scripts)]
    for name, exempt in (
        ("viewer", set()),
        ("editor", editor),
        ("tenant-admin", editor),
        ("monasca-user", released),
        ("editor+monasca-user", released),
        ("admin", admin),
    ):
        user = "a-" + name.replace("+", "-")
        callers.append((name + " token", sign_in(server, user, "default", name.split("+")), exempt))
        callers.append((name + " session", login(server, user, PASSWORD), exempt))
    hook = call(server, "GET", API + "resources/receiver/hook")["metadata"]["id"]
    others = ("resources/all", "resources/all?format=yaml", "routing", "scrape-jobs", "status")
    for name, headers, exempt in callers:
        for path in [*admin, "/api/v1/pxl/destinations", *(API + one for one in others)]:
            count = text_of(server, path, headers).count(PLANTED) / (2 if path in heartbeats else 1)  # a doubled value
            check(count == int(path in exempt), f"{name}: {count} secrets in {path}")
        for path in RECEIVER_ROUTES:
            check(PLANTED not in text_of(server, path + "?mask_secrets=true", headers), f"{name}: {path}")
            shown = text_of(server, f"{path}/{hook}", headers)
            status, saved, _ = server.request("PUT", f"{path}/{hook}", shown, headers)
            check(status in ((200,) if exempt >= editor else (401, 403)), f"{name}: {status} {saved!r}")
            check(f"{shown}{saved!r}".count(PLANTED) == 2 * (path in exempt), f"{name}: {shown} {saved!r}")
        if exempt == editor:
            status, error, _ = server.request("PATCH", f"{RECEIVER_ROUTES[1]}/{hook}", '{"type":"EMAIL"}', headers)
            check(status == 400 and PLANTED not in str(error), f"{name}: {error!r}")
    check(PLANTED in text_of(server, RECEIVER_ROUTES[0]), "saving a masked address keeps it")
    check(PLANTED not in str(call(server, "POST", f"{RECEIVER_ROUTES[0]}/{hook}/test", {})), "a failed delivery")


def test_a_value_planted_in_every_secret_field_appears_in_no_response_log_export_or_audit_record():
    with closed_port() as address, Server(env=ENV) as server:
        resources = examples(address)
        for receiver in call(server, "GET", API + "notification-methods/types")["types"]:
            options = {option["name"]: PLANTED for option in receiver["options"] if option["secret"]}
            # These are only validated, so nothing is ever sent to their services.
            target = {"EMAIL": "a@example.org", "TELEGRAM": "1"}.get(receiver["type"], f"http://{address}/{PLANTED}")
            one = dict(kind="receiver", name="dry", type=receiver["type"], address=target, options=options)
            check(PLANTED not in str(apply(server, [one], dry_run=True)), one)
        planted = {(one["kind"], field) for one in resources for field, value in one.items() if PLANTED in str(value)}
        check(planted == {(kind, f) for kind, fields in secret_fields(server).items() for f in fields}, planted)
        rotated = json.loads(json.dumps(resources).replace(PLANTED, PLANTED + "2"))
        seen = [apply(server, resources, dry_run=True), apply(server, resources), apply(server, rotated)]
        changed = {(c["kind"], f["field"].split(".")[0]) for c in seen[-1]["changes"] for f in c["fields"]}
        check(changed == planted - {("user", "initial_password")}, changed ^ planted)
        malformed = json.loads(json.dumps(resources).replace(PLANTED, PLANTED + " \\u0001"))
        seen.append(apply(server, malformed, want=400))
        check_who_reads_secrets(server)
        seen.append(apply(server, [], prune=True, confirm_prune=True))
        audit = text_of(server, API + "audit?limit=500")
        for one in resources:
            check(f'"{one["kind"]} {one["name"]}"' in audit, f"no audit record of {one}")
        for text in map(str, [*seen, audit, *server.output]):
            check(PLANTED not in text, text[max(0, text.find(PLANTED) - 300) :][:400])


def test_a_masked_secret_is_not_sent_to_another_server():
    with closed_port() as address, closed_port() as other, Server(env=ENV) as server:
        apply(server, examples(address))
        for path, edit in (
            ("receiver/hook", {"address": "http://" + other}),
            ("receiver/hook", {"type": "TELEGRAM", "options": {"token": "1:a"}}),
            ("uptime_monitor/basic", {"target": "http://" + other}),
            ("pxl_destination/vendor", {"url": "http://" + other}),
        ):
            shown = call(server, "GET", f"{API}resources/{path}")["resource"]
            error = call(server, "PUT", f"{API}resources/{path}?dry_run", {**shown, **edit}, 400)["error"]
            check("enter" in error, error)


def test_a_referenced_resource_is_not_deleted_or_renamed_on_its_own():
    with closed_port() as address, Server(env=ENV) as server:
        apply(server, examples(address))
        call(server, "DELETE", API + "resources/alarm/CPU%20%2F%20no")
        check("routing" in call(server, "DELETE", API + "resources/receiver/hook", want=409)["error"], "it is routed")
        monitor = call(server, "GET", API + "resources/uptime_monitor/basic")
        own_path = API + "monitors/" + monitor["metadata"]["id"]
        check("slo 'shop'" in call(server, "DELETE", own_path, want=409)["error"], "an SLO names it")
        call(server, "PUT", own_path, {**call(server, "GET", own_path), "name": "new"}, 409)
        renamed = {**monitor["resource"], "name": "new", "renamed_from": "basic"}
        apply(server, [renamed], 409)
        apply(server, [renamed, dict(kind="slo", name="shop", monitor="new", objective=99.5)])
        check(call(server, "GET", own_path)["name"] == "new", "it keeps its ID")


def test_an_export_applies_to_an_empty_server_after_a_routed_receiver_is_renamed():
    with Server(env=ENV) as first, Server(env=ENV) as second, closed_port() as address:
        receiver = dict(kind="receiver", name="old", type="webhook", address="http://" + address)
        apply(first, [receiver, dict(kind="routing", name="default", yaml="route: {receiver: old}")])
        (stored,) = call(first, "GET", RECEIVER_ROUTES[0])["methods"]
        call(first, "PATCH", f"{RECEIVER_ROUTES[1]}/{stored['id']}", {"name": "new"})
        renamed, routing = call(first, "GET", API + "resources/all")["resources"]
        apply(second, [{**renamed, "address": receiver["address"]}, routing])
        check(call(second, "GET", API + "resources/all")["resources"] == [renamed, routing], "the exports differ")
        call(second, "DELETE", API + "resources/receiver/new", want=409)


def test_tenants_have_their_own_dashboard_names():
    with Server(env=ENV) as server:
        callers = {tenant: sign_in(server, tenant, tenant, ["editor"]) for tenant in ("shop", "billing")}
        path = API + "dashboards/main"
        for tenant, headers in callers.items():
            check(server.request("GET", path, None, headers)[0] == 404, tenant)
            body = dict(format=1, title="First", panels=[])
            apply(server, [dict(kind="dashboard", name="main", dashboard=body)], 200, headers)
            edited = json.dumps({**body, "title": tenant})
            for want in (200, 409):
                check(server.request("PUT", path + "?version=1", edited, headers)[0] == want, tenant)
        server.kill()
        server.start()
        for tenant, headers in callers.items():
            versions = json.loads(text_of(server, path + "/versions", headers))["versions"]
            check({(one["id"], one["title"]) for one in versions} == {("main", "First"), ("main", tenant)}, versions)
            listed = json.loads(text_of(server, API + "resources/dashboard", headers))
            check([one["id"] for one in listed["metadata"]] == ["main"], listed)
            for version, want in ((1, 409), (2, 204), (2, 404)):
                check(server.request("DELETE", f"{path}?version={version}", None, headers)[0] == want, tenant)


def test_the_generic_routes_deny_what_each_kinds_own_route_denies():
    with closed_port() as address, Server(env=ENV) as server:
        resources = examples(address)
        apply(server, resources)
        for role in ("viewer", "monasca-user", "editor", "tenant-admin"):
            caller = sign_in(server, role, "default", [role])
            for one in resources:
                if one["kind"] in OWN_ROUTES:
                    own = server.request(*OWN_ROUTES[one["kind"]], "{", caller)[0]
                    generic = apply(server, [one], None, caller, dry_run=True)["code"]
                    check((own == 403) == (generic == 403), f"{role} {one['kind']}: {own} and {generic}")
            apply(server, [{**resources[1], "tenant": "shop"}], 403, caller)
            apply(server, [], 403, caller, prune=True, confirm_prune=True)
            check(server.request("GET", API + "resources/user", None, caller)[0] == 403, role)
        stranger = sign_in(server, "stranger", "shop", ["tenant-admin"])
        check(text_of(server, API + "resources/all?format=yaml", stranger) == "", "another tenant's resources")
        check(not apply(server, [], 200, stranger, prune=True, confirm_prune=True)["written"], "another tenant's set")
        for kind, want in (("dashboard", 200), ("loki_rules", 403)):
            apply(server, [one for one in resources if one["kind"] == kind], want, stranger)
        check(server.request("GET", API + "resources/scrape_job", None, stranger)[0] == 403, "scrape jobs")
        check(server.request("GET", API + "resources/pxl_script")[0] == 401, "PxL needs a credential on loopback")


def test_a_schedule_stops_when_its_owner_loses_access_and_resumes_under_a_new_owner():
    with Server(env=ENV) as server:
        key = new_key(server, "admin")
        owners = {"key": bearer(key), "user": sign_in(server, "ann", "default", ["editor"])}
        schedules = [
            dict(kind="pxl_schedule", name=name, script=SCRIPT, interval_ms=1000, delay_ms=0) for name in owners
        ]
        for one in schedules:
            apply(server, [one], headers=owners[one["name"]])

        def last_runs_have(field, text):
            runs = [one["status"]["runs"] for one in call(server, "GET", "/api/v1/pxl/schedules")["schedules"]]
            return all(own and text in own[0][field] for own in runs)

        wait("both run", lambda: last_runs_have("outcome", "ok"))
        call(server, "DELETE", API + "keys/" + key["id"], want=204)
        call(server, "PUT", API + "resources/user/ann", {"roles": {"default": ["viewer"]}})
        wait("both stop", lambda: last_runs_have("message", "no longer has access"))
        apply(server, schedules)
        wait("both resume", lambda: last_runs_have("outcome", "ok"))


def kill_during_applies(server, count, first, fraction):
    """Applies ever higher thresholds, and kills the server at `fraction` of one apply. Returns the last acknowledged one."""
    began = time.monotonic()
    apply(server, many_alarms(count, first))
    killer = threading.Timer((time.monotonic() - began) * fraction, server.kill)
    killer.start()
    acknowledged = first
    with contextlib.suppress(OSError, http.client.HTTPException):
        while apply(server, many_alarms(count, acknowledged + 1)):
            acknowledged += 1
    killer.join()
    return acknowledged


def check_all_or_none(server, count, acknowledged):
    wait("a leader responds", lambda: server.request("GET", API + "resources")[0] == 200)
    listed = call(server, "GET", API + "resources/alarm")
    check(not any(one["owner"]["edited"] for one in listed["metadata"]), "ownership was written separately")
    for alarms in (listed["resources"], call(server, "GET", "/monasca/v2.0/alarm-definitions")["elements"]):
        thresholds = [int(one["expression"].split()[-1]) for one in alarms]
        check(thresholds in ([acknowledged] * count, [acknowledged + 1] * count), (acknowledged, thresholds))


def test_a_kill_during_an_apply_leaves_all_or_none():
    with Server(env=ENV) as server:
        acknowledged = 0
        for fraction in (0.5, 0.8, 1.1):
            acknowledged = kill_during_applies(server, 60, acknowledged + 2, fraction)
            check_all_or_none(server.start(), 60, acknowledged)


def test_a_failover_during_an_apply_leaves_all_or_none():
    with Cluster(3) as cluster:
        acknowledged = kill_during_applies(cluster.leader(), 60, 1, 0.8)
        for node in cluster.alive():
            check_all_or_none(node, 60, acknowledged)
        follower = next(node for node in cluster.alive() if node is not cluster.leader())
        with closed_port() as address:
            check(apply(follower, examples(address))["written"], "the new leader has every kind")
