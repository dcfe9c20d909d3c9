"""Real proxies before Belfry, each with its plainest configuration: who comes through them needs a key, programs of this machine need none.

`make e2e` unpacks Debian's packages of them into build/proxies. One that is neither there nor installed is skipped."""
import contextlib
import glob
import http.client
import json
import os
import shutil
import socket
import ssl
import subprocess
import tempfile
import time

from access_and_demo_test import run
from harness import Server, check, skip
from ports import free_port

UNPACKED = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "build", "proxies")


def program(name):
    """Path and environment of an installed or unpacked program. Skips the test without it."""
    found = shutil.which(name, path=os.environ.get("PATH", "") + ":/usr/sbin:/usr/local/sbin")
    if found:
        return found, dict(os.environ)
    for place in ("usr/sbin", "usr/bin"):
        path = os.path.join(UNPACKED, place, name)
        if os.path.exists(path):
            libraries = ":".join(glob.glob(os.path.join(UNPACKED, "usr/lib/*-linux-gnu")))
            env = {**os.environ, "LD_LIBRARY_PATH": libraries}
            if subprocess.run([path, "-v"], env=env, capture_output=True, timeout=20).returncode == 127:
                skip(f"{name} in build/proxies lacks a library")
            return path, env
    skip(f"{name} is neither installed nor in build/proxies")


def nginx(directory, port, to):
    places = "".join(f"{k}_temp_path {directory}/{k}; " for k in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    server = f"server {{ listen 127.0.0.1:{port}; location / {{ proxy_pass http://127.0.0.1:{to}; }} }}"
    return (
        f"daemon off; pid {directory}/pid; error_log {directory}/errors; events {{}} http {{ access_log off; {places}{server} }}",
        ["-p", directory, "-c"],
    )


def haproxy(_, port, to):
    return (
        "defaults\n mode http\n timeout connect 5s\n timeout client 5s\n timeout server 5s\n"
        f"frontend f\n bind 127.0.0.1:{port}\n default_backend b\nbackend b\n server s 127.0.0.1:{to}\n",
        ["-db", "-f"],
    )


def haproxy_tcp(directory, port, to):
    text, arguments = haproxy(directory, port, to)
    return text.replace("mode http", "mode tcp"), arguments


def caddy(_, port, to):
    return (
        f"{{\n admin off\n auto_https off\n}}\nhttp://:{port} {{\n bind 127.0.0.1\n reverse_proxy 127.0.0.1:{to}\n}}\n",
        ["run", "--adapter", "caddyfile", "--config"],
    )


def stunnel(directory, port, to):
    return (
        f"foreground = yes\npid =\noutput = {directory}/log\n[b]\naccept = 127.0.0.1:{port}\nconnect = 127.0.0.1:{to}\n"
        f"cert = {directory}/both.pem\n",
        [],
    )


@contextlib.contextmanager
def before(name, write, to, certificate=None):
    """The running proxy's port."""
    found = program(name)
    directory, port = tempfile.mkdtemp(prefix="belfry-proxy-"), free_port()
    text, arguments = write(directory, port, to)
    config = os.path.join(directory, "config")
    with open(config, "w") as f:
        f.write(text)
    if certificate:
        with open(os.path.join(directory, "both.pem"), "w") as f:
            f.write("".join(open(os.path.join(certificate, x)).read() for x in ("key.pem", "certificate.pem")))
    process = subprocess.Popen(
        [found[0], *arguments, config],
        env={**found[1], "HOME": directory},
        stdout=open(os.path.join(directory, "said"), "wb"),
        stderr=subprocess.STDOUT,
    )
    try:
        deadline = time.monotonic() + 20
        while True:
            with contextlib.suppress(OSError):
                socket.create_connection(("127.0.0.1", port), 1).close()
                break
            check(process.poll() is None, f"{name} ended: " + open(os.path.join(directory, "said")).read())
            check(time.monotonic() < deadline, f"{name} does not listen")
            time.sleep(0.02)
        yield port
    finally:
        process.terminate()
        process.wait(10)
        shutil.rmtree(directory, ignore_errors=True)


def ask(port, method, path, body=None, headers=None, tls=False):
    if tls:
        c = http.client.HTTPSConnection("127.0.0.1", port, timeout=20, context=ssl._create_unverified_context())
    else:
        c = http.client.HTTPConnection("127.0.0.1", port, timeout=20)
    with contextlib.closing(c):
        c.request(method, path, body, headers or {})
        return c.getresponse().status


def through(name, write, tls=False, flags=(), to=lambda s: s.port):
    with Server(*flags) as s:
        certificate = os.path.join(s.data, "tls")
        with before(name, write, to(s), certificate if tls else None) as port:
            read, write_path = "/api/v1/query?query=1", "/api/v1/import/prometheus"
            # who aborts, or says that he came by Belfry's own address, gains nothing
            for headers in ({}, {"Host": f"127.0.0.1:{s.port}"}, {"Host": "localhost"}):
                got = ask(port, "GET", read, None, headers, tls), ask(port, "POST", write_path, "x 1\n", headers, tls)
                check(got == (401, 401), f"through {name} with {headers}: {got}")
            key = {"Authorization": "Bearer " + run(s, "keys", "create", "r", "--scope", "read")}
            check(ask(port, "GET", read, None, key, tls) == 200, f"through {name} with a key")
            got = ask(s.port, "GET", read), ask(s.port, "POST", write_path, "x 1\n")
            check(got == (200, 204), f"past {name}, on this machine: {got}")


def test_nginx_opens_nothing():
    through("nginx", nginx)


def test_haproxy_opens_nothing():
    through("haproxy", haproxy)
    through("haproxy", haproxy_tcp)


def test_caddy_opens_nothing():
    through("caddy", caddy)


def test_stunnel_opens_nothing():
    through("stunnel4", stunnel, tls=True, flags=("--tls-certificate", "self-signed"))


def test_a_proxy_that_nobody_knows_is_given_an_address_of_its_own():
    port = free_port()
    flags = ("--set", "auth.proxy_programs=", "--set", f"server.proxy_listen=127.0.0.1:{port}")
    through("nginx", nginx, flags=flags, to=lambda _: port)
    with Server(*flags) as s:
        check(ask(port, "GET", "/api/v1/query?query=1") == 401, "nobody is of this machine there")
        check(json.loads(s.request("GET", "/api/v1/query?query=1")[1])["status"] == "success", "and here he is")
