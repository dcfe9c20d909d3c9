"""Kubernetes objects for the discovery tests, and a real API server in the test's own network namespace."""
import contextlib
import ctypes
import http.client
import json
import os
import ssl
import subprocess
import tempfile

import harness
from harness import check

PROGRAMS = os.path.join(os.environ.get("BELFRY_KUBERNETES", "build/kubernetes"), "bin")
CLONE_NEWNET = 0x40000000
POD_IP = "10.1.0.7"
GATEWAY = "10.2.0.1"  # of the bridge that connects the pods; the API server listens here


def until(what, condition, seconds=90):
    return harness.until(what, condition, seconds, pause_s=0.1)


def targets(server, job):
    return [t for t in server.api("targets", state="active")["activeTargets"] if t["scrapePool"] == job]


def pod(name, ip, port=8080):
    ports = [{"name": "web", "containerPort": port, "protocol": "TCP"}, {"name": "admin", "containerPort": 81}]
    return {
        "metadata": {"name": name, "namespace": "default", "labels": {"app.kubernetes.io/name": "shop"}},
        "spec": {"containers": [{"name": "app", "image": "shop:1", "ports": ports}, {"name": "side", "image": "s"}]},
        "status": {"phase": "Running", "podIP": ip, "conditions": [{"type": "Ready", "status": "True"}]},
    }


class ApiServer:
    url = f"https://{GATEWAY}:6443"

    def __enter__(self):
        check(ctypes.CDLL(None).unshare(CLONE_NEWNET) == 0, "a private network namespace needs root")
        subprocess.run(f"ip link set lo up && ip address add {POD_IP}/32 dev lo", shell=True, check=True)
        bridge = f"ip link add pods type bridge && ip address add {GATEWAY}/16 dev pods && ip link set pods up"
        subprocess.run(bridge, shell=True, check=True)
        self.stack = contextlib.ExitStack()
        self.directory = self.stack.enter_context(tempfile.TemporaryDirectory())
        subprocess.run(["openssl", "genrsa", "-out", "sa.key", "2048"], cwd=self.directory, capture_output=True)
        self.write("tokens.csv", "admin-token,admin,1,system:masters\nweak-token,weak,2\n")
        try:
            self.spawn("etcd", "--data-dir=etcd", "--unsafe-no-fsync")
            self.start()
        except BaseException:
            self.stack.close()
            raise
        return self

    def __exit__(self, *_):
        self.stack.close()

    def write(self, name, text):
        with open(f"{self.directory}/new", "w") as f:
            f.write(text)
        os.rename(f"{self.directory}/new", f"{self.directory}/{name}")
        return f"{self.directory}/{name}"

    def spawn(self, name, *flags):
        program = os.path.abspath(f"{PROGRAMS}/{name}")
        process = subprocess.Popen([program, *flags], cwd=self.directory, stderr=subprocess.DEVNULL)
        self.stack.callback(process.wait)
        self.stack.callback(process.kill)
        return process

    def start(self):
        flags = f"""--etcd-servers=http://127.0.0.1:2379 --bind-address={GATEWAY} --advertise-address={GATEWAY}
            --endpoint-reconciler-type=none --cert-dir=certs --token-auth-file=tokens.csv --authorization-mode=RBAC
            --service-cluster-ip-range=10.96.0.0/24 --service-account-issuer=belfry-test
            --service-account-key-file=sa.key --service-account-signing-key-file=sa.key
            --disable-admission-plugins=ServiceAccount"""
        self.process = self.spawn("kube-apiserver", *flags.split())
        until("the API server is ready", lambda: self.serves("/readyz") and self.serves("/api/v1/namespaces/default"))

    def serves(self, path):
        with contextlib.suppress(OSError):
            return self.request("GET", path)[0] == 200

    def connect(self):
        context = ssl.create_default_context(cafile=f"{self.directory}/certs/apiserver.crt")
        return http.client.HTTPSConnection(GATEWAY, 6443, context=context)

    def request(self, method, path, body=None, connection=None):
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": "Bearer admin-token", "Content-Type": kind}
        with contextlib.nullcontext(connection) if connection else contextlib.closing(self.connect()) as connection:
            connection.request(method, path, body and json.dumps(body), headers)
            response = connection.getresponse()
            return response.status, response.read()

    def call(self, method, path, body=None, connection=None):
        status, text = self.request(method, path, body, connection)
        check(status < 300, f"{method} {path}: {status} {text[:400]}")
        return json.loads(text)

    def create(self, path, body, connection=None):
        self.call("POST", path, body, connection)
        if "status" in body:
            self.call("PATCH", f"{path}/{body['metadata']['name']}/status", {"status": body["status"]}, connection)

    def kubeconfig(self, token):
        """A kubeconfig with relative paths. Its token is in the file `token`."""
        self.write("token", token + "\n")
        config = {
            "current-context": "test",
            "contexts": [{"name": "test", "context": {"cluster": "c", "user": "u"}}],
            "clusters": [
                {"name": "c", "cluster": {"server": self.url, "certificate-authority": "certs/apiserver.crt"}}
            ],
            "users": [{"name": "u", "user": {"tokenFile": "token"}}],
        }
        return self.write("kubeconfig", json.dumps(config))
