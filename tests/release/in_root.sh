#!/bin/sh
# in_root.sh ROOT COMMAND: runs a shell command in a debootstrap root, with this machine's network, compiler cache and micromamba.
# Needs root.
set -eu
[ "$1" = inside ] || exec unshare --mount --pid --fork --kill-child "$0" inside "$(readlink -f "$1")" "$2"
root=$2
cache=$(ccache --get-config cache_dir)

mount --bind "$root" "$root"
mount -t proc proc "$root/proc"
mount --rbind /sys "$root/sys"
mount --rbind /dev "$root/dev"
mkdir -p "$cache" "$root/root/.cache/ccache" "$root/usr/local/share/ca-certificates"
mount --bind "$cache" "$root/root/.cache/ccache"
install -D "$(command -v micromamba)" "$root/usr/local/bin/micromamba"
cp /etc/resolv.conf /etc/hosts "$root/etc/"
# for registries behind a proxy with a private CA
[ ! -d /usr/local/share/ca-certificates ] || cp -R /usr/local/share/ca-certificates "$root/usr/local/share/"
# Unlike chroot, this lets the tests create user namespaces and change the propagation of /.
cd "$root"
pivot_root . mnt
umount --lazy /mnt
# The shell stays as process 1, which reaps orphans.
exec env -i BELFRY_NO_HOST_DETECTION=1 HOME=/root PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt \
    DEBIAN_FRONTEND=noninteractive bash -c "$3; exit"
