"""`make test-s3`: the S3 client, backups and archives against SeaweedFS, with signed requests.

As root: python3 s3_seaweedfs.py WEED UNIT_TESTS"""
import contextlib
import ctypes
import hashlib
import http.client
import json
import subprocess
import sys
import tempfile
import time
from xml.etree import ElementTree

import parallel
import s3_test
from fake_bucket import BUCKET, KEY_ID, REGION, SECRET, quote, signature
from harness import until

CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000
PORT = 8333  # in a network namespace of its own
DOMAIN = "s3.test"


class SeaweedBucket:
    endpoint, token = f"http://127.0.0.1:{PORT}", None

    def request(self, method, path, **query):
        status, _, content = self.exchange(method, path, query, {}, b"")
        return status, content

    def exchange(self, method, path, query, headers, body):
        """Returns the status, the headers and the body."""
        now, digest = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()), hashlib.sha256(body).hexdigest()
        headers = {**headers, "host": f"127.0.0.1:{PORT}", "x-amz-content-sha256": digest, "x-amz-date": now}
        headers["authorization"] = (
            f"AWS4-HMAC-SHA256 Credential={KEY_ID}/{now[:8]}/{REGION}/s3/aws4_request, "
            f"SignedHeaders={';'.join(sorted(headers))}, Signature={signature(method, path, query, headers, REGION)}"
        )
        target = quote(path, "/") + "?" + "&".join(f"{name}={quote(value)}" for name, value in query.items())
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", PORT, timeout=30)) as connection:
            connection.request(method, target, body or None, headers)
            response = connection.getresponse()
            return response.status, response.headers, response.read()

    def create(self):
        with contextlib.suppress(OSError):
            return self.request("PUT", f"/{BUCKET}")[0] == 200

    def keys(self, prefix):
        listing = ElementTree.fromstring(self.request("GET", f"/{BUCKET}", prefix=prefix)[1])
        return [key.text for key in listing.iterfind("{*}Contents/{*}Key")]

    def read(self, key):
        return self.request("GET", f"/{BUCKET}/{key}")[1]


def enter_namespaces():
    """Only loopback exists afterwards, and no mount reaches the host."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET | CLONE_NEWNS) != 0:
        raise OSError(ctypes.get_errno(), "cannot create namespaces; run this test as root")
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)


@contextlib.contextmanager
def seaweedfs(weed):
    enter_namespaces()
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    with tempfile.TemporaryDirectory() as directory, open(f"{directory}/log", "w") as log:
        with open(f"{directory}/hosts", "w") as f:
            f.write(f"127.0.0.1 localhost {DOMAIN} {BUCKET}.{DOMAIN}\n")
        subprocess.run(["mount", "--bind", f"{directory}/hosts", "/etc/hosts"], check=True)
        identity = {"name": "test", "credentials": [{"accessKey": KEY_ID, "secretKey": SECRET}], "actions": ["Admin"]}
        with open(f"{directory}/s3.json", "w") as f:
            json.dump({"identities": [identity]}, f)
        flags = "-dir=/tmp -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -master.volumeSizeLimitMB=256"
        flags += f" -volume.max=30 -s3 -s3.port={PORT} -s3.config=/tmp/s3.json -s3.domainName={DOMAIN}"
        # Its Unix sockets have fixed names in /tmp, so it gets its own. The binary may be below the original.
        isolated = 'touch weed && mount --bind "$0" weed && mount --rbind . /tmp && exec /tmp/weed server "$@"'
        command = ["unshare", "--mount", "sh", "-c", isolated, weed, *flags.split()]
        process = subprocess.Popen(command, env={}, cwd=directory, stdout=log, stderr=log)
        try:
            bucket = SeaweedBucket()
            bucket.process = process
            until("SeaweedFS did not start", bucket.create, 120)
            yield bucket
        finally:
            process.kill()
            process.wait()


def main(weed, unit_tests):
    def contract(bucket, host, addressing):
        variables = {"BELFRY_TEST_S3_ENDPOINT": f"http://{host}:{PORT}", "BELFRY_TEST_S3_ADDRESSING": addressing}
        command = [unit_tests, "--test-case=bucket contract*", "--no-intro"]
        subprocess.run(command, env=s3_test.environment(bucket, **variables), check=True, timeout=600)

    checks = {
        "client, path-style": lambda bucket: contract(bucket, "127.0.0.1", "path"),
        "client, virtual-hosted": lambda bucket: contract(bucket, DOMAIN, "virtual"),
        "backups": s3_test.check_backup_life_cycle,
        "errors": s3_test.check_errors_name_the_setting,
        "archive": s3_test.check_archive_survives_kill_9,
    }
    with seaweedfs(weed) as bucket:
        return parallel.report(parallel.call(name, lambda: run(bucket)) for name, run in checks.items())


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
