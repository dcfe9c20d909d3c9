"""What an ingestion endpoint acknowledges is stored, and what it rejects is explained."""
import http.client
import json
import socket
import time
import urllib.parse

from capture_rig import in_namespace
from edge_agent_test import listening_ports
from harness import Server, check, until
from relay_test import QUIET, Agent

STATSD = QUIET | {"BELFRY_STATSD__LISTEN": "127.0.0.1:0"}


def get(server, path, **parameters):
    status, body, _ = server.request("GET", f"{path}?{urllib.parse.urlencode(parameters)}", None, server.admin())
    check(status == 200, body)
    return json.loads(body)


def log_lines(server, query):
    result = get(server, "/loki/api/v1/query_range", query=query, end=time.time_ns() + 10**9)["data"]["result"]
    return sorted(value[1] for stream in result for value in stream["values"])


def events(server, **parameters):
    return get(server, "/api/v1/belfry/events", **parameters)


def test_equal_lines_of_two_senders_are_not_a_retry():
    with Server(env=QUIET) as server:
        keys = []
        for name in ("one", "two"):
            body = json.dumps({"name": name, "scope": "ingest"})
            keys.append(json.loads(server.request("POST", "/api/v1/belfry/keys", body, server.admin())[1])["key"])
        now_ns = time.time_ns() | 1
        record = lambda app: json.dumps({"time": str(now_ns), "message": "paid", "service_name": app})
        log = {"timeUnixNano": str(now_ns), "body": {"stringValue": "paid"}}
        resource = {"attributes": [{"key": "service.name", "value": {"stringValue": "otlp"}}]}
        loki = {"streams": [{"stream": {"app": "loki"}, "values": [[str(now_ns), "paid"]]}]}
        otlp = {"resourceLogs": [{"resource": resource, "scopeLogs": [{"logRecords": [log]}]}]}
        for service, path, body in (
            ("import", "/api/v1/import/logs", record("import") + "\n"),
            ("bulk", "/_bulk", '{"create":{}}\n' + record("bulk") + "\n"),
            ("doc", "/elasticsearch/shop/_doc", record("doc")),
            ("loki", "/loki/api/v1/push", json.dumps(loki)),
            ("otlp", "/v1/logs", json.dumps(otlp)),
            ("influx", "/write", f'shop,service=influx message="paid" {now_ns}'),
        ):
            for key in keys + keys:
                headers = {"Authorization": "Bearer " + key, "Content-Type": "application/json"}
                status, response, _ = server.request("POST", path, body, headers)
                check(status < 300, f"{path}: {status} {response}")
            query = f'sum(count_over_time({{service_name="{service}"}}[1h]))'
            result = get(server, "/loki/api/v1/query", query=query)["data"]["result"]
            check([one["value"][1] for one in result] == ["2"], f"{path}: {result}")


def test_statsd_events_and_influx_strings_are_stored_directly_and_through_an_agent():
    with Server(env=STATSD) as server, Agent(server.port, env=STATSD) as agent:
        for name, node in (("direct", server), ("relayed", agent)):
            check(node.request("POST", "/write", f'door,service={name} state="open",angle=90')[0] == 204, name)
            with socket.create_connection(("127.0.0.1", node.doors("statsd")[0][1])) as connection:
                connection.sendall(f"_e{{7,4}}:Flushed|a\\nb|t:warning|#service:{name},env:test\n".encode())
            until("the event", lambda: events(server, service=name)["events"], 60)
            (event,) = events(server, service=name)["events"]
            check((event["title"], event["description"], event["kind"]) == ("Flushed", "a\nb", "warning"), event)
            selector = f'{{measurement="door",service_name="{name}"}}'
            until("the string field", lambda: log_lines(server, selector) == ['state="open"'], 60)
        check(server.request("POST", "/api/v1/belfry/events", '{"title":"Posted","time":"now-1h"}')[0] == 201, "post")
        listed = events(server)
        check([one["title"] for one in listed["events"]] == ["Flushed", "Flushed", "Posted"], listed)
        check(not listed["truncated"], listed)
        newest = events(server, limit=2)
        check(newest["truncated"] and newest["events"] == listed["events"][:2], newest)


def test_a_timestamp_in_the_wrong_unit_is_named():
    with Server(env=QUIET) as server:
        now = int(time.time())
        line = json.dumps({"metric": {"__name__": "m"}, "values": [1], "timestamps": [now]})
        for path, body, sent, expected in (
            ("/api/v1/import", line, "seconds", "milliseconds"),
            ("/api/v1/import?dry=1", line, "seconds", "milliseconds"),
            ("/api/v1/import/prometheus", f"m 1 {now}000000\n", "microseconds", "milliseconds"),
            ("/api/v1/import/prometheus", f"m 1 {now}000\n# EOF\n", "milliseconds", "seconds"),
            ("/api/v1/import/csv?format=1:time:unix_ms,2:metric:m", f"{now},1\n", "seconds", "milliseconds"),
            ("/write", f"m v=1 {now}", "seconds", "nanoseconds"),
            ("/write?precision=s", f"m v=1 {now}000", "milliseconds", "seconds"),
        ):
            response = server.request("POST", path, body)[1].decode()
            check(f"appear to be in {sent}, but {expected} are expected" in response, f"{path}: {response}")
            check(sent != "seconds" or "at 1970-01-" in response, f"{path}: {response}")
        response = server.request("POST", "/write?precision=s", "m v=1 1200000000")[1].decode()
        check("sample at 2008-01-10T21:20:00.000Z is older" in response and "appear" not in response, response)


@in_namespace
def test_port_5000_is_free_unless_it_is_an_alias():
    def with_default_aliases(*flags):
        server = Server(*flags, env=QUIET)
        server.env.pop("BELFRY_SERVER__DEFAULT_ALIASES")
        return server

    with with_default_aliases():
        check(8070 in listening_ports() and 5000 not in listening_ports(), listening_ports())
    with with_default_aliases("--set", "server.aliases=127.0.0.1:5000/identity"):
        keystone = http.client.HTTPConnection("127.0.0.1", 5000)
        keystone.request("GET", "/v3")
        check(json.load(keystone.getresponse())["version"]["id"].startswith("v3"), "the Keystone API")
