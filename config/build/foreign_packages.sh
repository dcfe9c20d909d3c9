#!/usr/bin/env bash
# foreign_packages.sh ARCHITECTURE DIRECTORY PACKAGE...: unpacks another architecture's packages, and keeps them in DIRECTORY/packages.
# SUITE=trixie takes them from that Debian release instead of this system's sources. WITH_DEPENDENCIES=1 adds what they need.
set -euo pipefail
. "$(dirname "$0")/private_apt.sh"
target=(-o "APT::Architecture=$1" -o "APT::Architectures=$1")
rm -rf "$2" && mkdir -p "$2/packages" && cd "$2/packages" && shift 2

[ -z "${SUITE-}" ] || debian_source_line deb "$SUITE" >sources.list
private_apt "${target[@]}" update || true # a third-party source may lack this architecture
if [ -n "${WITH_DEPENDENCIES-}" ]; then
  private_apt "${target[@]}" install --download-only --no-install-recommends --yes "$@"
else
  private_apt "${target[@]}" download "$@"
fi
for package in *.deb; do dpkg-deb --extract "$package" ..; done
rm -rf apt
find .. -name '*.so' -xtype l -delete # links to shared libraries that were not downloaded
