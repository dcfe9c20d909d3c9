"""Capture of real clients and servers: each request appears once per side. capture_clients.py has the heavier ones."""
import concurrent.futures
import contextlib
import ctypes
import http.client
import json
import os
import pathlib
import re
import select
import shutil
import socket
import ssl
import sys
import tempfile
import time

import proxy_test
from capture_rig import CaptureServer, both_sides, check_http, check_latency, check_same, edges
from capture_rig import in_namespace, interactive, loaded_libssl, on_port, output_of, program, with_private_openssl
from harness import Server, check, until

PROGRAMS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "clients", "capture")
PYTHON_SERVER, NODE_PROGRAM = os.path.join(PROGRAMS, "server.py"), os.path.join(PROGRAMS, "program.mjs")
PATHS = ["/ok", "/missing?status=404", "/broken?status=503", "/slow?delay_ms=200"]
ECHOES = list(zip(PATHS, (200, 404, 503, 200), PATHS))
FILE = "".join(f"line {number}\n" for number in range(100_000))
NGINX = """
daemon off; user root; worker_processes {workers}; pid pid; error_log errors; events {{}}
http {{
    access_log off; client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;
    upstream echo {{ server 127.0.0.1:8080; keepalive 8; }}
    server {{
        listen 127.0.0.1:80; listen [::1]:80; listen unix:{directory}/socket; listen 127.0.0.1:443 ssl http2;
        ssl_certificate cert.pem; ssl_certificate_key key.pem; root {directory};
        location /file {{ sendfile on; }}
        location /copy {{ sendfile off; }}
        location /local {{ return 200 $request_uri; }}
        location /php {{
            fastcgi_pass 127.0.0.1:9000; fastcgi_param SCRIPT_FILENAME {directory}/index.php;
            fastcgi_param REQUEST_METHOD $request_method; fastcgi_param REQUEST_URI $request_uri;
            fastcgi_param QUERY_STRING $query_string; fastcgi_param CONTENT_LENGTH $content_length;
        }}
        location / {{ proxy_pass http://echo; proxy_http_version 1.1; proxy_set_header Connection ""; }}
    }}
}}
"""


def curl(*words):
    return output_of("curl", "-sgk", "--noproxy", "*", *words)


def urls(base, paths=PATHS):
    return [base + path for path in paths]


def echoes(paths):
    return [(path, 200, path) for path in paths]


def python_server(*arguments):
    return program(8080, sys.executable, PYTHON_SERVER, *arguments)


def node_server(*arguments):
    return program(8080, "node", NODE_PROGRAM, "serve", *arguments)


@contextlib.contextmanager
def certificate_directory():
    with tempfile.TemporaryDirectory() as directory:
        options = (
            "-x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test -keyout key.pem -out cert.pem"
        )
        output_of("openssl", "req", *options.split(), cwd=directory)
        yield directory


@contextlib.contextmanager
def nginx(workers=2):
    found = proxy_test.program("nginx")
    with certificate_directory() as directory:
        for name, text in {
            "conf": NGINX.format(directory=directory, workers=workers),
            "file": FILE,
            "copy": FILE,
        }.items():
            with open(os.path.join(directory, name), "w") as file:
                file.write(text)
        libraries = filter(None, (os.environ.get("PRIVATE_OPENSSL"), found[1].get("LD_LIBRARY_PATH")))
        env = {**found[1], "LD_LIBRARY_PATH": ":".join(libraries)}
        with program(80, shutil.copy(found[0], directory), "-p", directory, "-c", "conf", env=env):
            yield directory


def wait_for_uprobes(server, request):
    """Repeats `request` for the path /warmup until its plaintext is captured."""
    until("uprobes are attached", lambda: request() and server.rows("http_events", "df.req_path == '/warmup'"))
    time.sleep(1)  # the other files that the same scan found


def tls_problem(server):
    return next(probe["reason"] for probe in server.capture_status()["probes"] if probe["name"] == "tls")


def link_count(server):
    return output_of("ls", "-l", f"/proc/{server.process.pid}/fd").count("bpf_link")


