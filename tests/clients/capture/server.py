"""Responds with the path, after the delay and with the status that the query names."""
import http.server
import time
import urllib.parse


class Echo(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.path).query))
        time.sleep(int(query.get("delay_ms", 0)) / 1000)
        self.send_response(int(query.get("status", 200)))
        self.send_header("Content-Length", str(len(self.path)))
        self.end_headers()
        self.wfile.write(self.path.encode())


http.server.ThreadingHTTPServer(("127.0.0.1", 8080), Echo).serve_forever()
