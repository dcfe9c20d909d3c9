#!/usr/bin/env python3
"""old_glibc.py DIRECTORY: makes stub libraries against which a program can be linked, so that it asks for the
oldest versions of glibc's symbols (at most 2.27, of February 2018) and starts on any Linux since. `--check PROGRAM` fails
when a program asks for more. What glibc 2.27 did not have stands in old_glibc.c."""
import argparse
import collections
import os
import re
import subprocess
import sys

NEWEST = (2, 27)
# Where symbols lived before 2.34 put them all into libc; the first that fits
OLD_HOMES = [
    (r"(gai_|getaddrinfo_a)", "libanl.so.1"),
    (r"dl(open|close|sym|error|addr|info|vsym)", "libdl.so.2"),
    (
        r"(sem_|__pthread_|pthread_(?!(attr_(init|destroy|get|set(detachstate|inheritsched|schedparam|schedpolicy|scope)$)"
        r"|cond(attr)?_(broadcast|destroy|init|signal|timedwait|wait)$|equal|exit|(g|s)etschedparam|mutex_(destroy|init|lock|unlock)$"
        r"|self|setcancel)))",
        "libpthread.so.0",
    ),
]


Symbol = collections.namedtuple("Symbol", "name version section kind size address is_weak")


def dynamic_symbols(path, prefix):
    out = subprocess.run([prefix + "objdump", "-T", path], capture_output=True, text=True, check=True).stdout
    for line in out.splitlines():
        m = re.match(r"([0-9a-f]{16}) (.{7}) (\S+)\t([0-9a-f]{16}) (?:\((\S+)\)|\s?(\S+))?\s+(?:0x\S+ )?(\S+)$", line)
        if m:
            address, flags, section, size, old, new, name = m.groups()
            kind = "object" if "O" in flags else "function"
            yield Symbol(name, old or new or "", section, kind, int(size, 16), address, "w" in flags)


def assembly(symbols):
    """Variables keep their aliases. A program copies `environ`, and libc sets `__environ`, which must be the same copy."""
    places = collections.defaultdict(list)
    for i, symbol in enumerate(symbols):
        places[symbol.address if symbol.kind == "object" else i].append((f"s{i}", symbol))
    for aliases in places.values():
        is_variable = aliases[0][1].kind == "object"
        yield ".data\n.balign 16\n" if is_variable else ".text\n"
        for label, symbol in aliases:
            yield f".{'weak' if is_variable and symbol.is_weak else 'globl'} {label}\n.type {label}, @{symbol.kind}\n"
            yield f".size {label}, {max(symbol.size, 1)}\n{label}:\n.symver {label}, {symbol.name}@@{symbol.version}, remove\n"
        yield f".zero {max(1, *(symbol.size for _, symbol in aliases)) if is_variable else 1}\n"


def number(version):
    m = re.fullmatch(r"GLIBC_(\d+)\.(\d+)(?:\.(\d+))?", version)
    return tuple(int(x or 0) for x in m.groups()) if m else None


def check(program, prefix):
    late = {
        name: v
        for name, v, section, *_ in dynamic_symbols(program, prefix)
        if section == "*UND*" and (number(v) or (0,))[:2] > NEWEST
    }
    dynamic = subprocess.run(["readelf", "-V", program], capture_output=True, text=True, check=True).stdout
    if "GLIBC_ABI_DT_RELR" in dynamic:
        late["(packed relocations)"] = "GLIBC_2.36"
    for name, version in sorted(late.items()):
        print(f"{program}: {name} needs {version}")
    return 1 if late else 0


def main(directory, prefix):
    os.makedirs(directory, exist_ok=True)
    stubs = collections.defaultdict(list)  # by library
    for library in ("libc.so.6", "libm.so.6"):
        known = collections.defaultdict(list)
        path = subprocess.check_output([prefix + "gcc", f"-print-file-name={library}"], text=True).strip()
        for symbol in dynamic_symbols(path, prefix):
            version = number(symbol.version)
            if symbol.section not in ("*UND*", "*ABS*") and version and version[:2] <= NEWEST:
                known[symbol.name].append(symbol)
        for name, versions in known.items():
            home = library
            if library == "libc.so.6":
                home = next((where for pattern, where in OLD_HOMES if re.match(pattern, name)), library)
            stubs[home].append(max(versions, key=lambda symbol: number(symbol.version)))
    for library, symbols in stubs.items():
        stem = os.path.join(directory, library.split(".so")[0])
        with open(stem + ".s", "w") as out:
            out.writelines(assembly(symbols))
        versions = sorted({symbol.version for symbol in symbols}, key=number)
        with open(stem + ".map", "w") as out:
            out.write("".join(f"{v} {{ }};\n" for v in versions))
        subprocess.run(
            [
                prefix + "gcc",
                "-shared",
                "-nostdlib",
                f"-Wl,-soname,{library}",
                f"-Wl,--version-script,{stem}.map",
                "-o",
                f"{directory}/{library}",
                stem + ".s",
            ],
            check=True,
        )


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--tool-prefix", default="", help="of a cross compiler, such as aarch64-linux-gnu-")
    parser.add_argument("--check", action="store_true")
    parser.add_argument("path")
    options = parser.parse_args()
    sys.exit((check if options.check else main)(options.path, options.tool_prefix))
