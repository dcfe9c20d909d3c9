"""Threshold alarms on span metrics, which have a series for each shard."""
import time
import urllib.parse

from alarms_test import call
from cluster_test import QUIET, wait
from harness import Server, check
from shards_rig import get, make_span, own_backends, send_spans, wait_for_balance, wait_for_shards
from trace_queries_test import resource

API = "/api/v1/belfry"
CALLS = "traces_spanmetrics_calls_total"
MERGED = CALLS + '{belfry_shard="all"}'
TOTAL = {"name": "total", "expression": f"last({CALLS}) >= 60"}
MAXIMUM = "traces_spanmetrics_latency_max"
SLOW = {"name": "slow", "expression": f"last({MAXIMUM}) > 2"}


def send_calls(node, traces):
    spans = [make_span(trace, 1, 0, "pay", time.time_ns(), 10) for trace in traces]
    wait("accepted spans", lambda: send_spans(node, [resource("shop", spans)])[0] == 200)


def alarm_named(node, name):
    found = [alarm for alarm in call(node, "GET", f"{API}/alarms")["alarms"] if alarm["name"] == name]
    detail = call(node, "GET", f"{API}/alarms/{found[0]['id']}") if found else {}
    return {**detail.get("alarm", {}), **detail}


def values_of(node, query):
    status, body = get(node, "/api/v1/query", query=query)
    return [float(series["value"][1]) for series in body["data"]["result"]] if status == 200 else body


def check_alarms_get_merged_span_metrics(backends):
    with backends.cluster(checkpoint_interval="1h") as cluster:
        leader = cluster.leader()
        node = next(node for node in cluster.nodes if node is not leader)
        start_ms = int(time.time() * 1000)
        never = {"name": "never", "expression": f"last({CALLS}) > 80 and last(traces_spanmetrics_latency_count) <= 80"}
        for definition in (TOTAL, never, {"name": "repeated", "expression": f"count({CALLS}) > 6"}):
            call(leader, "POST", f"{API}/alarm-definitions", definition, 201)
        send_calls(node, range(1, 61))
        wait("the alarm", lambda: alarm_named(node, "total").get("state") == "ALARM", 90)
        leader.kill()
        send_calls(node, range(61, 101))
        leader.start(wait_s=120)
        wait_for_balance(cluster)
        wait("the total after the failover", lambda: alarm_named(cluster.leader(), "total")["value"] == 100, 90)

        alarm = alarm_named(node, "total")
        history = call(node, "GET", f"{API}/alarms/{alarm['id']}/history")["entries"]
        check(alarm["state"] == "ALARM" and all(entry["old"] != "ALARM" for entry in history), history)
        history = call(node, "GET", f"{API}/alarms/{alarm_named(node, 'never')['id']}/history")["entries"]
        check(all(entry["old"] != "ALARM" for entry in history), "the metrics of an interval arrive together")
        check(alarm_named(node, "repeated")["state"] != "ALARM", "one sample per interval")
        check(len(alarm["metrics"]) == 1 and "belfry_shard" not in alarm["metrics"][0]["dimensions"], alarm)
        for query in (alarm["chart"]["query"], f"sum({CALLS})", f"max({MERGED})"):
            check(values_of(node, query) == [100], (query, values_of(node, query)))
        preview = call(node, "POST", f"{API}/alarm-definitions/check", TOTAL)
        check((preview["matching_series"], preview["preview"][0]["value"]) == (1, 100), preview)
        times = {"from_ms": start_ms, "to_ms": int(time.time() * 1000)}
        backtest = call(node, "POST", f"{API}/alarm-definitions/backtest", {**TOTAL, **times, "also": [101]})
        check([run["rings"] for run in backtest["runs"]] == [1, 0], backtest)
        check("all" not in get(node, "/api/v1/label/belfry_shard/values")[1]["data"], "the copies are not listed")
        since = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(start_ms / 1000))
        (series,) = call(node, "GET", f"/monasca/v2.0/metrics/measurements?name={CALLS}&start_time={since}")["elements"]
        check(series["measurements"][-1][1] == 100, series)
        deletion = urllib.parse.urlencode({"match[]": MERGED})
        call(node, "POST", f"/api/v1/admin/tsdb/delete_series?{deletion}", None, 400)


def test_alarms_get_merged_span_metrics_across_a_failover():
    with own_backends() as backends:
        check_alarms_get_merged_span_metrics(backends)


