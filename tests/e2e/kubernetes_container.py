"""The container runtime of kubernetes_kubelet.py. It starts in new namespaces, prints its PID on the host, reads the
container's description from standard input and becomes the container's command."""
import ctypes
import json
import os
import subprocess
import sys

PR_CAPBSET_DROP = 24
PR_SET_NO_NEW_PRIVS = 38


def run(*command):
    subprocess.run(command, check=True)


def bind(source, target, read_only):
    if os.path.isdir(source):
        os.makedirs(target, exist_ok=True)
    else:
        os.makedirs(os.path.dirname(target), exist_ok=True)
        open(target, "a").close()
    run("mount", "--bind", "-o", "ro" if read_only else "rw", source, target)


def main():
    print(os.readlink("/proc/self"), flush=True)
    container = json.loads(sys.stdin.readline())
    os.dup2(2, 1)
    os.umask(0o022)
    root = container["root"]
    run("ip", "link", "set", "lo", "up")
    run("ip", "address", "add", container["ip"] + "/16", "dev", "eth0")
    run("ip", "link", "set", "eth0", "up")
    run("hostname", container["hostname"])
    bind(root, root, False)
    for source, target, read_only in container["mounts"]:
        bind(source, root + target, read_only)
    os.makedirs(root + "/proc", exist_ok=True)
    # The simulated node has the container's own /proc, so an agent sees no process of the real host.
    for target in (root + "/proc", root + "/host/proc"):
        if os.path.isdir(target):
            run("mount", "-t", "proc", "proc", target)
    run("mount", "-o", "remount,bind,ro", root)
    libc = ctypes.CDLL(None)
    os.chroot(root)
    os.chdir("/")
    for capability in range(64):
        libc.prctl(PR_CAPBSET_DROP, capability, 0, 0, 0)
    libc.prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
    os.setgroups([container["group"]])
    os.setgid(container["group"])
    os.setuid(container["user"])
    os.execve(container["command"][0], container["command"], container["env"])


if __name__ == "__main__":
    main()
