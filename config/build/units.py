"""Groups source files into unity units and writes them. Prints the object file of each unit.

A unit includes many .cpp files, so that their headers are parsed and their templates instantiated once. The plan depends
only on the files, so two checkouts of one commit share their ccache entries.

    units.py --out build/release --lines 6000 hot src/a.cpp src/b.cpp ...
"""
import argparse
import functools
import os
import pickle
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

import private_names
from private_names import Names, reaches

INCLUDE = re.compile(r"^#include [<\"].*?[>\"]", re.M)
# Includes in such a block, like those of one architecture's intrinsics, must stay under their condition.
CONDITIONAL = re.compile(r"^#if.*?^#endif", re.M | re.S)
UNKNOWN_NAMES = re.compile(r"^(#define|using enum) ", re.M)
# libraries that take long to compile, and zlib, which defines the macro FAR
ISOLATED_HEADERS = ("<httplib.h>", "<CLI/CLI.hpp>", "<nlohmann/json.hpp>", "<zlib.h>")
INCLUDE_ROOTS = ("src", "tests")
LINES_STEP = 100  # sizes are rounded, so that a small edit does not move files between units
FUZZ_SUFFIX = "_fuzz.cpp"


@dataclass
class Source:
    path: str
    lines: int
    names: Names
    includes: list[str]
    alone: bool  # it defines names that the scanner cannot list, or includes one of ISOLATED_HEADERS
    wrapped: bool  # a test outside any named namespace: it gets a namespace of its own and collides with nothing
    headers: set[str] = field(default_factory=set)  # the project's headers that it includes, directly or not
    rivals: set[str] = field(default_factory=set)  # other headers, which would collide with or hide one of its names


@dataclass
class Unit:
    sources: list[Source] = field(default_factory=list)
    names: Names = field(default_factory=Names)
    lines: int = 0
    headers: set[str] = field(default_factory=set)
    rivals: set[str] = field(default_factory=set)

    def fits(self, source: Source, lines_max: int) -> bool:
        if source.alone or self.sources[0].alone or self.lines + source.lines > lines_max:
            return False
        if self.rivals & source.headers or self.headers & source.rivals:
            return False
        return not self.names.leak_into(source.names)

    def add(self, source: Source) -> None:
        self.sources.append(source)
        self.names.add(source.names)
        self.lines += source.lines
        self.headers |= source.headers
        self.rivals |= source.rivals

    def text(self) -> str:
        """Headers come first, so that no private name is visible in a header or wraps one in a namespace."""
        if len(self.sources) == 1 and not self.sources[0].path.endswith(FUZZ_SUFFIX):
            return f'#include "{self.sources[0].path}"\n'
        out = list(dict.fromkeys(line for source in self.sources for line in source.includes))
        for source in self.sources:
            lines = [f'#include "{source.path}"']
            if source.path.endswith(FUZZ_SUFFIX):
                entry = "fuzz_" + os.path.basename(source.path).removesuffix(FUZZ_SUFFIX)
                lines = [f"#define LLVMFuzzerTestOneInput {entry}", *lines, "#undef LLVMFuzzerTestOneInput"]
            if source.wrapped:
                lines = ["namespace " + re.sub(r"\W", "_", source.path) + " {", *lines, "}"]
            out += lines
        return "\n".join(out) + "\n"


def from_root(include: str, path: str) -> str:
    """Rewrites an include of a file in the same directory, so that it also works from a unit."""
    beside = os.path.join(os.path.dirname(path), include[10:-1])
    return f'#include "{beside}"' if include.endswith('"') and os.path.isfile(beside) else include