@in_namespace
def test_curl_and_wget_against_a_python_server():
    with CaptureServer() as server, python_server():
        printed = curl("-w", "\n%{time_total}\n", *urls("http://127.0.0.1:8080"))
        output_of("wget", "-qO-", "--no-proxy", "--content-on-error", *urls("http://127.0.0.1:8080"))
        clients, _ = check_http(server, on_port(8080), ECHOES * 2)
        check([row["program"] for row in clients] == ["curl"] * 4 + ["wget"] * 4, clients)
        for row, seconds in zip(clients, printed.split()[1::2]):
            check(row["latency"] <= float(seconds) * 1e9, f"curl measured {seconds} s: {row}")
        (shown,) = server.pxl(name="http_data").values()
        # Belfry is never captured, so the test's own requests to it appear with their client's row.
        own = [row for row in shown if f'"127.0.0.1:{server.port}"' in row["req_headers"]]
        check({row["side"] for row in own} == {"client"}, own)
        shown = [row for row in shown if row not in own]
        check_same([(row["req_path"], row["resp_status"], row["resp_body"]) for row in shown], ECHOES * 2)
        check({row["side"] for row in shown} == {"both"}, shown)


@in_namespace
def test_uploads_and_head_requests_keep_a_connection_in_step():
    with CaptureServer() as server, node_server():
        url = "http://127.0.0.1:8080"
        with tempfile.NamedTemporaryFile("w") as upload:
            upload.write(FILE)
            upload.flush()
            body = ["--data-binary", f"@{upload.name}"]
            then = ["--next", "--noproxy", "*"]
            curl(
                *[*body, "-H", "Expect: 100-continue", f"{url}/expect"],
                *[*then, *body, "-H", "Transfer-Encoding: chunked", f"{url}/chunked"],
                *[*then, "-I", f"{url}/head"],
                *[*then, "-d", "a=1", f"{url}/form"],
            )
        expected = [*echoes(["/expect", "/chunked", "/form"]), ("/head", 200, "")]
        for side in check_http(server, on_port(8080), expected):
            check([row["req_body_size"] for row in side] == [len(FILE), len(FILE), 0, 3], side)
            check([row["req_body"][:500] for row in side] == [FILE[:500], FILE[:500], "", "a=1"], side)


@in_namespace
def test_nginx_files_over_ipv4_ipv6_and_a_unix_socket():
    with CaptureServer() as server, nginx() as directory:
        transports = {
            "127.0.0.1": ["http://127.0.0.1"],
            "::1": ["http://[::1]"],
            "unix": ["--unix-socket", f"{directory}/socket", "http://nginx"],
        }
        for address, (*options, base) in transports.items():
            curl(*options, *urls(base, ["/file", "/copy", "/local"]))
            for side in both_sides(
                server, "http_events", 3, f"df.remote_addr == '{address}' and df.remote_port != {server.port}"
            ):
                sizes = [(row["req_path"], row["resp_status"], row["resp_body_size"]) for row in side]
                check(sizes == [("/file", 200, len(FILE)), ("/copy", 200, len(FILE)), ("/local", 200, 6)], sizes)
                check(side[1]["resp_body"][:500] == FILE[:500] and side[2]["resp_body"] == "/local", side)
                check(len({(row["local_port"], row["remote_port"]) for row in side}) == 1, "not one connection")


@in_namespace
def test_nginx_as_a_reverse_proxy_with_concurrent_clients():
    with CaptureServer() as server, node_server(), nginx():
        paths = [f"/items/{number}?delay_ms={number % 20}" for number in range(200)]
        curl("--parallel", "--parallel-immediate", "--parallel-max", "16", *urls("http://127.0.0.1", paths + PATHS))
        clients, proxy = check_http(server, on_port(80), echoes(paths) + ECHOES)
        _, backend = check_http(server, on_port(8080), echoes(paths) + ECHOES)
        client, proxy, backend = (side[0]["service"] for side in (clients, proxy, backend))
        check_same(edges(server), [(client, proxy, "HTTP", 204), (proxy, backend, "HTTP", 204)])


