"""The command line on its own machine, keys, login links, and the demo from its start to its removal."""
import contextlib
import json
import os
import subprocess
import time

from cluster_test import wait
from entities_test import listed
from harness import BINARY, Failure, Server, check, until
from releases_test import API, call


def run(server, *arguments, code=0):
    r = subprocess.run([BINARY, *arguments, "--data", server.data], capture_output=True, text=True, timeout=60)
    check(r.returncode == code, f"{arguments}: exit code {r.returncode}: {r.stdout} {r.stderr}")
    return r.stdout.strip()


def test_a_login_link_makes_a_session_that_may_change_things():
    with Server() as s:
        link = run(s, "open")
        token = link.split("#t=")[1]
        check(token not in "".join(s.output), "the link is a fresh one")
        body = json.dumps({"token": token})
        status, answer, headers = s.request("POST", "/api/v1/belfry/login", body)
        check(status == 200, answer)
        check("HttpOnly" in headers["set-cookie"] and "SameSite=Strict" in headers["set-cookie"], headers["set-cookie"])
        cookie = {"Cookie": headers["set-cookie"].split(";")[0]}
        csrf = json.loads(answer)["csrf"]
        check(s.request("POST", "/api/v1/belfry/login", body)[0] == 401, "a link works once")
        key = json.dumps({"name": "x", "scope": "read"})
        check(
            s.request("POST", "/api/v1/belfry/keys", key, cookie)[0] == 403, "no change without the session's own token"
        )
        check(
            s.request("POST", "/api/v1/belfry/keys", key, {**cookie, "X-Belfry-Csrf": csrf})[0] == 200,
            "a change with it",
        )
        check(s.request("POST", "/api/v1/belfry/logout", "", {**cookie})[0] == 204, "logout")
        check(s.request("GET", "/api/v1/belfry/keys", None, cookie)[0] == 401, "the session has ended")


def test_keys_open_what_their_scope_says_and_survive_kill_9():
    with Server("--set", "auth.loopback_reads=false") as s:
        key = run(s, "keys", "create", "reader", "--scope", "read")
        bearer = {"Authorization": "Bearer " + key}
        s.kill()
        s.start()
        check(s.request("GET", "/api/v1/query?query=1")[0] == 401, "reading needs a key here")
        check(s.request("GET", "/api/v1/query?query=1", None, bearer)[0] == 200, "the key reads")
        check(s.request("POST", "/api/v1/belfry/demo", "", bearer)[0] == 403, "and changes nothing")
        check(
            s.request("GET", "/api/v1/query?query=1", None, {"Authorization": "Bearer " + key[:-1]})[0] == 401,
            "a wrong key",
        )
        key_id = key.split("_")[2]
        check(
            key_id in run(s, "keys", "list") and key.split("_")[3] not in run(s, "keys", "list"),
            "the list shows no secret",
        )
        run(s, "keys", "revoke", key_id)
        check(s.request("GET", "/api/v1/query?query=1", None, bearer)[0] == 401, "a revoked key")


def test_one_command_encrypts_every_port_and_the_command_line_speaks_it():
    with Server("--tls-certificate", "self-signed", "--set", "server.default_aliases=127.0.0.1:0") as s:
        certificate = os.path.join(s.data, "tls", "certificate.pem")
        key = run(s, "keys", "create", "reader", "--scope", "read")  # by the same port, without TLS
        check(any("sha256=" in line for line in s.output), "\n".join(s.output))
        addresses = s.http_addresses()
        check(len(addresses) == 2, f"the main port and an alias: {addresses}")
        for address in addresses:
            ask = lambda *more: subprocess.run(
                [BINARY, "query", "1+1", "--url", "https://" + address, "--key", key, "--data", "/nowhere", *more],
                capture_output=True,
                text=True,
                timeout=60,
            )
            r = ask("--ca-file", certificate)
            check(r.returncode == 0 and r.stdout == "2\n", f"{r.returncode} {r.stdout} {r.stderr}")
            r = ask()
            check(r.returncode == 1 and "certificate" in r.stderr, f"a stranger's certificate: {r.stderr}")


def test_addresses_of_notification_methods_are_not_for_everybody_on_the_machine():
    with Server() as s:
        key = lambda scope: {"Authorization": "Bearer " + run(s, "keys", "create", scope, "--scope", scope)}
        admin, path = key("admin"), "/api/v1/belfry/notification-methods"
        made = s.request(
            "POST", path, json.dumps({"name": "chat", "type": "SLACK", "address": "http://127.0.0.1:9/secret"}), admin
        )
        check(made[0] == 201, made)
        for who, headers, seen in (("nobody", {}, False), ("a reader", key("read"), False), ("an admin", admin, True)):
            for at in (path, path + "/" + json.loads(made[1])["id"]):
                status, answer, _ = s.request("GET", at, None, headers)
                check(
                    status == 200 and (b"secret" in answer) == seen and b"chat" in answer,
                    f"{who} at {at}: {status} {answer}",
                )


