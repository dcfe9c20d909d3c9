#!/usr/bin/env bash
# For systems without apt: lists the tools, headers and static libraries that the build needs and cannot find.
CXX=${CXX:-g++}
missing=()
has_archive() { $CXX $LDFLAGS -shared -nostdlib -o /dev/null "-l:lib$1.a" 2>/dev/null; }

for tool in "${CXX##* }" "${CC:-cc}" ar python3 node npm tar sha256sum; do
  command -v "$tool" >/dev/null || missing+=("the program $tool")
done
"${BPF_CLANG:-clang}" -target bpf -mcpu=v3 -x c -c /dev/null -o /dev/null 2>/dev/null ||
  missing+=("clang 14 or later with the BPF target (set BPF_CLANG if it has another name)")

if command -v "${CXX##* }" >/dev/null; then
  while read -r name header archive; do
    if ! echo "#include <$header>" | $CXX $CXXFLAGS -std=c++20 -x c++ -M - >/dev/null 2>&1; then
      missing+=("$name: the header $header${archive:+ and the static library lib$archive.a}")
    elif [ -n "$archive" ] && ! has_archive "$archive" && ! has_archive "${archive}_a"; then
      missing+=("$name: the static library lib$archive.a")
    fi
  done <<'LIBRARIES'
SQLite sqlite3.h sqlite3
LMDB lmdb.h lmdb
libuv uv.h uv
libraft-0.15 raft.h raft
libbpf bpf/libbpf.h bpf
libelf libelf.h elf
OpenSSL openssl/ssl.h ssl
c-ares ares.h cares
nghttp2 nghttp2/nghttp2.h nghttp2
RE2 re2/re2.h re2
libyaml yaml.h yaml
zlib zlib.h z
Zstandard zstd.h zstd
XZ lzma.h lzma
bzip2 bzlib.h bz2
Snappy snappy.h snappy
LZ4 lz4.h lz4
fmt-9 fmt/core.h
nlohmann_json nlohmann/json.hpp
CLI11 CLI/CLI.hpp
toml++ toml++/toml.h
LIBRARIES
fi
[ -e build/third_party/httplib.h ] || missing+=("cpp-httplib 0.11.4: copy its single header to build/third_party/httplib.h")

[ ${#missing[@]} = 0 ] && exit 0
echo "apt is not available, so make cannot install these dependencies. Install them and run make again:" >&2
printf '  - %s\n' "${missing[@]}" >&2
exit 1