@in_namespace
def test_concurrent_connections_that_were_opened_before_capture_started():
    def get(connection, path):
        connection.request("GET", path)
        return connection.getresponse().read()

    with python_server():
        connections = [http.client.HTTPConnection("127.0.0.1", 8080) for _ in range(8)]
        for connection in connections:
            get(connection, "/before")
        paths = [[f"/{client}/{number}" for number in range(10)] for client in range(len(connections))]
        with CaptureServer() as server, concurrent.futures.ThreadPoolExecutor(len(connections)) as threads:
            list(threads.map(lambda connection, own: [get(connection, path) for path in own], connections, paths))
            check_http(server, on_port(8080), echoes(sum(paths, [])))


@in_namespace
def test_multiplexed_http2_between_node_programs():
    with CaptureServer() as server, node_server("http2"):
        paths = [f"/streams/{number}?delay_ms={50 - number}" for number in range(50)]
        output_of("node", NODE_PROGRAM, "http2", input=" ".join(paths + PATHS))
        curl("--http2-prior-knowledge", "http://127.0.0.1:8080/curl")
        for side in check_http(server, on_port(8080), echoes([*paths, "/curl"]) + ECHOES):
            check({row["major_version"] for row in side} == {2}, side)


@in_namespace
def test_an_http2_connection_that_was_opened_before_capture_started():
    with node_server("http2"), interactive("node", NODE_PROGRAM, "http2") as request:
        request("/before")
        with CaptureServer() as server:
            request(" ".join(PATHS))
            request("/last")
            check_http(server, on_port(8080), ECHOES + echoes(["/last"]))


@in_namespace
def test_dig_over_udp_and_tcp():
    with CaptureServer() as server, program(53, sys.executable, os.path.join(PROGRAMS, "dns_server.py")):
        lookups = [("shop.test", "+notcp"), ("slow.test", "+notcp"), ("missing.test", "+notcp"), ("shop.test", "+tcp")]
        for name, transport in lookups:
            output_of("dig", "-r", "@127.0.0.1", "+tries=1", transport, name)
        for side in both_sides(server, "dns_events", 4, on_port(53)):
            names = [json.loads(row["req_body"])["queries"][0]["name"] for row in side]
            check(names == [name for name, _ in lookups], side)
            check([json.loads(row["resp_header"])["rcode"] for row in side] == [0, 0, 3, 0], side)
            check(["192.0.2.7" in row["resp_body"] for row in side] == [True, True, False, True], side)
            check_latency(server, side[1], 200)
        shown = server.pxl(name="dns_data")
        summary = [(row["name"], row["requests"], row["error_rate"]) for row in shown["dns_names"]]
        check_same(summary, [("shop.test", 2, 0), ("slow.test", 1, 0), ("missing.test", 1, 1)])
        check([row["type"] for row in shown["dns_data"]] == ["A"] * 4, shown)


@in_namespace
def test_dns_queries_to_a_stopped_resolver_fail():
    with CaptureServer() as server:
        for name, reads_error in ((b"read", True), (b"poll", False)):  # Go and c-ares read the error; glibc only polls
            with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
                client.connect(("127.0.0.1", 53))
                client.send(b"\0\7\1\0\0\1" + bytes(6) + b"\4" + name + b"\4test\0\0\1\0\1")
                check(select.select([client], [], [], 10)[0], "no ICMP error")
                if reads_error:
                    with contextlib.suppress(ConnectionRefusedError):
                        client.recv(512)
        rows = server.exactly(2, "dns_events", on_port(53))
        check_same([json.loads(row["resp_header"])["error"] for row in rows], ["unreachable"] * 2)
        summary = sorted((row["name"], row["error_rate"]) for row in server.pxl(name="dns_data")["dns_names"])
        check_same(summary, [("poll.test", 1), ("read.test", 1)])
        check_same(server.rows("connect_failures", "df.remote_port == 53"), [])


