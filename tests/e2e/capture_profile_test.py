"""The CPU profiler with real programs, from the kernel to scripts and pprof."""
import contextlib
import gzip
import os
import shutil
import subprocess
import tempfile
import time

from capture_rig import CaptureServer, in_namespace, output_of
from harness import BINARY, Server, check, skip, until

HZ = 199
SAMPLED_PIDS = """import px
df = px.DataFrame('process_stats', start_time='-1s')
df.pid = px.upid_to_pid(df.upid)
px.display(df[['pid']])"""
# For each line of input, a new thread uses that many milliseconds of CPU time. Then the program prints a line.
BURNER = r"""
#include <pthread.h>
#include <stdio.h>
#include <time.h>
volatile unsigned long sink;
void hot_loop(void) { for (int i = 0; i < 200000; i++) sink += i; }
void* burn_cpu(void* ms) {
    for (struct timespec used = {0}; used.tv_sec * 1000 + used.tv_nsec / 1000000 < *(long*)ms;) {
        hot_loop();
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
    }
    return 0;
}
int main(void) {
    for (long ms; scanf("%ld", &ms) == 1; puts("done"), fflush(stdout)) {
        pthread_t thread;
        pthread_create(&thread, 0, burn_cpu, &ms);
        pthread_join(thread, 0);
    }
}
"""
EXITING_MAIN = "long ms = 60000; int main(void) { pthread_t t; pthread_create(&t, 0, burn_cpu, &ms); pthread_exit(0); }"
GO_BURNER = """package main
var sink int
//go:noinline
func hotLoop() { for i := 0; i < 1000000; i++ { sink += i } }
func main() { for { hotLoop() } }
"""


@contextlib.contextmanager
def compiled(file_name, source, *command):
    if not shutil.which(command[0]):
        skip(f"{command[0]} is not installed")
    with tempfile.TemporaryDirectory() as directory:
        with open(os.path.join(directory, file_name), "w") as file:
            file.write(source)
        subprocess.run([*command, "-o", "burner", file_name], cwd=directory, check=True)
        yield os.path.join(directory, "burner")


def burner():
    return compiled("burner.c", BURNER, "cc", "-O0", "-fPIE", "-pie", "-pthread")


@contextlib.contextmanager
def running(*words):
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1) as process:
        try:
            yield process
        finally:
            process.kill()


def burn(process, ms):
    process.stdin.write(f"{ms}\n")
    check(process.stdout.readline() == "done\n", "the program has exited")


def profiler_of(server):
    return next(probe for probe in server.capture_status()["probes"] if probe["name"] == "profiler")


def stacks_of(server, process):
    return server.rows("stack_traces.beta", f"px.upid_to_pid(df.upid) == {process.pid}")


def samples(rows, frames=""):
    return sum(row["count"] for row in rows if frames in row["stack_trace"])


def download(server, query="", headers=None):
    status, body, _ = server.request(
        "GET", f"/api/v1/capture/profile{query}", headers={**server.admin(), **(headers or {})}
    )
    check(status == 200, body[:300])
    return body


