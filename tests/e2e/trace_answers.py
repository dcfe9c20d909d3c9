"""One trace as Belfry's Tempo, Jaeger and Zipkin APIs tell it, each in the same form, so that they can be compared with what
a client sent: {span name: {service, parent, kind, status, message, attributes, events, links}}.

Attributes hold those of the resource, too. What an API cannot say is changed in what is expected (`by_jaeger`, `by_zipkin`)."""

import base64
import json
import time

from harness import check

OWN_ATTRIBUTES = {"service.name", "otel.scope.name", "otel.scope.version"}
EVENT_NOISE = {"exception.stacktrace"}


def get(server, path):
    status, body, _ = server.request("GET", path, headers={"Accept": "application/json"})
    check(status == 200, f"GET {path}: HTTP {status} {body[:300]!r}")
    return json.loads(body)


def check_times(name, start_us, duration_us):
    """A wrong unit is wrong by a thousand."""
    check(abs(time.time() - start_us / 1e6) < 120, f"{name} began at {start_us} us")
    check(0 <= duration_us < 60_000_000, f"{name} took {duration_us} us")


def otlp_value(value):
    ((kind, found),) = value.items()
    if kind == "arrayValue":
        return [otlp_value(one) for one in found.get("values", [])]
    if kind == "bytesValue":
        return base64.b64decode(found)
    return int(found) if kind == "intValue" else found


def otlp_attributes(rows, without=OWN_ATTRIBUTES):
    return {row["key"]: otlp_value(row["value"]) for row in rows if row["key"] not in without}


def from_tempo(server, trace_id):
    spans = {}
    names = {}
    for resource in get(server, f"/api/v2/traces/{trace_id}")["trace"]["resourceSpans"]:
        common = resource["resource"]["attributes"]
        service = otlp_attributes(common, ())["service.name"]
        for scope in resource["scopeSpans"]:
            for span in scope["spans"]:
                start, end = int(span["startTimeUnixNano"]), int(span["endTimeUnixNano"])
                check_times(span["name"], start / 1000, (end - start) / 1000)
                names[span["spanId"]] = span["name"]
                kind = span["kind"].removeprefix("SPAN_KIND_").lower()
                spans[span["name"]] = {
                    "service": service,
                    "parent": span.get("parentSpanId"),
                    "kind": "internal" if kind == "unspecified" else kind,
                    "status": span["status"].get("code", "STATUS_CODE_UNSET").removeprefix("STATUS_CODE_").lower(),
                    "message": span["status"].get("message", ""),
                    "attributes": otlp_attributes(common) | otlp_attributes(span["attributes"]),
                    "events": [
                        (event["name"], otlp_attributes(event["attributes"], EVENT_NOISE))
                        for event in span.get("events", [])
                    ],
                    "links": [(link["spanId"], otlp_attributes(link["attributes"])) for link in span.get("links", [])],
                }
    return with_names(spans, names)


def jaeger_tags(tags):
    return {
        tag["key"]: base64.b64decode(tag["value"]) if tag["type"] == "binary" else tag["value"]
        for tag in tags
        if tag["key"] not in OWN_ATTRIBUTES | EVENT_NOISE
    }


def from_jaeger(server, trace_id):
    (trace,) = get(server, f"/api/traces/{trace_id}")["data"]
    spans = {}
    for span in trace["spans"]:
        check_times(span["operationName"], span["startTime"], span["duration"])
        process = trace["processes"][span["processID"]]
        tags = jaeger_tags(span["tags"])
        status = tags.pop("otel.status_code", "unset").lower()
        check(tags.pop("error", False) == (status == "error"), f"error and status differ: {span['tags']}")
        events = []
        for log in span["logs"]:
            fields = jaeger_tags(log["fields"])
            events.append((fields.pop("event"), fields))
        references = {"CHILD_OF": [], "FOLLOWS_FROM": []}
        for one in span["references"]:
            references[one["refType"]].append(one["spanID"])
        spans[span["operationName"]] = {
            "service": process["serviceName"],
            "parent": next(iter(references["CHILD_OF"]), None),
            "kind": tags.pop("span.kind", "internal"),
            "status": status,
            "message": tags.pop("otel.status_description", ""),
            "attributes": jaeger_tags(process["tags"]) | tags,
            "events": events,
            "links": [(one, {}) for one in references["FOLLOWS_FROM"]],
        }
    return with_names(spans, {span["spanID"]: span["operationName"] for span in trace["spans"]})


def zipkin_event(value):
    """An annotation is the name of an event, or `"name":{attributes}`."""
    if not value.startswith('"'):
        return value, {}
    ((name, attributes),) = json.loads("{" + value + "}").items()
    return name, {key: found for key, found in attributes.items() if key not in EVENT_NOISE}


def from_zipkin(server, trace_id):
    found = get(server, f"/api/v2/trace/{trace_id}")
    spans = {}
    for span in found:
        check_times(span["name"], span["timestamp"], span["duration"])
        tags = span["tags"]
        error = tags.pop("error", "")
        remote = span.get("remoteEndpoint", {}).get("serviceName")
        check(remote == tags.get("peer.service"), f"the remote endpoint is {remote}")
        spans[span["name"]] = {
            "service": span["localEndpoint"]["serviceName"],
            "parent": span.get("parentId"),
            "kind": span.get("kind", "internal").lower(),
            "status": tags.pop("otel.status_code", "unset").lower(),
            "message": "" if error == "true" else error,
            "attributes": tags,
            "events": [zipkin_event(one["value"]) for one in span.get("annotations", [])],
            "links": [],
        }
    return with_names(spans, {span["id"]: span["name"] for span in found})


def with_names(spans, names):
    """Ids are random: parents and links are told by name."""
    for span in spans.values():
        span["parent"] = names[span["parent"]] if span["parent"] else None
        span["links"] = [(names[link], attributes) for link, attributes in span["links"]]
    return spans


def by_jaeger(span):
    """Lists are JSON there, and links have no attributes."""
    attributes = {
        key: json.dumps(value, separators=(",", ":")) if isinstance(value, list) else value
        for key, value in span["attributes"].items()
    }
    return span | {"attributes": attributes, "links": [(name, {}) for name, _ in span["links"]]}


def by_zipkin(span):
    """Tags are text there, and there are no links."""

    def text(value):
        if isinstance(value, bytes):
            return base64.b64encode(value).decode()
        return value if isinstance(value, str) else json.dumps(value, separators=(",", ":"))

    attributes = {key: text(value) for key, value in span["attributes"].items()}
    return span | {"attributes": attributes, "links": []}


APIS = {"Tempo": (from_tempo, dict), "Jaeger": (from_jaeger, by_jaeger), "Zipkin": (from_zipkin, by_zipkin)}


def check_trace(server, trace_id, expected, ignored=()):
    """The trace as each API has it; `ignored` are attributes that a client adds by itself."""
    for api, (read, lowered) in APIS.items():
        found = read(server, trace_id)
        check(found.keys() == expected.keys(), f"{api} has the spans {list(found)}")
        for name, span in found.items():
            for key in ignored:
                span["attributes"].pop(key, None)
            for part, wanted in lowered(expected[name]).items():
                check(span[part] == wanted, f"{api}: {part} of {name}: {span[part]!r}, not {wanted!r}")
