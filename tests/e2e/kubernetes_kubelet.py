"""Simulated nodes for a real control plane: kubelet, volume provisioner and DNS. Each Belfry container runs its actual
command in the files of the image, without capabilities, in namespaces of its own, and at a new address after every
restart. Pods with other images are only reported as running."""
import base64
import contextlib
import http.client
import itertools
import json
import os
import re
import shutil
import signal
import ssl
import subprocess
import sys
import threading
import time
import traceback

from harness import BINARY, check
from kubernetes_rig import GATEWAY, PROGRAMS

HERE = os.path.dirname(os.path.abspath(__file__))
CHART = f"{HERE}/../../config/helm/belfry"
ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"
MISSING_IMAGE = "belfry:missing"
PROBE_FAILURES_MAX = 3


def request(ip, scheme, method, path, body=None, headers=None, timeout=30):
    """Like a kubelet's probe, it does not verify certificates."""
    if scheme.lower() == "https":
        connection = http.client.HTTPSConnection(ip, 2353, timeout=timeout, context=ssl._create_unverified_context())
    else:
        connection = http.client.HTTPConnection(ip, 2353, timeout=timeout)
    try:
        connection.request(method, path, body, headers or {})
        response = connection.getresponse()
        return response.status, response.read()
    except (OSError, http.client.HTTPException) as error:
        return 0, str(error).encode()
    finally:
        connection.close()


class Container:
    def __init__(self, pod, ip):
        self.pod, self.ip, self.name = pod, ip, pod["metadata"]["name"]
        self.spec = pod["spec"]["containers"][0]
        self.process = self.pid = self.reported = self.deadline = None
        self.failures = PROBE_FAILURES_MAX

    def alive(self):
        return self.process is not None and self.process.poll() is None

    def ready(self):
        return self.failures < PROBE_FAILURES_MAX and (self.process is None or self.alive())

    def signal(self, number):
        if self.alive():
            with contextlib.suppress(ProcessLookupError):
                os.kill(self.pid, number)

    def probe(self):
        passed = True
        for kind in ("startupProbe", "readinessProbe"):
            if passed and (get := self.spec.get(kind, {}).get("httpGet")):
                passed = request(self.ip, get["scheme"], "GET", get["path"], timeout=2)[0] == 200
        self.failures = 0 if passed else self.failures + 1