@in_namespace
def test_kcat_against_the_kafka_port_of_another_belfry():
    produce, fetch = 0, 1
    with CaptureServer() as server, Server(env={"BELFRY_KAFKA__LISTEN": "127.0.0.1:9092"}):
        kcat = ["kcat", "-b", "127.0.0.1:9092", "-t", "orders", "-p", "0"]
        for record in ("first", "second", "third"):
            output_of(*kcat, "-P", input=record)
        check(output_of(*kcat, "-C", "-e", "-o", "0").split() == ["first", "second", "third"], "other records")
        for side in both_sides(server, "kafka_events.beta", 3, f"df.req_cmd == {produce}"):
            topics = [json.loads(row["resp"])["topics"][0] for row in side]
            offsets = [(topic["name"], topic["partitions"][0]["base_offset"]) for topic in topics]
            check(offsets == [("orders", 0), ("orders", 1), ("orders", 2)], side)
            for row in side:
                check_latency(server, row)
        first_fetch = f"""df.req_cmd == {fetch} and px.contains(df.req_body, '"fetch_offset":0')"""
        for (row,) in both_sides(server, "kafka_events.beta", 1, first_fetch):
            check(row["client_id"] == "rdkafka" and "orders" in row["req_body"], row)


@with_private_openssl()
@in_namespace
def test_openssl_plaintext_of_the_selected_processes_only():
    with nginx(), python_server(), CaptureServer("capture.tls_processes=nginx") as server:
        wait_for_uprobes(server, lambda: curl("https://127.0.0.1/warmup"))
        for version in ("--http1.1", "--http2"):
            curl(version, *urls("https://127.0.0.1"))
        rows = server.exactly(8, "http_events", f"{on_port(443)} and df.req_path != '/warmup'")
        check_same([(row["req_path"], row["resp_status"], row["resp_body"]) for row in rows], ECHOES * 2)
        check_same(
            [(row["program"], row["encrypted"], row["major_version"]) for row in rows],
            [("nginx", True, 1), ("nginx", True, 2)] * 4,
        )


@with_private_openssl("node")
@in_namespace
def test_openssl_plaintext_on_both_sides():
    def get(*paths):
        connection = http.client.HTTPSConnection("127.0.0.1", 8080, context=ssl._create_unverified_context())
        return [connection.request("GET", path) or connection.getresponse().read() for path in paths]

    with open("/proc/self/comm") as own_name:
        selected = f"capture.tls_processes=node,{own_name.read().strip()}"
    with certificate_directory() as directory, node_server("https", directory), CaptureServer(selected) as server:
        wait_for_uprobes(server, lambda: get("/warmup"))
        with concurrent.futures.ThreadPoolExecutor(4) as threads:
            list(threads.map(lambda _: get(*PATHS), range(4)))
        for side in check_http(server, f"{on_port(8080)} and df.req_path != '/warmup'", ECHOES * 4):
            check(all(row["encrypted"] for row in side), side)


@with_private_openssl()
@in_namespace
def test_openssl_plaintext_of_a_process_that_loads_a_second_copy():
    def get(path):
        connection = http.client.HTTPSConnection("127.0.0.1", 8080, context=ssl._create_unverified_context())
        return connection.request("GET", path) or connection.getresponse().read()

    with open("/proc/self/comm") as own_name:
        selected = f"capture.tls_processes={own_name.read().strip()}"
    with certificate_directory() as directory, node_server("https", directory):
        ctypes.CDLL(shutil.copy(loaded_libssl(), f"{directory}/libssl-copy.so"))
        with CaptureServer(selected) as server:
            wait_for_uprobes(server, lambda: get("/warmup"))
            get("/ok")
            server.exactly(1, "http_events", "df.req_path == '/ok'")


