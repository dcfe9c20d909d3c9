"""Input as people's programs write it: encodings, media types, spreadsheets, other systems' configuration."""
import json
import os
import subprocess
import tempfile
import time

from harness import BINARY, Server, check


def run(server, *arguments, stdin=b""):
    r = subprocess.run(
        [BINARY, *arguments, "--url", f"http://127.0.0.1:{server.port}"], input=stdin, capture_output=True, timeout=30
    )
    return r.returncode, r.stdout.decode(), r.stderr.decode()


def test_text_is_read_in_its_encoding_and_its_type_in_any_case():
    with Server() as s:
        line = 'room_temp{room="K\u00fcche"} 21.5\n'
        for body, kind in (
            (b"\xef\xbb\xbf" + line.encode(), "Text/Plain; Charset=UTF-8"),
            (b"\xff\xfe" + line.encode("utf-16-le"), "text/plain"),
            (line.encode("cp1252"), "text/plain"),
            (line.encode("cp1252"), 'TEXT/PLAIN;charset="ISO-8859-1"'),
        ):
            status, text, _ = s.request("POST", "/api/v1/import/prometheus", body, {"Content-Type": kind})
            check(status == 204, f"{kind}: HTTP {status} {text[:200]!r}")
        found = s.query("room_temp")
        check([r["metric"]["room"] for r in found] == ["K\u00fcche"], f"{found}")
        status, text, _ = s.request(
            "POST", "/api/v1/import/prometheus", line.encode(), {"Content-Type": "text/plain; charset=koi8-r"}
        )
        check(status == 415 and b"koi8-r is not supported" in text, f"HTTP {status} {text!r}")
        status, text, _ = s.request(
            "POST",
            "/api/v1/query",
            "query=room_temp",
            {"Content-Type": "Application/X-WWW-Form-Urlencoded ; charset=UTF-8"},
        )
        check(status == 200, f"a form: HTTP {status} {text[:200]!r}")


def test_a_spreadsheet_is_looked_at_and_imported():
    with Server() as s, tempfile.TemporaryDirectory() as directory:
        path = os.path.join(directory, "Room.CSV")
        now = time.gmtime(time.time() - 600)
        rows = ["Time;Room;Temperature", time.strftime("%d.%m.%Y %H:%M", now) + ";attic;21,5", ";;"]
        with open(path, "wb") as f:
            f.write("\r\n".join(rows).encode("utf-16"))
        status, out, err = run(s, "import", "--dry-run", path)
        check(status == 0 and "--format 1:time:auto,2:label:room,3:metric:temperature" in out, out + err)
        check("1 sample would be imported" in out and 'temperature{room="attic"}' in out, out)
        check(not s.query("temperature"), "a dry run stores nothing")
        status, out, err = run(s, "import", path)
        check(status == 2 and "--dry-run" in err, out + err)
        status, out, err = run(s, "import", "--format", "1:time:auto,2:label:room,3:metric:temperature", path)
        check(status == 0, out + err)
        found = s.query("last_over_time(temperature[1h])")
        check([r["value"][1] for r in found] == ["21.5"], f"{found}")


def test_times_of_the_command_line_are_those_of_people():
    with Server() as s:
        check(s.write([({"__name__": "m"}, [(int(time.time() * 1000) - 5000, 7.0)])])[0] in (200, 204), "written")
        for moment in ("now", "1 min ago", "yesterday 14:00", time.strftime("%Y-%m-%d %H:%M:%S")):
            status, out, err = run(s, "query", "m or vector(1)", "--time", moment)
            check(status == 0 and out.strip(), f"{moment}: {out} {err}")
        status, out, err = run(s, "query", "m", "--start", "now-1h", "--end", "now", "--step", "1h30")
        check(status == 0, out + err)
        status, out, err = run(s, "query", "m", "--time", "soon")
        check(status == 2 and "is not a time like" in err, err)
        status, body, _ = s.request("GET", "/api/v1/query_range?query=m&start=now-1h&end=now&step=1m")
        check(status == 200, body)


def test_check_config_refuses_what_does_not_start():
    wrong = {
        "server.listen": "127.0.0.1",
        "notify.allow_networks": "10.0.0.0/99",
        "bulk.external_labels": "a",
        "identity.keystone_url": "keystone",
        "forward.file": "/nope",
        "transform.specs_dir": "/nope",
        "agent.checks_file": "/nope",
        "statsd.listen": "8125",
    }
    for key, value in wrong.items():
        r = subprocess.run([BINARY, "check-config", "--set", f"{key}={value}"], capture_output=True, text=True)
        check(r.returncode == 1 and r.stderr.startswith("belfry: "), f"{key}: {r.returncode} {r.stderr}")


def test_a_directory_of_monasca_agent_starts_and_is_used():
    with tempfile.TemporaryDirectory() as directory:
        files = {
            "cpu.yaml": "init_config:\ninstances:\n- name: cpu_stats\n",
            "mysql.yaml": "init_config:\ninstances:\n- server: localhost\n  built_by: MySQL\n",
            "process.yaml": "init_config:\ninstances:\n- {name: agent, username: root, detailed: 'false'}\n",
            "broken.yaml": "init_config: [\n",
        }
        for name, text in files.items():
            with open(os.path.join(directory, name), "w") as f:
                f.write(text)
        with Server("--set", f"agent.checks_dir={directory}", "--set", "agent.interval=1s") as s:
            end = time.monotonic() + 15
            while not s.query('{"cpu.total_logical_cores"}') and time.monotonic() < end:
                time.sleep(0.1)
            check(s.query('{"cpu.total_logical_cores"}'), "cpu.yaml gives the metrics of the CPU")
            check(not s.query('{"mem.total_mb"}'), "and no others")
            names = json.loads(s.request("GET", "/api/v1/label/__name__/values")[1])["data"]
            check("process.pid_count" in names, f"{names}")