class Kubelet:
    def __init__(self, api, nodes):
        self.api, self.directory = api, api.directory
        self.nodes = [f"n{number}" for number in range(nodes)]
        self.containers = {}  # by pod UID
        self.ready_ips = {}  # by service name
        self.deletions = []  # (pod name, names of the other pods that were running then)
        self.numbers = itertools.count(2)
        self.lock, self.stopping = threading.Lock(), threading.Event()

    def __enter__(self):
        subprocess.run([f"{HERE}/../../config/package/image_root.sh", BINARY, f"{self.directory}/image"], check=True)
        os.chmod(self.api.write("hosts", ""), 0o644)
        self.kubeconfig = self.api.kubeconfig("admin-token")
        common = [f"--kubeconfig={self.kubeconfig}", "--leader-elect=false", "--secure-port=0"]
        controllers = "statefulset,daemonset,deployment,replicaset,endpointslice,disruption,garbagecollector"
        controllers += ",persistentvolume-binder,pvc-protection"
        self.api.spawn(
            "kube-controller-manager", *common, f"--controllers={controllers}", "--flex-volume-plugin-dir=flex"
        )
        self.api.spawn("kube-scheduler", *common)
        capacity = {"cpu": "8", "memory": "16Gi", "pods": "100"}
        for name in self.nodes:
            os.makedirs(f"{self.directory}/{name}/proc")
            labels = {"kubernetes.io/hostname": name, "kubernetes.io/os": "linux"}
            status = {
                "capacity": capacity,
                "allocatable": capacity,
                "conditions": [{"type": "Ready", "status": "True"}],
            }
            self.api.create("/api/v1/nodes", {"metadata": {"name": name, "labels": labels}, "status": status})
            self.api.call("PATCH", f"/api/v1/nodes/{name}", {"spec": {"taints": None}})
        self.thread = threading.Thread(target=self.run)
        self.thread.start()
        return self

    def __exit__(self, failure, *_):
        self.stopping.set()
        self.thread.join()
        for container in self.containers.values():
            container.signal(signal.SIGKILL)
            if container.process:
                container.process.wait()
        for name in sorted(os.listdir(self.directory)) if failure else []:
            if name.endswith(".log"):
                print(f"--- {name}\n" + "".join(open(f"{self.directory}/{name}").readlines()[-25:]))

    def helm(self, *arguments):
        command = [f"{PROGRAMS}/helm", "--kubeconfig", self.kubeconfig, *arguments]
        return subprocess.run(command, capture_output=True, text=True, env={"HOME": self.directory})

    def items(self, path):
        return self.api.call("GET", path)["items"]

    def running(self, prefix=""):
        return {c.name: c for c in list(self.containers.values()) if c.name.startswith(prefix) and c.alive()}

    def run(self):
        while not self.stopping.wait(0.5):
            try:
                with self.lock:
                    self.provision()
                    self.write_hosts()
                    for pod in self.items("/api/v1/pods"):
                        if pod["spec"].get("nodeName"):
                            self.sync(pod)
            except Exception:  # for example, an object was deleted after it was listed; the next round retries
                with open(f"{self.directory}/kubelet.log", "a") as log:
                    traceback.print_exc(file=log)

    def provision(self):
        for claim in self.items("/api/v1/persistentvolumeclaims"):
            name = "pv-" + claim["metadata"]["uid"]
            if claim["status"]["phase"] != "Pending" or os.path.exists(f"{self.directory}/{name}"):
                continue
            spec = {
                "capacity": claim["spec"]["resources"]["requests"],
                "accessModes": claim["spec"]["accessModes"],
                "hostPath": {"path": f"{self.directory}/{name}"},
                "claimRef": {key: claim["metadata"][key] for key in ("namespace", "name", "uid")},
            }
            self.api.create("/api/v1/persistentvolumes", {"metadata": {"name": name}, "spec": spec})
            os.mkdir(f"{self.directory}/{name}")
            os.mkdir(f"{self.directory}/{name}/lost+found", 0o700)

    def lose_volume(self, pod_name):
        """The disk fails, and its PersistentVolume is deleted."""
        with self.lock:
            container = self.running()[pod_name]
            container.signal(signal.SIGKILL)
            container.process.wait()
            namespace = container.pod["metadata"]["namespace"]
            claim = self.api.call("GET", f"/api/v1/namespaces/{namespace}/persistentvolumeclaims/data-{pod_name}")
            name = claim["spec"]["volumeName"]
            shutil.rmtree(f"{self.directory}/{name}")
            self.api.call("PATCH", f"/api/v1/persistentvolumes/{name}", {"metadata": {"finalizers": None}})
            self.api.call("DELETE", f"/api/v1/persistentvolumes/{name}")

    def write_hosts(self):
        lines, ready_ips = ["127.0.0.1 localhost"], {}
        for endpoints in self.items("/apis/discovery.k8s.io/v1/endpointslices"):
            service = endpoints["metadata"]["labels"]["kubernetes.io/service-name"]
            domain = f"{service}.{endpoints['metadata']['namespace']}.svc"
            for endpoint in endpoints.get("endpoints") or []:
                if endpoint["conditions"]["ready"]:
                    ip = endpoint["addresses"][0]
                    ready_ips.setdefault(service, []).append(ip)
                    lines.append(
                        f"{ip} {endpoint['hostname']}.{domain}" if "hostname" in endpoint else f"{ip} {domain}"
                    )
        self.ready_ips = ready_ips
        with open(f"{self.directory}/hosts", "r+") as hosts:  # in place and without truncation, because pods mount it
            hosts.write("\n".join(lines).ljust(4000, "\n"))

    def sync(self, pod):
        metadata = pod["metadata"]
        path = f"/api/v1/namespaces/{metadata['namespace']}/pods/{metadata['name']}"
        container = self.containers.get(metadata["uid"])
        if "deletionTimestamp" in metadata:
            if container and container.deadline is None:
                container.deadline = time.monotonic() + metadata["deletionGracePeriodSeconds"]
                self.deletions.append((container.name, set(self.running()) - {container.name}))
                container.signal(signal.SIGTERM)
            if not container or not container.alive():
                self.api.request("DELETE", path, {"gracePeriodSeconds": 0, "preconditions": {"uid": metadata["uid"]}})
            elif time.monotonic() > container.deadline:
                container.signal(signal.SIGKILL)
            return
        if not container or (container.process and not container.alive()):
            container = self.containers[metadata["uid"]] = self.start(pod)
        started = container.alive() or not container.spec["image"].startswith("belfry:")
        if started:
            container.probe()
        if container.reported != container.ready():
            status = {
                "phase": "Running" if started else "Pending",
                "podIP": container.ip,
                "podIPs": [{"ip": container.ip}],
            }
            status["conditions"] = [{"type": "Ready", "status": str(container.ready())}]
            self.api.call("PATCH", path + "/status", {"metadata": {"uid": metadata["uid"]}, "status": status})
            container.reported = container.ready()

    def write_volume(self, name, files, mode, group):
        directory = f"{self.directory}/volumes/{name}"
        os.makedirs(directory, exist_ok=True)
        os.chmod(directory, 0o755)
        for file, content in files.items():
            with open(f"{directory}/{file}", "wb") as f:
                f.write(content)
            os.chown(f"{directory}/{file}", 0, group)
            os.chmod(f"{directory}/{file}", mode)
        return directory

    def volume_source(self, pod, volume, group):
        core = f"/api/v1/namespaces/{pod['metadata']['namespace']}"
        if "hostPath" in volume:
            directory = f"{self.directory}/{pod['spec']['nodeName']}{volume['hostPath']['path']}"
            os.makedirs(directory, exist_ok=True)
            return directory
        if "persistentVolumeClaim" in volume:
            claim = self.api.call(
                "GET", f"{core}/persistentvolumeclaims/{volume['persistentVolumeClaim']['claimName']}"
            )
            directory = f"{self.directory}/{claim['spec']['volumeName']}"
            if os.path.isdir(directory):
                os.chown(directory, 0, group)
                os.chmod(directory, 0o2775)
            return directory

        def secret(name):
            return {k: base64.b64decode(v) for k, v in self.api.call("GET", f"{core}/secrets/{name}")["data"].items()}

        if source := volume.get("secret"):
            files = secret(source["secretName"])
        elif source := volume.get("configMap"):
            files = {
                k: v.encode() for k, v in self.api.call("GET", f"{core}/configmaps/{source['name']}")["data"].items()
            }
        else:
            source = volume["projected"]
            parts = [part["secret"] for part in source["sources"]]
            files = {item["path"]: secret(part["name"])[item["key"]] for part in parts for item in part["items"]}
        return self.write_volume(f"{pod['metadata']['uid']}-{volume['name']}", files, source["defaultMode"], group)

    def account_volume(self, pod):
        namespace, account = pod["metadata"]["namespace"], pod["spec"]["serviceAccountName"]
        grant = self.api.call("POST", f"/api/v1/namespaces/{namespace}/serviceaccounts/{account}/token", {"spec": {}})
        files = {"token": grant["status"]["token"].encode(), "namespace": namespace.encode()}
        files["ca.crt"] = open(f"{self.directory}/certs/apiserver.crt", "rb").read()
        return self.write_volume(pod["metadata"]["uid"], files, 0o644, 0)

    def start(self, pod):
        number = next(self.numbers)
        container = Container(pod, f"10.2.{number // 200}.{number % 200 + 2}")
        spec = container.spec
        if not spec["image"].startswith("belfry:") or spec["image"] == MISSING_IMAGE:
            return container
        settings = json.dumps([spec["args"], spec.get("env")]).lower()
        check("capture" not in settings and not pod["spec"].get("hostPID"), "tests must not capture the host")
        user, group = (pod["spec"]["securityContext"][key] for key in ("runAsUser", "runAsGroup"))
        volumes = {v["name"]: self.volume_source(pod, v, group) for v in pod["spec"]["volumes"]}
        if not all(os.path.isdir(source) for source in volumes.values()):
            return container
        mounts = [(volumes[m["name"]], m["mountPath"], m.get("readOnly", False)) for m in spec["volumeMounts"]]
        mounts += [(self.account_volume(pod), ACCOUNT, True), (f"{self.directory}/hosts", "/etc/hosts", True)]
        mounts += [(device, device, False) for device in ("/dev/null", "/dev/urandom")]
        env = container.env = {"KUBERNETES_SERVICE_HOST": GATEWAY, "KUBERNETES_SERVICE_PORT": "6443"}

        def expand(text):
            return re.sub(r"\$\((\w+)\)", lambda found: env.get(found[1], found[0]), text)

        for variable in spec.get("env", []):
            if entry := variable.get("valueFrom", {}).get("secretKeyRef"):
                path = f"/api/v1/namespaces/{pod['metadata']['namespace']}/secrets/{entry['name']}"
                env[variable["name"]] = base64.b64decode(self.api.call("GET", path)["data"][entry["key"]]).decode()
            elif "valueFrom" in variable:
                section, field = variable["valueFrom"]["fieldRef"]["fieldPath"].split(".")
                env[variable["name"]] = pod[section][field]
            else:
                env[variable["name"]] = expand(variable.get("value", ""))
        isolate = "unshare --net --mount --uts --pid --fork --kill-child".split()
        with open(f"{self.directory}/{container.name}.log", "a") as log:
            command = [*isolate, sys.executable, f"{HERE}/kubernetes_container.py"]
            container.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log)
        with container.process.stdin as description, container.process.stdout as output:
            container.pid = int(output.readline())
            link = f"ip link add veth{number} up master pods type veth peer name eth0 netns {container.pid}"
            subprocess.run(link.split(), check=True)
            fields = {"root": f"{self.directory}/image", "ip": container.ip, "hostname": container.name}
            fields.update(mounts=mounts, user=user, group=group, env=env)
            fields["command"] = ["/usr/bin/belfry", *map(expand, spec["args"])]
            description.write(json.dumps(fields).encode() + b"\n")
        return container
