#!/bin/bash
# Runs in the container of systemd.sh: the life cycle of /belfry.deb under systemd.
passed=0 failed=0
url=http://127.0.0.1:2353

# expect DESCRIPTION CONDITION
expect() {
    if eval "$2" >/tmp/output 2>&1; then
        echo "ok     $1" && ((++passed))
    else
        echo "FAILED $1" && ((++failed))
        cat /tmp/output
    fi
}
eventually() {
    for _ in {1..150}; do eval "$1" >/dev/null 2>&1 && return; sleep 0.2; done
    eval "$1"
}
install_package() { dpkg -i /belfry.deb; }
main_pid() { systemctl show --property MainPID --value "$1"; }
has_series() { belfry query --json "$1" | grep -q '"value"'; }
is_new_program() { [ "$(readlink "/proc/$(main_pid "$1")/exe")" = /usr/bin/belfry ]; }
new_key() { belfry keys create "$1" --scope "$1" 2>/dev/null; }
is_running() { systemctl is-active --quiet "$1"; }

expect "the package starts the service" 'install_package | grep "is running" && systemctl is-enabled belfry'
expect "the service is ready when systemctl returns" 'systemctl restart belfry && belfry open | grep "#t="'
curl -fsS --data-binary $'kept 7\n' $url/api/v1/import/prometheus
expect "the sandbox allows host and clock metrics" \
    'eventually "has_series node_memory_MemTotal_bytes && has_series node_timex_sync_status"'
expect "the journal is collected" "eventually \"belfry logs '{service_name=\\\"belfry\\\"}' | grep 'belfry open'\""
expect "the previous boot is collected too" "belfry logs '{service_name=\"first-boot\"}' | grep 'last words'"
expect "the journal has no login link" '! journalctl -u belfry | grep "#t="'
expect "a reload keeps the process" \
    'pid=$(main_pid belfry) && systemctl reload belfry && eventually "journalctl -u belfry | grep reloaded" && kill -0 $pid'
expect "the service has not crashed" '[ "$(systemctl show --property NRestarts --value belfry)" = 0 ]'
expect "a crash is reported after the restart" \
    'kill -SEGV $(main_pid belfry) && eventually "belfry status | grep \"restarted after a crash\""'
shows_status() { eventually "systemctl status --full --lines 0 belfry | grep 'Status: .*$1'"; }
mkdir -p /etc/belfry/conf.d
printf '[server]\nretension = "1d"\n' >/etc/belfry/conf.d/bad.toml
expect "systemctl status shows a configuration error" '! systemctl restart belfry && shows_status "bad.toml.*retension"'
printf '[server]\ndata = "/srv/belfry"\n' >/etc/belfry/conf.d/bad.toml
expect "systemctl status explains a data directory outside the sandbox" 'shows_status "ReadWritePaths=/srv/belfry"'
install -d -o belfry /srv/belfry
printf '[Service]\nReadWritePaths=/srv/belfry\n' | install -D -m 644 /dev/stdin /etc/systemd/system/belfry.service.d/data.conf
expect "that advice starts the service" 'systemctl daemon-reload && eventually "is_running belfry" && ls /srv/belfry/*'
rm -r /etc/belfry/conf.d/bad.toml /etc/systemd/system/belfry.service.d
expect "an upgrade restarts the service" 'install_package && is_new_program belfry && has_series kept'
mv /usr/bin/journalctl /usr/bin/journalctl.real
printf '#!/bin/sh\ncase "$*" in *--merge*) exit 1 ;; esac\nexec cat /entry\n' | install /dev/stdin /usr/bin/journalctl
printf '__REALTIME_TIMESTAMP=%s\nSYSLOG_IDENTIFIER=unmerged\nMESSAGE=read without merging\n\n' "$(date +%s%6N)" >/entry
expect "a journalctl that rejects --merge is run without it" \
    "systemctl restart belfry && eventually \"belfry logs '{service_name=\\\"unmerged\\\"}' | grep 'without merging'\""
mv /usr/bin/journalctl.real /usr/bin/journalctl
expect "an installation after a removal starts it" \
    'dpkg -r belfry && ! is_running belfry && install_package && has_series kept'
curl -fsS -H "Authorization: Bearer $(new_key admin)" \
    "$url/api/v1/belfry/agents/install?format=systemd&url=http://127.0.0.1:1" >/etc/systemd/system/belfry-agent.service
echo "BELFRY_KEY=$(new_key ingest)" >/etc/belfry-agent.env
expect "an upgrade leaves a stopped service stopped" 'systemctl stop belfry && install_package && ! is_running belfry'
expect "commands find the stopped server from an unreadable directory" \
    '(cd /root && runuser -u belfry -- belfry support-bundle /tmp/bundle.tar.gz) && tar tzf /tmp/bundle.tar.gz | grep latest.log'
expect "the generated unit starts an agent" 'systemctl enable --now belfry-agent && eventually "curl -fs $url/ready"'
expect "the agent's journal has no login link" '! journalctl -u belfry-agent | grep "#t="'
expect "an upgrade restarts the agent, not the server" \
    'install_package && eventually "is_new_program belfry-agent" && ! is_running belfry'
systemctl disable --now belfry-agent 2>/dev/null
expect "a purge disables the service and keeps the data" \
    'dpkg -P belfry && ! ls /etc/systemd/system/*.wants/belfry.service && ls /var/lib/belfry/*'
expect "a masked service does not fail the installation" \
    'systemctl mask belfry && install_package && ! is_running belfry && dpkg -P belfry && systemctl unmask belfry'
printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d && chmod +x /usr/sbin/policy-rc.d
expect "policy-rc.d can forbid the start" 'install_package && ! is_running belfry && systemctl is-enabled belfry'

((failed == 0)) || journalctl --unit belfry --unit belfry-agent --lines 40
echo "$passed passed, $failed failed"
