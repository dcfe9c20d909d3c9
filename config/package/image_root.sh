#!/bin/sh
# image_root.sh PROGRAM DIRECTORY [SYSROOT]: prepares the files of the minimal image on a Debian host. The shared libraries
# come from SYSROOT or from this host. No code of the target runs, so the program can be cross-compiled.
set -eu
program=$1
root=$2
sysroot=${3:-}
export LC_ALL=C
umask 022

case $(readelf --file-header "$program") in
    *X86-64*) triplet=x86_64-linux-gnu ;;
    *AArch64*) triplet=aarch64-linux-gnu ;;
    *) echo "$program is not an amd64 or arm64 program" >&2 && exit 1 ;;
esac

# add_library NAME [PATH]: copies a library and those that it needs.
add_library() {
    target=$root${2:-/lib/$triplet/$1}
    [ ! -e "$target" ] || return 0
    library=$sysroot/usr/lib/$triplet/$1
    [ -e "$library" ] || library=$sysroot/lib/$triplet/$1
    install -D -m 755 "$library" "$target"
    add_dependencies "$target"
}

add_dependencies() {
    for name in $(readelf --dynamic "$1" | sed -n 's/.*(NEEDED).*\[\(.*\)\]/\1/p'); do
        [ "$name" = "${loader##*/}" ] || add_library "$name"
    done
}

mkdir "$root"
install -D -m 755 "$program" "$root/usr/bin/belfry"
loader=$(readelf --program-headers "$program" | sed -n 's/.*program interpreter: \(.*\)\]/\1/p')
add_library "${loader##*/}" "$loader"
add_dependencies "$program"
# glibc loads it at run time, to unwind a stack.
add_library libgcc_s.so.1
install -D -m 644 /etc/ssl/certs/ca-certificates.crt "$root/etc/ssl/certs/ca-certificates.crt"
install -d "$root/usr/share/doc/belfry" "$root/var/lib/belfry"
# for log timestamps with the name of a time zone
cp -R /usr/share/zoneinfo "$root/usr/share/"
for package in libc6 libgcc-s1 ca-certificates tzdata; do
    install -D -m 644 "/usr/share/doc/$package/copyright" "$root/usr/share/doc/$package/copyright"
done
printf '%s\n' 'root:x:0:0::/:' 'belfry:x:65532:65532::/var/lib/belfry:' >"$root/etc/passwd"
printf '%s\n' 'root:x:0:' 'belfry:x:65532:' >"$root/etc/group"
echo 'hosts: files dns' >"$root/etc/nsswitch.conf"
