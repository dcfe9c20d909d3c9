"""A small S3 server on loopback that verifies Signature Version 4 and injects faults."""
import calendar
import hashlib
import hmac
import http.server
import json
import socket
import ssl
import threading
import time
import urllib.parse
import zipfile
from xml.sax.saxutils import escape

BUCKET, REGION = "bucket", "eu-west-1"
KEY_ID, SECRET, TOKEN = "AKIAHUSHKEYID", "hush/secret+key", "hush-session/token=="
PAGE_KEYS = 5


def quote(text, safe=""):
    return urllib.parse.quote(text, safe=safe)


def signature(method, path, query, headers, region, is_google=False):
    """`path` and `query` are decoded; `headers` are the signed ones, with names in lower case."""
    prefix, version, service = ("x-goog-", "GOOG4", "storage") if is_google else ("x-amz-", "AWS4", "s3")
    names = sorted(headers)
    canonical = [
        method,
        quote(path, "/"),
        "&".join(f"{name}={value}" for name, value in sorted((quote(k), quote(v)) for k, v in query.items())),
        "".join(f"{name}:{' '.join(headers[name].split())}\n" for name in names),
        ";".join(names),
        headers[prefix + "content-sha256"],
    ]
    scope = [headers[prefix + "date"][:8], region, service, version.lower() + "_request"]
    digest = hashlib.sha256("\n".join(canonical).encode()).hexdigest()
    key = f"{version}{SECRET}".encode()
    for part in [*scope, "\n".join([version + "-HMAC-SHA256", headers[prefix + "date"], "/".join(scope), digest])]:
        key = hmac.digest(key, part.encode(), "sha256")
    return key.hex()


def etag(content):
    return f'"{hashlib.md5(content).hexdigest()}"'