def test_a_counter_continues_across_a_migration_and_is_whole_right_after_a_crash():
    with own_backends() as backends, Server(env=dict(QUIET)) as server:
        call(server, "POST", f"{API}/alarm-definitions", TOTAL, 201)
        send_calls(server, range(1, 61))
        wait("the alarm", lambda: alarm_named(server, "total").get("state") == "ALARM", 60)
        server.stop()
        server.env.update(backends.env(checkpoint_interval="1h"))
        wait_for_shards(server.start())
        send_calls(server, range(61, 101))
        wait("the total", lambda: alarm_named(server, "total")["value"] == 100, 90)
        server.kill()
        server.start()
        wait("a response", lambda: isinstance(values_of(server, MERGED), list), 60)
        for query in (f"sum({CALLS})", MERGED):
            check(values_of(server, query) == [100], query)


def test_a_merge_past_a_query_limit_is_reported():
    with own_backends() as backends, Server(env={**backends.env(), "BELFRY_QUERY__SERIES_MAX": "5"}) as server:
        wait_for_shards(server)
        definition = {"name": "buckets", "expression": "avg(traces_spanmetrics_latency_bucket) > 1"}
        created = call(server, "POST", f"{API}/alarm-definitions", definition, 201)
        send_calls(server, range(1, 61))
        is_reported = lambda: "cannot be merged" in str(call(server, "GET", f"{API}/status"))
        wait("the report", is_reported, 60)
        call(server, "DELETE", f"{API}/alarm-definitions/{created['id']}", None, 204)
        wait("the end of the report", lambda: not is_reported())


def write_next_maximum(server, value):
    time_s = int(time.time() + 1) // 10 * 10 + 10
    server.write([({"__name__": MAXIMUM, "service": "shop", "belfry_shard": "0"}, [(time_s * 1000, value)])])
    return time_s


def has_fired_around_a_restart(before_breach, after_breach):
    """The callbacks get the server and the path of the definition. The second runs before the breach is merged."""
    with own_backends() as backends, Server(env=backends.env()) as server:
        wait_for_shards(server)
        path = f"{API}/alarm-definitions/" + call(server, "POST", f"{API}/alarm-definitions", SLOW, 201)["id"]
        write_next_maximum(server, 1)
        wait("a merged sample", lambda: alarm_named(server, "slow").get("value") == 1, 60)
        before_breach(server, path)
        breach_s = write_next_maximum(server, 5)
        wait("the breach is in the past", lambda: time.time() > breach_s)
        after_breach(server, path)
        server.stop()
        wait_for_shards(server.start())
        write_next_maximum(server, 0.5)
        wait("the next sample", lambda: alarm_named(server, "slow").get("value") == 0.5, 60)
        history = call(server, "GET", f"{API}/alarms/{alarm_named(server, 'slow')['id']}/history")["entries"]
        return any(entry["new"] == "ALARM" for entry in history)


def test_an_alarm_that_is_created_again_gets_no_earlier_samples_after_a_restart():
    def replace(server, path):
        call(server, "POST", f"{API}/alarm-definitions", TOTAL, 201)
        call(server, "DELETE", path, None, 204)

    create = lambda server, path: call(server, "POST", f"{API}/alarm-definitions", SLOW, 201)
    check(not has_fired_around_a_restart(replace, create), "the breach precedes the alarm")


def test_an_alarm_that_is_edited_skips_no_sample_after_a_restart():
    edit = lambda server, path: call(server, "PATCH", path.replace(API, "/monasca/v2.0"), {"description": "edited"})
    check(has_fired_around_a_restart(lambda server, path: None, edit), "the breach precedes only the edit")


def test_a_second_alarm_on_a_metric_gets_no_earlier_samples():
    def replace(server, path):
        call(server, "PATCH", path.replace(API, "/monasca/v2.0"), {"name": "first"})
        call(server, "POST", f"{API}/alarm-definitions", SLOW, 201)

    check(not has_fired_around_a_restart(lambda server, path: None, replace), "the breach precedes the alarm")


def test_an_alarm_that_an_edit_replaces_gets_no_earlier_samples_after_a_restart():
    regroup = lambda server, path: call(server, "PUT", path, {**SLOW, "match_by": ["service"]})
    check(not has_fired_around_a_restart(lambda server, path: None, regroup), "the breach precedes the new alarm")


def test_merging_starts_without_the_previous_hour_if_that_exceeds_a_query_limit():
    with own_backends() as backends, Server(env={**backends.env(), "BELFRY_QUERY__SAMPLES_MAX": "200"}) as server:
        wait_for_shards(server)
        start_ms = int(time.time()) // 10 * 10_000 - 3_000_000
        samples = [(start_ms + 10_000 * step, min(step, 70)) for step in range(312)]
        server.write([({"__name__": CALLS, "service": "shop", "belfry_shard": "0"}, samples)])
        check("200 samples" in str(values_of(server, f"max_over_time({MERGED}[1h])")), "an hour is too much")
        call(server, "POST", f"{API}/alarm-definitions", TOTAL, 201)
        wait("the total", lambda: alarm_named(server, "total").get("value") == 70, 90)
        wait("no report", lambda: "cannot be merged" not in str(call(server, "GET", f"{API}/status")))