@with_private_openssl("node")
@in_namespace
def test_concurrent_handshakes_of_a_client_with_memory_bios():
    with nginx() as directory, node_server("https", directory), CaptureServer("capture.tls_processes=node") as server:
        with interactive("node", os.path.join(PROGRAMS, "tls_client.mjs")) as ask:
            wait_for_uprobes(server, lambda: ask("https://127.0.0.1/warmup"))
            expected = [(port, f"/local{port}-{n}") for n in range(8) for port in (443, 8080)]
            ask(" ".join(f"https://127.0.0.1:{port}{path}" for port, path in expected))
            rows = server.exactly(
                len(expected), "http_events", "df.trace_role == 1 and px.contains(df.req_path, '/local')"
            )
        check_same([(row["remote_port"], row["resp_body"]) for row in rows], expected)


@with_private_openssl()
@in_namespace
def test_a_client_that_completes_all_handshakes_before_its_first_request():
    """As httpx does on asyncio: the order of transfers says nothing about the socket of an SSL call."""

    def connect(port):
        connection, incoming, outgoing = (
            socket.create_connection(("127.0.0.1", port), 30),
            ssl.MemoryBIO(),
            ssl.MemoryBIO(),
        )
        session = ssl._create_unverified_context().wrap_bio(incoming, outgoing)

        def run(step):
            while True:
                with contextlib.suppress(ssl.SSLWantReadError):
                    return step()
                connection.sendall(outgoing.read())
                received = connection.recv(65536)
                check(received, "the server closed the connection")
                incoming.write(received)

        run(session.do_handshake)
        return lambda path: session.write(f"GET {path} HTTP/1.1\r\nHost: a\r\n\r\n".encode()) and run(session.read)

    with open("/proc/self/comm") as own_name:
        selected = f"capture.tls_processes={own_name.read().strip()}"
    with nginx() as directory, node_server("https", directory), CaptureServer(selected) as server:
        wait_for_uprobes(server, lambda: connect(8080)("/warmup"))
        expected = [(port, f"/local{port}-{n}") for n in range(3) for port in (443, 8080)]
        requests = [(connect(port), path) for port, path in expected]
        for get, path in requests:
            get(path)
        rows = server.exactly(len(expected), "http_events", "px.contains(df.req_path, '/local')")
        check_same([(row["remote_port"], row["req_path"]) for row in rows], expected)


@with_private_openssl()
@in_namespace
def test_a_large_pool_shares_its_uprobes():
    with nginx(workers=80), CaptureServer("capture.tls_processes=nginx") as server:
        wait_for_uprobes(server, lambda: curl("https://127.0.0.1/warmup"))
        curl("-H", "Connection: close", "--http1.1", *(f"https://127.0.0.1/local{n}" for n in range(40)))
        server.exactly(40, "http_events", "px.contains(df.req_path, '/local')")
        check(tls_problem(server) == "" and link_count(server) < 40, (tls_problem(server), link_count(server)))
        check(server.stop(120) == 0, "the server exits with status 0")


@with_private_openssl("curl")
@in_namespace
def test_short_lived_clients_and_a_library_that_is_overwritten_in_place():
    with nginx() as directory, CaptureServer("capture.tls_processes=curl") as server:
        links_without_uprobes = link_count(server)
        library = shutil.copy(loaded_libssl(), directory)

        def get(path):
            words = ["curl", "-sk", "--noproxy", "*", f"https://127.0.0.1{path}"]
            return output_of(*words, env={**os.environ, "LD_LIBRARY_PATH": directory})

        wait_for_uprobes(server, lambda: get("/warmup"))
        check([get(f"/local{n}") for n in range(10)] == [f"/local{n}" for n in range(10)], "curl failed")
        server.exactly(10, "http_events", "px.contains(df.req_path, '/local')")
        # The uprobes would corrupt new code at their offsets.
        with open(library, "r+b"):
            check(link_count(server) == links_without_uprobes, "a file with uprobes can be written")


