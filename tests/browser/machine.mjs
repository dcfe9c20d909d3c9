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

const API = '/api/v1/belfry',
  AGENT_ID = '00000000-0000-0000-0000-000000000001';

/** Runs `steps` on a new server that has the series of the host "nas". */
const withHost =
  (steps) =>
  async ({ browser }) => {
    const server = await startBinary();
    try {
      const w = await watched(browser, server.base),
        p = w.page;
      await signIn(p, server);
      const get = async (path) => (await p.request.get(server.base + path)).json(),
        { csrf } = await get(`${API}/session`);
      const post = async (path, data) => {
        const r = await p.request.post(server.base + path, {
          data,
          headers: { 'X-Belfry-Csrf': csrf },
        });
        assert.ok(r.ok(), await r.text());
        return r;
      };
      const send = async (instance, series) => {
        for (const ageMs of [60_000, 30_000])
          await post(
            '/api/v1/import/prometheus',
            series.replace(/}(.*)/g, `instance="${instance}"}$1 ${Date.now() - ageMs}`),
          );
      };
      // The built-in alarms take minutes to fire.
      const fire = async (expression) => {
        const definition = {
            name: 'Immediate',
            expression,
            language: 'promql',
            for_ms: 0,
            interval_ms: 1000,
          },
          { id } = await (await post(`${API}/alarm-definitions`, definition)).json();
        return until(
          expression,
          async () => (await get(`${API}/alarms?definition_id=${id}&state=ALARM`)).alarms[0],
        );
      };
      await send('nas', SERIES);
      await steps({ p, server, post, send, fire });
      await w.done();
    } finally {
      await server.stop();
    }
  };

async function hostAndAgent({ p, server, post }) {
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
  await until('the container', async () => /Memory.*Runs on.*nas/s.test(await text(p, '.entity')));

  await post('/api/v1/belfry/agents/heartbeat', {
    id: AGENT_ID,
    name: 'nas',
    sent_ms: Date.now() - 3_600_000,
    rejected_items: 12,
    rejection: 'too old',
  });
  await p.goto(`${server.base}/agents?sel=${AGENT_ID}`);
  await until('both issues', async () =>
    /Degraded.*Clock skew.*behind.*Rejected data.*too old/s.test(await text(p, '.page')),
  );
  await picture(p, 'agent-issues');
  await p.goto(`${server.base}/hosts/nas`);
  await p.getByRole('link', { name: /^Its agent is degraded: its clock is/ }).waitFor();
  await picture(p, 'host-agent-issue');
}

async function containerList({ p, server, send }) {
  await send(
    'pi',
    `belfry_container_state{name="web",state="running",} 1
container_health_state{name="web",} 0
belfry_container_state{name="job",state="exited",} 1
belfry_container_exit_code{name="job",} 0
belfry_container_state{name="queue",state="restarting",} 1
container_last_seen{name="cadvisor-only",image="redis:7",} 1`,
  );
  const shows = (what, content, selector = 'section[aria-label="Containers"] tbody') =>
    until(what, async () => content.test(await text(p, selector)));
  await p.goto(`${server.base}/containers`);
  await shows(
    'each container with the state on its own host',
    /^db\s+nas\s+failed.*web\s+pi\s+unhealthy\s+queue\s+pi\s+restarting\s+web\s+nas\s+running.*CPU.*MiB.*job\s+pi\s+exited\s+exit code 0/s,
  );
  const withoutState = 'section[aria-labelledby="without-state"] tbody';
  await shows(
    'only the container without a state',
    /^\s*cadvisor-only\s+pi\s+metrics\s*$/,
    withoutState,
  );
  await picture(p, 'containers');
  await p.getByLabel('Find a container').fill('exited');
  await shows('a search by state', /^job\s+pi\s+exited\s+exit code 0\s*$/);
  await p.getByRole('link', { name: 'job', exact: true }).click();
  await p.getByRole('heading', { name: 'job', level: 1 }).waitFor();
}

async function unitLogs({ p, server, post, fire }) {
  const stream = (host, unit, line) => ({
    stream: { host, unit },
    values: [[`${Date.now() - 1000}000000`, line]],
  });
  await post('/loki/api/v1/push', {
    streams: [
      stream('nas', 'backup.service', 'repository is locked'),
      stream('nas', 'api.service', 'request served'),
      stream('pi', 'backup.service', 'snapshot saved'),
    ],
  });
  const alarm = await fire('node_systemd_unit_state{state="failed"} > 0');
  await p.goto(`${server.base}/alarms/${alarm.id}`);
  await p.getByRole('link', { name: /^Logs for/ }).click();
  await p.getByText('repository is locked').waitFor();
  assert.doesNotMatch(await text(p, '.lg-last'), /request served|snapshot saved/);
  await picture(p, 'unit-logs');
  await p.getByRole('button', { name: 'unit=backup.service' }).click();
  await p.getByText('request served').waitFor();
}

async function agentAlarms({ p, server, post, fire }) {
  await post(`${API}/agents/heartbeat`, {
    id: AGENT_ID,
    name: 'nas',
    sent_ms: Date.now() - 3_600_000,
  });
  const alarm = await fire('abs(belfry_agent_clock_skew_seconds) > 30');
  assert.equal(alarm.entity?.name, 'nas', `the host of ${JSON.stringify(alarm.labels)}`);
  await p.goto(`${server.base}/hosts?q=nas`);
  await until('the count', async () => (await text(p, '.hosts-t [data-head="Firing"]')) === '1');
}

export const journeys = [
  {
    name: 'a host shows its hardware, containers and units, and an agent its issues',
    run: withHost(hostAndAgent),
  },
  { name: 'the container list shows states and stopped containers', run: withHost(containerList) },
  { name: 'the alarm of a systemd unit opens the logs of that unit', run: withHost(unitLogs) },
  { name: 'the host list counts the alarms of an agent', run: withHost(agentAlarms) },
];
