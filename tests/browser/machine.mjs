// A host's hardware, containers and units, and an agent whose clock is wrong.
import assert from 'node:assert/strict';
import { startBinary } from './server.mjs';
import { picture, signIn, text, until, watched } from './tools.mjs';

const SERIES = `node_load1{} 1
node_md_disks{device="md0",state="active",} 1
node_md_disks_required{device="md0",} 2
belfry_md_failed_member{device="md0",member="sdb1",} 1
smartctl_device{device="sda",model_name="Acme 4T",serial_number="S-1",} 1
smartctl_device_smart_status{device="sda",} 1
smartctl_device_temperature{device="sda",temperature_type="current",} 38
node_thermal_zone_temp{zone="0",type="cpu-thermal",} 86
node_power_supply_capacity{power_supply="BAT0",} 64
node_power_supply_info{power_supply="BAT0",status="Charging",} 1
node_systemd_unit_state{name="api.service",state="active",} 1
node_systemd_unit_state{name="api.service",state="failed",} 0
node_systemd_unit_state{name="backup.service",state="failed",} 1
belfry_systemd_service_exit_status{name="backup.service",result="exit-code",} 3
belfry_container_state{name="db",image="postgres:16",state="failed",} 1
belfry_container_exit_code{name="db",reason="out of memory",} 137
belfry_container_state{name="web",image="nginx:1",state="running",} 1
container_last_seen{name="web",image="nginx:1",} 1
container_cpu_usage_seconds_total{name="web",image="nginx:1",} 1
container_memory_working_set_bytes{name="web",image="nginx:1",} 41943040
belfry_host_collector_error{collector="podman",error="connect to <b>podman.sock</b>: Permission denied",} 1`;

async function hostAndAgent({ browser }) {
  const server = await startBinary();
  try {
    const w = await watched(browser, server.base),
      p = w.page;
    await signIn(p, server);
    const { csrf } = await (await p.request.get(`${server.base}/api/v1/belfry/session`)).json();
    const post = async (path, data) => {
      const r = await p.request.post(server.base + path, {
        data,
        headers: { 'X-Belfry-Csrf': csrf },
      });
      assert.ok(r.ok(), await r.text());
    };
    for (const ageMs of [60_000, 30_000])
      await post(
        '/api/v1/import/prometheus',
        SERIES.replace(/}(.*)/g, `instance="nas"}$1 ${Date.now() - ageMs}`),
      );
    await p.goto(`${server.base}/hosts/nas`);
    for (const [title, content] of [
      ['Hardware', /md0.*degraded.*1 of 2 disks · sdb1 failed.*86.*sda.*healthy.*64.*charging/s],
      ['Containers', /db.*failed.*exit code 137 · out of memory.*web.*running.*CPU.*40.*MiB/s],
      ['systemd units', /backup.*failed.*status 3.*api.*active\s*$/s],
      ['Collector errors', /not readable.*<b>podman.sock<\/b>/s],
    ])
      await until(title, async () => content.test(await text(p, `section[aria-label="${title}"]`)));
    await picture(p, 'host-machine');
    await p.locator('.machine').getByRole('link', { name: 'web' }).click();
    await until('the container', async () =>
      /Memory.*Runs on.*nas/s.test(await text(p, '.entity')),
    );

    const id = '00000000-0000-0000-0000-000000000001';
    await post('/api/v1/belfry/agents/heartbeat', {
      id,
      name: 'nas',
      sent_ms: Date.now() - 3_600_000,
      rejected_items: 12,
      rejection: 'too old',
    });
    await p.goto(`${server.base}/agents?sel=${id}`);
    await until('both issues', async () =>
      /Degraded.*Clock skew.*behind.*Rejected data.*too old/s.test(await text(p, '.page')),
    );
    await picture(p, 'agent-issues');
    await p.goto(`${server.base}/hosts/nas`);
    await p.getByRole('link', { name: /^Its agent is degraded: its clock is/ }).waitFor();
    await picture(p, 'host-agent-issue');
    await w.done();
  } finally {
    await server.stop();
  }
}

export const journeys = [
  {
    name: 'a host shows its hardware, containers and units, and an agent its issues',
    run: hostAndAgent,
  },
];
