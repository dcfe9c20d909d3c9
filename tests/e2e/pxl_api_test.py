"""The PxL API and `belfry px`. Except for one test, capture is off, so the captured tables are empty."""
import json
import os
import pty
import select
import signal
import subprocess
import sys
import tempfile
import termios
import time

from capture_rig import CaptureServer, in_namespace, output_of, program
from cluster_test import Cluster, wait
from harness import BINARY, Server, check, freeze

JSON = {"Content-Type": "application/json"}
STREAM = "import px\npx.display(px.DataFrame('http_events').stream(), 'live')\n"
LOGS = "import px\ndef lines(n: int):\n    return px.DataFrame('logs')[['service', 'message']].head(n)\n"
LOGS_VIS = {
    "variables": [{"name": "count", "defaultValue": "1", "description": "Number of lines"}],
    "widgets": [{"name": "Lines", "func": {"name": "lines", "args": [{"name": "n", "variable": "count"}]}}],
}
EXPORT = """import px
df = px.DataFrame('metrics').head(0)
px.export(df, px.otel.Data(resource={'service.name': df.name}, data=[px.otel.metric.Gauge(name='m', value=df.value)]))
"""


def belfry(server, *words, text=None, code=0):
    before, after = (words[: words.index("--")], words[words.index("--") :]) if "--" in words else (words, ())
    done = subprocess.run(
        [BINARY, *before, "--data", server.data, *after], input=text, capture_output=True, text=True, timeout=60
    )
    check(done.returncode == code, f"{words}: exit code {done.returncode}: {done.stdout} {done.stderr}")
    return done


def new_key(server, *options):
    return {"Authorization": "Bearer " + belfry(server, "keys", "create", "k", *options).stdout.strip()}


def post(server, headers, **body):
    status, response, _ = server.request("POST", "/api/v1/pxl", json.dumps(body), {**JSON, **headers})
    return status, json.loads(response)


def rows(server, code, headers=None):
    status, response = post(server, headers or server.admin(), script=f"import px\n{code}\npx.display(df)")
    check(status == 200, response)
    return response["tables"][0]["rows"]


def push_logs(server, lines, headers=None):
    now_ns = time.time_ns()
    values = [[str(now_ns + i), *([line] if isinstance(line, str) else line)] for i, line in enumerate(lines)]
    body = json.dumps({"streams": [{"stream": {"service_name": "cart"}, "values": values}]})
    check(server.request("POST", "/loki/api/v1/push", body, {**JSON, **(headers or {})})[0] == 204, "push")


def open_stream(server, headers):
    connection = server.connection()
    connection.request(
        "POST", "/api/v1/pxl", json.dumps({"script": STREAM}), {"Accept": "application/x-ndjson", **headers}
    )
    response = connection.getresponse()
    check(response.status == 200 and json.loads(response.readline())["streaming"], response.status)
    return connection, response


def last_line(response):
    return json.loads(response.read().splitlines()[-1])


def test_pxl_needs_a_credential_on_loopback_and_with_authentication_off():
    script = "import px\npx.display(px.GetSchemas())"
    for flags in ((), ("--auth", "off")):
        with Server(*flags) as s:
            check(post(s, {}, script=script)[0] == 401, f"{flags}: no key")
            for path in ("scripts", "schema", "script?name=http_data"):
                check(s.request("GET", "/api/v1/pxl/" + path)[0] == 401, f"{flags}: {path}")
            check(post(s, s.admin(), script=script)[0] == 200, f"{flags}: the owner's key")
            # With authentication off, any local user can create a key.
            check(
                post(s, new_key(s, "--scope", "read"), script=script)[0] == (401 if flags else 200),
                f"{flags}: read key",
            )
            check(
                post(s, new_key(s, "--scope", "ingest"), script=script)[0] == (401 if flags else 403),
                f"{flags}: ingest",
            )


def test_pxl_explains_a_future_start_time_and_a_timeout():
    with Server() as s:
        response = post(s, s.admin(), script="import px\npx.display(px.DataFrame('logs', start_time='5m'))")[1]
        check("start_time is in the future" in str(response), response)
    with Server("--set", "query.wall_max=1s") as s:
        push_logs(s, ["line"] * 20_000)
        join = ".merge(df, how='inner', left_on='service', right_on='service', suffixes=['', '_x'])[['service']]"
        script = (
            f"import px\ndf = px.DataFrame('logs')[['service']]\npx.display(df{join * 2}.agg(n=('service', px.count)))"
        )
        response = post(s, s.admin(), script=script)[1]
        check("(query.wall_max)" in str(response), response)


