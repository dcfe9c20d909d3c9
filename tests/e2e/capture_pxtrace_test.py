"""Dynamic tracepoints with real programs: from a PxL script to the kernel and back."""
import contextlib
import ctypes
import json
import os
import subprocess
import time

from capture_profile_test import compiled
from capture_rig import CaptureServer, check_same, in_namespace, interactive
from harness import BINARY, check, skip, until
from pxl_api_test import new_key

CLONE_NEWNS = 0x20000
# For each line "A B TEXT", it calls work() and then fails to open TEXT. With A = 0, it calls work() B times.
WORKER = r"""
#include <fcntl.h>
#include <stdio.h>
long work(long a, long b, const char* text) { return a + b; }
int main(void) {
    char text[400];
    for (long a, b; scanf("%ld %ld %399s", &a, &b, text) == 3; puts("done"), fflush(stdout)) {
        for (long i = a ? b : 1; i <= b; i++) work(a, i, text);
        open(text, O_RDONLY);
    }
}
"""
GO_WORKER = """package main
import "fmt"
//go:noinline
func work(line string) string { return line }
func main() {
    for line := ""; ; fmt.Println(work(line)) {
        if _, err := fmt.Scan(&line); err != nil { return }
    }
}
"""


def worker():
    return compiled("worker.c", WORKER, "cc", "-O0")


@contextlib.contextmanager
def started(*words):
    with interactive(*words) as send:
        send("1 1 ready")
        yield send


def upsert(program, name="t", ttl="5m"):
    return (
        f"import px\nimport pxtrace\npxtrace.UpsertTracepoint({name!r}, {name!r}, {program!r}, pxtrace.kprobe(), {ttl!r})\n"
        f"px.display(px.DataFrame({name!r}))"
    )


def error_of(server, script, headers=None):
    status, body, _ = server.request("POST", "/api/v1/pxl", json.dumps({"script": script}), headers or server.admin())
    check(status == 400, f"{status} {body[:300]}")
    return json.loads(body)["error"]


def deploy(server, program, **options):
    status, body, _ = server.request(
        "POST", "/api/v1/pxl", json.dumps({"script": upsert(program, **options)}), server.admin()
    )
    if any(word in body for word in (b"CAP_", b"this kernel has no", b"seccomp")):
        skip(body)
    check(status == 200, body)


def rows_of(server, count, name="t"):
    def read():
        return server.pxl(script=f"import px\npx.display(px.DataFrame({name!r}))")["output"]

    until(f"{name} has {count} rows", lambda: len(read()) >= count, 10)
    time.sleep(0.2)
    rows = read()
    check(len(rows) == count, f"expected {count} rows: {str(rows)[:2000]}")
    return rows


def statuses(server):
    return {row["name"]: row for row in server.pxl(script="import px\npx.display(px.GetTracepointStatus())")["output"]}


def mount_private_tracefs():
    """In a mount namespace of the test's own, which the server inherits."""
    if ctypes.CDLL(None).unshare(CLONE_NEWNS) != 0:
        skip("no mount namespace")
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)
    if not os.path.exists("/sys/kernel/tracing/events"):
        if subprocess.run(["mount", "-t", "tracefs", "tracefs", "/sys/kernel/tracing"]).returncode != 0:
            skip("tracefs cannot be mounted")


