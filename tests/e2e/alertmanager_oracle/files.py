"""The files that both sides load. JSON is valid YAML."""
LIST = "{{ range .Alerts }}{{ .Status }} {{ .Labels.instance }}: {{ .Annotations.summary }}; {{ end }}"
TITLE = '{{ .Status | toUpper }} {{ .CommonLabels.SortedPairs.Values | join "/" }}'
NOTHING = "{{ .CommonLabels.missing }}"
FIELDS = [{"title": "Team", "value": "{{ .CommonLabels.team }}"}, {"title": "Tier", "value": 1, "short": False}]

RULE = {
    "alert": "DiskFull",
    "expr": "disk_used_ratio > 0.9",
    "labels": {"severity": "critical", "team": "db"},
    "annotations": {
        "summary": '"{{ $labels.instance }}" is {{ $value | humanizePercentage }} <full> & größer',
        "runbook": "disks",
    },
}
RULES = {"groups": [{"name": "disks", "interval": "1s", "rules": [RULE]}]}


def prometheus(exporter, alertmanager):
    job = {
        "job_name": "disks",
        "scrape_interval": "1s",
        "honor_labels": True,
        "static_configs": [{"targets": [exporter]}],
    }
    alerting = {"alertmanagers": [{"static_configs": [{"targets": [alertmanager]}]}]}
    return {"rule_files": ["rules.yml"], "scrape_configs": [job], "alerting": alerting}


def integrations(url, proxy, smarthost):
    """Name: (required settings, custom settings)."""
    tunnel = {"proxy_url": proxy, "tls_config": {"insecure_skip_verify": True}}  # for services with a fixed URL
    login = {"basic_auth": {"username": "me", "password": "p w"}}
    texts = {"title": TITLE, "text": LIST}
    button = {"type": "button", "text": "Runbook", "url": "https://example.org/{{ .CommonAnnotations.runbook }}"}
    responders = [{"name": "a,b", "type": "teams"}, {"name": "{{ .CommonLabels.team }}", "type": "team"}]
    return {
        "webhook": ({"url": url}, {"max_alerts": 2, "http_config": login}),
        "slack": (
            {"api_url": url},
            {
                **texts,
                "channel": "#ops",
                "short_fields": True,
                "fields": FIELDS,
                "actions": [button],
                "link_names": True,
            },
        ),
        "pagerduty": (
            {"url": url, "routing_key": "k"},
            {
                "routing_key": "{{ .CommonLabels.team }}",
                "description": LIST,
                "severity": NOTHING,
                "class": "disk",
                "details": {"hosts": LIST},
                "links": [{"href": "https://example.org", "text": TITLE}],
            },
        ),
        "pagerduty_v1": (
            {"service_key": "k", "http_config": tunnel},
            {"description": LIST, "details": {"hosts": LIST}},
        ),
        "opsgenie": (
            {"api_url": url, "api_key": "k"},
            {
                "message": LIST,
                "description": TITLE,
                "details": {"tier": 1},
                "tags": "a,b",
                "priority": "P2",
                "responders": responders,
            },
        ),
        "victorops": (
            {"api_url": url, "api_key": "k", "routing_key": "ops"},
            {
                "routing_key": "{{ .CommonLabels.team }}",
                "message_type": "WARNING",
                "state_message": LIST,
                "custom_fields": {"tier": 1},
            },
        ),
        "pushover": (
            {"token": "t", "user_key": "u", "http_config": tunnel},
            {"title": TITLE, "message": LIST, "html": True, "sound": "siren", "retry": "2m"},
        ),
        "telegram": (
            {"api_url": url.rstrip("/"), "bot_token": "1:a", "chat_id": -5, "parse_mode": "HTML"},
            {"message": LIST, "disable_notifications": True},
        ),
        "discord": ({"webhook_url": url}, {"title": TITLE, "message": LIST}),
        "webex": (
            {"api_url": url, "room_id": "r", "http_config": {"authorization": {"credentials": "c"}}},
            {"message": LIST},
        ),
        "email": (
            {
                "to": "ops@example.org",
                "from": "alerts@example.org",
                "smarthost": smarthost,
                "tls_config": {"insecure_skip_verify": True},
            },
            {
                "to": "{{ .CommonLabels.team }}@example.org",
                "headers": {"Subject": TITLE},
                "text": LIST,
                "html": f"<p>{LIST}</p>",
            },
        ),
        "msteams": ({"webhook_url": url}, texts),
        "msteamsv2": ({"webhook_url": url}, texts),
        "rocketchat": (
            {"api_url": url, "token": "t", "token_id": "i"},
            {**texts, "channel": "#ops", "fields": FIELDS, "actions": [{"text": "Ack", "msg": TITLE}]},
        ),
        "jira": (
            {"api_url": url + "rest/api/2/", "project": "OPS", "issue_type": "Task", "http_config": login},
            {
                "summary": TITLE,
                "description": LIST,
                "priority": "Low",
                "labels": ["{{ .CommonLabels.team }}"],
                "fields": {"customfield_1": {"value": "red"}},
            },
        ),
        "incidentio": ({"url": url, "alert_source_token": "t"}, {"max_alerts": 2}),
        "mattermost": ({"webhook_url": url}, {"channel": "ops", "text": LIST, "attachments": [{"title": TITLE}]}),
    }


def routing(receivers):
    """`receivers` maps "integration-variant" to its settings. The matchers and group labels make up the incident keys."""
    matchers = {"match_re": {"team": "db|web"}, "matchers": ['severity="critical"', 'job!="x"'], "continue": True}
    return {
        "route": {
            "receiver": "null",
            "group_by": ["team", "alertname"],
            "group_wait": "4s",
            "group_interval": "4s",
            "routes": [
                {"receiver": "null", "matchers": ['tenant=~".+"']},
                *({"receiver": name, **matchers} for name in receivers),
            ],
        },
        "receivers": [
            {"name": "null"},
            *(
                {"name": name, name.split("-")[0].split("_")[0] + "_configs": [{**settings, "send_resolved": True}]}
                for name, settings in receivers.items()
            ),
        ],
    }
