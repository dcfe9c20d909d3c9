#!/usr/bin/env bash
# foreign_packages.sh ARCHITECTURE DIRECTORY PACKAGE...: unpacks another architecture's packages from this system's apt sources.
# Installs nothing and needs no root. DIRECTORY/packages keeps the .deb files.
set -euo pipefail
architecture=$1
mkdir -p "$2/packages/lists/partial" && cd "$2/packages" && shift 2
touch status
options=(-q -o "APT::Architecture=$architecture" -o "APT::Architectures=$architecture" -o "Dir::State::lists=$PWD/lists"
  -o "Dir::State::status=$PWD/status" -o "Dir::Cache=$PWD/lists" -o "APT::Sandbox::User=$(id -un)")
# A third-party source may lack this architecture, so only the download decides.
{ apt-get "${options[@]}" update || true; apt-get "${options[@]}" download "$@"; } >apt.log 2>&1 || { cat apt.log >&2; exit 1; }
for package in *.deb; do dpkg-deb --extract "$package" ..; done
rm -rf lists status apt.log
# The links to shared libraries that were not downloaded
find .. -name '*.so' -xtype l -delete
