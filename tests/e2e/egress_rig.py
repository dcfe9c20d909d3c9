"""A forward proxy and a TLS server on loopback."""
import base64
import contextlib
import http.server
import select
import socket
import ssl
import subprocess
import threading
import urllib.parse

# Resolves to loopback without DNS, but is a name to Belfry, so a proxy from the environment applies to it.
REMOTE = "127.1"


def certificate(directory, name):
    pair = f"{directory}/{name}.pem", f"{directory}/{name}.key"
    words = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2".split()
    names = f"subjectAltName=DNS:{name},DNS:{REMOTE},IP:127.0.0.1"
    words += ["-subj", f"/CN={name}", "-addext", names, "-out", pair[0], "-keyout", pair[1]]
    subprocess.run(words, check=True, capture_output=True)
    return pair


class LoopbackServer(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, handler, pair=None, client_ca=None):
        super().__init__(("127.0.0.1", 0), handler)
        self.seen = []
        if pair:
            self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            self.context.load_cert_chain(*pair)
            if client_ca:
                self.context.verify_mode = ssl.CERT_REQUIRED
                self.context.load_verify_locations(client_ca)
            self.socket = self.context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)

    def __enter__(self):
        threading.Thread(target=self.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def handle_error(self, request, client_address):
        """Handshakes fail on purpose."""


class Origin(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.seen.append((self.command, self.path, self.headers))
        self.send_response(200)
        self.send_header("Content-Type", "text/plain")
        self.send_header("Content-Length", "9")
        self.end_headers()
        self.wfile.write(b"orders 7\n")

    do_POST = do_GET


class ProxyHandler(Origin):
    rbufsize = 0

    def do_CONNECT(self):
        if self.headers["Proxy-Authorization"] != "Basic " + base64.b64encode(b"ann:hush@1").decode():
            return self.send_error(407)
        self.server.seen.append((self.command, self.path, self.headers))
        is_tunnel = self.command == "CONNECT"
        url = urllib.parse.urlsplit("//" + self.path if is_tunnel else self.path)
        with socket.create_connection(("127.0.0.1", self.server.to_port or url.port)) as origin:
            if is_tunnel:
                self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
            else:
                headers = "".join(f"{k}: {v}\r\n" for k, v in self.headers.items() if not k.startswith("Proxy-"))
                target = self.path.split(url.netloc, 1)[1]
                origin.sendall(f"{self.command} {target} HTTP/1.1\r\n{headers}Connection: close\r\n\r\n".encode())
            while data := (source := select.select([self.connection, origin], [], [])[0][0]).recv(65536):
                (self.connection if source is origin else origin).sendall(data)

    do_GET = do_POST = do_CONNECT


class Proxy(LoopbackServer):
    """Connects only to loopback, whatever the host: to `to_port`, or else to the requested port."""

    def __init__(self, pair=None, to_port=None):
        super().__init__(ProxyHandler, pair)
        self.to_port = to_port
        self.url = f"{'https' if pair else 'http'}://ann:hush%401@127.0.0.1:{self.server_port}"


@contextlib.contextmanager
def closed_port():
    with socket.socket() as held:
        held.bind(("127.0.0.1", 0))
        yield held.getsockname()[1]
