#!/bin/sh
# source_archive.sh ARCHIVE COMPILER: builds and installs the archive in a Debian 13 root, as a packager does: without a network and without
# privileges. Then runs the program. Needs root.
set -eu
root=build/distributions/packager
# The manual's list is the one under test.
packages=$(sed -n '/^sudo apt install --no-install-recommends/,/[^\\]$/p' docs/reference/packaging.md | tr -d '\\\n')
if [ ! -e "$root.stamp" ]; then
    rm -rf --one-file-system "$root"
    mkdir -p "$root"
    debootstrap --variant=minbase trixie "$root" "${DEBIAN_MIRROR:-http://deb.debian.org/debian}" >"$root.log"
    touch "$root.stamp"
fi
tests/release/in_root.sh "$root" "apt-get install -qq ${packages#sudo apt install} ca-certificates iproute2 >/dev/null"

rm -rf "$root/source"
mkdir "$root/source"
tar -xf "$1" -C "$root/source" --strip-components=1
# Debian 13's own compiler and Python are too old.
tests/release/in_root.sh "$root" "PATH=/opt/toolchain/bin:\$PATH INSTALL_TO=/opt/toolchain bash /source/config/build/toolchain.sh gcc python &&
    echo /opt/toolchain/gcc/lib >/etc/ld.so.conf.d/gcc.conf && ldconfig"
cat >"$root/source/test.sh" <<SCRIPT
set -eu
export PATH=/opt/toolchain/bin:\$PATH
cd /source
make clean
make install LIBRARIES=system CXX=$2 PREFIX=/usr DESTDIR=/source/installed
for library in fmt sqlite3 lmdb uv ssl re2 zstd stdc++; do
    ldd installed/usr/bin/belfry | grep -qF "lib\$library.so" || { echo "lib\$library is not linked as a shared library"; exit 1; }
done
grep -q librdkafka installed/usr/share/doc/belfry/THIRD-PARTY-NOTICES
installed/usr/bin/belfry version | grep $(git rev-parse --short HEAD)
BELFRY=installed/usr/bin/belfry python3 tests/e2e/run.py releases_test secrets_test
SCRIPT
chown -R 65534:65534 "$root/source"
tests/release/in_root.sh "$root" "unshare --net sh -ec '
    ip link set lo up
    setpriv --reuid=65534 --regid=65534 --clear-groups env HOME=/source sh /source/test.sh'"
