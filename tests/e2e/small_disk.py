"""Small file systems in a mount namespace of the test's own, and a program that fills them."""
import contextlib
import ctypes
import functools
import os
import subprocess
import tempfile
import threading

from harness import Skipped, check, skip, until

CLONE_NEWNS = 0x20000
SIZE = "128M"


class SmallDisk:
    """`root` is a host.root whose only file system is this disk, as /var."""

    def __init__(self, directory):
        self.root, self.path = f"{directory}/host", f"{directory}/host/var"
        os.makedirs(self.path)
        os.makedirs(f"{self.root}/proc/1")
        with open(f"{self.root}/proc/1/mounts", "w") as mounts:
            mounts.write("/dev/sda2 /var ext4 rw 0 0\n")
        for name in ("stat", "meminfo", "loadavg"):
            os.symlink(f"/proc/{name}", f"{self.root}/proc/{name}")

    def free_bytes(self):
        space = os.statvfs(self.path)
        return space.f_bavail * space.f_frsize

    def fill(self):
        """Takes all free space once."""
        check(os.path.ismount(self.path), "the disk is not mounted")
        with open(f"{self.path}/filler", "ab", buffering=0) as filler:
            for size in (1 << 20, 4096):
                with contextlib.suppress(OSError):
                    while True:
                        filler.write(bytes(size))

    @contextlib.contextmanager
    def kept_full(self):
        """Also takes whatever is freed, and deletes its file at the end."""
        done = threading.Event()

        def keep_filling():
            while not done.wait(0.002):
                if self.free_bytes() > 0:
                    self.fill()

        until("the disk is full", lambda: self.fill() or self.free_bytes() == 0)
        thread = threading.Thread(target=keep_filling)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()
            os.remove(f"{self.path}/filler")


@contextlib.contextmanager
def small_disk(kind):
    """`kind` is "ext4" or "tmpfs". Only this thread, and the threads and processes that it starts afterwards, see it."""
    if ctypes.CDLL(None).unshare(CLONE_NEWNS) != 0:
        skip("no mount namespace")
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)
    with tempfile.TemporaryDirectory(prefix="belfry-e2e-") as directory:
        disk, source = SmallDisk(directory), ["-t", "tmpfs", "-o", f"size={SIZE}", "tmpfs"]
        if kind == "ext4":
            image = f"{directory}/image"
            subprocess.run(["mkfs.ext4", "-q", "-m0", "-b4096", "-N1024", image, SIZE], check=True, capture_output=True)
            source = ["-o", "loop", image]
        if subprocess.run(["mount", *source, disk.path]).returncode != 0:
            skip(f"{kind} cannot be mounted")
        try:
            yield disk
        finally:
            subprocess.run(["umount", "--lazy", disk.path], check=True)


def on_small_disks(*kinds):
    """Runs the test with a disk of each kind. It counts as skipped if one of them cannot be mounted."""

    def decorate(test):
        @functools.wraps(test)
        def run():
            skipped = None
            for kind in kinds:
                try:
                    with small_disk(kind) as disk:
                        test(disk)
                except Skipped as e:
                    skipped = e
            if skipped:
                raise skipped

        return run

    return decorate
