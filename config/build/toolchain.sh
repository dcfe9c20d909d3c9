#!/usr/bin/env bash
# toolchain.sh TOOL...: checks the versions of gcc, python and node. With INSTALL_TO=DIRECTORY and micromamba, it installs those that are
# too old from conda-forge, and links their programs into DIRECTORY/bin.
set -euo pipefail
GCC=16 PYTHON=3.15 NODE=26
declare -A NAMES=([gcc]="GCC $GCC" [python]="Python $PYTHON" [node]="Node.js $NODE")

# The library's version, so that the check also holds for clang.
has_gcc() { printf '#include <version>\nstatic_assert(_GLIBCXX_RELEASE >= %s);\n' $GCC | ${CXX:-g++} -fsyntax-only -x c++ -; }
has_python() { python3 -c "import sys; sys.exit(sys.version_info < (${PYTHON/./, }))"; }
has_node() { node -e "process.exit(+(parseInt(process.versions.node) < $NODE))"; }

# Each tool has its own environment, so that the compiler does not find the libraries of the others.
create() { rm -rf "${INSTALL_TO:?}/$1" && micromamba create -q -y -p "$INSTALL_TO/$1" --override-channels -c conda-forge "$2" >/dev/null; }
install_python() { create python "python=$PYTHON" && ln -sf ../python/bin/python3 "$INSTALL_TO/bin/"; }
install_node() { create node "nodejs=$NODE" && ln -sf ../node/bin/{node,npm,npx} "$INSTALL_TO/bin/"; }
# conda-forge's compiler has its own copy of glibc. Belfry is built against the system's libraries.
install_gcc() {
  local machine tool
  machine=$(uname -m)
  create gcc "gxx_impl_linux-${machine#x86_}=$GCC"
  for tool in cc gcc c++ g++; do
    printf '#!/bin/sh\nexec "%s" --sysroot=/ "$@"\n' "$INSTALL_TO/gcc/bin/$machine-conda-linux-gnu-$tool" >"$INSTALL_TO/bin/$tool"
    chmod +x "$INSTALL_TO/bin/$tool"
  done
}

missing=()
for tool; do
  "has_$tool" 2>/dev/null && continue
  if [ -n "${INSTALL_TO:-}" ] && command -v micromamba >/dev/null; then
    echo "installing: ${NAMES[$tool]} in $INSTALL_TO"
    mkdir -p "$INSTALL_TO/bin"
    "install_$tool"
    hash -r
    PATH=$INSTALL_TO/bin:$PATH
    "has_$tool" && continue
  fi
  missing+=("${NAMES[$tool]} or later")
done
[ ${#missing[@]} = 0 ] && exit 0
echo "Belfry needs these tools on PATH:" >&2
printf '  - %s\n' "${missing[@]}" >&2
[ -z "${INSTALL_TO:-}" ] || command -v micromamba >/dev/null || echo "If you install micromamba instead, make installs them in $INSTALL_TO." >&2
exit 1
