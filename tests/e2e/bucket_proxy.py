"""The faults of fake_bucket.py in front of a real server, and requests that are held at a chosen point."""
import contextlib
import re
import threading

from fake_bucket import BUCKET, FakeBucket, Handler
from harness import check


class HeldRequest:
    def __init__(self, pattern):
        self.pattern, self.arrived, self.released = pattern, threading.Event(), threading.Event()
        self.send, self.response = None, None

    def forward(self):
        """Lets the request take effect, and returns its status. The client gets the response when it is released."""
        self.response = self.send()
        return self.response[0]

    def lose_response(self):
        self.response = None


class ProxyHandler(Handler):
    def perform(self, key, query, body):
        passed = ("x-amz-meta-", "range", "content-type", *(["if-"] if self.server.checks_conditions else []))
        headers = {name.lower(): value for name, value in self.headers.items() if name.lower().startswith(passed)}

        def send():
            self.server.observe(self.command, key)
            path = f"/{BUCKET}/{key}".rstrip("/")
            status, found, content = self.server.upstream.exchange(self.command, path, query, headers, body)
            kept = {k: v for k, v in found.items() if k.lower().startswith(("etag", "x-amz-meta-", "content-range"))}
            return status, kept, bytes(int(found["Content-Length"] or 0)) if self.command == "HEAD" else content

        held = self.server.take_hold(f"LIST {query['prefix']}" if "list-type" in query else f"{self.command} {key}")
        if not held:
            return send()
        held.send = send
        held.arrived.set()
        held.released.wait()
        if not held.response:
            raise ConnectionAbortedError
        return held.response


class BucketProxy(FakeBucket):
    """`observe(method, key)` sees each request just before the server does."""

    def __init__(self, upstream):
        super().__init__()
        self.RequestHandlerClass, self.upstream, self.wanted = ProxyHandler, upstream, None
        self.keys, self.read, self.observe = upstream.keys, upstream.read, lambda method, key: None

    def take_hold(self, request):
        with self.write_lock:
            if self.wanted and re.fullmatch(self.wanted.pattern, request):
                held, self.wanted = self.wanted, None
                return held

    @contextlib.contextmanager
    def hold(self, pattern):
        """Holds the next request like "PUT key" or "LIST prefix". Unless it is forwarded, its connection is closed."""
        held = self.wanted = HeldRequest(pattern)
        try:
            check(held.arrived.wait(120), f"no request matches {pattern}")
            yield held
        finally:
            held.released.set()
