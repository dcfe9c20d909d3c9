"""Tests the arm64 package under qemu: as a process, and on a kernel with 16 KiB pages. `make test-arm64` builds the inputs.

A data directory travels through both and back to this machine's program."""
import argparse
import base64
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "e2e"))
import parallel  # noqa: E402

GUEST = Path("build/arm64-guest")
SLOW = {"BELFRY_START_S": "180", "TEST_JOBS": "2"}
END_TO_END = (
    "test_a_cleanly_stopped_directory_opens",
    "test_a_backup_restores",
    "test_directories_of_earlier_releases_open",
    "test_rules_record_ring_and_follow_their_files",
    "test_value_meta_logs_and_events_survive_kill_9",
)
# Under qemu-user only: the guest has no network tools, and is too slow for elections and group timers.
END_TO_END_AS_PROCESS = (
    "test_groups_tell_alarms_together_and_survive_a_restart",
    "test_a_three_node_cluster_opens_and_fails_over",
    "test_shards_open_from_their_bucket_and_topic",
    "trace_queries_test",
)
# The code that maps files or handles pages, and what qemu-user cannot run
GUEST_PATHS = "journal/ store/kv/ store/shelf/ base/ net/udp_ capture/probe/ capture/process/"
GUEST_UNIT_TESTS = "--source-file=" + ",".join(f"*tests/{path}*" for path in GUEST_PATHS.split())
ARCHIVE_LINE = re.compile(r"^archive:(\S+)\s*", re.M)

INIT = """#!/usr/bin/busybox sh
/usr/bin/busybox --install -s /usr/bin
export PATH=/usr/bin BELFRY=/belfry/program {environment}
mkdir -p /proc /sys /dev /tmp
mount -t proc proc /proc && mount -t sysfs sysfs /sys && mount -t devtmpfs devtmpfs /dev && mount -t tmpfs tmpfs /tmp
mount -t cgroup2 cgroup2 /sys/fs/cgroup
ip link set lo up && hostname guest && echo '127.0.0.1 localhost guest' >/etc/hosts && echo 'root:x:0:0::/:' >/etc/passwd
cd /belfry
grep -m1 KernelPageSize /proc/self/smaps | grep ' 16 kB' &&
  python3 tests/e2e/run_units.py ./unit-tests '{unit_tests}' &&
  python3 tests/e2e/run.py {end_to_end} &&
  python3 tests/release/move_directory.py moved stop && python3 tests/release/move_directory.py moved kill &&
  tar czf - moved | base64 | sed 's/^/archive:/'
poweroff -f
"""


def write_script(path, text):
    path.write_text(text)
    path.chmod(0o755)
    return str(path)


def build_initramfs(work, options):
    root = work / "root"
    shutil.copytree(GUEST / "root", root, symlinks=True, ignore=shutil.ignore_patterns("*.deb", "doc", "locale"))
    for name in ("bin", "lib"):
        (root / name).symlink_to(f"usr/{name}")
    for directory in ("tests", "config", "docs", "src"):  # run.py imports every test module
        shutil.copytree(directory, root / "belfry" / directory, ignore=shutil.ignore_patterns("node_modules"))
    shutil.copytree(work / "moved", root / "belfry/moved")
    shutil.copy(options.program, root / "belfry/program")
    subprocess.run(
        ["aarch64-linux-gnu-strip", "--strip-debug", options.unit_tests, "-o", root / "belfry/unit-tests"], check=True
    )
    environment = " ".join(f"{name}={value}" for name, value in SLOW.items())
    end_to_end = " ".join(END_TO_END)
    write_script(
        root / "init", INIT.format(environment=environment, unit_tests=GUEST_UNIT_TESTS, end_to_end=end_to_end)
    )
    subprocess.run("find . | cpio --quiet -o -H newc >../initramfs", shell=True, cwd=root, check=True)


def run_guest(work, options):
    """The guest has no network device and no disk. It returns the data directory on its console."""
    build_initramfs(work, options)
    (kernel,) = GUEST.glob("kernel/boot/vmlinuz-*")
    machine = "qemu-system-aarch64 -machine virt -cpu cortex-a76 -smp 2 -m 4096 -nographic -no-reboot -nic none"
    boot = ["-kernel", str(kernel), "-initrd", str(work / "initramfs"), "-append", "console=ttyAMA0 quiet panic=-1"]
    done = parallel.run_one(parallel.Job("guest", [*machine.split(), *boot], timeout_s=3600), set())
    archive = base64.b64decode("".join(ARCHIVE_LINE.findall(done.output)))
    print(ARCHIVE_LINE.sub("", done.output).strip(), flush=True)
    if archive:
        shutil.rmtree(work / "moved")
        subprocess.run(["tar", "xzf", "-", "-C", work], input=archive, check=True)
    return bool(archive)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    for name in ("--native", "--program", "--unit-tests", "--emulator"):
        parser.add_argument(name, required=True)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="belfry-arm64-") as directory:
        work = Path(directory)
        program = shlex.quote(str(Path(options.program).resolve()))
        emulated = write_script(work / "belfry", f'#!/bin/sh\nexec {options.emulator} {program} "$@"\n')

        def run(binary, *command):
            job = parallel.Job(command[0], [sys.executable, *command], {**SLOW, "BELFRY": binary}, timeout_s=3600)
            done = parallel.run_one(job, set())
            print(done.output, end="", flush=True)
            return done.ok

        def move(*stops):
            return all(
                run(binary, "tests/release/move_directory.py", str(work / "moved"), end) for binary, end in stops
            )

        # After a stop the next program reads flushed files, and after a kill it replays the WAL.
        there, back = [(options.native, "stop"), (options.native, "kill")], [(emulated, "stop"), (emulated, "kill")]
        steps = {
            "end-to-end tests as a process": lambda: run(
                emulated, "tests/e2e/run.py", *END_TO_END, *END_TO_END_AS_PROCESS
            ),
            "a data directory moves to arm64 and back": lambda: move(*there, *back, *there),
            "tests on a kernel with 16 KiB pages": lambda: run_guest(work, options),
            "the data directory returns from that kernel": lambda: move(*there),
        }
        failed = [name for name, step in steps.items() if not step()]
    return parallel.summary(len(steps) - len(failed), failed)


if __name__ == "__main__":
    sys.exit(main())