def test_px_prints_a_remedy_in_full():
    text = "x" * 150
    script = f"import px\ndf = px.GetSchemas().head(1)\ndf.other = '{text}'\ndf.remedy = '{text}'\npx.display(df)"
    with Server() as s:
        table = belfry(s, "px", "run", "-f", "-", text=script).stdout
        check(f"x...  {text}\n" in table, table)


def test_pxl_permissions_of_keys_and_users_survive_a_restart():
    def may_export(headers):
        status, response = post(s, headers, script=EXPORT)
        return status == 200 or "permission" not in response["error"]

    with Server() as s:
        plain, exporter = new_key(s, "--scope", "read"), new_key(s, "--scope", "read", "--permission", "pxl-export")
        belfry(s, "keys", "create", "k", "--scope", "ingest", "--permission", "pxl-export", code=2)
        belfry(s, "keys", "create", "k", "--scope", "read", "--permission", "admin", code=2)
        roles = ("--role", "monasca-read-only-user", "--role", "pxl-export")
        belfry(s, "user", "add", "ann", *roles, "--password-stdin", text="open sesame\n")
        s.stop()
        s.start()
        check("read,pxl-export" in belfry(s, "keys", "list").stdout, "listed")
        login = s.request("POST", "/api/v1/belfry/login", json.dumps({"user": "ann", "password": "open sesame"}))
        cookie = {"Cookie": login[2]["set-cookie"].split(";")[0]}
        check([may_export(one) for one in (plain, exporter, cookie, s.admin())] == [False, True, True, True], "export")
        check(
            s.request("PUT", "/api/v1/pxl/script?name=x", '{"script":""}', exporter)[0] == 403, "a reader saves nothing"
        )


def test_pxl_reads_the_stored_telemetry_of_its_tenant():
    trace_id, now_ms = "ab" * 16, int(time.time() * 1000)
    span = {"traceId": trace_id, "id": "cd" * 8, "name": "pay", "timestamp": now_ms * 1000, "duration": 2500}
    with Server() as s:
        s.write([({"__name__": "depth", "job": "cart"}, [(now_ms - 1000, 1.5), (now_ms, float("nan"))])])
        span.update(localEndpoint={"serviceName": "cart"}, tags={"card": "visa"})
        check(s.request("POST", "/api/v2/spans", json.dumps([span]), JSON)[0] == 202, "span")
        push_logs(s, [["level=error declined", {"trace_id": trace_id}], "started"])
        push_logs(s, ["of the shop"], {"X-Scope-OrgID": "shop"})
        alert = [{"labels": {"alertname": "Full", "disk": "a"}}]
        check(s.request("POST", "/api/v2/alerts", json.dumps(alert), {**JSON, **s.admin()})[0] == 200, "alert")
        for restarted in (False, True):
            found = rows(
                s, "df = px.DataFrame('metrics', start_time='-5m')\ndf = df[df.job == 'cart'][['name', 'value']]"
            )
            check(found == [["depth", 1.5], ["depth", None]], found)
            check(rows(s, "df = px.DataFrame('metrics').agg(n=('name', px.count))")[0][0] >= 2, "without hints")
            found = rows(
                s,
                "logs = px.DataFrame('logs')\nlogs = logs[logs.level == 'error']\n"
                "df = px.DataFrame('spans')\ndf = df[df.service == 'cart' and df.name == 'pay']\n"
                "df = df.merge(logs, how='inner', left_on='trace_id', right_on='trace_id', suffixes=['', '_log'])\n"
                "df.card = px.pluck(df.attributes, 'card')\ndf = df[['latency', 'card', 'message']]",
            )
            check(found == [[2_500_000, "visa", "level=error declined"]], found)
            for table in ("logs", "spans"):
                found = rows(s, f"df = px.DataFrame('{table}')\ndf = df[df.trace_id == '{trace_id}'][['service']]")
                check(found == [["cart"]], f"{table}: {found}")
            check(rows(s, "df = px.DataFrame('spans')[['service', 'kind']]")[0][0] == "cart", "without attributes")
            found = rows(s, "df = px.DataFrame('alarms')[['name', 'state']]")
            check(found == [["Full", "ALARM"]], found)
            shop = {**s.admin(), "X-Scope-OrgID": "shop"}
            check(rows(s, "df = px.DataFrame('logs')[['message']]", shop) == [["of the shop"]], "the tenant's logs")
            for table in ("metrics", "spans", "alarms", "http_events"):
                check(rows(s, f"df = px.DataFrame('{table}')", shop) == [], table)
            if not restarted:
                s.stop()
                s.start()


