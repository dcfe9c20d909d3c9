"""Prints the license notices of the third-party code in the program: notices.py LINKER-INPUTS... > THIRD-PARTY-NOTICES"""
import json
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

THIRD_PARTY = Path("build/third_party")
COMMON_LICENSES = Path("/usr/share/common-licenses")
HEADER_ONLY = ("nlohmann/json.hpp", "CLI/CLI.hpp", "toml++/toml.h", "fmt/core.h")


def output(*command: str) -> str:
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip()


def debian_notices(libraries: list[str]) -> Iterator[tuple[str, str]]:
    archives = [output("gcc", f"-print-file-name=lib{name}.a") for name in libraries]
    files = [str(Path(path).resolve()) for path in archives] + [f"/usr/include/{name}" for name in HEADER_ONLY]
    for package in sorted({line.split(":")[0] for line in output("dpkg-query", "-S", *files).splitlines()}):
        title = output("dpkg-query", "-W", "-f=${source:Package} ${source:Upstream-Version}", package)
        yield title, Path("/usr/share/doc", package, "copyright").read_text(encoding="utf-8")


def web_notices() -> Iterator[tuple[str, str]]:
    packages = json.loads(Path("web/package-lock.json").read_text(encoding="utf-8"))["packages"]
    for path, package in sorted(packages.items()):
        if path and not package.get("dev"):
            files = sorted(f for f in Path("web", path).iterdir() if f.name.upper().startswith(("LICENSE", "NOTICE")))
            text = "\n".join(f.read_text(encoding="utf-8") for f in files) or f"License: {package['license']}"
            yield f"{path.rpartition('node_modules/')[2]} {package['version']}", text


def main() -> None:
    libraries = [word[2:] for word in sys.argv[1:] if word.startswith("-l") and word not in ("-lm", "-ldl")]
    notices = [
        *debian_notices([*libraries, "stdc++"]),
        ("cpp-httplib", (THIRD_PARTY / "httplib.LICENSE").read_text(encoding="utf-8")),
        ("librdkafka", (THIRD_PARTY / "librdkafka/LICENSES.txt").read_text(encoding="utf-8")),
        *web_notices(),
    ]
    # Debian's notices refer to these texts, which other systems do not have.
    cited = "".join(text for _, text in notices)
    notices += [(str(f), f.read_text(encoding="utf-8")) for f in sorted(COMMON_LICENSES.iterdir()) if str(f) in cited]
    print("Belfry contains the following third-party software.")
    for title, text in notices:
        print(f"\n{'=' * 100}\n{title}\n{'=' * 100}\n\n{text.strip()}")


if __name__ == "__main__":
    main()
