"""move_directory.py DIRECTORY stop|kill: one stop on a data directory's way between architectures.

The program in BELFRY checks the data of a release and what earlier calls added, adds more, and is stopped or killed."""
import json
import shutil
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "e2e"))
from harness import Server, check  # noqa: E402
from releases_test import FLAGS, RELEASES, WAIT_S, Writes, check_answers  # noqa: E402

directory, ending = Path(sys.argv[1]), sys.argv[2]
if not directory.exists():
    shutil.copytree(Path(RELEASES, "c2c6d0fa", "killed"), directory)
    (directory / "written.json").write_text("[]")
fixture = json.loads((directory / "answers.json").read_text())
writes = Writes()
writes.written = json.loads((directory / "written.json").read_text())

with Server(*FLAGS, data=str(directory / "data")) as server:
    check_answers(server, fixture, "after the move")
    writes.check(server, fixture)
    writes.add(server, f"move_{len(writes.written)}")
    writes.check(server, fixture)
    if ending == "kill":
        server.kill()
    else:
        check(server.stop(WAIT_S) == 0, "\n".join(server.output[-20:]))
(directory / "written.json").write_text(json.dumps(writes.written))