@in_namespace
def test_uprobes_measure_calls_in_the_scope_only_and_follow_new_processes():
    with worker() as path, CaptureServer() as server, started(path) as inside, started(
        "unshare", "-n", path
    ) as outside:
        program = f"""
            BEGIN {{ @names[5] = "five"; }}
            uprobe:{path}:work /arg0 != 9/ {{ @start[tid] = nsecs; @text[tid] = str(arg2); @calls[comm, pid]++; }}
            uretprobe:{path}:work /@start[tid]/ {{
                printf("time_:%llu comm:%s text:%s sum:%d name:%s calls:%d latency:%d", nsecs, comm, @text[tid], retval,
                       @names[retval], @calls[comm, pid], nsecs - @start[tid]);
                delete(@start[tid]);
                delete(@text, tid);
            }}"""
        deploy(server, program)
        outside("1 1 outside"), inside("2 3 first"), inside("9 9 filtered"), inside("4 -7 /a?password=hunter2")
        rows = rows_of(server, 2)
        check_same(
            [(row["comm"], row["text"], row["sum"], row["name"], row["calls"]) for row in rows],
            [("burner", "first", 5, "five", 1), ("burner", "/a?password=[token]", -3, "", 2)],
        )
        check(all(0 < row["latency"] < 5e9 and abs(int(row["time_"]) - time.time_ns()) < 60e9 for row in rows), rows)
        with interactive(path) as later:
            script = upsert(program)  # the same program keeps its rows
            until("it is traced", lambda: later("1 1 later") and len(server.pxl(script=script)["output"]) > 2)


@in_namespace
def test_tracepoints_see_neither_other_namespaces_nor_the_server():
    mount_private_tracefs()
    with worker() as path, CaptureServer() as server, started(path) as inside, started(
        "unshare", "-n", path
    ) as outside:
        deploy(
            server,
            f"tracepoint:syscalls:sys_enter_openat* /pid != {os.getpid()}/"
            """{
                printf("file:%s head:%s dfd:%d parent:%d uid:%d probe:%s", str(args->filename), str(args.filename, 3),
                       args->dfd, curtask->real_parent->tgid, uid, probe); }""",
        )
        deploy(server, f'rawtracepoint:sys_enter /pid != {os.getpid()}/ {{ printf("pid:%d", pid); }}', name="raw")
        outside("1 1 /outside"), inside("1 1 /inside"), inside("1 1 /" + "x" * 300)
        time.sleep(0.5)  # the server opens files in /proc
        rows = rows_of(server, 2)
        check([(row["file"], row["head"]) for row in rows] == [("/inside", "/in"), ("/" + "x" * 254, "/xx")], rows)
        expected = {"dfd": -100, "uid": os.getuid(), "probe": "tracepoint:syscalls:sys_enter_openat"}
        check(expected.items() <= rows[0].items() and rows[0]["parent"] > 0, rows[0])
        pids = {row["pid"] for row in server.pxl(script="import px\npx.display(px.DataFrame('raw'))")["output"]}
        namespaces = [os.readlink(f"/proc/{pid}/ns/net") for pid in pids]
        check(namespaces == [os.readlink("/proc/thread-self/ns/net")] and server.process.pid not in pids, pids)

        deploy(server, 't:sched:sched_process_exec { printf("file:%s", str(args->filename)); }', name="exec")
        subprocess.run([path], stdin=subprocess.DEVNULL, check=True)
        check(rows_of(server, 1, "exec")[0]["file"] == path, "the file of the exec")
        error = error_of(server, upsert('tracepoint:skb:kfree_skb { printf("pid:%d", pid); }', name="drops"))
        check("may fire in an interrupt" in error and statuses(server)["drops"]["state"] == "failed", error)


