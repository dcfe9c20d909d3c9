"""Podman with private storage, under the name `docker` too. As a program, it builds the images for container_test.py:
container_rig.py BASE-IMAGE.tar MINIMAL-IMAGE-ROOT"""
import contextlib
import functools
import os
import shutil
import socket
import subprocess
import sys
import tempfile

from harness import check, until

IMAGES = os.path.abspath("build/test-image")
COMPOSE = os.path.abspath("build/compose/bin/docker-compose")
API_SOCKET = "/run/belfry-test-podman.sock"  # in the /run of a test's mount namespace
HOST_NAME = "web-1"
WAIT_S = 90
# vfs and cgroupfs need neither overlayfs nor systemd, which CI machines often lack.
PODMAN = """#!/bin/sh
[ "$1" != compose ] || {{ shift && DOCKER_HOST=unix://{socket} exec "{compose}" "$@"; }}
exec {podman} --runtime runc --storage-driver vfs --cgroup-manager cgroupfs --events-backend file \
  --root {directory}/root --runroot {directory}/run --tmpdir {directory}/tmp \
  --network-backend netavark --network-config-dir {directory}/networks "$@"
"""
# The default limits can exceed the hard limits of a sandbox.
CONTAINERS_CONF = """[containers]
default_ulimits = []
"""


def shell(command):
    done = subprocess.run(command, shell=True, capture_output=True, text=True, stdin=subprocess.DEVNULL)
    check(done.returncode == 0, f"{command}: exit code {done.returncode}\n{done.stdout[-3000:]}{done.stderr[-3000:]}")
    return done.stdout.strip()


def write(path, text, mode=0o644):
    with open(path, "w") as f:
        f.write(text)
    os.chmod(path, mode)


@contextlib.contextmanager
def private_podman():
    with tempfile.TemporaryDirectory(prefix="belfry-podman-") as directory:
        script = PODMAN.format(podman=shutil.which("podman"), compose=COMPOSE, socket=API_SOCKET, directory=directory)
        for name in ("podman", "docker"):
            write(f"{directory}/{name}", script, 0o755)
        write(f"{directory}/containers.conf", CONTAINERS_CONF)
        os.environ.update(PATH=f"{directory}:{os.environ['PATH']}", CONTAINERS_CONF=f"{directory}/containers.conf")
        try:
            yield
        except BaseException:
            subprocess.run("for id in $(podman ps -aq); do podman logs --names --tail 30 $id; done", shell=True)
            raise
        finally:
            shell("podman rm --all --force --time 0")


def on_own_host(test):
    """Runs a test in new namespaces, which are the host of its containers. No process or firewall rule outlives it."""

    @functools.wraps(test)
    def in_namespaces():
        program = f"import container_rig, {test.__module__} as m; container_rig.run_on_host(m.{test.__name__})"
        unshare = "unshare --net --uts --ipc --pid --mount-proc --kill-child".split()
        init = ["bash", "-c", '"$@"; exit', "init"]  # reaps the orphans
        environment = {**os.environ, "PYTHONPATH": os.path.dirname(os.path.abspath(__file__))}
        done = subprocess.run([*unshare, *init, sys.executable, "-c", program], env=environment)
        check(done.returncode == 0, f"exit code {done.returncode}; see the output above")

    return in_namespaces


def run_on_host(test):
    socket.sethostname(HOST_NAME)
    shell("ip link set lo up && mount -t tmpfs tmpfs /run && mount -t tmpfs tmpfs /dev/shm")
    write("/run/hostname", HOST_NAME + "\n")
    shell("mount --bind /run/hostname /etc/hostname")
    with private_podman():
        test.__wrapped__()


def serve_docker_api():
    """For `docker compose`. The service ends with the test's namespaces."""
    command = ["podman", "system", "service", "--time", "0", f"unix://{API_SOCKET}"]
    subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    until("Podman's API listens", lambda: os.path.exists(API_SOCKET), WAIT_S)


def build_images(base_image, minimal_root):
    """Builds outside the tests' namespaces, because the Dockerfile installs packages."""
    shutil.rmtree(IMAGES, ignore_errors=True)
    shutil.copytree(f"{minimal_root}/usr", f"{IMAGES}/build/out/usr", ignore=shutil.ignore_patterns("zoneinfo"))
    with private_podman():
        shell(f"podman import {base_image} docker.io/library/debian:12-slim")
        build = "podman build --pull-never --layers=false --network host"
        shell(f"{build} -f config/package/Dockerfile --build-context build={IMAGES}/build -t belfry config/package")
        shell(f"{build} -f config/package/Containerfile -t minimal {minimal_root}")
        for name in ("belfry", "minimal"):
            shell(f"podman save -o {IMAGES}/{name}.tar {name}")
    shutil.rmtree(f"{IMAGES}/build")


if __name__ == "__main__":
    build_images(*sys.argv[1:])
