"""The images and the Compose file under Podman, with the commands of the manual. `make test-image` builds the images."""
import http.client
import json
import re
import socket
import time

from container_rig import HOST_NAME, IMAGES, WAIT_S, on_own_host, serve_docker_api, shell
from harness import Server, check, until

API = "/api/v1/belfry"
COMPOSE = "docker compose -f config/package/compose.yaml"
CREATE_KEY = "docker exec belfry belfry keys create test --scope admin --data /var/lib/belfry"


def documented(page, pattern):
    """The first group of a pattern in a page of the manual."""
    with open(f"docs/{page}") as f:
        found = re.search(pattern, f.read().replace("\\\n", ""), re.MULTILINE)
    check(found, f"{page} has nothing like {pattern}")
    return found[1]


class Published(Server):
    """The server in a container, as its host reaches it."""

    def __init__(self, key_command):
        super().__init__(data="/var/lib/belfry")
        self.port = 2353
        self.wait_until_ready()
        self.key = shell(key_command)

    def request(self, method, path, body=None, headers=None, connection=None):
        if headers is None:
            headers = {"Authorization": f"Bearer {self.key}"}
        return super().request(method, path, body, headers, connection)

    def get(self, path):
        status, body, _ = self.request("GET", API + path)
        check(status == 200, f"{path}: HTTP {status} {body!r}")
        return json.loads(body)

    def wait_until_ready(self):
        def is_ready():
            return self.request("GET", "/-/ready", headers={})[0] == 200

        until("the server is ready", is_ready, WAIT_S, retry=(OSError, http.client.HTTPException))

    def hosts(self):
        return {series["instance"] for series in self.api("series", **{"match[]": "node_load1"})}

    def wait_for_hosts(self, count):
        """Returns the names of all hosts, once `count` of them have sent a new sample."""
        fresh = f"timestamp(node_load1) > {time.time()}"
        until(f"{count} hosts report", lambda: len(self.query(fresh)) >= count, WAIT_S, pause_s=0.5)
        return self.hosts()

    def watched_hosts(self):
        alarms = self.get("/alarms")["alarms"]
        return {alarm["labels"]["instance"] for alarm in alarms if alarm["name"] == "Host is down"}

    def check_unknown(self, name):
        # Belfry leaves out the mounts of containers only below the default storage directory.
        for label in set(self.api("labels")) - {"mountpoint"}:
            values = [value for value in self.api(f"label/{label}/values") if name in value]
            check(not values, f"the label {label} has the values {values}")

    def check_login(self, command):
        token = re.fullmatch(r"http://127\.0\.0\.1:2353/\S*#t=(\S+)", shell(command))[1]
        status, body, headers = self.request("POST", API + "/login", json.dumps({"token": token}), {})
        check(status == 200, body)
        cookie = {"Cookie": headers["set-cookie"].split(";")[0]}
        check(self.request("GET", API + "/status", headers=cookie)[0] == 200, "the session is not accepted")
        check(self.request("GET", API + "/status", headers={})[0] == 401, "the published port is open without a login")


def inspect(container):
    return json.loads(shell(f"docker container inspect {container}"))[0]


def kernel_name(container):
    return inspect(container)["Config"]["Hostname"]


def stop_and_remove(container):
    shell(f"docker stop --time 60 {container}")
    check(inspect(container)["State"]["ExitCode"] == 0, f"{container} did not stop cleanly")
    shell(f"docker rm {container}")


def check_recreation(run, key_command):
    """`run` starts the container `belfry`. Returns the server in the second container."""
    shell(run)
    server = Published(key_command)
    hosts = server.wait_for_hosts(1)
    check(server.request("POST", "/api/v1/import/prometheus", "persisted 7\n")[0] < 300, "the write failed")
    first = kernel_name("belfry")
    stop_and_remove("belfry")

    shell(run)
    check(kernel_name("belfry") != first, "the runtime reused the host name")
    server.wait_until_ready()
    check(server.wait_for_hosts(1) == hosts, f"{hosts} became {server.hosts()}")
    server.check_unknown(kernel_name("belfry"))
    watched = until("a host alarm", server.watched_hosts, WAIT_S, pause_s=0.5)
    check(watched == hosts, f"Host is down watches {watched}")
    check(server.query("last_over_time(persisted[1h])")[0]["value"][1] == "7", "the sample is lost")
    return server


def check_monitors_host(server):
    check(server.query('node_network_receive_bytes_total{device=~"podman.+"}'), "the host's bridge is missing")
    root = server.query('node_filesystem_size_bytes{mountpoint="/"}')
    check(root[0]["metric"]["fstype"] == shell("findmnt -no FSTYPE /"), root)


def run_server(options=""):
    run = documented("guide/install.md", r"^(docker run -d --name belfry .*)")
    return run.replace("docker run", f"docker run {options}")