@in_namespace
def test_expressions_have_the_values_of_c():
    def quotient(a, b):
        return abs(a) // abs(b) * (-1 if (a < 0) != (b < 0) else 1)

    expressions = {
        "$a + $b * 3 - 1": lambda a, b: a + b * 3 - 1,
        "$a / $b": quotient,
        "$a % $b": lambda a, b: a - b * quotient(a, b),
        "$a >> 2 | $b << 4 ^ ~$a & 0xff": lambda a, b: a >> 2 | b << 4 ^ ~a & 0xFF,
        "(uint64)$a >> 60": lambda a, b: a % 2**64 >> 60,
        "($a < $b) + 2 * ((uint64)$a >= $b)": lambda a, b: (a < b) + 2 * (a % 2**64 >= b % 2**64),
        "$a > 0 && $b > 0 || !($a + 7)": lambda a, b: int(a > 0 and b > 0 or a == -7),
        "(int8)$a + (uint16)$b": lambda a, b: (a + 128) % 256 - 128 + b % 65536,
        "$a > $b ? -$a : 010": lambda a, b: -a if a > b else 8,
        "bswap((uint16)$a)": lambda a, b: int.from_bytes((a % 65536).to_bytes(2, "little"), "big"),
        '(str(arg2) == "abc") + *((char *)arg2 + 1) + ((uint8 *)arg2)[2]': lambda a, b: 1 + ord("b") + ord("c"),
        "$c": lambda a, b: 1 if a > 100 else b - 1 if a > 0 else 0,
    }
    pairs = [(17, 5), (-7, 2), (7, -2), (-300, -7), (2**40 + 200, 70000)]
    with worker() as path, CaptureServer() as server, started(path) as send:
        deploy(
            server,
            f"""u:{path}:work {{
                $a = arg0; $b = arg1;
                if ($b == 99) {{ return; }}
                if ($a > 100) {{ $c = 1; }} else if ($a > 0) {{ $c = $b; $c -= 1; }}
                printf("{'%d ' * len(expressions)} ip:%s", {', '.join(expressions)}, ntop(0x0100007f)); }}""",
        )
        for a, b in [(1, 99), *pairs]:
            send(f"{a} {b} abc")
        for row, (a, b) in zip(rows_of(server, len(pairs)), pairs):
            check(row["ip"] == "127.0.0.1", row)
            for index, (text, model) in enumerate(expressions.items()):
                check(row[f"Column_{index}"] == model(a, b), f"{text} for {a}, {b} is {row[f'Column_{index}']}")


@in_namespace
def test_a_flood_is_bounded_and_every_event_is_accounted_for():
    calls = 40000
    with worker() as path, CaptureServer() as server, started(path) as send:
        columns = " ".join(f"s{index}:%s" for index in range(30))
        deploy(server, f'u:{path}:work {{ @seen[arg1] = 1; printf("{columns}"{", str(arg2)" * 30}); }}')
        send(f"0 {calls} {'x' * 30}")
        names = [f"belfry_capture_tracepoint_{name}_total" for name in ("events", "dropped_events")]
        until("each event is received or counted as dropped", lambda: sum(map(server.counter, names)) == calls)
        status = statuses(server)["t"]["status"]
        check("events dropped" in status and f"{calls - 2048} map updates dropped" in status, status)
        script = json.dumps({"script": "import px\npx.display(px.DataFrame('t').agg(n=('s0', px.count)))"})
        response = server.request("POST", "/api/v1/pxl", script, server.admin())[1]
        check("the kernel has dropped events" in str(json.loads(response).get("warnings")), response)


@in_namespace
def test_tracepoints_are_limited_and_leave_nothing_when_deleted_or_expired():
    def resources():
        threads = []
        for task in os.listdir(f"{proc}/task"):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has just exited
                threads.append(open(f"{proc}/task/{task}/comm").read())
        descriptors = subprocess.run(["ls", "-l", f"{proc}/fd"], capture_output=True, text=True).stdout
        return threads.count("pxtrace\n"), descriptors.count("bpf")

    program = 'rawtracepoint:sched_process_exit { printf("pid:%d", pid); }'
    with CaptureServer("capture.profile_hz=0") as server:
        proc = f"/proc/{server.process.pid}"
        unused = resources()
        for index in range(8):
            deploy(server, program, name=f"t{index}")
        check(unused[0] == 0 and resources()[0] == 1, "the thread exists only with a tracepoint")
        check("limit of 8 tracepoints" in error_of(server, upsert(program)), "a ninth")
        check(
            "does not exist" in error_of(server, upsert(program.replace("sched_process_exit", "sys_exit_x"), "t1")), ""
        )
        check(statuses(server)["t1"]["state"] == "running", "a failed replacement keeps the tracepoint")
        check(server.pxl(script="import pxtrace\npxtrace.DeleteTracepoint('t0')") == {}, "a script without tables")
        for index in range(1, 8):
            deploy(server, program, name=f"t{index}", ttl="1s")
        until("the tracepoints expire", lambda: not statuses(server) and resources() == unused)
        check("unknown table" in error_of(server, "import px\npx.display(px.DataFrame('t1'))"), "the table remains")