def test_pxl_runs_every_built_in_script_by_name():
    with Server() as s:
        get = lambda path: json.loads(s.request("GET", "/api/v1/pxl/" + path, headers=s.admin())[1])  # noqa: E731
        scripts = get("scripts")["scripts"]
        check(len(scripts) >= 20, scripts)
        for name in [script["name"] for script in scripts]:
            vis = get("script?name=px/" + name)["vis"]
            required = {one["name"]: "a/b" for one in vis.get("variables", []) if "defaultValue" not in one}
            status, response = post(s, s.admin(), name=name, args=required)
            check(status == 200, f"{name}: {response}")
            wanted = {widget.get("globalFuncOutputName", widget["name"]) for widget in vis["widgets"]}
            check(wanted <= {table["name"] for table in response["tables"]}, f"{name}: {wanted}")
        schema = get("schema")
        check(
            {"http_events", "metrics", "logs", "spans", "alarms"} <= {one["name"] for one in schema["tables"]}, "tables"
        )
        kinds = {(one["name"], one["kind"]) for one in schema["functions"]}
        check({("contains", "scalar"), ("mean", "aggregate"), ("GetSchemas", "table")} <= kinds, "functions")


def test_pxl_streams_hold_no_worker_and_end_with_their_client_credential_or_server():
    with Server("--set", "http.workers=2") as s:
        streams = [open_stream(s, s.admin()) for _ in range(10)]
        check(s.query("1 + 1")[1] == "2" and s.counter("belfry_pxl_streams") == 10, "a query beside ten streams")
        for connection, response in streams:
            response.close()
            connection.close()
        wait("the streams are released", lambda: s.counter("belfry_pxl_streams") == 0, 10)

        key = new_key(s, "--scope", "read", "--permission", "pxl-payloads")
        by_key = open_stream(s, key)
        belfry(s, "keys", "revoke", key["Authorization"].split("_")[2])
        check("revoked" in last_line(by_key[1])["error"], "a revoked key")

        # After the logout, the client could still read other telemetry from loopback.
        belfry(s, "user", "add", "ann", "--role", "monasca-user", "--password-stdin", text="open sesame\n")
        login = s.request("POST", "/api/v1/belfry/login", json.dumps({"user": "ann", "password": "open sesame"}))
        by_session = open_stream(s, {"Cookie": login[2]["set-cookie"].split(";")[0]})
        belfry(s, "user", "remove", "ann")
        check(last_line(by_session[1])["type"] == "error", "a removed user")

        remaining = open_stream(s, s.admin())
        check(s.stop() == 0 and "shutting down" in last_line(remaining[1])["error"], "a shutdown")


def test_pxl_runs_on_a_follower_and_saved_scripts_reach_every_node():
    with Cluster(3) as cluster:
        follower, other = [node for node in cluster.nodes if node is not cluster.leader()]
        push_logs(follower, ["one"])
        body = json.dumps({"script": LOGS, "vis": LOGS_VIS})
        check(follower.request("PUT", "/api/v1/pxl/script?name=mine", body, follower.admin())[0] == 200, "saved")
        status, response = post(other, other.admin(), name="mine")
        check(status == 200 and response["tables"][0]["rows"] == [["cart", "one"]], response)
        counts = [node.counter("belfry_pxl_scripts_total") for node in (cluster.leader(), follower, other)]
        check(counts == [0, 0, 1], counts)


def test_px_run_prints_tables_json_and_csv():
    hostile = "=cmd\x1b]0;title\x07"
    with Server() as s, tempfile.TemporaryDirectory() as directory:
        push_logs(s, ["first", hostile])
        path = os.path.join(directory, "lines.pxl")
        for name, text in ((path, LOGS), (os.path.join(directory, "vis.json"), json.dumps(LOGS_VIS))):
            with open(name, "w") as f:
                f.write(text)
        run = lambda *words, **options: belfry(s, "px", "run", *words, **options)  # noqa: E731
        check(run("-f", path).stdout == "Table: Lines\nservice  message\ncart     first\n", run("-f", path).stdout)
        last = json.loads(run("-f", path, "-o", "json", "--", "--count", "2").stdout.splitlines()[1])
        check(last == {"_tableName_": "Lines", "service": "cart", "message": hostile}, last)
        csv = run("-f", path, "-o", "csv", "--", "--count=2").stdout
        check(csv == 'service,message\ncart,first\ncart,"\'=cmd\\u001b]0;title\\u0007"\n', csv)
        check("Number of lines" in run("-f", path, "--", "--help").stdout, "help")
        check("--cuont" in run("-f", path, "--", "--cuont", "2", code=2).stderr, "a typo")
        run(code=2)
        run("nothing", code=1)

        error = run("-", text="import px\ndf = nothing\n", code=2).stderr
        check(error.startswith("belfry: stdin:2:6: ") and error.endswith("  df = nothing\n       ^\n"), error)
        done = run("-", text="#px:set max_output_rows_per_table=1\nimport px\npx.display(px.DataFrame('logs'))")
        check("truncated" in done.stderr and len(done.stdout.splitlines()) == 3, done)

        s.request("PUT", "/api/v1/pxl/script?name=mine", json.dumps({"script": LOGS, "vis": LOGS_VIS}), s.admin())
        check(
            any(line.split()[:2] == ["mine", "saved"] for line in belfry(s, "px", "list").stdout.splitlines()), "list"
        )
        check(belfry(s, "px", "show", "mine").stdout == LOGS and "first" in run("mine").stdout, "show and run")
        check(run("px/http_data", "--", "--start_time", "-1m").stdout.startswith("Table: "), "a built-in script")