@in_namespace
def test_a_busy_program_appears_in_the_table_the_flame_graph_and_pprof():
    with burner() as path, CaptureServer(f"capture.profile_hz={HZ}") as server, running(path) as process:
        check(profiler_of(server)["active"], profiler_of(server))
        time.sleep(0.5)
        os.unlink(path)  # as after an upgrade
        burn(process, 1500)
        time.sleep(0.6)
        rows = stacks_of(server, process)
        count = samples(rows, "burn_cpu;hot_loop")
        check(0.6 < count / (1.5 * HZ) < 1.3, f"{count} samples: {rows}")
        pairs = {(row["stack_trace"], row["stack_trace_id"]) for row in rows}
        check(len(pairs) == len(dict(pairs)) == len({id for _, id in pairs}) < len(rows), "IDs are not stable")

        service = rows[0]["service"]
        graph = next(iter(server.pxl(name="perf_flamegraph", args={"service": service}).values()))
        check(service and samples(graph, "burn_cpu;hot_loop") == count, graph)

        profile = download(server, f"?start=-5m&service={service}&pid={process.pid}")
        check(b"hot_loop" in gzip.decompress(profile), "the profile lacks the function")
        for query in (f"?service=other,{service[:-1]}", f"?exact_service={service}", f"?pod={service}"):
            check(b"hot_loop" in gzip.decompress(download(server, query)), query)
        for query in (
            f"?exact_service={service[:-1]}",
            "?pod=other",
            "?service=no-such-service",
            "?pid=1",
            "?start=-10m&end=-5m",
        ):
            check(b"hot_loop" not in gzip.decompress(download(server, query)), query)
        of_tenant = download(server, headers={"X-Scope-OrgID": "shop"})
        check(b"hot_loop" not in gzip.decompress(of_tenant), "another tenant sees the samples")
        if shutil.which("go"):
            with open(path + ".pb.gz", "wb") as file:
                file.write(profile)
            subprocess.check_output(["go", "tool", "-n", "pprof"])  # the first use compiles it, which can take minutes
            traces = output_of("go", "tool", "pprof", "-top", "-cum", "-sample_index=samples", path + ".pb.gz")
            cumulative = {line.split()[-1]: line.split()[3] for line in traces.splitlines() if line.count("%") == 3}
            check(cumulative.get("hot_loop") == str(samples(rows, "hot_loop")), traces)


@in_namespace
def test_a_profile_is_compared_with_the_preceding_time_range_or_an_earlier_one():
    with burner() as path, CaptureServer(f"capture.profile_hz={HZ}") as server, running(path) as process:
        for ms in (100, 400, 200):
            written = samples(stacks_of(server, process))
            burn(process, ms)
            until("new samples", lambda: samples(stacks_of(server, process)) > written)
        rows = stacks_of(server, process)
        *_, earlier, latest = sorted({int(row["time_"]) for row in rows})
        at = lambda time_ns: samples(row for row in rows if int(row["time_"]) == time_ns)

        def sums(start_ns, end_ns, **arguments):
            times = {"start_time": str(start_ns), "end_time": str(end_ns)}
            graph = server.pxl(name="perf_flamegraph_diff", args={"service": "burner", **times, **arguments})
            return [sum(row[side] for row in graph["cpu_profile"]) for side in ("count", "baseline")]

        before = samples(rows) - at(latest)
        check(sums(latest - 1000, latest + 3600 * 10**9)[1] == before, "the preceding time range")
        offset = f"{(latest - earlier) // 10**6}ms"
        found = sums(latest - 2 * 10**6, latest + 2 * 10**6, baseline_offset=offset)
        check(found == [at(latest), at(earlier)], f"{found} with an offset: {rows}")


@in_namespace
def test_a_busy_process_of_another_namespace_is_not_sampled():
    with burner() as path, CaptureServer(f"capture.profile_hz={HZ}") as server:
        with running("unshare", "-n", path) as outside, running(path) as inside:
            burn(outside, 500)
            burn(inside, 200)
            until("the process in scope is sampled", lambda: samples(stacks_of(server, inside), "hot_loop"))
            check(samples(stacks_of(server, outside)) < 10, "more samples than unshare itself can cause")


@in_namespace
def test_threads_that_run_for_less_than_a_period_are_sampled():
    with burner() as path, CaptureServer(f"capture.profile_hz={HZ}") as server, running(path) as process:
        for _ in range(500):
            burn(process, 2)
        until("samples for most of a second", lambda: samples(stacks_of(server, process), "hot_loop") > HZ / 2)


