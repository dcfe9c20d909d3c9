"""TLS options and HTTP proxies of outgoing connections."""
import json
import ssl
import time
from pathlib import Path
from tempfile import TemporaryDirectory

import s3_test
from capture_rig import in_namespace
from egress_rig import REMOTE, LoopbackServer, Origin, Proxy, certificate, closed_port
from fake_bucket import FakeBucket
from fleet_rig import CaptureAgent, agents, new_key, plain_agent, run_script
from harness import Server, check, until

MUTUAL = {"ca_file": "origin.pem", "cert_file": "client.pem", "key_file": "client.key", "server_name": "origin"}


def write(directory, content):
    Path(directory, "settings.yml").write_text(json.dumps(content))
    return f"{directory}/settings.yml"


def test_scrapes_use_tls_options_and_proxies():
    with TemporaryDirectory() as d:
        pair, client = certificate(d, "origin"), certificate(d, "client")
        inline = {name: Path(d, MUTUAL[name + "_file"]).read_text() for name in ("ca", "cert", "key")}
        with (
            LoopbackServer(Origin, pair, client[0]) as mutual,
            LoopbackServer(Origin, pair) as old,
            LoopbackServer(Origin) as plain,
            Proxy() as proxy,
            Proxy(pair) as tls_proxy,
        ):
            old.context.maximum_version = ssl.TLSVersion.TLSv1_2
            wrong, unverified = proxy.url.replace("ann", "bob"), {"insecure_skip_verify": True}
            jobs = {  # the target, the settings, and the expected error
                "inline": (mutual, {"tls_config": inline}, ""),
                "unverified": (old, {"tls_config": unverified}, ""),
                "untrusted": (old, {"tls_config": {"ca_file": "client.pem"}}, "self-signed"),
                "version": (old, {"tls_config": {**unverified, "min_version": "TLS13"}}, "TLS"),
                "name": (mutual, {"tls_config": {**MUTUAL, "server_name": "other"}}, "mismatch"),
                "anonymous": (mutual, {"tls_config": unverified}, REMOTE),
                "tunnel": (mutual, {"proxy_url": proxy.url, "proxy_connect_header": {"X-Site": ["a"]}}, ""),
                "nested": (mutual, {"proxy_url": tls_proxy.url}, ""),
                "plain": (plain, {"proxy_url": proxy.url}, ""),
                "login": (mutual, {"proxy_url": wrong}, "407"),
                "excluded": (plain, {"proxy_url": wrong, "no_proxy": REMOTE}, ""),
                "environment": (plain, {"proxy_from_environment": True}, "407"),
                "default": (plain, {}, ""),
            }
            configs = [
                {
                    "job_name": name,
                    "scheme": "http" if target is plain else "https",
                    "static_configs": [{"targets": [f"{REMOTE}:{target.server_port}"]}],
                    "tls_config": MUTUAL,
                    **settings,
                }
                for name, (target, settings, _) in jobs.items()
            ]
            path = write(d, {"global": {"scrape_interval": "2s"}, "scrape_configs": configs})
            with Server("--set", f"scrape.config_file={path}", env={"HTTP_PROXY": wrong}) as server:
                job = lambda name: next(t for t in server.api("targets")["activeTargets"] if t["scrapePool"] == name)
                for name, (_, _, error) in jobs.items():
                    until(name, lambda: error in job(name)["lastError"] if error else job(name)["health"] == "up")
                shown = json.dumps([server.api("targets"), server.api("status/config"), server.output])
                check("hush" not in shown and "PRIVATE KEY" not in shown, shown)
            seen = {(method, headers["X-Site"]) for method, _, headers in proxy.seen}
            check(seen == {("CONNECT", "a"), ("GET", None)} and tls_proxy.seen, seen)
            check(not any("Proxy-Authorization" in headers for _, _, headers in mutual.seen), "a leaked login")


