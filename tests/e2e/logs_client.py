"""Real senders of logs, unmodified: Fluentd's client for Node in all modes, with acknowledgements and a shared key; pino's
transport for Loki; OpenTelemetry's SDK for logs by each of its exporters; rsyslog and files of a journal when their
programs are unpacked on PATH.

    python3 tests/e2e/logs_client.py
"""
import glob
import os
import shutil
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import parallel  # noqa: E402
from harness import Server, check, skip, until_value  # noqa: E402
from logs_test import QUIET, lines_of  # noqa: E402

CLIENT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "clients", "logs")


def wait_lines(server, query, count):
    found = until_value(f"{query} has {count} lines", lambda: lines_of(server, query), lambda got: len(got) >= count)
    check(len(found) == count, f"{query}: {found}")
    return found


def test_fluentds_client_for_node_gets_its_acknowledgements():
    for key in ("", "secret"):
        env = {**QUIET, "BELFRY_FLUENT__LISTEN": "127.0.0.1:0", "BELFRY_FLUENT__SHARED_KEY": key}
        with Server(env=env) as s:
            port = dict(s.doors("fluent"))["tcp"]
            client = ["node", "fluent.mjs", str(port)]
            subprocess.run([*client, *([key] if key else [])], cwd=CLIENT, timeout=60, check=True)
            found = wait_lines(s, '{tag="shop.till"}', 4)
            check({line for _, line in found} == {f"sent as {m}" for m in MODES}, f"{found}")
            check(found[0][0]["customer_name"] == "Zoë" and found[0][0]["order"] == "17", f"{found[0]}")
            if key:
                wrong = subprocess.run([*client, "guess"], cwd=CLIENT, timeout=60, capture_output=True)
                check(wrong.returncode != 0, "a wrong key is let in")


def test_pino_and_opentelemetry_send_lines():
    with Server(env=QUIET) as s:
        base = f"http://127.0.0.1:{s.port}"
        for client in ("pino.mjs", "otel.mjs"):
            subprocess.run(["node", client, base], cwd=CLIENT, timeout=60, check=True)
        found = wait_lines(s, '{app="till"} | json', 4)
        told = {(labels["detected_level"], labels["order"], labels["msg"]) for labels, _ in found}
        levels = ("debug", "info", "warn", "error")
        check(told == {(level, str(i), f"by pino, {level}") for i, level in enumerate(levels)}, f"{told}")
        found = wait_lines(s, '{service_name="till",host_name="node-1"} | detected_level="error"', 3)
        check({line for _, line in found} == {"by gRPC", "by JSON", "by protobuf"}, f"{found}")
        check({labels["customer_name"] for labels, _ in found} == {"Zoë"}, f"{found}")


MODES = ("Message", "Forward", "PackedForward", "CompressedPackedForward")


def test_files_of_a_real_journal_are_read():
    remote = shutil.which("systemd-journal-remote")
    if not remote:
        skip("systemd-journal-remote is not on PATH")
    # Its dependencies are beside it if Debian's packages were unpacked and not installed.
    usr = os.path.join(os.path.dirname(remote), "..", "..")
    journalctl = shutil.which("journalctl", path=f"{usr}/bin:{os.environ['PATH']}")
    libraries = ":".join(glob.glob(f"{usr}/lib/*-linux-gnu") + glob.glob(f"{usr}/lib/*-linux-gnu/systemd"))
    with tempfile.TemporaryDirectory() as directory:
        start_us = int(time.time() * 1e6) - 60_000_000

        def journal(name, numbers):
            entries = b""
            for i in numbers:
                text = f"first\nsecond {i}".encode()
                entries += (
                    f"__REALTIME_TIMESTAMP={start_us + i}\n__MONOTONIC_TIMESTAMP={i + 1}\n_BOOT_ID={'01234567' * 4}\n"
                    f"_HOSTNAME=tower\nSYSLOG_IDENTIFIER=till\nPRIORITY=3\nORDER=A-{i}\nMESSAGE\n"
                ).encode()
                entries += len(text).to_bytes(8, "little") + text + b"\n\n"
            write = [remote, "-o", f"{directory}/{name}.journal", "-"]
            subprocess.run(write, input=entries, env={"LD_LIBRARY_PATH": libraries}, check=True)

        journal("one", range(10))
        command = os.path.join(directory, "journalctl")
        with open(command, "w") as f:
            f.write(f'#!/bin/sh\nLD_LIBRARY_PATH={libraries} exec {journalctl} -D {directory} "$@"\n')
        os.chmod(command, 0o700)
        env = {**QUIET, "BELFRY_JOURNALD__COMMAND": command}
        with Server(env=env, data=os.path.join(directory, "data")) as s:
            found = wait_lines(s, '{service_name="till",host="tower"}', 10)
            check(found[0][0]["order"].startswith("A-") and "\nsecond" in found[0][1], f"{found[0]}")
            journal("two", range(10, 15))
            wait_lines(s, '{service_name="till"} | detected_level="error"', 15)
            s.kill()
            journal("three", range(15, 20))
            s.start()
            wait_lines(s, '{service_name="till"}', 20)


def test_rsyslog_forwards_by_udp_and_tcp():
    program = shutil.which("rsyslogd")
    if not program:
        skip("rsyslogd is not on PATH")
    # beside it when Debian's packages were unpacked and not installed
    modules = glob.glob(os.path.join(os.path.dirname(program), "..", "lib", "*", "rsyslog"))[0]
    with Server(env={**QUIET, "BELFRY_SYSLOG__LISTEN": "127.0.0.1:0"}) as s, tempfile.TemporaryDirectory() as place:
        ports = dict(s.doors("syslog"))
        with open(os.path.join(place, "conf"), "w") as f:
            f.write(
                f'global(workDirectory="{place}")\n'
                f'module(load="imuxsock" SysSock.Use="off")\ninput(type="imuxsock" Socket="{place}/log" CreatePath="on")\n'
                f'action(type="omfwd" Target="127.0.0.1" Port="{ports["udp"]}" Protocol="udp")\n'
                f'action(type="omfwd" Target="127.0.0.1" Port="{ports["tcp"]}" Protocol="tcp" TCP_Framing="octet-counted"'
                ' Template="RSYSLOG_SyslogProtocol23Format")\n'
            )
        daemon = subprocess.Popen(
            [program, "-n", "-f", f"{place}/conf", "-i", f"{place}/pid", "-M", modules],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            env={**os.environ, "LD_LIBRARY_PATH": os.path.dirname(modules)},
        )
        try:
            end = time.monotonic() + 20
            while not os.path.exists(f"{place}/log"):
                check(time.monotonic() < end, "rsyslogd does not start")
                time.sleep(0.05)
            subprocess.run(["logger", "-u", f"{place}/log", "-t", "till", "-p", "user.err", "no stock"], check=True)
            found = wait_lines(s, '{service_name="till"}', 2)
            check({line for _, line in found} == {"no stock"}, f"{found}")
            check({labels["detected_level"] for labels, _ in found} == {"error"}, f"{found}")
        finally:
            daemon.terminate()
            daemon.wait(10)


if __name__ == "__main__":
    tests = [(name, test) for name, test in globals().items() if name.startswith("test_")]
    sys.exit(parallel.report(parallel.call(name, test) for name, test in tests))
