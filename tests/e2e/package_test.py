"""The package and an installation from a clone, each in a folder of its own, do the main job: take samples, keep them over
a restart and an upgrade, answer. `make package-test` builds both first; --clone makes the clone from this checkout."""
import glob
import os
import re
import shutil
import subprocess
import sys
import tempfile

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(os.path.dirname(HERE))
sys.path.insert(0, HERE)

import harness  # noqa: E402
from harness import Server, check  # noqa: E402


def run(*command, **more):
    done = subprocess.run(command, capture_output=True, text=True, **more)
    check(done.returncode == 0, f"{' '.join(command)}\n{done.stdout[-2000:]}{done.stderr[-2000:]}")
    return done.stdout


def main_job(program, config, folder):
    """Twice on one directory, as before and after an upgrade."""
    harness.BINARY = program
    data = os.path.join(folder, "data")
    for start in (1, 2):
        with Server("--config", config, data=data) as s:
            status, body, _ = s.request("POST", "/api/v1/import/prometheus", f'jobs{{start="{start}"}} {start}\n')
            check(status == 204, f"{status} {body}")
            check(len(s.query("jobs")) == start, "what was sent before the restart is there")
            check(b"<html" in s.request("GET", "/", headers={"Accept": "text/html"})[1], "the pages are in the program")
            check(s.stop() == 0, "a clean stop")


def test_package(folder):
    deb = max(glob.glob(ROOT + "/build/package/*.deb"), key=os.path.getmtime)
    run("dpkg-deb", "-x", deb, folder)
    listed = run("dpkg-deb", "-I", deb)
    check("conffiles" in listed and "postinst" in listed, listed)
    main_job(folder + "/usr/bin/belfry", folder + "/etc/belfry/belfry.toml", folder)
    drop_ins = sorted(os.listdir(folder + "/usr/share/belfry/systemd"))
    check(drop_ins == ["capture-tls.conf", "capture.conf"], f"the drop-ins for capture: {drop_ins}")
    check(not glob.glob(folder + "/**/belfry.service.d", recursive=True), "the package activates no drop-in")
    if shutil.which("man"):
        run("man", "-l", folder + "/usr/share/man/man1/belfry.1.gz")
    archive = max(glob.glob(ROOT + "/build/package/*.tar.zst"), key=os.path.getmtime)
    run("tar", "--zstd", "-C", folder, "-xf", archive)
    check(run(folder + "/belfry", "version").startswith("belfry "), "the archive has the program")
    for path in ("/THIRD-PARTY-NOTICES", "/usr/share/doc/belfry/THIRD-PARTY-NOTICES"):
        with open(folder + path, encoding="utf-8") as f:
            notices = f.read()
        for name in (
            "openssl",
            "lmdb",
            "raft",
            "cli11",
            "cpp-httplib",
            "librdkafka",
            "libbpf",
            "elfutils",
            "preact",
            "uplot",
        ):
            check(f"=\n{name}" in notices, f"{path} has no notice of {name}")


def test_install_upgrade_and_removal(folder):
    deb = max(glob.glob(ROOT + "/build/package/*.deb"), key=os.path.getmtime)
    if os.geteuid() != 0 or subprocess.run(["unshare", "--mount", "--net", "--pid", "--fork", "true"]).returncode != 0:
        print("       needs root and namespaces: passed over")
        return
    run("dpkg-deb", "-R", deb, folder + "/next")
    with open(folder + "/next/DEBIAN/control", encoding="utf-8") as f:
        control = f.read()
    with open(folder + "/next/DEBIAN/control", "w", encoding="utf-8") as f:
        f.write(re.sub("(?m)^Version: .*", "Version: 99", control))
    run("dpkg-deb", "-Znone", "-b", folder + "/next", folder + "/next.deb")
    run(HERE + "/package_life.sh", deb, folder + "/next.deb", timeout=120)


def test_clone(folder):
    run("git", "clone", "-q", "--no-hardlinks", "file://" + ROOT, folder + "/clone")
    run("make", "-C", folder + "/clone", "install", f"PREFIX={folder}/installed", timeout=1500)
    shutil.rmtree(folder + "/clone")
    main_job(folder + "/installed/bin/belfry", folder + "/installed/etc/belfry/belfry.toml", folder)


def main():
    passed, failed = 0, 0
    for test in (test_package, test_install_upgrade_and_removal, *([test_clone] if "--clone" in sys.argv else [])):
        with tempfile.TemporaryDirectory(prefix="belfry-package-") as folder:
            try:
                test(folder)
                passed += 1
                print(f"ok     {test.__name__}", flush=True)
            except Exception as e:
                failed += 1
                print(f"FAILED {test.__name__}: {e}", flush=True)
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
