"""Drills: databases, websites, jobs and consumers break."""
import ssl
import subprocess

from drill_rig import Endpoint, drill
from harness import check
from shards_rig import make_span
from trace_queries_test import attribute, resource


@drill()
def test_services_on_a_living_host_fail(site):
    postgres, redis, website = Endpoint("pg_up 1\n", "web-1"), Endpoint("redis_up 1\n", "web-1"), Endpoint(host="web-1")
    blackbox = Endpoint('probe_success 1\nnode_network_up{device="eth1"} 0\n')
    site.install(site.scraping(postgres=postgres, redis=redis, blackbox=blackbox))
    site.call("POST", "monitors", {"name": "shop", "type": "http", "target": website.url + "/checkout"})
    site.stay_silent(60)
    postgres.text = 'pg_up{server="primary"} 0\npg_up{server="replica"} 1\n'
    blackbox.text, redis.status, website.status = "probe_success 0\n", None, 503
    fired = site.expect(
        {
            "Exporter cannot reach its service": f"{postgres.address} .job postgres. .* is down",
            "Scrape target does not answer": f"redis at {redis.address}",
            "Probe or check is failing": blackbox.address,
            "Uptime monitor is down": "shop(?=.*/checkout)(?=.*503)",
        }
    )
    postgres.text, blackbox.text, redis.status, website.status = "pg_up 1\n", "probe_success 1\n", 200, 200
    site.expect_resolved(*fired)


@drill()
def test_a_cron_job_fails_once_and_then_stops_running(site):
    site.install(agent=False)
    ping = site.call("POST", "monitors", {"name": "backup", "type": "heartbeat", "interval_ms": 180_000})["status"][
        "ping_path"
    ]
    site.call("GET", ping)
    site.stay_silent(20)
    site.call("GET", ping + "/3")
    site.call("GET", ping + "/0")
    site.expect_resolved(*site.expect({"Uptime monitor is down": "backup.*3"}))
    fired = site.expect({"Uptime monitor is down": "backup"}, within_s=480)
    site.call("GET", ping)
    site.expect_resolved(*fired)


@drill()
def test_a_second_failure_of_one_kind_leads_its_message(site):
    site.install(agent=False)
    monitors = (
        site.call("POST", "monitors", {"name": name, "type": "heartbeat", "interval_ms": 3_600_000})
        for name in ("backup", "import")
    )
    first, second = (monitor["status"]["ping_path"] for monitor in monitors)
    site.call("GET", first + "/fail")
    site.expect({"Uptime monitor is down": "backup"})
    push = "/api/push/" + second.rpartition("/")[2]
    for status, subject in ("down", "[FIRING] import"), ("True", "no longer firing for import"):
        site.call("GET", f"{push}?status={status}")
        (text,) = site.take(1, 120)
        check(subject in text.splitlines()[0] and "backup" not in text and "Still firing: 1" in text, text)


@drill()
def test_a_monitor_loses_its_only_location(site):
    site.install()
    monitor = site.call(
        "POST", "monitors", {"name": "wiki", "type": "http", "target": Endpoint().url, "locations": ["web-1"]}
    )
    site.agent.stop()
    site.stay_silent(70)
    site.command("agents", "retire", "web-1")
    fired = site.expect({"Uptime monitor is not running": "wiki"}, within_s=600)
    site.call("DELETE", "monitors/" + monitor["id"])
    site.expect_resolved(*fired)


@drill()
def test_a_certificate_is_about_to_expire(site):
    def certificate(days):
        path = f"{site.directory}/{days}.pem"
        words = f"openssl req -x509 -newkey ed25519 -nodes -days {days} -subj /CN={days} -addext subjectAltName=IP:127.0.0.1"
        subprocess.run([*words.split(), "-keyout", path + ".key", "-out", path], check=True, capture_output=True)
        return path, path + ".key"

    old, renewed = certificate(10), certificate(90)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(*old)
    site.install("server.ca_file=" + site.file("ca.pem", open(old[0]).read() + open(renewed[0]).read()), agent=False)
    site.call("POST", "monitors", {"name": "shop", "type": "http", "target": Endpoint(tls=tls).url})
    fired = site.expect({"Certificate expires soon": "shop expires in 9d"})
    tls.load_cert_chain(*renewed)
    site.expect_resolved(*fired)


