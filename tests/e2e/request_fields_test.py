"""A field that concerns access is honored or rejected. Other unknown fields are warnings."""
import json

from alarms_test import call
from fleet_rig import bearer
from harness import Server, check

API = "/api/v1/belfry/"


def test_a_key_has_the_requested_tenant_and_expiry_or_is_not_created():
    with Server() as server:
        server.request("POST", "/api/v1/import/prometheus", "revenue 7\n")
        wanted = {"name": "customer", "scope": "read"}
        key = call(server, "POST", API + "keys", {**wanted, "tenant": "shop", "note": "x"})
        check(key["tenant"] == "shop" and "note" in key["warnings"][0], key)
        found = json.loads(server.request("GET", "/api/v1/query?query=revenue", headers=bearer(key))[1])
        check(server.query("revenue") and not found["data"]["result"], found)
        for field in "Tenant", "tennant", "tenant_id", "project", "expires", "expiresAt", "ttl":
            call(server, "POST", API + "keys", {**wanted, field: "shop"}, 400)
        for tenant in 7, "", ["shop"], "a b":
            call(server, "POST", API + "keys", {**wanted, "tenant": tenant}, 400)
        call(server, "POST", API + "keys?tenant=shop", wanted, 400)
        other = {**server.admin(), "X-Scope-OrgID": "bank"}
        check(server.request("POST", API + "keys", json.dumps({**wanted, "tenant": "shop"}), other)[0] == 400, "both")
        check(len(call(server, "GET", API + "keys")["keys"]) == 1, "one key")


def test_a_request_to_restrict_a_user_is_never_ignored():
    with Server() as server:
        wanted = {"name": "ann", "project": "shop", "roles": ["admin"], "password": "long-enough"}
        user = call(server, "POST", API + "users", wanted)
        for body in {"enabled": "false"}, {"disabled": True}, {"roles": ["reader"]}, {"project": 7}, {"pasword": "x"}:
            call(server, "PUT", API + "users/ann", body, 400)
        check("warnings" not in call(server, "PUT", API + "users/ann", user), "a user can be saved as read")


def test_a_definition_for_another_tenant_is_not_created_in_the_default_one():
    with Server() as server:
        wanted = {"name": "a", "language": "promql", "expression": "up == 0", "tenant": "shop", "for": "5m"}
        for collection in "alarm-definitions", "silences", "dashboards":
            check("X-Scope-OrgID" in call(server, "POST", API + collection, wanted, 400)["error"], collection)
        shop = {**server.admin(), "X-Scope-OrgID": "shop"}
        status, _, headers = server.request("POST", API + "alarm-definitions", json.dumps(wanted), shop)
        check(status == 201 and "for" in headers["warning"], headers)


def test_the_fields_of_an_indicator_cause_no_warning():
    with Server() as server:
        wanted = {"name": "a", "indicator": "host_memory", "entity": {"name": "db-1"}, "threshold": 0.8}
        created = call(server, "POST", API + "alarm-definitions", wanted, 201)
        saved = call(server, "PUT", API + "alarm-definitions/" + created["id"], created)
        check("warnings" not in created and "warnings" not in saved, saved)
