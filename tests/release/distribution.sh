#!/bin/sh
# distribution.sh SUITE [GOAL]: follows the README on a bare Debian release, with a clone of HEAD. GOAL replaces `test`. Needs root.
set -eu
root=build/distributions/$1
rm -rf --one-file-system "$root"
mkdir -p "$root"
debootstrap --variant=minbase --include=make,git "$1" "$root" "${DEBIAN_MIRROR:-http://deb.debian.org/debian}" >"$root.log"
printf '#!/bin/sh\nexit 101\n' >"$root/usr/sbin/policy-rc.d" # packages start no services
chmod +x "$root/usr/sbin/policy-rc.d"
git clone --quiet "file://$PWD" "$root/belfry"

tests/release/in_root.sh "$root" '
    set -e
    cd /belfry
    make run ARGS="--listen 127.0.0.1:0" &
    until build/release/belfry query vector\(1\) --data belfry-data >/dev/null 2>&1; do
        kill -0 $! # fails if the build failed
        sleep 2
    done
    echo "make run serves queries after $SECONDS s"'
tests/release/in_root.sh "$root" "make -C /belfry --no-print-directory ${2:-test}"