@on_own_host
def test_a_recreated_server_container_keeps_its_data_and_is_the_same_host():
    shell(f"docker load -i {IMAGES}/belfry.tar")
    server = check_recreation(run_server(), CREATE_KEY)
    server.check_login(documented("guide/install.md", r"^(docker exec belfry belfry open .*)"))


@on_own_host
def test_a_container_monitors_its_host_under_the_name_of_that_host():
    shell(f"docker load -i {IMAGES}/belfry.tar")
    options = documented("reference/installation.md", r"^\| Monitor the host.*`(.*)`")
    server = check_recreation(run_server(options), CREATE_KEY)
    check(server.hosts() == {HOST_NAME}, server.hosts())
    check_monitors_host(server)


@on_own_host
def test_the_minimal_image_runs_without_privileges():
    shell(f"docker load -i {IMAGES}/minimal.tar")
    run = run_server("--read-only --cap-drop ALL --security-opt no-new-privileges").removesuffix("belfry") + "minimal"
    server = check_recreation(run, CREATE_KEY + "/data")
    server.check_login("docker exec belfry belfry open --data /var/lib/belfry/data")


@on_own_host
def test_an_agent_reaches_the_server_by_its_container_name_and_survives_recreation():
    shell(f"docker load -i {IMAGES}/belfry.tar && docker load -i {IMAGES}/minimal.tar && docker network create shop")
    shell(run_server("--network shop"))
    server = Published(CREATE_KEY)
    key = shell(CREATE_KEY.replace("test --scope admin", "agent --scope ingest"))
    generated = server.request("GET", API + "/agents/install?url=http://belfry:2353")[1].decode()
    arguments = re.fullmatch(r"BELFRY_KEY=\S+ belfry (.*)\n", generated)[1]
    options = documented("reference/installation.md", r"^docker run -d --name belfry-agent (.*) belfry +agent ")
    # It joins the server's network and has the minimal image, so that this also tests the resolver in that image.
    run = f"BELFRY_KEY={key} docker run -d --name agent --network shop {options} minimal {arguments}"

    shell(run)
    hosts = server.wait_for_hosts(2)
    first = until("the agent registers", lambda: server.get("/agents")["agents"], WAIT_S)[0]
    stop_and_remove("agent")

    shell(run)
    check(server.wait_for_hosts(2) == hosts, f"{hosts} became {server.hosts()}")
    server.check_unknown(kernel_name("agent"))
    agents = server.get("/agents")["agents"]
    check([(agent["id"], agent["problem"]) for agent in agents] == [(first["id"], first["problem"])], agents)

    for name, expected in (("belfry", 200), ("rebound.example", 403)):
        check(server.request("GET", "/-/ready", headers={"Host": f"{name}:2353"})[0] == expected, name)


@on_own_host
def test_the_compose_file():
    shell(f"docker load -i {IMAGES}/belfry.tar")
    serve_docker_api()
    shell(f"{COMPOSE} up -d")
    container = shell("docker ps --quiet")
    server = Published(f"{COMPOSE} exec -T belfry belfry keys create test --scope admin --data /var/lib/belfry")
    server.check_login(f"{COMPOSE} exec -T belfry belfry open --data /var/lib/belfry")
    shell(f"docker healthcheck run {container}")  # without systemd, Podman does not schedule it

    status = shell(f"docker exec {container} cat /proc/1/status")
    for line in (r"CapBnd:\s0+", r"NoNewPrivs:\s1", r"Uid:\s[1-9].*"):
        check(re.search(f"^{line}$", status, re.MULTILINE), status)
    for mount in ("/", "/host", "/var/log"):
        check(shell(f"docker exec {container} findmnt -no OPTIONS {mount}").startswith("ro,"), f"{mount} is writable")

    otlp = http.client.HTTPConnection("127.0.0.1", 4318, timeout=30)
    headers = {"Authorization": f"Bearer {server.key}", "Content-Type": "application/json"}
    check(server.request("POST", "/v1/traces", "{}", headers, otlp)[0] == 200, "OTLP/HTTP is not published")
    with socket.create_connection(("127.0.0.1", 4317), timeout=30) as grpc:
        grpc.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0")
        check(grpc.recv(9)[3:4] == b"\4", "OTLP/gRPC does not answer with a SETTINGS frame")
    peer = f"docker run --rm --network belfry_default -e BELFRY_KEY={server.key} belfry"
    shell(f"{peer} status --url http://belfry:2353")

    hosts = server.wait_for_hosts(1)
    check_monitors_host(server)
    shell(f"{COMPOSE} stop")
    check(inspect(container)["State"]["ExitCode"] == 0, "the server did not stop cleanly")
    shell(f"{COMPOSE} down && {COMPOSE} up -d")
    check(shell("docker ps --quiet") != container, "the container was not recreated")
    server.wait_until_ready()
    check(server.wait_for_hosts(1) == hosts, f"{hosts} became {server.hosts()}")
