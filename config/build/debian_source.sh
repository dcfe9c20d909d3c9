#!/usr/bin/env bash
# debian_source.sh DIRECTORY...: unpacks the Debian 12 source package that each missing directory is named after, with its security patches.
set -euo pipefail
. "$(dirname "$0")/private_apt.sh"
if ! command -v apt-get >/dev/null; then
  echo "Downloading third-party sources needs apt. Build from the source archive, which has them, or unpack these by hand:" >&2
  echo "  libraft 0.15 and cpp-httplib 0.11.4, as build/sources/raft and build/sources/cpp-httplib" >&2
  exit 1
fi
packages=()
for directory; do [ -e "$directory" ] || packages+=("${directory##*/}"); done
download=$(dirname "$1")/download
rm -rf "$download" && mkdir -p "$download" && cd "$download"

debian_source_line deb-src bookworm >sources.list
if ! { private_apt update && private_apt source --only-source "${packages[@]}"; }; then
  echo "Cannot download Debian 12's sources of ${packages[*]}. Set DEBIAN_MIRROR to a mirror that has them." >&2
  exit 1
fi
for package in "${packages[@]}"; do mv "$package"-*/ "../$package"; done
cd .. && rm -rf download