@in_namespace
def test_px_run_streams_each_captured_request_once_within_its_permissions():
    script = """import px
df = px.DataFrame('http_events')
px.display(df[df.trace_role == 2][['req_path', 'resp_body']].stream().head(3))
"""
    web_server = (sys.executable, "-m", "http.server", "8000", "--bind", "127.0.0.1")
    with CaptureServer() as s, tempfile.TemporaryDirectory() as empty, program(8000, *web_server, cwd=empty):
        key = new_key(s, "--scope", "read")["Authorization"].split()[1]
        command = ["timeout", "60", BINARY, "px", "run", "-", "-o", "csv", "--data", s.data, "--key", key]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as run:
            run.stdin.write(script)
            run.stdin.close()
            check(run.stdout.readline() == "req_path,resp_body\n", "the header")
            for path in ("/a", "/b", "/c"):
                output_of("curl", "--noproxy", "*", "http://127.0.0.1:8000" + path)
                line = run.stdout.readline()
                check(line == path + ",<restricted>\n", line)
            check(run.stdout.read() == "" and run.wait() == 0, "the stream ends at its head()")
        check("404" in s.rows("http_events", "df.req_path == '/a'")[0]["resp_body"], "an admin reads the body")
        check(rows(s, "df = px.DataFrame('http_events')", {**s.admin(), "X-Scope-OrgID": "shop"}) == [], "a tenant")


def test_px_live_refreshes_and_restores_the_terminal():
    def read_until(text):
        seen, end = b"", time.monotonic() + 20
        while text not in seen:
            check(select.select([terminal], [], [], max(0, end - time.monotonic()))[0], f"no {text} in {seen}")
            seen += os.read(terminal, 65536)

    with Server() as s:
        s.request("PUT", "/api/v1/pxl/script?name=mine", json.dumps({"script": LOGS, "vis": LOGS_VIS}), s.admin())
        check("terminal" in belfry(s, "px", "live", code=2).stderr, "without a terminal")
        for ending in ("key", "signal", "outage"):
            terminal, device = pty.openpty()
            command = [BINARY, "px", "live", "mine", "--data", s.data, "--", "--count", "9"]
            live = subprocess.Popen(command, stdin=device, stdout=device, stderr=device)
            try:
                read_until(b"Lines (1/1)")
                push_logs(s, [ending + "\x1b[2J"])
                read_until(ending.encode() + b"\\u001b[2J")
                if ending == "outage":
                    s.stop()
                    s.start()
                    push_logs(s, ["restarted"])
                    read_until(b"restarted")
                    freeze(s.process)
                    read_until(b"stale: no response")
                live.send_signal(signal.SIGTERM) if ending == "signal" else os.write(terminal, b"q")
                read_until(b"\x1b[?1049l")
                check(live.wait(10) == (-signal.SIGTERM if ending == "signal" else 0), live.returncode)
                check(termios.tcgetattr(device)[3] & termios.ECHO, "echo is restored")
            finally:
                s.process.send_signal(signal.SIGCONT)
                live.kill()
                os.close(terminal)
                os.close(device)


def test_saving_an_outdated_version_of_a_script_is_a_conflict():
    with Server() as s:

        def call(method, **fields):
            status, body, _ = s.request(
                method, "/api/v1/pxl/script?name=mine", json.dumps(fields) if fields else None, s.admin()
            )
            return {**json.loads(body), "status": status}

        version = call("PUT", script="# first")["version"]
        check(call("PUT", script="# second", version=version)["version"] != version, "the version changes")
        check(call("PUT", script="# third", version=version)["status"] == 409, "an outdated version")
        check(call("GET")["script"] == "# second", "the conflict has changed the script")
        check(call("PUT", script="# fourth")["script"] == "# fourth", "without a version")
