"""Cloud identity and providers, against mocks on loopback in the test's own network namespace (as root)."""
import contextlib
import http.server
import json
import pathlib
import subprocess
import tempfile
import threading
import time
import urllib.parse

import s3_test
from cluster_test import wait
from fake_bucket import KEY_ID, SECRET
from harness import Server, check
from s3_seaweedfs import enter_namespaces
from shards_adoption_test import stored_lines, write_line
from shards_rig import own_backends, wait_for_checkpoints, wait_for_shards
from shards_test import restart_without_files, status_text

ROLE = "arn:aws:iam::123456789012:role/belfry"
ASSUME = "AssumeRoleWithWebIdentity"
ROLES_PATH = "/latest/meta-data/iam/security-credentials/"


class Identity(http.server.BaseHTTPRequestHandler):
    """STS, a container's credential endpoint and IMDSv2. Credentials are due for renewal at once."""

    def log_message(self, *_):
        pass

    def respond(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        expiration = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 120))
        keys = {"AccessKeyId": KEY_ID, "SecretAccessKey": SECRET, "Expiration": expiration}
        document, secret = json.dumps({**keys, "Token": self.server.bucket.token}), self.server.secret
        if self.command == "POST":
            form = dict(urllib.parse.parse_qsl(body))
            if [form[name] for name in ("Action", "RoleArn", "WebIdentityToken")] != [ASSUME, ROLE, secret]:
                return 400, "<ErrorResponse><Error><Code>InvalidIdentityToken</Code></Error></ErrorResponse>"
            fields = "".join(f"<{k}>{v}</{k}>" for k, v in {**keys, "SessionToken": self.server.bucket.token}.items())
            result = f"<{ASSUME}Result><Credentials>{fields}</Credentials></{ASSUME}Result>"
            return 200, f"<{ASSUME}Response>{result}</{ASSUME}Response>"
        if self.path == "/v1/credentials":
            return (200, document) if self.headers["Authorization"] == secret else (401, "")
        if (self.command, self.path) == ("PUT", "/latest/api/token"):
            return (200, secret) if self.headers["X-aws-ec2-metadata-token-ttl-seconds"] else (400, "")
        if self.headers["X-aws-ec2-metadata-token"] != secret:
            return 401, ""
        return {ROLES_PATH: (200, "belfry\n"), ROLES_PATH + "belfry": (200, document)}.get(self.path, (404, ""))

    def do_GET(self):
        status, body = self.respond()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    do_PUT = do_POST = do_GET


@contextlib.contextmanager
def isolated_backends():
    enter_namespaces()
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    with own_backends() as backends:
        yield backends


@contextlib.contextmanager
def server_with_role(variables):
    """`variables(url, token_file)` select the source. Yields the server and the mock after a renewal."""
    with isolated_backends() as backends, tempfile.TemporaryDirectory() as home:
        identity, file = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Identity), pathlib.Path(home, "token")
        identity.bucket, identity.secret = backends.bucket, "hush.token+1"
        threading.Thread(target=identity.serve_forever, daemon=True).start()
        file.write_text(identity.secret + "\n")
        no_keys = dict.fromkeys(("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"), "")
        source = variables(f"http://127.0.0.1:{identity.server_port}", str(file))
        with Server(
            env={**backends.env(count=1, checkpoint_interval="1s"), **no_keys, "HOME": home, **source}
        ) as server:
            wait_for_shards(server)
            write_line(server, "first")
            wait_for_checkpoints(server)
            identity.secret, backends.bucket.token = "hush.token+2", "hush-renewed"
            file.write_text(identity.secret)
            write_line(server, "second")
            wait_for_checkpoints(server)
            yield server, identity
            s3_test.check_no_credentials("".join(server.output))


def test_a_web_identity_is_renewed_and_a_rejected_one_is_named():
    def variables(url, file):
        return {"AWS_ENDPOINT_URL_STS": url, "AWS_WEB_IDENTITY_TOKEN_FILE": file, "AWS_ROLE_ARN": ROLE}

    with server_with_role(variables) as (server, identity):
        server.stop()
        identity.secret = "hush.other"
        server.start()
        wait("the cause", lambda: all(text in status_text(server) for text in (ROLE, "InvalidIdentityToken")))


def test_container_credentials_are_renewed():
    def variables(url, file):
        return {
            "AWS_CONTAINER_CREDENTIALS_FULL_URI": url + "/v1/credentials",
            "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": file,
        }

    with server_with_role(variables) as (server, _):
        check(sorted(stored_lines(restart_without_files(server))) == ["first", "second"], "the lines")


def test_an_instance_role_is_renewed():
    def variables(url, _):
        return {"AWS_EC2_METADATA_SERVICE_ENDPOINT": url, "AWS_EC2_METADATA_DISABLED": "false"}

    with server_with_role(variables) as (server, _):
        check(sorted(stored_lines(restart_without_files(server))) == ["first", "second"], "the lines")


def check_provider(settings, **bucket_attributes):
    with isolated_backends() as backends:
        vars(backends.bucket).update(bucket_attributes)
        with Server(env=backends.env(count=1, checkpoint_interval="1s", **settings)) as server:
            wait_for_shards(server)
            for text in ("first", "second"):
                write_line(server, text)
                wait_for_checkpoints(server)
                restart_without_files(server)
            check(sorted(stored_lines(server)) == ["first", "second"] and not status_text(server), status_text(server))


def test_every_upload_names_the_kms_key():
    key = "arn:aws:kms:eu-west-1:123456789012:key/1234abcd-12ab-34cd-56ef-1234567890ab"
    check_provider({"kms_key_id": key, "backup_interval": "1s"}, kms_key_id=key)


def test_ceph_gets_unquoted_etags():
    check_provider({}, provider="ceph")


def test_google_cloud_storage_gets_generation_preconditions():
    check_provider({}, provider="google", token=None)