@with_private_openssl()
@in_namespace
def test_forks_of_a_selected_script():
    script = "import http.client, os, ssl, sys\nfor path in sys.stdin:\n if os.fork(): os.wait(); continue\n"
    script += " c = http.client.HTTPSConnection('127.0.0.1', context=ssl._create_unverified_context())\n"
    script += " c.request('GET', path.strip()); print(c.getresponse().status, flush=True); os._exit(0)"
    with nginx() as directory, CaptureServer("capture.tls_processes=forks.py") as server:
        for name in ("forks.py", "other.py"):
            pathlib.Path(directory, name).write_text(script)
        with interactive(sys.executable, f"{directory}/forks.py") as get:
            wait_for_uprobes(server, lambda: get("/warmup"))
            check(output_of(sys.executable, f"{directory}/other.py", input="/local") == "200\n", "a request failed")
            check([get(f"/local{n}") for n in range(10)] == ["200"] * 10, "a request failed")
            server.exactly(10, "http_events", "px.contains(df.req_path, '/local')")


def check_uprobes_per_process(library, reason):
    """A script is selected by its name, although another one runs the same interpreter and library."""
    script = "import http.client, ssl, sys\nfor path in sys.stdin:\n"
    script += " c = http.client.HTTPSConnection('127.0.0.1', context=ssl._create_unverified_context())\n"
    script += " c.request('GET', path.strip()); print(c.getresponse().status, flush=True)"
    directory = os.path.dirname(library)
    with CaptureServer("capture.tls_processes=selected.py") as server, contextlib.ExitStack() as stack:
        clients = []
        for name in ("selected.py", "other.py"):
            pathlib.Path(directory, name).write_text(script)
            words = [sys.executable, f"{directory}/{name}"]
            clients.append(stack.enter_context(interactive(*words, env={"LD_LIBRARY_PATH": directory})))
        wait_for_uprobes(server, lambda: clients[0]("/warmup"))
        check([get(f"/local{n}") for n, get in enumerate(clients)] == ["200", "200"], "a request failed")
        (row,) = server.exactly(1, "http_events", "px.contains(df.req_path, '/local')")
        check(row["req_path"] == "/local0" and reason in tls_problem(server), (row, tls_problem(server)))


@with_private_openssl()
@in_namespace
def test_uprobes_are_attached_per_process_without_a_lease():
    with nginx() as directory, open(shutil.copy(loaded_libssl(), directory), "r+b") as library:
        check_uprobes_per_process(library.name, "take a lease")


@with_private_openssl()
@in_namespace
def test_uretprobes_are_attached_per_process_if_the_return_instructions_are_unknown():
    with nginx() as directory:
        library = pathlib.Path(shutil.copy(loaded_libssl(), directory))
        symbol = re.search(r"(\w+) (\w+) T SSL_read_ex\b", output_of("nm", "-DS", library))
        address, size = (int(field, 16).to_bytes(8, "little") for field in symbol.groups())
        library.write_bytes(library.read_bytes().replace(address + size, address + bytes(8)))
        check_uprobes_per_process(library, "return instructions")


@in_namespace
def test_a_client_that_rejects_the_certificate():
    with certificate_directory() as directory, node_server("https", directory), CaptureServer() as server:
        for version in ("1.2", "1.3"):
            output_of("curl", "-s", "--noproxy", "*", "--tls-max", version, "https://127.0.0.1:8080")
        curl("https://127.0.0.1:8080")
        clients, _ = both_sides(server, "tls_events", 3, on_port(8080))
        check(["client_alert" in row["resp_body"] for row in clients] == [True, True, False], clients)


@in_namespace
def test_a_grpc_stream_fails_only_if_its_server_closes_first():
    def send_headers(sender, receiver, block):
        sender.sendall(len(block).to_bytes(3, "big") + b"\1\4\0\0\0\1" + block)
        receiver.recv(1000)

    with CaptureServer() as server, socket.create_server(("127.0.0.1", 8080)) as listener:
        for server_first in (True, False):
            with socket.create_connection(("127.0.0.1", 8080)) as client, listener.accept()[0] as accepted:
                send_headers(client, accepted, b"\x83\x86\x84\x0f\x10\x10application/grpc")
                send_headers(accepted, client, b"\x88")
                first, second = (accepted, client) if server_first else (client, accepted)
                first.close()
                second.recv(1)
        for side in both_sides(server, "http_events", 2, on_port(8080)):
            check([row["resp_message"] for row in side] == ["UNAVAILABLE", ""], side)
