#!/usr/bin/env bash
# debian_source.sh DIRECTORY PACKAGE...: unpacks Debian 12's source packages, with their security patches, as DIRECTORY/PACKAGE.
set -euo pipefail
. "$(dirname "$0")/private_apt.sh"
rm -rf "$1" && mkdir -p "$1/download" && cd "$1/download" && shift

debian_source_line deb-src bookworm >sources.list
if ! { private_apt update && private_apt source --only-source "$@"; }; then
  echo "Cannot download Debian 12's sources of $*. Set DEBIAN_MIRROR to a mirror that has them." >&2
  exit 1
fi
for package; do mv "$package"-*/ "../$package"; done
cd .. && rm -rf download
