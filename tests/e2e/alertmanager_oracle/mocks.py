"""A notification service that records the requests of both sides."""
import email.header
import http.server
import json
import threading
import urllib.parse

from notify_test import MailServer

HEADERS = ("Authorization", "X-Auth-Token", "X-User-Id")
REPLY = json.dumps({"ok": True, "success": True, "issues": [], "result": {"message_id": 1, "chat": {"id": 1}}})


class Service:
    """HTTP, SMTP, and a proxy that answers tunneled requests itself. GET returns `metrics`."""

    def __init__(self, directory):
        self.smtp, self.seen, self.metrics = MailServer(directory), [], ""
        service = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def reply(self, content_type, text):
                self.send_response(200)
                self.send_header("Content-Type", content_type)
                self.send_header("Content-Length", str(len(text)))
                self.end_headers()
                self.wfile.write(text.encode())

            def do_GET(self):
                self.reply("text/plain; version=0.0.4", service.metrics)

            def do_CONNECT(self):
                self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
                self.request = service.smtp.context.wrap_socket(self.request, server_side=True)
                self.setup()
                self.close_connection = False

            def do_POST(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
                path, _, query = self.path.partition("?")
                is_json = self.headers.get_content_type() == "application/json"
                request = {
                    "path": path,
                    "headers": {name: self.headers[name] for name in HEADERS},
                    "form": dict(urllib.parse.parse_qsl(query if is_json else f"{query}&{body}")),
                    "body": json.loads(body) if is_json else None,
                }
                service.seen.append((self.headers["User-Agent"] == "Belfry", request))
                self.reply("application/json", REPLY)

            def log_message(self, *_):
                pass

        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        server.handle_error = lambda *_: None  # clients reset their connections when they stop
        self.address = f"127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, daemon=True).start()

    def requests(self, of_belfry):
        mails = [("@belfry>" in mail["Message-ID"], fields_of(to, mail)) for to, mail in self.smtp.mails]
        return [request for is_belfry, request in self.seen + mails if is_belfry == of_belfry]


def fields_of(recipients, mail):
    headers = {
        name: str(email.header.make_header(email.header.decode_header(mail[name])))
        for name in ("From", "To", "Subject")
    }
    parts = {
        part.get_content_subtype(): part.get_payload(decode=True).decode()
        for part in mail.walk()
        if not part.is_multipart()
    }
    return {"recipients": recipients, **headers, **parts}
