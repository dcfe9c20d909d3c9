"""Ways in for logs beside HTTP: syslog by logger, files and a journal that are read over kill -9, GELF, and an agent that sends
lines on."""
import json
import os
import shutil
import socket
import ssl
import subprocess
import tempfile
import time

from harness import Server, check, until, until_value
from logs_test import QUIET, ask, lines_of
from ports import free_port


def wait_lines(server, query, count):
    found = until_value(f"{query} has {count} lines", lambda: lines_of(server, query), lambda got: len(got) >= count)
    check(len(found) == count, f"{query}: {len(found)} lines, not {count}: {found[:20]}")
    return found


def test_syslog_by_logger_and_gelf_by_curl():
    env = {**QUIET, "BELFRY_SYSLOG__LISTEN": "127.0.0.1:0", "BELFRY_GELF__LISTEN": "127.0.0.1:0"}
    with Server(env=env) as s:
        check(shutil.which("logger"), "logger is missing (bsdutils)")
        ports = dict(s.doors("syslog"))
        for number, form in enumerate(
            (["--udp"], ["--tcp"], ["--tcp", "--octet-count"], ["--udp", "--rfc3164"], ["--tcp", "--rfc5424=notq"])
        ):
            port = ports["udp" if "--udp" in form else "tcp"]
            to = ["-n", "127.0.0.1", "-P", str(port), "-t", "till", "-p", "auth.warning"]
            subprocess.run(["logger", *form, *to, f"by logger {number}"], timeout=10, check=True)
        found = wait_lines(s, '{service_name="till"}', 5)
        check({line for _, line in found} == {f"by logger {i}" for i in range(5)}, f"{found}")
        for labels, _ in found:
            check(labels["facility"] == "auth" and labels["detected_level"] == "warn", f"{labels}")
            check(labels["host"] == socket.gethostname(), f"{labels}")
        message = {"version": "1.1", "host": "web01", "short_message": "by GELF", "_app": "shop", "level": 3}
        status, body, _ = s.request("POST", "/gelf", json.dumps(message), {"Content-Type": "application/json"})
        check(status == 202, f"{status} {body!r}")
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp:
            udp.sendto(json.dumps(message).encode(), ("127.0.0.1", dict(s.doors("gelf"))["udp"]))
        wait_lines(s, '{app="shop"} |= "by GELF"', 2)


def test_syslog_over_tls():
    env = {**QUIET, "BELFRY_SYSLOG__TLS_LISTEN": "127.0.0.1:0"}
    with Server("--tls-certificate", "self-signed", env=env) as s:
        rows = json.loads(s.request("GET", "/api/v1/belfry/receivers")[1])["receivers"]
        port = next(r["listens_on"] for r in rows if r["id"] == "syslog").rsplit(":", 1)[1]
        context = ssl.create_default_context(cafile=os.path.join(s.data, "tls", "certificate.pem"))
        with socket.create_connection(("127.0.0.1", int(port))) as plain:
            with context.wrap_socket(plain, server_hostname="127.0.0.1") as c:
                c.sendall(b"<13>till: one\n17 <13>till: t\nwo...<13>till: three\n")
                wait_lines(s, '{service_name="till"}', 3)


def test_files_are_read_once_over_kill_9():
    with tempfile.TemporaryDirectory() as directory:
        log = os.path.join(directory, "shop.log")
        env = {**QUIET, "BELFRY_FILES__PATHS": f"{directory}/*.log"}
        written = 0

        def write(count):
            nonlocal written
            with open(log, "a") as f:
                for _ in range(count):
                    f.write(f"{time.strftime('%Y-%m-%d %H:%M:%S')} line {written}\n")
                    written += 1

        write(100)
        with Server(env=env, data=os.path.join(directory, "data")) as s:
            wait_lines(s, '{service_name="shop"}', 100)
            for step in range(4):
                write(300)
                time.sleep(0.3 * step)
                s.kill()
                write(50)
                if step % 2:
                    os.rename(log, f"{log}.{step}")
                s.start()
            write(10)
            found = wait_lines(s, '{service_name="shop"}', written)
            numbers = sorted(int(line.rsplit(" ", 1)[1]) for _, line in found)
            check(numbers == list(range(written)), "not each line once")


