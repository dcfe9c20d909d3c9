"""Bodies of requests and responses: none that was acknowledged is lost by kill -9, a backup holds them, limits hold."""
import gzip
import json
import os
import random
import subprocess
import threading
import time

from harness import BINARY, Server, check

ENV = {
    "BELFRY_HOST__ENABLED": "false",
    "BELFRY_SELF__ENABLED": "false",
}
PATH = "/api/v1/belfry/blobs/"


def content_of(key):
    return (key + " ") * (hash(key) % 500)


def send(server, acknowledged, number, halt):
    connection = server.connection(timeout=10)
    count = 0
    while not halt.is_set():
        key = f"w{number}/{len(acknowledged)}-{count}"
        count += 1
        try:
            status, body, _ = server.request("POST", f"{PATH}{key}?trace={number + 1}", content_of(key), {}, connection)
        except Exception:  # killed in flight
            return
        check(status == 204, f"{key}: HTTP {status} {body[:200]!r}")
        acknowledged.append(key)


def compare(server, acknowledged):
    connection = server.connection()
    for key in acknowledged:
        status, body, headers = server.request("GET", PATH + key, None, None, connection)
        check(status == 200 and body.decode() == content_of(key), f"{key}: HTTP {status} {body[:100]!r}")


def test_no_acknowledged_body_is_lost_by_kill_9_and_a_backup_holds_all():
    acknowledged = [[] for _ in range(3)]
    with Server(env=ENV) as server:
        for _ in range(3):
            halt = threading.Event()
            threads = [threading.Thread(target=send, args=(server, a, i, halt)) for i, a in enumerate(acknowledged)]
            for t in threads:
                t.start()
            enough, end = sum(map(len, acknowledged)) + random.randint(5, 30), time.monotonic() + 10
            while sum(map(len, acknowledged)) < enough and time.monotonic() < end:
                time.sleep(0.01)
            server.kill()
            halt.set()
            for t in threads:
                t.join(15)
            server.start()
        everything = [key for of_one in acknowledged for key in of_one]
        check(len(everything) >= 3, f"only {len(everything)} bodies")
        compare(server, everything)
        saved, restored = (os.path.join(server.own_dir, name) for name in ("saved", "restored"))
        for arguments in (["backup", saved, "--data", server.data], ["restore", saved, "--data", restored]):
            r = subprocess.run([BINARY, *arguments], capture_output=True, timeout=60)
            check(r.returncode == 0, f"{arguments[0]}: {r.stderr[-500:]}")
        with Server(env=ENV, data=restored) as copy:
            compare(copy, everything)


def test_bodies_have_limits_and_stand_on_the_status_page():
    with Server(env=ENV) as server:
        check(server.request("POST", PATH + "large", b"x" * (2 * 1024 * 1024 + 1))[0] == 413, "a large body")
        check(server.request("GET", PATH + "large")[0] == 404, "a refused body is not there")
        check(server.request("PUT", PATH + "page", b"<script>", {"Content-Type": "text/html"})[0] == 204, "PUT")
        _, body, headers = server.request("GET", PATH + "page")
        check(body == b"<script>" and headers["content-type"].startswith("text/plain"), f"no markup: {headers}")
        status = json.loads(server.request("GET", "/api/v1/belfry/status")[1])
        check([s["samples"] for s in status["stores"] if s["id"] == "blob"] == [1], f"stores: {status['stores']}")


def test_binary_bodies_are_not_converted_like_text():
    carriage_return, latin_1, byte_order_mark, wide = b"\x01a\rb", b"\x01caf\xe9", b"\xff\xfe\x01", b"a\0b\0c\0d\0"
    kinds = ("application/x-protobuf", "Application/X-Thrift", "application/msgpack", "image/png; charset=binary")
    cases = [(kind, content) for kind in kinds for content in (carriage_return, latin_1, byte_order_mark, wide)]
    cases += [("application/octet-stream", content) for content in (carriage_return, latin_1)]
    with Server(env=ENV) as server:
        for number, (kind, content) in enumerate(cases):
            status, body, _ = server.request("POST", f"{PATH}{number}", content, {"Content-Type": kind})
            check(status == 204, f"{kind} {content}: HTTP {status} {body}")
            stored = server.request("GET", f"{PATH}{number}")[1]
            check(stored == content, f"{kind}: {content} became {stored}")
        text = 'room{name="caf\u00e9"} 1\n'.encode("utf-16")
        server.request("POST", "/api/v1/import/prometheus", text, {"Content-Type": "application/octet-stream"})
        check(server.query("room")[0]["metric"]["name"] == "caf\u00e9", "a text file is still converted")


def test_bodies_are_stored_byte_for_byte():
    packed = gzip.compress(b"text")
    contents = (b"MSH|a\rPID|b\r", b"\xef\xbb\xbf{}", "text".encode("utf-16"), b"caf\xe9", packed, packed[:-3])
    with Server(env=ENV) as server:
        for kind in ("text/plain; charset=shift_jis", "application/json", "application/gzip", ""):
            for content in contents:
                status, body, _ = server.request("PUT", PATH + "k", content, {"Content-Type": kind})
                check(status == 204, f"{kind} {content}: HTTP {status} {body}")
                stored = server.request("GET", PATH + "k")[1]
                check(stored == content, f"{kind}: {content} became {stored}")
        for encoding, content, expected in (("gzip", packed, 204), ("gzip", b"broken", 400), ("br", packed, 415)):
            status = server.request("PUT", PATH + "k", content, {"Content-Encoding": encoding})[0]
            check(status == expected, f"{encoding}: HTTP {status}")
        check(server.request("GET", PATH + "k")[1] == b"text", "a declared Content-Encoding is decoded")
