"""OpenTelemetry's SDKs and zero-code agents of today, Datadog's tracer and X-Ray's SDK, each from its own registry: programs
that know nothing of Belfry, and two that know nothing of tracing. `make clients` installs them.

    SDKS=build/sdks python3 tests/e2e/sdk_clients.py [part of a name]
"""
import json
import os
import subprocess
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from events_test import expect, read, titles  # noqa: E402
from harness import Failure, Server, check, until  # noqa: E402
from shards_rig import count_lines  # noqa: E402

SDKS = os.path.abspath(os.environ.get("SDKS", "build/sdks"))
PROGRAMS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "clients", "otel-sdks")


def traces_of(server, service):
    path = f"/api/traces?service={service}&limit=20"
    return until(f"a trace of {service}", lambda: json.loads(server.request("GET", path)[1]).get("data"), 15)


def spans_by_kind(trace):
    return {
        next((tag["value"] for tag in span["tags"] if tag["key"] == "span.kind"), "internal"): span
        for span in trace["spans"]
    }


def run(server, service, protocol, command, **more):
    environment = {
        **os.environ,
        "OTEL_SERVICE_NAME": service,
        "OTEL_EXPORTER_OTLP_ENDPOINT": f"http://127.0.0.1:{server.port}",
        "OTEL_EXPORTER_OTLP_PROTOCOL": protocol,
        "OTEL_EXPORTER_OTLP_INSECURE": "true",
        "OTEL_LOGS_EXPORTER": "none",
        **more,
    }
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=120)
    check(done.returncode == 0, done.stderr[-2000:])
    for word in ("Failed to export", "Transient error", "rejected"):
        check(word not in done.stderr, done.stderr[-2000:])


def check_pair(server, service):
    """A request and its answer, as two spans of one trace."""
    spans = spans_by_kind(traces_of(server, service)[-1])
    check(set(spans) >= {"client", "server"}, spans)
    check(spans["server"]["references"][0]["spanID"] == spans["client"]["spanID"], spans)


def test_go_by_grpc_and_http(server):
    for protocol in ("grpc", "http/protobuf"):
        service = "go-" + protocol[:4]
        run(server, service, protocol, [os.path.join(SDKS, "go", "shop")])
        spans = spans_by_kind(traces_of(server, service)[0])
        check(spans["server"]["operationName"] == "GET /cart", spans)
        check(spans["client"]["references"][0]["spanID"] == spans["server"]["spanID"], spans)
        tags = {tag["key"]: tag["value"] for tag in spans["client"]["tags"]}
        check(tags["rows"] == 7 and tags["error"] is True, tags)


def test_python_without_a_line_of_code(server):
    for protocol in ("grpc", "http/protobuf"):
        service = "python-" + protocol[:4]
        python = os.path.join(SDKS, "python", "bin")
        run(
            server,
            service,
            protocol,
            [os.path.join(python, "opentelemetry-instrument"), "python3", os.path.join(PROGRAMS, "shop.py")],
            PATH=python + ":" + os.environ["PATH"],
        )
        check_pair(server, service)
        rows = json.loads(server.request("GET", "/api/v1/belfry/traces/exceptions?service=" + service)[1])["exceptions"]
        check(rows and rows[0]["type"] == "LookupError" and "no such user" in rows[0]["message"], rows)
        series = server.query(f'{{__name__=~"http_server_.*_count",service_name="{service}"}}') or server.query(
            f'{{__name__=~"http_server_.*_count",job="{service}"}}'
        )
        check(series, "its metrics are there, too")


def test_python_exceptions_count_once_across_a_deployment(server):
    python = os.path.join(SDKS, "python", "bin")
    program = [
        os.path.join(python, "opentelemetry-instrument"),
        os.path.join(python, "python3"),
        os.path.join(PROGRAMS, "refused.py"),
    ]
    logs = {"OTEL_LOGS_EXPORTER": "otlp", "OTEL_PYTHON_LOGGING_AUTO_INSTRUMENTATION_ENABLED": "true"}
    for version in ("1.4", "1.5"):
        run(server, "refused", "http/protobuf", program, OTEL_RESOURCE_ATTRIBUTES=f"service.version={version}", **logs)
    check(count_lines(server, '{service_name="refused"} | exception_type="ConnectionError"') == 26, "the log records")
    groups = lambda: [
        (g["location"], g["count"], g["versions"]) for g in read(server, "errors", name="refused")["groups"]
    ]
    expect(groups, [("pay (refused)", 26, ["1.4", "1.5"])])
    expect(lambda: titles(server, name="refused"), ["New exception: ConnectionError", "Version 1.5 was deployed"])
    check(
        [row["count"] for row in read(server, "traces/exceptions", service="refused")["exceptions"]] == [26],
        "the older route",
    )


def test_datadog_without_a_line_of_code(server):
    python = os.path.join(SDKS, "python", "bin")
    for version in ("v0.4", "v0.5"):
        service = "datadog-" + version[1:]
        program = [os.path.join(python, "ddtrace-run"), "python3", os.path.join(PROGRAMS, "shop.py")]
        address = {"DD_TRACE_AGENT_URL": f"http://127.0.0.1:{server.port}", "DD_TRACE_API_VERSION": version}
        run(server, service, "http/protobuf", program, PATH=python + ":" + os.environ["PATH"], **address)
        check_pair(server, service)
        rows = json.loads(server.request("GET", "/api/v1/belfry/traces/exceptions?service=" + service)[1])["exceptions"]
        check(rows and rows[0]["type"].endswith("LookupError") and "no such user" in rows[0]["message"], rows)


def test_xray_sends_a_request_in_parts(server):
    ((_, port),) = server.doors("xray")
    address = f"udp:127.0.0.1:{port} tcp:127.0.0.1:{server.port}"
    program = [os.path.join(SDKS, "python", "bin", "python3"), os.path.join(PROGRAMS, "xray_shop.py"), "xray-python"]
    run(server, "xray-python", "http/protobuf", program, AWS_XRAY_DAEMON_ADDRESS=address)
    spans = {span["operationName"]: span for span in max(traces_of(server, "xray-python"), key=str)["spans"]}
    check(len(spans) == 42 and spans["row 39"]["references"][0]["spanID"] == spans["xray-python"]["spanID"], spans)


def test_java_without_a_line_of_code(server):
    agent = os.path.join(SDKS, "java", "opentelemetry-javaagent.jar")
    for protocol in ("grpc", "http/protobuf"):
        service = "java-" + protocol[:4]
        run(server, service, protocol, ["java", "-javaagent:" + agent, "-cp", os.path.join(SDKS, "java"), "Shop"])
        check_pair(server, service)


def main():
    wanted = sys.argv[1] if len(sys.argv) > 1 else ""
    passed = failed = 0
    with Server(env={"BELFRY_XRAY__LISTEN": "127.0.0.1:0"}) as server:
        for name, test in list(globals().items()):
            if not name.startswith("test_") or wanted not in name:
                continue
            began = time.monotonic()
            try:
                test(server)
                passed += 1
                print(f"ok     {name} ({time.monotonic() - began:.1f} s)", flush=True)
            except (Failure, subprocess.TimeoutExpired) as e:
                failed += 1
                print(f"FAILED {name}\n  {e}", flush=True)
    print(f"{passed} passed, {failed} failed")
    return failed != 0


if __name__ == "__main__":
    sys.exit(main())
