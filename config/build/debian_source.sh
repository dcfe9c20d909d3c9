#!/usr/bin/env bash
# debian_source.sh DIRECTORY PACKAGE...: unpacks Debian 12's source packages, with their security patches, as DIRECTORY/PACKAGE.
# Works on any system with apt, without root. apt verifies the archive's signature.
set -euo pipefail
mkdir -p "$1" && cd "$1" && shift
mirror=${DEBIAN_MIRROR:-$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | sed -n 1p)}

rm -rf apt "$@" && mkdir -p apt/lists/partial && cd apt
echo "deb-src [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] ${mirror:-http://deb.debian.org/debian} bookworm main" >sources.list
options=(-q -o "Dir::Etc::sourcelist=$PWD/sources.list" -o Dir::Etc::sourceparts=/dev/null -o "Dir::State::lists=$PWD/lists"
  -o "APT::Sandbox::User=$(id -un)")
if ! { apt-get "${options[@]}" update && apt-get "${options[@]}" source --only-source "$@"; } >apt.log 2>&1; then
  cat apt.log >&2
  echo "Cannot download Debian 12's sources of $*. Set DEBIAN_MIRROR to a mirror that has them." >&2
  exit 1
fi
for package; do mv "$package"-*/ "../$package"; done
cd .. && rm -rf apt
