#!/bin/sh
# systemd.sh ROOT PACKAGE: boots a temporary overlay of a Debian root, without a network, and runs systemd_checks.sh in it. Needs root.
set -eu
[ "$1" = inside ] || exec unshare --mount "$0" inside "$(readlink -f "$1")" "$(readlink -f "$2")" "$(dirname "$(readlink -f "$0")")"

mount -t tmpfs tmpfs /run
mkdir /run/changed /run/work /run/root
mount -t overlay overlay -o "lowerdir=$2,upperdir=/run/changed,workdir=/run/work" /run/root
cp "$3" /run/root/belfry.deb
cp "$4/systemd_checks.sh" /run/root/

# The container gets a cgroup of its own, also on a host with cgroup v1.
mkdir /run/cgroup
mount -t cgroup2 none /run/cgroup
cgroup=/run/cgroup/belfry-test-$$
mkdir $cgroup
trap 'find $cgroup -depth -type d -delete' EXIT

# boot NAME COMMAND: boots, runs the command as a service, and powers off
boot() {
    printf '%s\n' '[Unit]' Wants=dbus.socket SuccessAction=poweroff FailureAction=poweroff \
        '[Service]' "ExecStart=$2" RuntimeMaxSec=240 StandardOutput=file:/result >"/run/root/etc/systemd/system/$1.service"
    mkdir "$cgroup/$1"
    # nspawn's own filter would hide whether the unit lets Belfry read the clock's state.
    sh -c 'echo $$ >$0/cgroup.procs && exec "$@"' "$cgroup/$1" unshare --mount --cgroup --pid --fork --kill-child --mount-proc sh -c '
        mount -t cgroup2 none /sys/fs/cgroup &&
        SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1 timeout 300 systemd-nspawn --directory /run/root --boot --private-network --register=no \
            --keep-unit --link-journal=no --console=pipe --system-call-filter="adjtimex clock_adjtime" systemd.unit=$0.service
    ' "$1" </dev/null >/run/boot.log 2>&1 || cat /run/boot.log
}
boot first-boot '/bin/sh -c "echo last words | systemd-cat -t first-boot; journalctl --sync"'
: >/run/root/result
boot checks /systemd_checks.sh

cat /run/root/result
tail -n 1 /run/root/result | grep -q ' passed, 0 failed$'