class Rejection(Exception):
    """Status, error code, and optionally more XML."""


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def date_time_string(self, timestamp=None):
        return super().date_time_string(time.time() + self.server.clock_ahead_s)

    def authenticate(self, path, query):
        fields = dict(part.split("=", 1) for part in self.headers["Authorization"].split(" ", 1)[1].split(", "))
        key_id, _, region, *_ = fields["Credential"].split("/")
        signed = {name: self.headers[name] for name in fields["SignedHeaders"].split(";")}
        is_google = self.server.provider == "google" and self.headers["Authorization"].startswith("GOOG4")
        self.prefix, other = ("x-goog-", "x-amz-") if is_google else ("x-amz-", "x-goog-")
        if any(name.lower().startswith(other) for name in self.headers):
            raise Rejection(400, "ExcessHeaderValues")
        sent_s = calendar.timegm(time.strptime(signed[self.prefix + "date"], "%Y%m%dT%H%M%SZ"))
        if key_id != KEY_ID:
            raise Rejection(403, "InvalidAccessKeyId")
        if region != REGION:
            raise Rejection(400, "AuthorizationHeaderMalformed", f"<Region>{REGION}</Region>")
        if signed.get(self.prefix + "security-token") != self.server.token:
            raise Rejection(400, "ExpiredToken")
        if abs(time.time() + self.server.clock_ahead_s - sent_s) > 900:
            raise Rejection(403, "RequestTimeTooSkewed")
        must_be_signed = {"host", *(name.lower() for name in self.headers if name.lower().startswith(self.prefix))}
        expected = signature(self.command, path, query, signed, region, is_google)
        if must_be_signed - set(signed) or fields["Signature"] != expected:
            raise Rejection(403, "SignatureDoesNotMatch")

    def listing(self, query):
        after = bytes.fromhex(query.get("continuation-token", "")).decode()
        objects = dict(self.server.objects)
        keys = sorted(key for key in objects if key.startswith(query["prefix"]) and key > after)
        xml = f"<EncodingType>url</EncodingType><IsTruncated>{str(len(keys) > PAGE_KEYS).lower()}</IsTruncated>"
        for key in keys[:PAGE_KEYS]:
            modified = time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(self.server.modified_s[key]))
            xml += f"<Contents><Key>{urllib.parse.quote_plus(key)}</Key><Size>{len(objects[key])}</Size>"
            xml += f"<LastModified>{modified}</LastModified></Contents>"
        if len(keys) > PAGE_KEYS:
            xml += f"<NextContinuationToken>{keys[PAGE_KEYS - 1].encode().hex()}</NextContinuationToken>"
        return 200, {}, f"<ListBucketResult>{xml}</ListBucketResult>".encode()

    def fails_condition(self, key):
        old = self.server.objects.get(key)
        if self.server.provider == "google":
            generation = "0" if old is None else self.server.metadata[key]["x-goog-generation"]
            return self.headers.get("x-goog-if-generation-match", generation) != generation
        current = None if old is None else etag(old).strip('"' if self.server.provider == "ceph" else "")
        return (self.headers["If-None-Match"] and old is not None) or self.headers.get("If-Match", current) != current

    def store(self, key, body):
        encryption = [self.headers["x-amz-server-side-encryption" + end] for end in ("", "-aws-kms-key-id")]
        if self.server.kms_key_id and encryption != ["aws:kms", self.server.kms_key_id]:
            raise Rejection(403, "AccessDenied")
        with self.server.write_lock:
            if self.server.checks_conditions and self.fails_condition(key):
                raise Rejection(412, "PreconditionFailed")
            self.server.modified_s[key] = time.time() + self.server.clock_ahead_s
            metadata = {k.replace("x-goog-", "x-amz-"): v for k, v in self.headers.items() if "-meta-" in k.lower()}
            if self.server.provider == "google":
                metadata["x-goog-generation"] = str(time.time_ns())
            self.server.metadata[key] = metadata
            self.server.objects[key] = body

    def perform(self, key, query, body):
        objects = self.server.objects
        if "list-type" in query:
            return self.listing(query)
        if self.command in ("PUT", "DELETE") and self.server.is_read_only:
            raise Rejection(403, "AccessDenied")
        if self.command == "DELETE":
            objects.pop(key, None)
            return 204, {}, b""
        if self.command == "PUT":
            if hashlib.sha256(body).hexdigest() != self.headers[self.prefix + "content-sha256"]:
                raise Rejection(400, "XAmzContentSHA256Mismatch")
            self.store(key, body)
        if key not in objects:
            raise Rejection(404, "NoSuchKey")
        content = objects[key]
        headers = {"ETag": etag(content), **self.server.metadata.get(key, {})}
        if self.command == "PUT":
            return 200, headers, b""
        if not self.headers["Range"]:
            return 200, headers, content
        first, last = (int(n or len(content)) for n in self.headers["Range"].removeprefix("bytes=").split("-"))
        end = min(last + 1, len(content))
        return 206, {**headers, "Content-Range": f"bytes {first}-{end - 1}/{len(content)}"}, content[first:end]

    def hang_up(self):
        self.close_connection = True
        self.connection.shutdown(socket.SHUT_RDWR)

    def do_GET(self):
        raw_path, _, raw_query = self.path.partition("?")
        path, query = urllib.parse.unquote(raw_path), dict(urllib.parse.parse_qsl(raw_query, keep_blank_values=True))
        bucket, _, key = path[1:].partition("/")
        length = int(self.headers.get("Content-Length", 0))
        fault = self.server.fault(self.command, key)
        body = self.rfile.read(length // 2 if fault == "break" else length)
        if len(body) < length:
            return self.hang_up()
        try:
            self.authenticate(path, query)
            if bucket != BUCKET:
                raise Rejection(404, "NoSuchBucket")
            if fault == "throttle":
                raise Rejection(503, "SlowDown")
            if fault == "fail":
                raise Rejection(500, "InternalError")
            status, headers, content = self.perform(key, query, body)
        except Rejection as rejection:
            # Like S3, it quotes the request, with the access key ID and the session token.
            status, code, *more = rejection.args
            echo = escape(f"{self.headers['Authorization']} {self.headers['x-amz-security-token']}")
            headers, content = (
                {},
                f"<Error><Code>{code}</Code><Message>{echo}</Message>{''.join(more)}</Error>".encode(),
            )
        if fault == "lose_response":
            return self.hang_up()
        self.send_response(status)
        for name, value in {**headers, "Content-Length": len(content)}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(content[: len(content) // 2] if fault == "break" else content)
        if fault == "break":
            self.hang_up()

    do_PUT = do_HEAD = do_DELETE = do_GET


class FakeBucket(http.server.ThreadingHTTPServer):
    """`fault(method, key)` sees each request first. It may block, and returns None or one of:

    "throttle"       503 SlowDown
    "fail"           500 InternalError
    "lose_response"  the request takes effect, and the connection closes without a response
    "break"          the connection closes in the middle of the request's or the response's body
    """

    request_queue_size = 128

    def __init__(self, certificate=None, key=None, host="127.0.0.1"):
        super().__init__((host, 0), Handler)
        self.objects, self.modified_s, self.clock_ahead_s, self.token = {}, {}, 0, TOKEN
        self.metadata, self.write_lock, self.checks_conditions = {}, threading.Lock(), True
        self.is_read_only = False
        self.provider, self.kms_key_id = "amazon", None  # or "ceph" or "google", for their conditional writes
        self.fault = lambda method, key: None
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate, key)
            self.socket = context.wrap_socket(self.socket, server_side=True)
        self.endpoint = f"{'https' if certificate else 'http'}://{host}:{self.server_port}"

    def __enter__(self):
        threading.Thread(target=self.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.shutdown()

    def handle_error(self, request, client_address):
        """Clients are killed on purpose."""

    def keys(self, prefix):
        return sorted(key for key in list(self.objects) if key.startswith(prefix))

    def save(self, path):
        with zipfile.ZipFile(path, "w") as archive:
            for key, content in sorted(self.objects.items()):
                entry = zipfile.ZipInfo(key)
                entry.comment = json.dumps(self.metadata.get(key, {})).encode()
                archive.writestr(entry, content)

    def load(self, path):
        with zipfile.ZipFile(path) as archive:
            for entry in archive.infolist():
                key = entry.filename
                self.objects[key], self.metadata[key] = archive.read(entry), json.loads(entry.comment)
                self.modified_s[key] = time.time()

    def read(self, key):
        return self.objects[key]