@in_namespace
def test_cpu_time_is_kept_when_the_frequency_changes():
    with burner() as path, CaptureServer(f"capture.profile_hz={HZ}", "capture.persist=true") as server:
        with running(path) as process:
            burn(process, 300)
            until("the process is sampled", lambda: samples(stacks_of(server, process)))
        server.stop()
        server.flags = [flag.replace(f"={HZ}", "=0") for flag in server.flags]
        rows = stacks_of(server.start(), process)
        check({row["period"] for row in rows} == {10**9 // HZ}, rows)
        period = bytes([(10**9 // HZ >> shift) & 0x7F | (0x80 if shift < 21 else 0) for shift in (0, 7, 14, 21)])
        check(b"\x60" + period in gzip.decompress(download(server)), "the profile has another period")


@in_namespace
def test_processes_of_other_users_are_sampled_without_cap_sys_ptrace():
    server = CaptureServer()
    server.launcher = ["setpriv", "--bounding-set=-sys_ptrace", BINARY]
    as_nobody = ("setpriv", "--reuid=65534", "sh", "-c", "while :; do :; done")
    with server, running(*as_nobody) as inside, running("unshare", "-n", *as_nobody) as outside:
        pids = lambda: {row["pid"] for row in server.pxl(script=SAMPLED_PIDS)["output"]}
        until("the process is observed", lambda: inside.pid in pids() and samples(stacks_of(server, inside)))
        time.sleep(1.5)
        check(outside.pid not in pids(), "a process of another namespace is observed")


@in_namespace
def test_a_process_whose_main_thread_has_exited_is_sampled_with_names():
    source = BURNER[: BURNER.index("int main")] + EXITING_MAIN
    with compiled("burner.c", source, "cc", "-O0", "-pthread") as path, running(path) as process:
        with CaptureServer() as server:
            until("the function is sampled", lambda: samples(stacks_of(server, process), "hot_loop"))
            until("statistics", lambda: server.rows("process_stats", f"px.upid_to_pid(df.upid) == {process.pid}"))


@in_namespace
def test_kernel_frames_follow_the_user_frames():
    with CaptureServer() as server, running("dd", "if=/dev/zero", "of=/dev/null", "bs=1M") as process:
        rows = until("a stack", lambda: [r for r in stacks_of(server, process) if ";[k] " in r["stack_trace"]])
        marks = [frame.startswith("[k] ") for frame in rows[0]["stack_trace"].split(";")]
        check(marks == sorted(marks) and not marks[0], rows[0])
        if "kallsyms" not in profiler_of(server)["reason"]:
            until("kernel frames have names", lambda: samples(stacks_of(server, process), "[k] vfs_read"))


@in_namespace
def test_a_stripped_go_program_has_function_names():
    with compiled("main.go", GO_BURNER, "go", "build", "-ldflags=-s -w") as path:
        with CaptureServer() as server, running(path) as process:
            until("the function is sampled", lambda: samples(stacks_of(server, process), "main.hotLoop"))


@in_namespace
def test_a_frequency_of_zero_disables_the_profiler():
    with CaptureServer("capture.profile_hz=0") as server:
        status = profiler_of(server)
        check(not status["active"] and "capture.profile_hz" in status["reason"], status)
        check("perf_event" not in output_of("ls", "-l", f"/proc/{server.process.pid}/fd"), "a perf event is open")


def test_the_profile_needs_a_credential_and_valid_parameters():
    with Server() as server:
        check(server.request("GET", "/api/v1/capture/profile")[0] == 401, "the profile needs no credential")
        check(b"nanoseconds" in gzip.decompress(download(server)), "the profile of no samples is not valid")
        for query in ("start=soon", "pid=-1", "start=-1m&end=-2m"):
            status, body, _ = server.request("GET", f"/api/v1/capture/profile?{query}", headers=server.admin())
            check(status == 400, f"{query}: {status} {body}")


@in_namespace
def test_the_cpu_time_of_short_lived_processes_is_counted():
    source = "#include <time.h>\nint main(void) { while (clock() < CLOCKS_PER_SEC / 10); }"
    with compiled("burner.c", source, "cc") as program, CaptureServer("capture.stats_interval=1s") as server:
        for _ in range(10):
            subprocess.run([program], check=True)

        def cpu_seconds():
            rows = server.pxl(name="processes", args={"service": "burner"})["processes"]
            return sum(row["cpu_time"] for row in rows) / 1e9

        until("a second of CPU time", lambda: 0.95 < cpu_seconds() < 1.5)
        check(
            any(row["cpu"] > 0 for row in server.pxl(name="processes", args={"service": "burner"})["usage"]), "a rate"
        )


@in_namespace
def test_the_command_line_explains_an_empty_profile():
    with CaptureServer("capture.profile_hz=0") as server:
        command = [BINARY, "px", "run", "perf_flamegraph", "--data", server.data]
        done = subprocess.run(command, capture_output=True, text=True)
        check("CPU profiles are not being captured: capture.profile_hz is 0\n" in done.stderr, done)
