"""A marker in every secret field and URL reaches its destination, but no viewer, export, log or file of another user."""
import http.server
import json
import os
import pathlib
import re
import stat
import subprocess
import tempfile
import time

from egress_rig import LoopbackServer, closed_port
from harness import BINARY, Server, check, until
from roles_test import API, sign_in

MARKER = "Zq81"
SCRIPT = """import px
df = px.DataFrame('process_stats')
px.export(df, px.otel.Data(
    endpoint=px.otel.Endpoint(url='%s', headers={'api-key': '%s'}, insecure=True),
    resource={'service.name': 'x'}, data=[px.otel.metric.Gauge(name='rss', value=df.rss_bytes)]))
"""


class Echo(http.server.BaseHTTPRequestHandler):
    """Rejects every request with an error page that quotes its target, as web frameworks do."""

    def do_GET(self):
        self.rfile.read(int(self.headers["Content-Length"] or 0))
        self.server.seen.append(f"{self.path} {self.headers}")
        body = f"Cannot {self.command} {self.path}".encode()
        self.send_response(404)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET

    def log_message(self, *_):
        pass


def secret(name):
    return f"{MARKER}{name}0123456789"


def resources(address, receiver_types):
    url = lambda name: f"http://{address}/{name}?key={secret(name)}"
    hook = lambda name: f"http://{address}/hooks/{secret(name + 'path')}?key={secret(name)}"
    addresses = {"EMAIL": "ops@example.org", "PAGERDUTY": secret("pagerduty"), "TELEGRAM": "42"}
    addresses |= {"JIRA": f"http://{address}/?project=OPS", "ALERTMANAGER": f"http://ann:{secret('am')}@{address}"}
    own = {
        "EMAIL": {"server": address, "from": "belfry@example.org", "user": "ann", "client_id": "belfry"}
        | {"token_url": url("oauth"), "timeout": "1s"},
        "PAGERDUTY": {"url": url("events")},
        "TELEGRAM": {"url": f"http://{address}", "token": "1:" + secret("telegram")},
        "JIRA": {"user": "ann"},
    }
    out = []
    for kind in receiver_types:
        name = kind["type"].lower()
        options = {one["name"]: secret(name + one["name"]) for one in kind["options"] if one.get("secret")}
        out.append(
            {"kind": "receiver", "name": name, "type": kind["type"], "address": addresses.get(kind["type"], hook(name))}
            | {"options": options | own.get(kind["type"], {})}
        )
    webhook = {"url": hook("route"), "http_config": {"basic_auth": {"username": "a", "password": secret("basic")}}}
    routing = {
        "route": {"receiver": "own", "group_wait": "0s"},
        "receivers": [{"name": "own", "webhook_configs": [webhook], "slack_configs": [{"api_url": hook("chat")}]}],
    }
    monitor = {"kind": "uptime_monitor", "type": "http", "interval_ms": 10_000, "retries": 0}
    job = {"kind": "scrape_job", "targets": [address], "interval_ms": 1000}
    script = SCRIPT % (address, secret("script"))
    return out + [
        {"kind": "alarm", "name": "always", "language": "promql", "expression": "vector(1) > 0", "interval_ms": 1000}
        | {"alarm_actions": [one["name"] for one in out]},
        {"kind": "routing", "name": "default", "yaml": json.dumps(routing)},
        monitor | {"name": "basic", "target": url("monitor"), "username": "ann", "password": secret("password")},
        monitor | {"name": "bearer", "target": url("site"), "bearer_token": secret("bearer")},
        monitor | {"name": "header", "target": url("page"), "headers": {"X-Key": secret("header")}},
        {"kind": "uptime_monitor", "name": "cron", "type": "heartbeat", "interval_ms": 60_000}
        | {"token": secret("heartbeat0123456789")},
        job | {"name": "basic", "path": "/m?key=" + secret("job"), "username": "ann", "password": secret("scrape")},
        job | {"name": "bearer", "token": secret("jobtoken")},
        {
            "kind": "pxl_destination",
            "name": "otlp",
            "url": hook("otlp").split("?")[0],
            "headers": {"X-Key": secret("otlpkey")},
        },
        {"kind": "pxl_script", "name": "export", "script": script},
        {"kind": "pxl_schedule", "name": "export", "script": script},
        {"kind": "user", "name": "bob", "roles": {"default": ["viewer"]}, "initial_password": secret("user")},
    ]


def settings(directory, address):
    job = {"job_name": "file", "scrape_interval": "1s", "static_configs": [{"targets": [address]}]}
    job |= {"params": {"key": [secret("param")]}, "authorization": {"credentials": secret("credentials")}}
    job |= {"http_sd_configs": [{"url": f"http://{address}/sd?key={secret('discovery')}"}]}
    destination = {"url": f"http://{address}/write?key={secret('forward')}", "headers": {"X-Key": secret("sent")}}
    instance = {"name": "shop", "url": f"http://{address}/check?key={secret('check')}", "collect_period": 1}
    (directory / "prometheus.yml").write_text(json.dumps({"scrape_configs": [job], "remote_write": [destination]}))
    (directory / "checks").mkdir()
    (directory / "checks/http_check.yaml").write_text(
        json.dumps({"instances": [instance | {"username": "ann", "password": secret("checkpassword")}]})
    )
    values = {name: directory / "prometheus.yml" for name in ("scrape.config_file", "forward.file")}
    values |= {
        "agent.checks_dir": directory / "checks",
        "alarms.heartbeat_url": f"http://{address}/ping/{secret('watchdog')}",
    }
    hidden = "notify.smtp_password notify.smtp_token notify.smtp_client_secret notify.smtp_refresh_token"
    values |= {name: secret(name) for name in (*hidden.split(), "fluent.shared_key")}
    return [word for name, value in values.items() for word in ("--set", f"{name}={value}")]