def read_source(path: str) -> Source:
    text = Path(path).read_text(encoding="utf-8")
    includes = [from_root(line, path) for line in INCLUDE.findall(CONDITIONAL.sub("", text))]
    alone = bool(UNKNOWN_NAMES.search(text)) or any(line.endswith(ISOLATED_HEADERS) for line in includes)
    names = private_names.scan(text)
    wrapped = path.endswith(("_test.cpp", FUZZ_SUFFIX)) and not re.search(r"^namespace \w[\w:]* \{", text, re.M)
    if wrapped:
        names = Names(used=names.used, namespaces=names.namespaces)
    if path.endswith(".h"):
        names = Names(declared=names.declared)
    lines = max(round(text.count("\n") / LINES_STEP) * LINES_STEP, LINES_STEP // 2)
    return Source(path, lines, names, includes, alone, wrapped)


def read_sources(paths: list[str], cache_path: Path) -> dict[str, Source]:
    """Scanning the whole tree takes seconds, so results are cached by modification time."""
    version = (os.stat(__file__).st_mtime_ns, os.stat(private_names.__file__).st_mtime_ns)
    try:
        cache = pickle.loads(cache_path.read_bytes())
    except (OSError, EOFError, pickle.UnpicklingError, AttributeError):
        cache = {}
    keys = {path: (version, os.stat(path).st_mtime_ns) for path in paths}
    stale = [path for path in paths if cache.get(path, (None,))[0] != keys[path]]
    if stale:
        cache.update({path: (keys[path], read_source(path)) for path in stale})
        temporary = cache_path.with_suffix(f".{os.getpid()}")
        temporary.write_bytes(pickle.dumps(cache))
        temporary.replace(cache_path)
    return {path: cache[path][1] for path in paths}


def find_rivals(sources: list[Source], headers: dict[str, Source]) -> None:
    """Fills in `headers` and `rivals` of each source."""

    def included(source: Source) -> set[str]:
        names = [line[10:-1] for line in source.includes if line.endswith('"')]
        direct = {
            path for name in names for root in ("", *INCLUDE_ROOTS) if (path := os.path.join(root, name)) in headers
        }
        return direct.union(*map(closure, direct))

    closure = functools.cache(lambda path: included(headers[path]))
    declaring: dict[str, dict[str, set[str]]] = {}  # name -> namespace -> headers
    for path, header in headers.items():
        for namespace, name in header.names.declared:
            declaring.setdefault(name, {}).setdefault(namespace, set()).add(path)
    ambiguous = {name for name, namespaces in declaring.items() if sum(map(len, namespaces.values())) > 1}
    for source in sources:
        source.headers = included(source)
        for name, namespaces in source.names.private.items():
            source.rivals.update(*(declaring.get(name, {}).get(namespace, ()) for namespace in namespaces))
        for name in ambiguous.intersection(source.names.used):
            own = {namespace for namespace, paths in declaring[name].items() if paths & source.headers}
            # a second function of one name is an overload; a second type is a forward declaration
            for namespace in declaring[name].keys() - (set() if name.islower() else own):
                if reaches(own, {namespace}) and reaches({namespace}, source.names.used[name]):
                    source.rivals |= declaring[name][namespace]
        source.rivals -= source.headers


def header_paths() -> Iterator[str]:
    for root in INCLUDE_ROOTS:
        for directory, children, files in os.walk(root):
            children[:] = [child for child in children if child not in ("node_modules", "corpus", "golden")]
            yield from (f"{directory}/{name}" for name in files if name.endswith(".h"))


def load(paths: list[str], cache_directory: Path, kind: str) -> list[Source]:
    headers = read_sources(list(header_paths()), cache_directory / "names-headers.pickle")
    sources = list(read_sources(paths, cache_directory / f"names-{kind}.pickle").values())
    find_rivals(sources, headers)
    return sources


def first_fit(sources: list[Source], lines_max: int) -> list[Unit]:
    units: list[Unit] = []
    for source in sources:
        unit = next((u for u in units if u.fits(source, lines_max)), None)
        if unit is None:
            units.append(unit := Unit())
        unit.add(source)
    return units


def plan(sources: list[Source], lines_max: int, pool: bool = True) -> dict[str, Unit]:
    """Units by name. Each top-level folder fills its own units; with `pool`, the small ones are merged as `rest`."""
    folders: dict[str, list[Source]] = {}
    for source in sorted(sources, key=lambda s: s.path):
        folders.setdefault(Path(source.path).parts[1].removesuffix(".cpp"), []).append(source)
    named: dict[str, Unit] = {}
    rest: list[Source] = []
    for folder, members in folders.items():
        for index, unit in enumerate(first_fit(members, lines_max)):
            if unit.sources[0].alone:
                named[f"{folder}-{Path(unit.sources[0].path).stem}"] = unit
            elif pool and unit.lines < lines_max // 3:
                rest += unit.sources
            else:
                named[f"{folder}-{index}"] = unit
    named.update({f"rest-{index}": unit for index, unit in enumerate(first_fit(rest, lines_max))})
    return named


def write_if_changed(path: Path, text: str) -> None:
    if not path.exists() or path.read_text(encoding="utf-8") != text:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--out", type=Path, required=True, help="units are written to OUT/KIND/")
    parser.add_argument("--lines", type=int, required=True, help="the most source lines in one unit")
    parser.add_argument("--by-folder", action="store_true", help="never mix top-level folders in one unit")
    parser.add_argument("kind", help="names the directory of the units")
    parser.add_argument("files", nargs="*")
    args = parser.parse_args()
    directory = args.out / args.kind
    directory.mkdir(parents=True, exist_ok=True)
    sources = load(args.files, args.out.parent, args.kind)
    units = plan(sources, args.lines, pool=not args.by_folder)
    # the largest first, so that no core idles behind one long unit at the end
    for name, unit in sorted(units.items(), key=lambda item: (not item[1].sources[0].alone, -item[1].lines)):
        write_if_changed(directory / f"{name}.cpp", unit.text())
        print(directory / f"{name}.o")


if __name__ == "__main__":
    main()
