"""An alarm within its `for` period, a definition that fails, and buckets whose bounds differ only in spelling."""
import time

from alarms_test import ALARMS, DEFINITIONS, call, put
from harness import Server, check, until


def test_an_alarm_within_its_for_period_is_pending_and_listed_first():
    with Server("--set", "alarm.hold_back=0s") as s:
        put(s, "depth", 1, host="a")
        put(s, "depth", 9, host="b")
        put(s, "depth", 1, host="c")
        definition = {"name": "deep", "language": "promql", "expression": "depth > 5", "interval_ms": 1000}
        call(s, "POST", DEFINITIONS, {**definition, "for_ms": 600_000}, 201)
        until("three alarms", lambda: call(s, "GET", ALARMS)["total"] == 3)
        listed = call(s, "GET", ALARMS)
        first = listed["alarms"][0]
        check(listed["pending"] == 1 and listed["counts"]["OK"] == 3, listed)
        check(first["labels"] == {"host": "b"} and first["state"] == "OK", first)
        check(first["pending"]["until_ms"] - first["pending"]["since_ms"] == 600_000, first)
        check(listed["alarms"][1]["pending"] is None, listed)
        detail = call(s, "GET", f"{ALARMS}/{first['id']}")
        check("pending and fires in" in detail["words"] and detail["chart"]["query"] == 'depth{host="b"}', detail)


def test_a_definition_shows_why_its_evaluation_fails():
    with Server("--set", "alarm.hold_back=0s") as s:
        put(s, "depth", 1, host="a")
        put(s, "depth", 9, host="b")
        definition = {
            "name": "deep",
            "language": "promql",
            "expression": "depth / on () depth > 5",
            "interval_ms": 1000,
        }
        one = f"{DEFINITIONS}/{call(s, 'POST', DEFINITIONS, definition, 201)['id']}"
        until("the error", lambda: "match" in call(s, "GET", one).get("last_error", ""))
        call(s, "PUT", one, {**definition, "expression": "depth > 5"})
        until("no error", lambda: "last_error" not in call(s, "GET", one))


def test_histogram_quantile_adds_buckets_whose_le_differs_only_in_spelling():
    with Server() as s:
        now_ms = int(time.time() * 1000)
        buckets = {"0.1": 1, "0.2": 1, "2e-1": 1, "2.0e-1": 1, "+Inf": 4}
        s.write([({"__name__": "mixed_bucket", "le": le}, [(now_ms, count)]) for le, count in buckets.items()])
        value = float(s.query("histogram_quantile(0.5, mixed_bucket)")[0]["value"][1])
        check(abs(value - 0.15) < 1e-9, value)
        check({x["metric"]["le"] for x in s.query("mixed_bucket")} == {"0.1", "0.2", "+Inf"}, "bounds are normalized")