def test_what_is_open_to_others_does_not_start_by_accident():
    with Server() as s:
        s.stop()
        serve = lambda *a: subprocess.run(
            [BINARY, "serve", "--data", s.data, "--listen", "0.0.0.0:0", *a], capture_output=True, text=True, timeout=20
        )
        for flags, word in (
            ((), "key"),
            (("--auth", "off"), "auth is off"),
            (("--auth", "off", "--i-know-this-is-open"), "auth is off"),
        ):
            r = serve(*flags)
            check(r.returncode == 2 and word in r.stderr, f"{flags}: {r.returncode} {r.stderr}")


def test_the_demo_fills_an_hour_survives_kill_9_and_goes_without_trace():
    count = lambda s, q: float((s.query(q) or [{"value": [0, "0"]}])[0]["value"][1])
    with Server() as s:
        run(s, "demo")
        deadline = time.monotonic() + 90
        while (
            time.monotonic() < deadline
            and count(s, 'count_over_time(node_load1{instance="demo-shop-1:9100"}[61m])') < 360
        ):
            time.sleep(0.1)
        check(count(s, 'count({demo="true"})') > 2000, "about two thousand series")
        check("demo-checkout" in json.loads(s.request("GET", "/api/v2/services")[1]), "traces of the shop")
        check(count(s, 'count_over_time(node_load1{instance="demo-shop-1:9100"}[61m])') >= 360, "an hour of them")
        wait("demo entities", lambda: "shop/demo-checkout (belfry-demo)" in listed(s))
        check(all("demo-" in name and name.endswith("(belfry-demo)") for name in listed(s)), listed(s))
        wait("a consumer group of the demo topic", lambda: "belfry.demo.orders" in run(s, "queue", "lag"))
        check('"total_cents"' in run(s, "queue", "consume", "belfry.demo.orders"), "orders in the topic")
        s.kill()
        s.start()
        check(json.loads(s.request("GET", "/api/v1/belfry/demo")[1])["running"], "it goes on after kill -9")
        run(s, "demo", "--remove")
        wait("the entities are gone", lambda: not listed(s, "", environment="belfry-demo"))
        wait("the topic is deleted", lambda: "belfry.demo" not in run(s, "queue", "topics"))
        check("belfry.demo" not in run(s, "queue", "groups"), "and its consumer group")
        for _ in range(2):
            check(not s.query('{demo="true"}') and not s.query('count_over_time({demo="true"}[2h])'), "nothing is left")
            check(json.loads(s.request("GET", "/api/v2/services")[1]) == [], "no trace, either")
            check(not json.loads(s.request("GET", "/api/v1/belfry/demo")[1])["running"], "and it does not run")
            s.kill()
            s.start()
        run(s, "demo")
        check(s.query('up{demo="true"}'), "and it can be started again")


def test_a_restart_right_after_the_removal_leaves_no_errors_or_events_of_the_demo():
    with Server() as s:

        def remains():
            return [path for path in ("errors", "events") if "belfry-demo" in json.dumps(call(s, "GET", API + path))]

        run(s, "demo")
        until("the demo has errors and events", lambda: len(remains()) == 2, 120, pause_s=0.5)
        run(s, "demo", "--remove")
        s.stop()
        s.start()
        with contextlib.suppress(Failure):  # on a slow machine, the removal can precede the stop
            until("the stored ones are loaded", remains, 5)
        until("they are gone", lambda: not remains(), 60, pause_s=0.5)


def test_the_demo_leaves_real_data_with_its_label_or_names():
    now_ns = str(time.time_ns())
    labels = {"demo": "true", "instance": "demo-db-1"}
    span = {"traceId": "1" * 32, "spanId": "1" * 16, "name": "real"}
    span |= {"startTimeUnixNano": now_ns, "endTimeUnixNano": now_ns}
    resource = {"attributes": [{"key": "demo", "value": {"stringValue": "true"}}]}
    with Server() as s:

        def alarm_ids():
            return [one["id"] for one in call(s, "GET", API + "alarms")["alarms"] if one["name"] == "real"]

        check(s.write([({"__name__": "real", **labels}, [(int(now_ns[:-6]), 1.0)])])[0] == 204, "the sample")
        call(s, "POST", "/loki/api/v1/push", {"streams": [{"stream": labels, "values": [[now_ns, "real"]]}]}, 204)
        call(s, "POST", "/v1/traces", {"resourceSpans": [{"resource": resource, "scopeSpans": [{"spans": [span]}]}]})
        definition = {"name": "real", "language": "promql", "expression": "sum by (demo) (real)", "interval_ms": 1000}
        call(s, "POST", API + "alarm-definitions", definition, 201)
        alarms = wait("the alarm", alarm_ids)
        run(s, "demo")
        run(s, "demo", "--remove")
        check([one["metric"]["__name__"] for one in s.query('{demo="true"}')] == ["real"], s.query('{demo="true"}'))
        streams = call(s, "GET", '/loki/api/v1/query_range?query={demo="true"}')["data"]["result"]
        check([value[1] for stream in streams for value in stream["values"]] == ["real"], streams)
        call(s, "GET", "/jaeger/api/traces/" + span["traceId"])
        check(alarm_ids() == alarms, "the alarm was deleted")
