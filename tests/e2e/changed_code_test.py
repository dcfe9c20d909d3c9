"""config/build/changed_code.py decides which tests CI runs under the sanitizers."""
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from harness import check

SCRIPT = Path(__file__).resolve().parents[2] / "config/build/changed_code.py"
TREE = {
    "src/codec/varint.h": "",
    "src/codec/varint.cpp": "",
    "src/queue/queue.h": "std::mutex mutex_;",
    "src/queue/queue.cpp": "",
    "src/queue/name.cpp": "",
    "src/cluster/links/link.cpp": "std::jthread reader;",
    "tests/codec/varint_test.cpp": "",
    "tests/queue/queue_test.cpp": "",
    "tests/cluster/node_test.cpp": "",
    "tests/cluster_links/link_test.cpp": "",
    "tests/fuzz/varint_fuzz.cpp": '#include "codec/varint.h"',
}


def selected_after(change):
    """The folders for ASan, those for TSan, and the fuzzers."""
    with tempfile.TemporaryDirectory() as root:
        env = {"PATH": os.environ["PATH"], "HOME": root}
        run = lambda *command: subprocess.check_output(command, cwd=root, env=env, text=True).strip()
        for name, text in TREE.items():
            Path(root, name).parent.mkdir(parents=True, exist_ok=True)
            Path(root, name).write_text(text + "\n")
        run("git", "init", "-q")
        run("git", "add", ".")
        run("git", "-c", "user.name=Belfry", "-c", "user.email=belfry@localhost", "commit", "-qm", "Start")
        change(Path(root))
        return tuple(run(sys.executable, SCRIPT, what, "HEAD") for what in ("folders", "threaded-folders", "fuzzers"))


def test_a_change_selects_its_sanitizers():
    for name, text, expected in (
        ("README.md", "std::mutex", ("", "", "")),
        ("src/codec/varint.cpp", "int a;", ("codec", "", "varint")),
        ("src/codec/new.cpp", "std::atomic<int> a;", ("codec", "codec", "varint")),
        ("src/queue/name.cpp", "int a;", ("queue", "", "")),
        ("src/queue/queue.cpp", "int a;", ("queue", "queue", "")),
        ("src/cluster/links/link.cpp", "std::jthread writer;", ("cluster,cluster_links",) * 2 + ("",)),
    ):
        found = selected_after(lambda root: (root / name).write_text(text))
        check(found == expected, f"{name}: {found}, expected {expected}")


def test_removing_the_last_lock_selects_thread_sanitizer():
    for change in (lambda path: path.write_text("int a;"), Path.unlink):
        found = selected_after(lambda root: change(root / "src/queue/queue.h"))
        check(found == ("queue", "queue", ""), str(found))
