"""Capture in metadata mode: what read keys see, what reaches files and labels, and recordings."""
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile

from capture_rig import CaptureServer, in_namespace, program
from capture_test import SHOP, URL, curl
from harness import BINARY, check, until

MARKER = "zqjmarker"
SERVED = "df.local_port == 8080"
RECORDING = "/api/v1/capture/recordings/shop"


def shop():
    return program(8080, sys.executable, "-c", SHOP, MARKER, env={**os.environ, "OTEL_SERVICE_NAME": "shop"})


def read_key(data, name, *flags):
    command = [BINARY, "keys", "create", name, "--data", data, "--scope", "read", *flags]
    output = subprocess.check_output(command, stderr=subprocess.STDOUT, text=True)
    return {"Authorization": "Bearer " + re.search(r"bf_[\w-]+", output)[0]}


def post(value):
    curl("-H", f"X-User: {value}", "-d", value, f"{URL}/{value}?q={value}")


@in_namespace
def test_metadata_mode_stores_values_only_during_a_recording():
    with tempfile.TemporaryDirectory(prefix="belfry-e2e-") as data:
        with CaptureServer("capture.persist=true", data=data) as server, program(8080, sys.executable, "-c", SHOP):
            post("earlier")
            until("a row with values", lambda: server.rows("http_events", SERVED))
        with CaptureServer("capture.persist=true", data=data, detail=None) as server, shop():
            reader, recorder = read_key(data, "reader"), read_key(data, "recorder", "--permission", "pxl-payloads")
            post(MARKER)
            until("a row without values", lambda: len(server.rows("http_events", SERVED)) == 2)
            earlier, current = sorted(server.rows("http_events", SERVED, reader), key=lambda row: int(row["time_"]))
            check(earlier["req_body"] == earlier["req_headers"] == "<restricted>", earlier)
            check(current["req_path"] == "/*?q=*" and "Host" in current["req_headers"], current)
            check("metadata_only" not in current and current["req_body_size"] == len(MARKER), current)
            labels = until("service metrics", lambda: server.query("belfry_service_http_responses_total"))
            tables = [server.rows("http_events"), server.pxl(name="processes")]
            check(MARKER not in str([labels, tables]), [labels, tables])

            check(server.request("PUT", RECORDING, headers=reader)[0] == 403, "a read key can record")
            check(server.request("PUT", RECORDING + "?environment=staging", headers=recorder)[0] == 200, "staging")
            check(
                json.loads(server.request("GET", RECORDING, headers=recorder)[1])["remaining_ms"] == 0, "only staging"
            )
            state = json.loads(server.request("PUT", RECORDING, headers=recorder)[1])
            check(state["nodes"] == 1 and 890_000 < state["remaining_ms"] <= 900_000, state)
            recorded = f"{SERVED} and df.req_body == 'recorded'"
            until("values are stored", lambda: post("recorded") or server.rows("http_events", recorded, recorder))
            check("recorded" not in str(server.rows("http_events", headers=reader)), "a read key sees values")
            check(json.loads(server.request("DELETE", RECORDING, headers=recorder)[1])["remaining_ms"] == 0, "stop")
            audit = server.request("GET", "/api/v1/belfry/audit", headers=server.admin())[1]
            entries = [entry for entry in json.loads(audit)["entries"] if entry["category"] == "change"]
            check(any(entry["target"] == f"PUT {RECORDING}" for entry in entries), entries)
            check("environment=staging" in str(entries), entries)
        for path in pathlib.Path(data).rglob("*"):
            check(not path.is_file() or MARKER.encode() not in path.read_bytes(), f"{path} holds a value")
