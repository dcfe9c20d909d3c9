#!/usr/bin/env python3
"""Records real clients and servers through a proxy on loopback, and rewrites the files beside this one.

Each line of a file is one read: `C` (from the client) or `S`, then the bytes in hex.
Needs curl, Node, Go, openssl, nghttpx, dig, dnsmasq and the Python package grpcio."""
import contextlib
import http.client
import http.server
import select
import socket
import ssl
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import grpc  # type: ignore

HERE = Path(__file__).parent
LOOPBACK = "127.0.0.1"
NODE_SERVER = """
const answer = (request, response) => request.resume().on("end", () => {
  if (request.url === "/gzip") {
    response.writeHead(200, {"content-encoding": "gzip", "content-type": "application/json"});
    return response.end(require("zlib").gzipSync('{"items":[1,2,3]}'));
  }
  response.writeHead(request.url === "/missing" ? 404 : 200, {"set-cookie": "id=hunter2"});
  response.write("hello ");
  response.end(request.url);
});
require(process.argv[1]).createServer(answer).listen(Number(process.argv[2]), "127.0.0.1");
"""
NODE_CLIENT = """
const session = require("http2").connect(process.argv[1], {paddingStrategy: 1});
Promise.all(["/a", "/b"].map(path => new Promise(done =>
  session.request({":path": path, "x-large": path === "/b" ? "~".repeat(17000) : "1"}).resume().on("end", done)
))).then(() => session.close());
"""
GO_CLIENT = """package main
import ("io"; "net/http"; "os"; "strings")
func main() {
  transport := &http.Transport{Protocols: &http.Protocols{}}
  transport.Protocols.SetHTTP1(os.Args[1] == "http")
  transport.Protocols.SetUnencryptedHTTP2(os.Args[1] == "http2")
  for _, path := range []string{"/gzip", "/missing"} {
    response, err := (&http.Client{Transport: transport}).Post(os.Args[2]+path, "text/plain", io.NopCloser(strings.NewReader("ping")))
    if err != nil { panic(err) }
    io.ReadAll(response.Body)
  }
}
"""


def free_port() -> int:
    with socket.create_server((LOOPBACK, 0)) as listener:
        return int(listener.getsockname()[1])


def run(*command: object) -> None:
    subprocess.run([str(word) for word in command], check=False, capture_output=True)


@contextlib.contextmanager
def server(*command: object) -> Iterator[None]:
    with subprocess.Popen([str(word) for word in command], stdout=subprocess.DEVNULL) as process:
        try:
            time.sleep(1.5)
            yield
        finally:
            process.terminate()


def record(name: str, port: int, client: Callable[[int], object]) -> None:
    """Runs `client` against a proxy for one TCP connection to `port`."""
    lines = []
    with socket.create_server((LOOPBACK, 0)) as listener, ThreadPoolExecutor() as pool:
        listener.settimeout(30)
        done = pool.submit(client, listener.getsockname()[1])
        with listener.accept()[0] as front, socket.create_connection((LOOPBACK, port)) as back:
            with contextlib.suppress(ConnectionError):
                while (ready := select.select([front, back], [], [], 2)[0]) and (chunk := ready[0].recv(1 << 16)):
                    lines.append(f"{'C' if ready[0] is front else 'S'} {chunk.hex()}\n")
                    (back if ready[0] is front else front).sendall(chunk)
        done.result()
    (HERE / f"{name}.txt").write_text("".join(lines))


def python_requests(port: int) -> None:
    connection = http.client.HTTPConnection(LOOPBACK, port)
    for method, path, body in [("HEAD", "/a", None), ("PUT", "/b", iter([b"pi", b"ng"]))]:
        connection.request(method, path, body)
        connection.getresponse().read()
    connection.close()


