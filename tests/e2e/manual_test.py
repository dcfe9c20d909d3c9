"""Runs the shell examples of README.md and all pages in docs/, one test per page.

The `sh` blocks of a page run in order as one `bash -e` script, against a fresh server with default authentication.
The working directory holds only that server's ./belfry-data. Default ports in the examples are replaced by the server's
own, and any other loopback port by a stub that answers 200. A failed curl or an HTTP status of 400 or more fails the
page, even inside a pipeline. `<!-- not run: reason -->` on the line before a fence skips that block."""
import contextlib
import functools
import glob
import http.server
import json
import os
import re
import shutil
import signal
import subprocess
import tempfile
import threading

from harness import BINARY, DEFAULT_ACCESS, Failure, Server, check
from ports import free_port

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
PROGRAM = os.path.abspath(os.environ.get("BELFRY_PROGRAM", BINARY))
PAGE_TIMEOUT_S = 180
MAIN_PORT = 2353
# Default port -> the configuration key that opens it, and its path prefix.
LISTENERS = {
    2003: ("GRAPHITE__LISTEN", ""),
    2004: ("GRAPHITE__PICKLE_LISTEN", ""),
    5514: ("SYSLOG__LISTEN", ""),
    6831: ("JAEGER__LISTEN", ""),
    6832: ("JAEGER__BINARY_LISTEN", ""),
    8125: ("STATSD__LISTEN", ""),
    9092: ("KAFKA__LISTEN", ""),
    12201: ("GELF__LISTEN", ""),
    24224: ("FLUENT__LISTEN", ""),
    8070: ("SERVER__DEFAULT_ALIASES", "/monasca"),
    **{port: ("SERVER__DEFAULT_ALIASES", "") for port in (4317, 4318, 5778, 8126, 9411, 14250, 14268, 35000)},
}
# 127.0.0.1:2353, /dev/udp/127.0.0.1/8125, nc 127.0.0.1 2003, logger --server 127.0.0.1 --port 5514
ADDRESS = re.compile(r"\b((?:127\.0\.0\.1|localhost)(?:[:/ ]| --port | -P ))(\d{3,5})\b")
FENCE = re.compile(r"( *)(`{3,})(\w*)\s*$")
NOT_RUN = re.compile(r"\s*<!-- not run: \S.*-->\s*$")

# Status 23 means that the reader of a pipe, such as head, has seen enough.
CURL = """#!/bin/sh
fail=--fail-with-body
for argument; do
    case $argument in --fail*) fail= ;; --* | -*[!a-zA-Z]*) ;; -*f*) fail= ;; esac
done
"{curl}" -q --silent --show-error $fail "$@"
status=$?
[ $status = 0 ] || [ $status = 23 ] || echo "exit code $status: curl $*" >>"{failures}"
exit $status
"""


