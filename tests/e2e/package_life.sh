#!/bin/sh
# package_life.sh OLD.deb NEW.deb: installs, upgrades and removes the package on a copy of this machine that is gone
# afterwards, in a network of its own. Needs root.
set -eu
[ "${1-}" = inside ] || exec unshare --mount --net --pid --fork "$0" inside "$(readlink -f "$1")" "$(readlink -f "$2")" "$(mktemp -d)"

ip link set lo up
disk=$4
mount -t tmpfs tmpfs "$disk"
mkdir "$disk/changed" "$disk/work" "$disk/root"
mount -t overlay overlay -o "lowerdir=/,upperdir=$disk/changed,workdir=$disk/work" "$disk/root"
cp "$2" "$disk/root/old.deb"
cp "$3" "$disk/root/new.deb"
mount -t proc proc "$disk/root/proc"
mount --bind /dev "$disk/root/dev"
mount -t tmpfs tmpfs "$disk/root/tmp"

chroot "$disk/root" sh -eu <<'INSIDE'
url=http://127.0.0.1:2353
start() {
    command=$(sed -n 's/^ExecStart=//p' /lib/systemd/system/belfry.service)
    setsid runuser -u belfry -- $command >/tmp/log 2>&1 &
    for try in $(seq 100); do curl -fs $url/ready >/dev/null && return; sleep 0.1; done
    cat /tmp/log
    exit 1
}
stop() {
    pkill -TERM -x belfry
    while pgrep -x belfry >/dev/null; do sleep 0.1; done
}
must() { "$@" || { echo "not so: $*"; exit 1; }; }

rm -f /var/lib/man-db/auto-update # indexing the manual pages of the whole machine takes a minute
dpkg -i /old.deb
start
curl -fsS --data-binary 'kept 7
' $url/api/v1/import/prometheus
stop
echo '# a line of the administrator' >>/etc/belfry/belfry.toml

dpkg -i /new.deb </dev/null
must grep -q 'line of the administrator' /etc/belfry/belfry.toml
must [ "$(stat -c %a:%G /etc/belfry/belfry.toml)" = 640:belfry ]
start
must sh -c "curl -fsS '$url/api/v1/query?query=kept' | grep -q '\"7\"'"
must belfry support-bundle /tmp/bundle.tar.gz # finds the data directory itself
must sh -c 'tar tzf /tmp/bundle.tar.gz | grep -q status'
stop

dpkg -r belfry
must [ ! -e /usr/bin/belfry ]
must [ -e /etc/belfry/belfry.toml ]
dpkg -P belfry
must [ ! -e /etc/belfry/belfry.toml ]
must [ -n "$(ls /var/lib/belfry)" ]
dpkg -i /new.deb
start
must sh -c "curl -fsS '$url/api/v1/query?query=kept' | grep -q '\"7\"'"
stop
INSIDE
echo "installed, upgraded, removed, purged: settings and data as they were"
