"""Prints the license notices of the libraries that the program contains, or with --versions a list of their versions."""
import argparse
import json
import re
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

COMMON_LICENSES = Path("/usr/share/common-licenses")
HEADER_ONLY = ("nlohmann-json3-dev", "libcli11-dev", "libtomlplusplus-dev")


@dataclass(frozen=True, order=True)
class Library:
    name: str
    version: str  # with the distribution's revision, which tells the security patches
    notice: str


def output(*command: str) -> str:
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip()


def debian_libraries(packages: list[str], sysroot: Path | None) -> Iterator[Library]:
    """A cross build has the target's packages in its sysroot. The host has the same packages, with their notices."""
    for package in (*packages, *HEADER_ONLY):
        fields = "${source:Package} ${source:Version}\n"
        name, version = output("dpkg-query", "-W", f"-f={fields}", package).split()[:2]
        for foreign in sysroot.glob(f"packages/{package}_*.deb") if sysroot else ():
            version = output("dpkg-deb", "--field", str(foreign), "Version")
        yield Library(name, version, Path("/usr/share/doc", package, "copyright").read_text(encoding="utf-8"))


def compiler_runtime(compiler: str) -> Library:
    """libstdc++ and libgcc. The compiler need not be Debian's, but it has the same license."""
    notice = Path("/usr/share/doc/libstdc++6/copyright").read_text(encoding="utf-8")
    return Library("gcc", output(*compiler.split(), "-dumpfullversion"), notice)


def source_libraries(sources: Path) -> Iterator[Library]:
    for debian in sources.glob("*/debian"):
        version = output("dpkg-parsechangelog", "--file", str(debian / "changelog"), "--show-field", "Version")
        yield Library(debian.parent.name, version, (debian / "copyright").read_text(encoding="utf-8"))
    header = (sources / "librdkafka/rdkafka.h").read_text(encoding="utf-8")
    parts = re.findall(r"#define RD_KAFKA_VERSION 0x(..)(..)(..)", header)[0]
    notice = (sources / "librdkafka/LICENSES.txt").read_text(encoding="utf-8")
    yield Library("librdkafka", ".".join(str(int(part, 16)) for part in parts), notice)


def web_libraries() -> Iterator[Library]:
    packages = json.loads(Path("web/package-lock.json").read_text(encoding="utf-8"))["packages"]
    for path, package in packages.items():
        if path and not package.get("dev"):
            files = sorted(f for f in Path("web", path).iterdir() if f.name.upper().startswith(("LICENSE", "NOTICE")))
            text = "\n".join(f.read_text(encoding="utf-8") for f in files) or f"License: {package['license']}"
            yield Library(path.rpartition("node_modules/")[2], package["version"], text)


def print_notices(libraries: list[Library]) -> None:
    notices = [(f"{library.name} {library.version}", library.notice) for library in libraries]
    # Debian's notices refer to these texts, which other systems do not have.
    cited = "".join(text for _, text in notices)
    notices += [(str(f), f.read_text(encoding="utf-8")) for f in sorted(COMMON_LICENSES.iterdir()) if str(f) in cited]
    print("Belfry contains the following third-party software.")
    for title, text in notices:
        print(f"\n{'=' * 100}\n{title}\n{'=' * 100}\n\n{text.strip()}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--sources", type=Path, required=True, help="the build's directory of downloaded sources")
    parser.add_argument("--sysroot", type=Path, help="of a cross build")
    parser.add_argument("--gcc", default="g++", help="the compiler whose runtime libraries are linked")
    parser.add_argument("--versions", action="store_true")
    parser.add_argument("packages", nargs="*", help="the Debian packages of the static libraries")
    args = parser.parse_args()
    packaged = (*debian_libraries(args.packages, args.sysroot), compiler_runtime(args.gcc)) if args.packages else ()
    libraries = sorted({*packaged, *source_libraries(args.sources), *web_libraries()})
    if args.versions:
        print("\n".join(f"{library.name} {library.version}" for library in libraries))
    else:
        print_notices(libraries)


if __name__ == "__main__":
    main()
