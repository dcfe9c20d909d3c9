"""The frames of CPU profiles: native code without frame pointers, CPython, Node.js and the JVM."""
import contextlib
import glob
import os
import re
import shutil
import subprocess
import sys
import tempfile

from capture_profile_test import compiled, running, samples, stacks_of
from capture_rig import CaptureServer, in_namespace, output_of
from harness import check, skip, until

HZ = "capture.profile_hz=199"
# The hot code runs in a signal handler, below a library callback and a stack page that is never touched.
NATIVE = r"""
#include <signal.h>
#include <stdlib.h>
#include <time.h>
#define FRAME __attribute__((noinline))
volatile long sink;
FRAME void poll_clock(int signal) { for (struct timespec now;;) clock_gettime(CLOCK_MONOTONIC, &now); }
FRAME int compare(const void* a, const void* b) { raise(SIGUSR1); return sink; }
FRAME void handle_order(void) { int items[3000]; qsort(items, 2, sizeof(int), compare); sink++; }
int main(void) { signal(SIGUSR1, poll_clock); handle_order(); return sink; }
"""
STRIPPED = """
volatile long sink;
__attribute__((noinline)) void checksum(void) { for (int i = 0;; i++) sink = sink * 31 + i % 7; }
int main(void) { checksum(); }
"""
PYTHON = """
import os, threading, zlib
def größe():
    while True: pass
def lines():
    yield größe()
def handle_order():
    sorted([1], key=lambda _: list(lines()))
def compress_logs(data=os.urandom(1 << 20)):
    while True: zlib.compress(data)
threading.Thread(target=compress_logs).start()
handle_order()
"""
PYTHON_STACK = (
    r"<module> \(shop.py\);handle_order \(shop.py\);[^;]*<lambda> \(shop.py\);lines \(shop.py\);größe \(shop.py\)"
)
NODE = "function handleOrder() { let x = 0; for (let i = 0; i < 1e6; i++) x = (x * 31 + i) | 0; return x } for (;;) handleOrder()"
JAVA = """public class Shop {
    static volatile long sink;
    static void checksum() { for (int i = 0; i < 100000; i++) sink = sink * 31 + i; }
    static void handleOrder() { checksum(); }
    public static void main(String[] arguments) { for (;;) handleOrder(); }
}"""


def matching(server, process, pattern):
    return sum(row["count"] for row in stacks_of(server, process) if re.match(pattern, row["stack_trace"]))


@in_namespace
def test_callers_are_found_without_frame_pointers():
    with CaptureServer(HZ) as server:
        for linking in ("-pie", "-static"):
            with compiled("shop.c", NATIVE, "cc", "-O2", "-fomit-frame-pointer", linking) as path:
                with running(path) as process:
                    until("samples", lambda: samples(stacks_of(server, process), "poll_clock") >= 30)
                    rows = [row for row in stacks_of(server, process) if "poll_clock" in row["stack_trace"]]
            whole = r"_start;.*;main;handle_order;.*;compare;.*;poll_clock"
            check(all(re.match(whole, row["stack_trace"]) for row in rows), rows)


@in_namespace
def test_a_function_of_a_stripped_program_is_one_frame():
    with compiled("shop.c", STRIPPED, "cc", "-O2", "-s") as path, CaptureServer(HZ) as server, running(path) as process:
        leaf = r"burner\+.*;burner\+0x\w+;(burner\+0x\w+)(;\[k\].*)?$"
        until("samples", lambda: matching(server, process, leaf) >= 30)
        found = [re.match(leaf, row["stack_trace"]) for row in stacks_of(server, process)]
        check(len({match[1] for match in found if match}) == 1, found)


def check_python(interpreter):
    version = output_of(interpreter, "-c", "import sys; print('%d.%d' % sys.version_info[:2])").strip()
    supported = (3, 8) <= tuple(map(int, version.split("."))) <= (3, 15)
    with tempfile.TemporaryDirectory() as directory, CaptureServer(HZ) as server:
        with open(f"{directory}/shop.py", "w", encoding="utf-8") as file:
            file.write(PYTHON if supported else "while True: pass")
        with running(interpreter, file.name) as process:
            if not supported:
                hint = rf"\[missing frames: Python {version}\w* is not supported"
                return until(f"the hint for {interpreter}", lambda: matching(server, process, hint))
            until(f"the frames of {interpreter}", lambda: matching(server, process, PYTHON_STACK + r"($|;\[k\])"))
            # This thread has released the GIL. Its native frames follow the Python frames, without the interpreter loop.
            native = r"[^;]*_bootstrap \(threading.py\);.*;compress_logs \(shop.py\);(?!.*EvalFrame).*deflate"
            until(f"the native frames of {interpreter}", lambda: matching(server, process, native))


@in_namespace
def test_python_functions_are_frames_with_default_flags():
    """BELFRY_TEST_PYTHONS is a glob pattern of further interpreters."""
    for interpreter in [sys.executable, *glob.glob(os.environ.get("BELFRY_TEST_PYTHONS", ""))]:
        check_python(interpreter)


@contextlib.contextmanager
def running_jit(*words):
    """In a directory of its own, because V8 writes a log file. Removes the perf map."""
    if not shutil.which(words[0]):
        skip(f"{words[0]} is not installed")
    with tempfile.TemporaryDirectory() as directory, subprocess.Popen(words, cwd=directory) as process:
        try:
            yield process
        finally:
            process.kill()
            with contextlib.suppress(FileNotFoundError):
                os.unlink(f"/tmp/perf-{process.pid}.map")


@in_namespace
def test_node_names_the_flags_that_give_it_javascript_frames():
    with CaptureServer(HZ) as server:
        with running_jit("node", "-e", NODE) as process:
            rows = until(
                "the hint", lambda: [r for r in stacks_of(server, process) if "[missing frames" in r["stack_trace"]]
            )
        flags = re.match(r"\[missing frames: start Node.js with `(.*?)`\];", rows[0]["stack_trace"])[1].split()
        with running_jit("node", *flags, "-e", NODE) as process:
            until("the function", lambda: matching(server, process, r"_start;.*node::Start.*handleOrder"))
            check(not samples(stacks_of(server, process), "[missing frames"), "a process with the flags has the hint")


def check_java_frames():
    """Part of capture_clients.py, because a JVM is slow to start."""
    if not shutil.which("jcmd"):
        skip("no JDK is installed")
    with tempfile.TemporaryDirectory() as directory, CaptureServer(HZ) as server:
        with open(f"{directory}/Shop.java", "w") as file:
            file.write(JAVA)
        subprocess.run(["javac", file.name], check=True)
        with running_jit("java", "-cp", directory, "Shop") as process:
            until("both hints", lambda: matching(server, process, r".*PreserveFramePointer.*jcmd PID Compiler.perfmap"))
        with running_jit("java", "-XX:+PreserveFramePointer", "-XX:-Inline", "-cp", directory, "Shop") as process:
            until("the hint", lambda: matching(server, process, r"\[missing frames: run `jcmd"))

            def is_named():
                output_of("jcmd", str(process.pid), "Compiler.perfmap")
                return matching(server, process, r"libc.*JavaMain.*Shop.handleOrder\(\);[^;]*Shop.checksum")

            until("the methods", is_named)
            check(not samples(stacks_of(server, process), "PreserveFramePointer"), "a JVM with the flag has the hint")
