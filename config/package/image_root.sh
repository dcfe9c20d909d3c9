#!/bin/sh
# image_root.sh PROGRAM DIRECTORY: prepares the files of the minimal image, from a program that was built on this Debian host.
set -eu
program=$1
root=$2
umask 022
mkdir "$root"
install -D -m 755 "$program" "$root/usr/bin/belfry"
libraries=$(ldd "$program" | grep -o '/[^ ]*')
# glibc loads libgcc_s at run time, when a resolver thread exits.
for library in $libraries "$(dirname "$(echo "$libraries" | grep /libc.so)")/libgcc_s.so.1"; do
    install -D -m 755 "$library" "$root$library"
done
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
