#!/usr/bin/env bash
# missing_dependencies.sh MODULE...: lists the tools, pkg-config modules and headers that LIBRARIES=system needs and cannot find.
CXX=${CXX:-g++}
missing=()
has() { command -v "$1" >/dev/null; }

for tool in "${CXX##* }" "${CC:-cc}" ar pkg-config python3; do
  has "$tool" || missing+=("the program $tool")
done
if [ ! -e build/sources/web ]; then # only the source archive has the built web UI
  for tool in node npm patch; do has $tool || missing+=("the program $tool"); done
fi
"${BPF_CLANG:-clang}" -target bpf -mcpu=v3 -x c -c /dev/null -o /dev/null 2>/dev/null ||
  missing+=("clang with the BPF target (set BPF_CLANG if it has another name)")

if has pkg-config; then
  for module; do pkg-config --exists "$module" || missing+=("the development files of $module"); done
fi
if has "${CXX##* }"; then
  for header in bzlib.h nlohmann/json.hpp CLI/CLI.hpp toml++/toml.h; do
    echo "#include <$header>" | $CXX $CPPFLAGS $CXXFLAGS -std=c++23 -x c++ -M - >/dev/null 2>&1 || missing+=("the header $header")
  done
fi

[ ${#missing[@]} = 0 ] && exit 0
echo "With LIBRARIES=system, make installs nothing. Install these dependencies and run it again:" >&2
printf '  - %s\n' "${missing[@]}" >&2
exit 1