@in_namespace
def test_tracepoints_and_their_tables_need_the_permission():
    program = 'rawtracepoint:sched_process_exit { printf("pid:%d", pid); }'
    read = "import px\npx.display(px.DataFrame('t'))"
    with CaptureServer() as server:
        reader = new_key(server, "--scope", "read", "--permission", "pxl-payloads")
        tracer = new_key(server, "--scope", "read", "--permission", "pxl-trace")
        check("pxl-trace" in error_of(server, upsert(program), reader) and not statuses(server), "it is deployed")
        server.pxl(tracer, script=upsert(program))
        check("unknown table" in error_of(server, read, reader), "the table is readable")
        check(not server.pxl(reader, script="import px\npx.display(px.GetTracepointStatus())")["output"], "the status")


@in_namespace
def test_a_kprobe_runs_or_says_that_the_kernel_has_none():
    script = upsert('kprobe:vfs_write /comm == "burner"/ { printf("bytes:%d", arg2); }')
    with worker() as path, CaptureServer() as server, started(path) as send:
        if os.path.exists("/sys/bus/event_source/devices/kprobe"):
            server.pxl(script=script)
            send("1 1 x")
            check(rows_of(server, 1)[0]["bytes"] == len("done\n"), "the size of the write")
        else:
            check("line 1, column 1: kprobe:vfs_write: this kernel has no kprobes" in error_of(server, script), "error")
            check("no kprobes" in statuses(server)["t"]["status"], statuses(server))


@in_namespace
def test_a_uretprobe_is_refused_for_a_go_program():
    with compiled("main.go", GO_WORKER, "go", "build") as path, CaptureServer() as server, interactive(path) as send:
        send("ready")
        deploy(server, f'uprobe:{path}:main.work {{ printf("pid:%d", pid); }}')
        error = error_of(server, upsert(f'uretprobe:{path}:main.work {{ printf("pid:%d", pid); }}', name="r"))
        check("it is a Go program" in error and send("alive") == "alive", error)
        rows_of(server, 1)


@in_namespace
def test_a_stream_ends_with_its_tracepoint():
    with worker() as path, CaptureServer() as server, started(path) as send:
        program = f'uprobe:{path}:work {{ printf("a:%d", arg0); }}'
        delete = "import pxtrace\npxtrace.DeleteTracepoint('t')"
        for ending in (upsert(program, ttl="1s"), delete, upsert(program.replace("arg0", "arg1"))):
            deploy(server, program)
            send("7 1 x")
            command = ["timeout", "30", BINARY, "px", "run", "-", "-o", "csv", "--data", server.data]
            with subprocess.Popen(
                command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
            ) as run:
                run.stdin.write("import px\npx.display(px.DataFrame('t')[['a']].stream())")
                run.stdin.close()
                check(run.stdout.readline() + run.stdout.readline() == "a\n7\n", "the first row")
                server.pxl(script=ending)
                rest = run.stdout.read()
                check("expired, or was deleted or replaced" in rest and run.wait() == 1, (rest, run.wait()))


@in_namespace
def test_a_program_that_throws_gets_no_uretprobe_and_the_result_says_so():
    source = WORKER.replace("long work", 'extern "C" long work').replace("return a + b", "throw a")
    source = source.replace("work(a, i, text);", "try { work(a, i, text); } catch (long) {}")
    with compiled("worker.cpp", source, "c++", "-O0") as path, CaptureServer() as server:
        program = f'uretprobe:{path}:work {{ printf("r:%d", retval); }}'
        deploy(server, program)
        with started(path) as send:
            until("the probe is refused", lambda: "C++ exceptions" in str(statuses(server)))
            check(send("1 1 x") == "done", "the program has aborted")
        until("the status outlasts the process", lambda: "earlier: uretprobe" in str(statuses(server)))
        body = server.request("POST", "/api/v1/pxl", json.dumps({"script": upsert(program)}), server.admin())[1]
        check(b"a process was not traced" in body, body)