class Stub(http.server.BaseHTTPRequestHandler):
    """Plays the webhook or exporter of an example. As curl's proxy, it rejects requests to other hosts."""

    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response(200 if self.path.startswith("/") else 403)
        self.send_header("Content-Length", "0")
        self.end_headers()

    do_POST = do_PUT = do_CONNECT = do_GET

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def stub_server():
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Stub) as stub:
        threading.Thread(target=stub.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield stub.server_port
        finally:
            stub.shutdown()


def extract_script(page, text):
    """The runnable examples of a page. All other lines become empty, so that bash reports the page's line numbers."""
    lines = text.split("\n")
    script, opened, runs = [], None, False
    for n, line in enumerate(lines):
        fence = FENCE.match(line)
        if fence and not opened:
            check(fence[3] not in ("bash", "shell", "console"), f"{page}:{n + 1}: mark shell examples as sh")
            opened, runs = fence, fence[3] == "sh" and not NOT_RUN.match(lines[n - 1])
            script.append("")
        elif fence and fence[2] == opened[2] and not fence[3]:
            opened, runs = None, False
            script.append("")
        else:
            script.append(line.removeprefix(opened[1]) if runs else "")
    check(not opened, f"{page}: a code block is not closed")
    return "\n".join(script)


def open_listeners(script):
    """Free ports for the listeners that the script uses: ({default port: free port}, the server's environment)."""
    ports = {port: free_port() for port in {int(m[2]) for m in ADDRESS.finditer(script)} & LISTENERS.keys()}
    addresses = {}
    for default, port in ports.items():
        key, prefix = LISTENERS[default]
        addresses.setdefault("BELFRY_" + key, []).append(f"127.0.0.1:{port}{prefix}")
    return ports, {key: ",".join(values) for key, values in addresses.items()}


def install_commands(directory, failures):
    os.mkdir(directory)
    os.symlink(PROGRAM, os.path.join(directory, "belfry"))
    with open(os.path.join(directory, "curl"), "w") as f:
        f.write(CURL.format(curl=shutil.which("curl"), failures=failures))
    os.chmod(f.name, 0o755)


def shell_environment(server, commands, stub_port):
    with open(os.path.join(server.data, "server.json")) as f:
        url = json.load(f)["url"]
    inherited = {k: v for k, v in os.environ.items() if not k.startswith("BELFRY") and not k.lower().endswith("_proxy")}
    inherited["BELFRY_NO_HOST_DETECTION"] = "1"
    return {
        **inherited,
        "PATH": commands + os.pathsep + os.environ["PATH"],
        "BELFRY_URL": url,  # no command may fall back to the default port, where a real server may listen
        "http_proxy": f"http://127.0.0.1:{stub_port}",
        "https_proxy": f"http://127.0.0.1:{stub_port}",
        "no_proxy": "127.0.0.1,localhost",
    }


def run_bash(path, cwd, env):
    """(exit code or "timeout", output). Stops whatever the script left running."""
    with tempfile.TemporaryFile() as output:
        streams = {"stdin": subprocess.DEVNULL, "stdout": output, "stderr": output}
        shell = subprocess.Popen(["bash", "-e", path], cwd=cwd, env=env, start_new_session=True, **streams)
        try:
            status = shell.wait(PAGE_TIMEOUT_S)
        except subprocess.TimeoutExpired:
            status = "timeout"
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(shell.pid, signal.SIGKILL)
            shell.wait()
        output.seek(0)
        return status, output.read().decode("utf-8", "replace")


def run_examples(page, text):
    """Returns the output of the page's examples; raises Failure if one fails."""
    script = extract_script(page, text)
    if not script.strip():
        return ""
    ports, env = open_listeners(script)
    env["BELFRY_NOTIFY__ALLOW_NETWORKS"] = "127.0.0.0/8"
    with tempfile.TemporaryDirectory(prefix="belfry-manual-") as top, stub_server() as stub_port:
        work, commands, failures, path = (os.path.join(top, name) for name in ("work", "bin", "failures", "page.sh"))
        os.mkdir(work)
        install_commands(commands, failures)
        with Server(env=env | DEFAULT_ACCESS, data=os.path.join(work, "belfry-data")) as server:
            ports[MAIN_PORT] = server.port
            with open(path, "w", encoding="utf-8") as f:
                f.write(f"""trap 'echo "{page}:$LINENO: exit code $?" >&2' ERR""")  # line 1 is never an example
                f.write(ADDRESS.sub(lambda m: m[1] + str(ports.get(int(m[2]), stub_port)), script))
            status, output = run_bash(path, work, shell_environment(server, commands, stub_port))
        check(status == 0, f"{page}: the examples failed ({status}):\n{output[-3000:]}")
        if os.path.exists(failures):
            with open(failures) as f:
                check(False, f"{page}: a request failed:\n{f.read()}\n{output[-3000:]}")
    return output


def run_page(page):
    with open(os.path.join(ROOT, page), encoding="utf-8") as f:
        return run_examples(page, f.read())


def test_failing_examples_are_reported():
    def failure(block, before=""):
        try:
            run_examples("page.md", f"# Title\n{before}\n```sh\n{block}\n```\n")
        except Failure as error:
            return str(error)
        return ""

    check("page.md:5: exit code 1" in failure("true\nfalse"), "a failed command is reported with its line")
    check("exit code 22" in failure("curl http://127.0.0.1:2353/api/v1/belfry/keys -d {} | cat"), "a 401 in a pipeline")
    check(not failure("false", "<!-- not run: fails -->"), "a marked block is skipped")


def test_settings_in_the_guide_are_valid():
    """Blocks that name a file in /etc are skipped, because check-config would open it."""
    blocks = []
    for page in glob.glob("docs/guide/*.md", root_dir=ROOT):
        with open(os.path.join(ROOT, page), encoding="utf-8") as f:
            blocks += [block for block in re.findall(r"(?s)```toml\n(.*?)```", f.read()) if '"/etc/' not in block]
    check(blocks, "the guide has settings")
    with tempfile.TemporaryDirectory(prefix="belfry-manual-") as top:
        for block in blocks:
            with open(os.path.join(top, "belfry.toml"), "w", encoding="utf-8") as f:
                f.write(block)
            result = subprocess.run([PROGRAM, "check-config", f.name], cwd=top, capture_output=True, text=True)
            check(result.returncode == 0, block + result.stderr)


def add_page_tests():
    for page in ["README.md", *sorted(glob.glob("docs/**/*.md", root_dir=ROOT, recursive=True))]:
        name = re.sub(r"\W", "_", page.removeprefix("docs/").removesuffix(".md").lower())
        globals()[f"test_examples_of_{name}"] = functools.partial(run_page, page)


add_page_tests()