def test_forwarding_takes_the_route_that_works_when_the_environment_names_a_proxy():
    with TemporaryDirectory() as d, closed_port() as blocked:
        with (
            LoopbackServer(Origin, certificate(d, "origin"), certificate(d, "client")[0]) as mutual,
            LoopbackServer(Origin) as plain,
            Proxy(to_port=plain.server_port) as proxy,
            Proxy(to_port=mutual.server_port) as explicit,
        ):
            entries = [
                {"url": f"https://{REMOTE}:{mutual.server_port}/internal", "tls_config": MUTUAL},
                {"url": f"https://{REMOTE}:{blocked}/external", "tls_config": MUTUAL, "proxy_url": explicit.url},
                {"url": f"http://{REMOTE}:{plain.server_port}/internal"},
                {"url": f"http://{REMOTE}:{blocked}/external", "name": "plain"},
            ]
            env = {"HTTP_PROXY": proxy.url, "HTTPS_PROXY": f"127.0.0.1:{blocked}"}
            with Server("--set", "forward.file=" + write(d, {"remote_write": entries}), env=env) as server:
                server.write([({"__name__": "orders"}, [(int(time.time() * 1000), 1)])])
                for origin in mutual, plain:
                    until("both arrive", lambda: {path for _, path, _ in origin.seen} == {"/internal", "/external"})
            check(all(path.endswith("/external") for _, path, _ in proxy.seen), proxy.seen)


def test_an_unsupported_proxy_in_the_environment_is_not_bypassed():
    with TemporaryDirectory() as d, LoopbackServer(Origin) as origin, closed_port() as blocked:
        entries = [{"url": f"http://{REMOTE}:{origin.server_port}/write"}]
        env = {"HTTP_PROXY": f"socks5://127.0.0.1:{blocked}"}
        with Server("--set", "forward.file=" + write(d, {"remote_write": entries}), env=env) as server:
            server.write([({"__name__": "orders"}, [(int(time.time() * 1000), 1)])])
            until("the error", lambda: any("HTTP_PROXY: only http://" in line for line in server.output))
        check(not origin.seen, origin.seen)


def test_a_backup_reaches_its_bucket_through_the_proxy():
    with TemporaryDirectory() as d, closed_port() as blocked, Server() as server:
        pair = certificate(d, "origin")
        with FakeBucket(*pair) as bucket, Proxy(to_port=bucket.server_port) as proxy:
            bucket.endpoint = f"https://{REMOTE}:{blocked}"
            words = "backup", s3_test.URL, "--data", server.data
            s3_test.belfry(bucket, *words, https_proxy=proxy.url, AWS_CA_BUNDLE=pair[0])
            check(bucket.objects and proxy.seen, "the backup")
            bucket.objects.clear()
            settings = write(d, {"proxy_url": proxy.url, "tls_config": {"ca_file": pair[0]}})
            s3_test.belfry(bucket, *words, "--s3-http-config-file", settings)
            check(bucket.objects, "the backup with a settings file")


def test_an_agent_reports_through_its_proxy():
    with TemporaryDirectory() as d, closed_port() as blocked, Server() as server, Proxy(to_port=server.port) as proxy:
        flags = "--set", "forward.to_http_config_file=" + write(d, {"proxy_url": proxy.url})
        key = new_key(server, "ingest")
        with plain_agent(f"http://127.0.0.1:{blocked}", key, "office", *flags, "--set", "agent.interval=1s"):
            until("heartbeats and metrics", lambda: agents(server) and server.query('node_load1{instance="office"}'))


@in_namespace
def test_the_script_channel_is_tunneled():
    with TemporaryDirectory() as d, closed_port() as blocked, Server() as server, Proxy(to_port=server.port) as proxy:
        setting = "forward.to_http_config_file=" + write(d, {"proxy_url": proxy.url})
        with CaptureAgent(f"http://127.0.0.1:{blocked}", new_key(server, "ingest"), "office", setting):
            until("a tunnel", lambda: any(method == "CONNECT" for method, _, _ in proxy.seen))
            until("the agent's rows", lambda: run_script(server, "df = px.DataFrame('process_stats')")["rows"])