def record_http(directory: Path) -> None:
    (directory / "client.go").write_text(GO_CLIENT)
    run("go", "build", "-o", directory / "client", directory / "client.go")
    url = f"http://{LOOPBACK}:{{}}".format
    for module, option in [("http", "--http1.1"), ("http2", "--http2-prior-knowledge")]:
        port = free_port()
        with server("node", "-e", NODE_SERVER, module, port):
            post = ["-u", "ann:hunter2", "-H", "Expect: 100-continue", "-d", "password=hunter2&n=1"]
            record(f"curl_{module}", port, lambda p: run("curl", option, *post, url(p) + "/login?token=hunter2"))
            record(f"go_{module}", port, lambda p: run(directory / "client", module, url(p)))
            if module == "http":
                record("python_http", port, python_requests)
            else:
                record("node_http2", port, lambda p: run("node", "-e", NODE_CLIENT, url(p)))
    port = free_port()
    config = directory / "nghttpx.conf"
    config.touch()
    backend = free_port()
    proxy = [
        "nghttpx",
        "--single-process",
        f"--conf={config}",
        f"-f{LOOPBACK},{port};no-tls",
        f"-b{LOOPBACK},{backend}",
    ]
    with server("node", "-e", NODE_SERVER, "http", backend), server(*proxy):
        record("curl_h2c_upgrade", port, lambda p: run("curl", "--http2", url(p) + "/a", url(p) + "/missing"))


def record_grpc() -> None:
    def greet(request: bytes, context: Any) -> bytes:
        if not request:
            context.abort(grpc.StatusCode.INTERNAL, "no name")
        return b"\x0a\x05hello\x12\x02\x08\x07"

    def calls(port: int) -> None:
        with grpc.insecure_channel(f"{LOOPBACK}:{port}", [("grpc.enable_http_proxy", 0)]) as channel:
            for method, request in [("Greet", b"\x0a\x03ann"), ("Greet", b"\x0a\x03bob"), ("Fail", b"")]:
                with contextlib.suppress(grpc.RpcError):
                    channel.unary_unary(f"/shop.Greeter/{method}")(request, metadata=[("x-api-key", "hunter2")])

    handler = grpc.unary_unary_rpc_method_handler(greet)
    service = grpc.method_handlers_generic_handler("shop.Greeter", {"Greet": handler, "Fail": handler})
    grpc_server = grpc.server(ThreadPoolExecutor(), [service])
    port = grpc_server.add_insecure_port(f"{LOOPBACK}:0")
    grpc_server.start()
    record("python_grpc", port, calls)
    grpc_server.stop(0)


def record_tls(directory: Path) -> None:
    pem = directory / "server.pem"
    key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", pem]
    run("openssl", "req", "-x509", *key, "-subj", "/CN=shop.test", "-out", pem)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(pem)
    context.set_alpn_protocols(["http/1.1"])
    with http.server.HTTPServer((LOOPBACK, 0), http.server.BaseHTTPRequestHandler) as https:
        https.socket = context.wrap_socket(https.socket, server_side=True)
        threading.Thread(target=https.serve_forever, daemon=True).start()
        for version in ["1.2", "1.3"]:
            curl = ["curl", "-k", "--noproxy", "*", "--tls-max", version, "https://shop.test/", "--connect-to"]
            record(f"curl_tls{version}", https.server_port, lambda p: run(*curl, f"::{LOOPBACK}:{p}"))
        https.shutdown()


def record_dns() -> None:
    port = free_port()
    zone = ["--local=/test/", "--host-record=shop.test,192.0.2.7,2001:db8::7", "--cname=www.test,shop.test"]
    zone.append("--mx-host=shop.test,mail.test,10")
    local = ["--no-resolv", "--no-hosts", "--bind-interfaces", f"--listen-address={LOOPBACK}", f"--port={port}"]
    questions = ["www.test", "A", "shop.test", "AAAA", "shop.test", "MX", "absent.test", "A"]
    with server("dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--pid-file=", *local, *zone):
        record("dig_tcp", port, lambda p: run("dig", f"@{LOOPBACK}", "-p", p, "+tcp", "+keepopen", *questions))
        lines = []
        with socket.socket(type=socket.SOCK_DGRAM) as front, socket.socket(type=socket.SOCK_DGRAM) as back:
            front.bind((LOOPBACK, 0))
            with ThreadPoolExecutor() as pool:
                pool.submit(run, "dig", f"@{LOOPBACK}", "-p", front.getsockname()[1], *questions)
                for _ in questions[::2]:
                    query, sender = front.recvfrom(4096)
                    back.sendto(query, (LOOPBACK, port))
                    response = back.recv(4096)
                    front.sendto(response, sender)
                    lines.append(f"C {query.hex()}\nS {response.hex()}\n")
        (HERE / "dig_udp.txt").write_text("".join(lines))


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        record_http(Path(temporary))
        record_grpc()
        record_tls(Path(temporary))
        record_dns()