def secret_fields(schema):
    """Pairs of a kind and a field."""
    fields = ((kind, *field) for kind, one in schema["definitions"].items() for field in one["properties"].items())
    return {(kind, name) for kind, name, field in fields if "x-secret" in field or "x-secret-url" in field}


def crawl(server, who):
    """Every GET route, with each ID and name that the lists show."""
    routes = json.loads(server.request("GET", API + "routes", None, server.admin())[1])["routes"]
    paths = [route["path"] for route in routes if route["method"] == "GET"]
    window = f"?start={int(time.time()) - 600}&end={int(time.time()) + 60}"
    queries = ['/api/v1/series?match[]={__name__=~".%2B"}', API + "resources/all", API + "resources/all?format=yaml"]
    queries += ["/loki/api/v1/query_range" + window + '&query={service_name=~".%2B"}']
    get = lambda path: server.request("GET", path, None, who)[1].decode(errors="replace")
    out = {path: get(path) for path in [path for path in paths if not re.search("[:*]", path)] + queries}
    for path in paths:
        if found := re.fullmatch(r"([^:*]*)/:\w+([^:*]*)", path):
            for name in set(re.findall(r'"(?:id|name)":"([\w-]+)"', out.get(found[1], ""))):
                out[f"{found[1]}/{name}{found[2]}"] = get(f"{found[1]}/{name}{found[2]}")
    return out


def leaks(texts):
    found = {place: re.findall(f".{{0,60}}{MARKER}\\w*", text)[:3] for place, text in texts.items()}
    return {place: quotes for place, quotes in found.items() if quotes}


def run_with_markers(directory, address, has_sent):
    os.umask(0o022)
    (directory / "data").mkdir(0o755)
    env = {"BELFRY_IDENTITY__PASSWORD_COST_LOG2": "4", "BELFRY_HOST__ENABLED": "false"}
    with Server(*settings(directory, address), env=env, data=str(directory / "data")) as server:
        admin = lambda path: json.loads(server.request("GET", API + path, None, server.admin())[1])
        command = lambda *words, **more: subprocess.run(
            [os.path.abspath(BINARY), *words, "--data", server.data],
            capture_output=True,
            text=True,
            cwd=directory,
            **more,
        )
        planted = resources(address, admin("notification-methods/types")["types"])
        covered = {(one["kind"], name) for one in planted for name, value in one.items() if MARKER in str(value)}
        declared = secret_fields(admin("resources/schema"))
        check(len(declared) > 10 and declared <= covered, f"secret fields without a marker: {declared - covered}")
        applied = command("apply", "-", input=json.dumps(planted))
        check(applied.returncode == 0, applied.stdout + applied.stderr)
        server.write([({"__name__": "forwarded"}, [(int(time.time() * 1000), 1.0)])])
        has_sent(server)

        texts = crawl(server, sign_in(server, "vera", {"default": ["viewer"]}))
        check("always" in texts[API + "alarms"] and "/monitor?key=***" in texts[API + "monitors"], "the crawl")
        texts["the audit log"] = json.dumps(admin("audit?limit=1000"))
        texts["apply"] = applied.stdout + applied.stderr
        for words in (["get", "all"], ["status"], ["backup", "backup.tar"], ["support-bundle", "bundle"]):
            done = command(*words)
            texts[words[0]] = done.stdout + done.stderr
        unpacked = subprocess.run(["tar", "xOf", directory / "bundle"], capture_output=True, check=True).stdout
        texts["the support bundle"] = unpacked.decode(errors="replace")
    texts["the log"] = "\n".join(server.output)
    for path in (directory / "backup.tar", *(directory / "data").rglob("*")):
        if path.is_file() and (path.stat().st_mode & (stat.S_IRGRP | stat.S_IROTH) or "diagnostics" in path.parts):
            texts[str(path)] = path.read_text(errors="replace")
    check(not leaks(texts), json.dumps(leaks(texts), indent=1))


def test_no_secret_is_shown_when_destinations_quote_their_requests():
    sent = "monitor site bearer header job jobtoken param credentials discovery forward sent check route webhook slack"
    with tempfile.TemporaryDirectory() as directory, LoopbackServer(Echo) as echo:

        def has_sent(_):
            missing = lambda: [name for name in sent.split() if secret(name) not in str(echo.seen)]
            until("every destination has its secret", lambda: not missing(), 90)

        run_with_markers(pathlib.Path(directory), f"127.0.0.1:{echo.server_port}", has_sent)


def test_no_secret_is_shown_when_destinations_refuse_connections():
    def has_failed(server):
        for path in (API + "monitors", API + "deliveries", "/api/v1/targets"):
            read = lambda: server.request("GET", path, None, server.admin())[1].lower()
            until(f"a failure in {path}", lambda: b"refused" in read(), 90)

    with tempfile.TemporaryDirectory() as directory, closed_port() as port:
        run_with_markers(pathlib.Path(directory), f"127.0.0.1:{port}", has_failed)