def test_ten_thousand_files_are_read_once_over_rotation_and_kill_9():
    count = 10_000  # ten times files.files_max
    with tempfile.TemporaryDirectory() as directory:
        logs = os.path.join(directory, "logs")
        os.mkdir(logs)
        written = []

        def write(number, text):
            written.append(f"{text} {number}")
            path = f"{logs}/app{number}.log"
            with open(path, "a") as f:
                f.write(written[-1] + "\n")
            return path

        def wait_for_all(server):
            def stored():
                found = ask(server, "query", query="sum(count_over_time({}[1d]))")["data"]["result"]
                return int(found[0]["value"][1]) if found else 0

            until_value(f"{len(written)} lines are stored", stored, lambda count: count >= len(written), 90, 0.5)
            found = sorted(line for _, line in lines_of(server, "{}", since="1d"))
            check(found == sorted(written), f"{len(found)} lines, not {len(written)}")

        for number in range(count):
            os.utime(write(number, "first"), (time.time() - 60,) * 2)
        env = {**QUIET, "BELFRY_FILES__PATHS": f"{logs}/*.log"}
        with Server(env=env, data=os.path.join(directory, "data")) as s:
            wait_for_all(s)
            s.kill()
            for number in range(0, count, 7):
                path = write(number, "second")
                if number % 2:
                    os.rename(path, path + ".1")
                    write(number, "third")
            s.start()
            wait_for_all(s)


def test_a_journal_is_read_by_its_command():
    with tempfile.TemporaryDirectory() as directory:
        now_us = int(time.time() * 1e6)
        entries = "".join(
            f"__CURSOR=s=a;i={i};t={now_us + i:x}\n__REALTIME_TIMESTAMP={now_us + i}\n_HOSTNAME=web01\nPRIORITY=4\n"
            f"SYSLOG_IDENTIFIER=till\nMESSAGE=entry {i}\n\n"
            for i in range(20)
        )
        with open(os.path.join(directory, "journal"), "w") as f:
            f.write(entries)
        command = os.path.join(directory, "journalctl")
        with open(command, "w") as f:
            # what stands behind the cursor
            f.write(
                "#!/usr/bin/python3\nimport sys, time\n"
                f"text = open({directory!r} + '/journal').read()\n"
                "after = [a[15:] for a in sys.argv if a.startswith('--after-cursor=')]\n"
                "sys.stdout.write(text.split('__CURSOR=' + after[0], 1)[1].split('\\n\\n', 1)[1] if after else text)\n"
                "sys.stdout.flush()\ntime.sleep(600)\n"
            )
        os.chmod(command, 0o700)
        env = {**QUIET, "BELFRY_JOURNALD__COMMAND": command}
        with Server(env=env, data=os.path.join(directory, "data")) as s:
            found = wait_lines(s, '{service_name="till",host="web01"}', 20)
            check(found[0][0]["detected_level"] == "warn", f"{found[0]}")
            s.kill()
            with open(os.path.join(directory, "journal"), "a") as f:
                f.write(entries.replace("entry", "later").replace("s=a", "s=b"))
            s.start()
            wait_lines(s, '{service_name="till",host="web01"}', 40)
            upload = entries.replace("entry", "uploaded").encode()
            status, body, _ = s.request(
                "POST", "/insert/journald/upload", upload, {"Content-Type": "application/vnd.fdo.journal"}
            )
            check(status == 202, f"{status} {body!r}")
            wait_lines(s, '{service_name="till"} |= "uploaded"', 20)


class Agent(Server):
    """`belfry agent --listen`; what it takes goes to another server."""

    command = "agent"


def test_an_agent_keeps_lines_while_its_line_is_cut():
    with tempfile.TemporaryDirectory() as directory:
        log = os.path.join(directory, "shop.log")
        open(log, "w").close()
        centre = Server("--listen", f"127.0.0.1:{free_port()}", env=QUIET, data=os.path.join(directory, "centre"))
        with centre:
            to = f"http://127.0.0.1:{centre.port}"
            env = {**QUIET, "BELFRY_FILES__PATHS": log, "BELFRY_SYSLOG__LISTEN": "127.0.0.1:0"}
            with Agent("--to", to, env=env, data=os.path.join(directory, "agent")) as agent:
                port = dict(agent.doors("syslog"))["udp"]
                centre.stop()
                with open(log, "a") as f:
                    f.write("from a file\n")
                to = ["--udp", "-n", "127.0.0.1", "-P", str(port), "-t", "till"]
                subprocess.run(["logger", *to, "from syslog"], timeout=10, check=True)
                until("the agent has both lines", lambda: agent.counter("belfry_ingest_records_total") == 2)
                agent.kill()
                agent.start()
                centre.start()
                found = wait_lines(centre, '{service_name=~"shop|till"}', 2)
                check({line for _, line in found} == {"from a file", "from syslog"}, f"{found}")