@drill(step_s=4)
def test_one_consumer_group_stalls_and_another_is_too_slow(site):
    site.install(agent=False)
    site.call("POST", "queue/topics", {"name": "orders", "partitions": 1})
    offsets, speeds = {"end": 0, "billing": 0, "mailer": 0}, {"billing": 100, "mailer": 100}

    def produce_and_consume():
        site.call("POST", "queue/topics/orders/records", [{"value": "order"}] * 100)
        offsets["end"] += 100
        for group, speed in speeds.items():
            offsets[group] = min(offsets[group] + speed, offsets["end"])
            site.call(
                "POST",
                f"queue/groups/{group}/positions",
                {"positions": [{"topic": "orders", "partition": 0, "offset": offsets[group]}]},
            )

    site.routines["shop"] = produce_and_consume
    site.stay_silent(60)
    speeds.update(billing=0, mailer=10)
    fired = site.expect({"Kafka consumer group has stalled": "billing .* in orders"})
    fired |= site.expect({"Kafka consumer lag is growing": "mailer .* in orders"}, within_s=1200)
    speeds.update(billing=10**6, mailer=10**6)
    site.expect_resolved(*fired)


@drill(step_s=4)
def test_an_application_logs_panics_and_leaks_a_secret(site):
    site.install("span.secrets=token", agent=False)
    now_ns = lambda: int(site.clock.now() * 1e9)
    collector = Endpoint("")
    collector.status = 503
    frame = "import px\ndf = px.DataFrame('logs', start_time=px.plugin.start_time, end_time=px.plugin.end_time)\n"
    export = f"""px.export(df, px.otel.Data(resource={{'service.name': df.service}}, endpoint=px.otel.Endpoint('{collector.address}', insecure=True),
        data=[px.otel.metric.Gauge(name='size', value=px.length(df.message))]))"""
    for name, script in ("panics", "px.display(df)"), ("sizes", export):
        site.call(
            "POST",
            "/api/v1/pxl/schedules",
            {"name": name, "script": frame + script, "interval_ms": 30_000, "alarm": name == "panics"},
        )
    site.routines["shop"] = lambda: site.call(
        "POST",
        "/loki/api/v1/push",
        {"streams": [{"stream": {"service_name": "shop"}, "values": [[str(now_ns()), "panic"]]}]},
    )
    span = make_span(1, 1, 0, "query", now_ns(), 1, attributes=[attribute("db.url", "postgres://shop:hunter2@db/shop")])
    site.call("POST", "/v1/traces", {"resourceSpans": [resource("shop", [span])]})
    fired = site.expect(
        {
            "Scheduled script found rows": r"panics returned \d+ rows",
            "Scheduled script is failing": "sizes",
            "Secrets in traces": "shop sends secrets in spans or logs",
        },
        within_s=420,
    )
    del site.routines["shop"]
    collector.status = 200
    site.expect_resolved(*fired, within_s=900)


@drill(step_s=20)
def test_a_sender_stops_after_hours(site):
    site.install("self.interval=1m", "host.enabled=false", agent=False)
    site.routines["sender"] = send = lambda: site.call("POST", "/api/v1/import/prometheus", "sensor 5\n")
    site.stay_silent(7800)
    del site.routines["sender"]
    fired = site.expect({"Belfry: samples stopped coming": "no data for 10 minutes"}, within_s=1200)
    site.routines["sender"] = send
    site.expect_resolved(*fired, within_s=600)
