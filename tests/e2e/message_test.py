"""The message that people get from each alarm engine, its link, and who keeps Monasca's format."""
import re
import time

from harness import Server, check, until
from notify_test import API, OPEN, Hook, MailServer, alert, call, make_method, route_to


def define(server, receivers, **definition):
    actions = [one["id"] for one in receivers]
    call(server, "POST", API + "alarm-definitions", {"name": "Cache size", "alarm_actions": actions, **definition}, 201)


def write_sample(server):
    server.write([({"__name__": "cache_bytes", "host": "web-1"}, [(int(time.time() * 1000), 3 << 29)])])


def test_every_chat_gets_the_value_in_its_unit_and_a_working_link():
    hook = Hook()
    with Server(env=OPEN) as s:
        receivers = [make_method(s, kind, hook.url, kind) for kind in ("SLACK", "TEAMS", "DISCORD", "NTFY")]
        receivers += [make_method(s, kind, "1", kind, url=hook.url) for kind in ("TELEGRAM", "PAGERDUTY")]
        write_sample(s)
        annotations = {"runbook_url": "{{ $externalURL }}/run_book"}
        define(
            s, receivers, language="promql", interval_ms=1000, expression="cache_bytes > 1024", annotations=annotations
        )
        until("every receiver is notified", lambda: len(hook.seen) == len(receivers), 60)
        for _, body in hook.seen:
            text, base = body.decode(), f"http://127.0.0.1:{s.port}"
            check("Value: 1.5 GiB (threshold: above 1 KiB)" in text and "Where: web-1" in text, text)
            check("cache_bytes" not in text and f"Runbook: {base}/run_book" in text, text)
            call(s, "GET", API + re.search(base + r"/(alarms/[\w-]+)", text)[1])
    hook.stop()


def test_only_a_receiver_from_monascas_api_keeps_its_format():
    own, monasca = Hook(), Hook()
    with Server(env=OPEN) as s:
        created = call(
            s, "POST", "/monasca/v2.0/notification-methods", {"name": "m", "type": "SLACK", "address": monasca.url}, 201
        )
        define(s, [created, make_method(s, "own", own.url, "SLACK")], expression="max(cache_bytes) > 1024")
        until("both are notified", lambda: write_sample(s) or (own.seen and monasca.seen), 60)
        check(own.bodies()[0]["text"].startswith("*[FIRING] Cache size on web-1: 1.5 GiB*"), own.seen)
        check('"alarm_name": "Cache size"' in monasca.bodies()[0]["text"], monasca.seen)
    own.stop()
    monasca.stop()


def test_a_renamed_receiver_gets_links_to_the_public_url():
    for key in ("SERVER__PUBLIC_URL", "NOTIFY__EXTERNAL_URL", "RULES__EXTERNAL_URL"):
        hook = Hook()
        with Server(env={**OPEN, "BELFRY_" + key: "https://belfry.example.org/"}) as s:
            receiver = make_method(s, "ops", hook.url, "SLACK")
            route_to(s, "ops")
            call(s, "PUT", f"{API}notification-methods/{receiver['id']}", {**receiver, "name": "on-call"})
            alert(s, "Outage")
            text = until("the route follows the receiver", hook.bodies, 60)[0]["text"]
            check("\nhttps://belfry.example.org/alarms/" in text, text)
            for host, status in (("belfry.example.org", 401), ("other.example.org", 403)):
                check(s.request("GET", API + "routing", headers={"Host": host})[0] == status, host)
        hook.stop()


def test_a_routing_configuration_sets_the_proxy_and_the_mail_servers_ca():
    proxy, target = Hook(), Hook()
    with Server(env=OPEN) as s:
        mail = MailServer(s.own_dir)
        with open(mail.cert) as certificate:
            smtp = {"smtp_smarthost": f"127.0.0.1:{mail.port}", "smtp_tls_config": {"ca": certificate.read()}}
        receiver = {
            "name": "ops",
            "email_configs": [{"to": "{{ .CommonLabels.team }}@example.org"}],
            "webhook_configs": [{"url": target.url, "http_config": {"proxy_url": proxy.url.split("/hook")[0]}}],
        }
        route = {"receiver": "ops", "group_wait": "0s"}
        shown = call(s, "PUT", API + "routing", {"global": smtp, "route": route, "receivers": [receiver]})
        call(s, "PUT", API + "routing", {"yaml": shown["yaml"]})
        alert(s, "Outage", team="db")
        until("the mail server and the proxy are used", lambda: mail.mails and proxy.seen, 60)
        check(mail.mails[0][0] == ["RCPT TO:<db@example.org>"] and not target.seen, mail.mails)
    proxy.stop()
    target.stop()
