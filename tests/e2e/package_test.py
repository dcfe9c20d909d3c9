"""The packages and an installation from a source archive, each in a directory of its own, ingest samples and keep them
over a restart and an upgrade. package_test.py [DIRECTORY]: `make package-test` builds the packages there first."""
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
import parallel  # noqa: E402
from harness import Server, check, skip  # noqa: E402

PACKAGES = os.path.abspath(sys.argv[1] if sys.argv[1:] else ROOT + "/build/package")


def run(*command, **more):
    done = subprocess.run(command, capture_output=True, text=True, **more)
    check(done.returncode == 0, f"{' '.join(command)}\n{done.stdout[-2000:]}{done.stderr[-2000:]}")
    return done.stdout


def package(pattern):
    (path,) = glob.glob(f"{PACKAGES}/{pattern}")
    return path


def main_job(program, config, folder):
    """Twice on one directory, as before and after an upgrade."""
    harness.BINARY = program
    data = os.path.join(folder, "data")
    for start in (1, 2):
        with Server("--config", config, data=data, env={"BELFRY_SERVER__RETENTION": "7d"}) as s:
            check(s.api("status/runtimeinfo")["storageRetention"] in ("7d", "1w"), "the environment is ignored")
            status, body, _ = s.request("POST", "/api/v1/import/prometheus", f'jobs{{start="{start}"}} {start}\n')
            check(status == 204, f"{status} {body}")
            check(len(s.query("jobs")) == start, "what was sent before the restart is there")
            check(b"<html" in s.request("GET", "/", headers={"Accept": "text/html"})[1], "the pages are in the program")
            check(s.stop() == 0, "a clean stop")


def test_package(folder):
    deb = package("*.deb")
    run("dpkg-deb", "-x", deb, folder)
    listed = run("dpkg-deb", "-I", deb)
    check("postinst" in listed, listed)
    main_job(folder + "/usr/bin/belfry", folder + "/usr/share/belfry/belfry.toml", folder)
    drop_ins = sorted(os.listdir(folder + "/usr/share/belfry/systemd"))
    check(drop_ins == ["capture-tls.conf", "capture.conf", "smart.conf"], f"the drop-ins: {drop_ins}")
    check(not glob.glob(folder + "/**/belfry.service.d", recursive=True), "the package activates no drop-in")
    if shutil.which("man"):
        run("man", "-l", folder + "/usr/share/man/man1/belfry.1.gz")
    archive = package("*.tar.zst")
    run("tar", "--zstd", "-C", folder, "-xf", archive)
    check(run(folder + "/belfry", "version").startswith("belfry "), "the archive has the program")
    check(os.path.exists(folder + "/belfry.service"), "the archive has no systemd unit")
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
    deb = package("*.deb")
    if os.geteuid() != 0 or subprocess.run(["unshare", "--mount", "--net", "--pid", "--fork", "true"]).returncode != 0:
        skip("needs root and namespaces")
    run("dpkg-deb", "-R", deb, folder + "/next")
    with open(folder + "/next/DEBIAN/control", encoding="utf-8") as f:
        control = f.read()
    with open(folder + "/next/DEBIAN/control", "w", encoding="utf-8") as f:
        f.write(re.sub("(?m)^Version: .*", "Version: 99", control))
    run("dpkg-deb", "-Znone", "-b", folder + "/next", folder + "/next.deb")
    # As in the released packages, the configuration is a conffile.
    run("dpkg-deb", "-R", deb, folder + "/old")
    with open(folder + "/old/etc/belfry/belfry.toml", "w", encoding="utf-8") as f:
        f.write('[server]\ndata = "/var/lib/belfry"\n')
    with open(folder + "/old/DEBIAN/conffiles", "w", encoding="utf-8") as f:
        f.write("/etc/belfry/belfry.toml\n")
    run("dpkg-deb", "-Znone", "-b", folder + "/old", folder + "/old.deb")
    run(HERE + "/package_life.sh", folder + "/old.deb", folder + "/next.deb", stdin=subprocess.DEVNULL, timeout=120)


def test_checksums_and_library_versions(_):
    listed = re.findall(r"(?m)^(\S+): OK$", run("sha256sum", "--check", "SHA256SUMS", cwd=PACKAGES))
    shipped = [os.path.basename(path) for path in glob.glob(PACKAGES + "/belfry[_-]*")]
    check(len(shipped) == 4 and sorted(listed) == sorted(shipped), f"{listed} have checksums, of {shipped}")
    with open(package("*.libraries.txt"), encoding="utf-8") as f:
        versions = dict(line.split() for line in f)
    for name in ("openssl", "sqlite3", "raft", "cpp-httplib", "librdkafka", "preact"):
        check(re.match(r"\d", versions.get(name, "")), f"no version of {name}: {versions}")


def test_the_program_is_hardened_and_has_separate_symbols(folder):
    run("tar", "--zstd", "-C", folder, "-xf", package("*.tar.zst"))
    run("zstd", "-q", "-d", package("*.debug.zst"), "-o", folder + "/belfry.debug")
    elf = run("readelf", "--wide", "--segments", "--dynamic", "--dyn-syms", "--notes", folder + "/belfry")
    for name, pattern in {
        "position-independent code": r"Flags:.* PIE",
        "full RELRO": r"(?s)GNU_RELRO.*BIND_NOW",
        "a stack that is not executable": r"GNU_STACK.* RW +0x",
        "the stack protector": r"__stack_chk_fail",
        "_FORTIFY_SOURCE": r"__memcpy_chk",
    }.items():
        check(re.search(pattern, elf), f"the program lacks {name}")
    check(".symtab" not in run("readelf", "--sections", folder + "/belfry"), "the program is not stripped")
    check(
        re.search(r"Build ID: \w+", elf)[0] in run("readelf", "--notes", folder + "/belfry.debug"), "another build ID"
    )
    address = re.search(r"(?m)^(\w+) T main$", run("nm", folder + "/belfry.debug"))[1]
    check(run("addr2line", "-fe", folder + "/belfry.debug", address).startswith("main\n"), "addr2line resolves nothing")


def test_install_from_a_source_archive(folder):
    if not os.path.exists(ROOT + "/.git"):
        skip("needs a Git checkout")
    run("git", "archive", "--prefix=source/", "-o", folder + "/source.tar", "HEAD", cwd=ROOT)
    run("tar", "-xf", "source.tar", cwd=folder)
    run("make", "-C", folder + "/source", "install", f"PREFIX={folder}/installed", timeout=2400)
    shutil.rmtree(folder + "/source")
    version = run(folder + "/installed/bin/belfry", "version")
    check(run("git", "rev-parse", "HEAD", cwd=ROOT)[:8] in version, f"the commit is missing: {version}")
    main_job(folder + "/installed/bin/belfry", folder + "/installed/etc/belfry/belfry.toml", folder)


def in_temporary_directory(test):
    with tempfile.TemporaryDirectory(prefix="belfry-package-") as folder:
        return parallel.call(test.__name__, lambda: test(folder))


def main():
    return parallel.report(
        in_temporary_directory(test) for name, test in list(globals().items()) if name.startswith("test_")
    )


if __name__ == "__main__":
    sys.exit(main())
