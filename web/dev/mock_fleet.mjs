// The development server's agents, uptime monitors, schedules and destinations. With `full` there are 1,000 agents.
import { hash } from './mock_data.mjs';

const SITES = ['fra', 'ams', 'iad'],
  MINUTE = 60_000;
const PRESET = `# Requests of each HTTP service, as metrics.
import px

df = px.DataFrame('http_events', start_time=px.plugin.start_time, end_time=px.plugin.end_time)
df.service = df.ctx['service']
df = df.groupby('service').agg(requests=('latency', px.count))
df.time_ = px.plugin.end_time
px.export(df, px.otel.Data(
    resource={'service.name': df.service},
    data=[px.otel.metric.Gauge(name='http.requests', value=df.requests)]))
`;

const agentsOf = (count, hostile) =>
  Array.from({ length: count }, (_, i) => ({
    id: `00000000-0000-0000-0000-${String(i).padStart(12, '0')}`,
    name: hostile(`edge-${i + 1}`, i),
    site: hostile(SITES[i % 3], i + 7),
    version: hostile(i === 2 ? '0.0.9' : '0.1.0', i + 1),
    scripts: i % 2 === 0,
    monitors: i % 3 !== 2,
    state: i === 4 ? 'silent' : 'healthy',
    outdated: i === 2,
    address: `10.0.${i >> 8}.${i & 255}`,
    registered_ms: Date.now() - (i + 1) * 7 * MINUTE,
    started_ms: Date.now() - 5 * MINUTE,
    heartbeat_age_ms: i === 4 ? 12 * MINUTE : (i * 3700) % 15_000,
    backlog_records: i === 3 ? 18_400 : 0,
    backlog_age_ms: i === 3 ? 4 * MINUTE : 0,
    problem: i === 3 ? hostile('503 Service Unavailable: the disk is full', 0) : '',
    probes:
      i % 2
        ? []
        : [
            { name: hostile('sockets', 1), active: true, reason: '' },
            { name: 'tls', active: false, reason: hostile('uprobes require CAP_SYS_ADMIN', 7) },
          ],
  }));

function monitorsOf(hostile) {
  const check = { enabled: true, interval_ms: MINUTE, timeout_ms: 10_000, locations: ['server'] },
    locations = ['server', hostile('edge-1', 0), hostile('edge-2', 7)];
  return [
    { ...check, name: 'shop', type: 'http', target: 'https://shop.example.org/health', locations },
    { ...check, name: 'database', type: 'tcp', target: 'db.example.org:5432' },
    { ...check, name: 'gateway', type: 'ping', target: 'gw.example.org', enabled: false },
    { name: 'backup', type: 'heartbeat', enabled: true, interval_ms: 864e5, grace_ms: 36e5 },
  ].map((m, i) => ({
    ...m,
    id: `m${i}`,
    name: hostile(m.name, i * 7),
    target: m.target && hostile(m.target, i + 4),
  }));
}

function monitorStatus(m, hostile) {
  const state = !m.enabled ? 'paused' : m.type === 'tcp' ? 'down' : 'up',
    reason = state === 'down' ? hostile('connection refused', 1) : '',
    ping = { ping_path: '/ping/3f9c2a7be1d04c55', last_ping_ms: Date.now() - 90 * MINUTE };
  return {
    state,
    reason,
    ...(m.type === 'heartbeat' ? ping : {}),
    locations: ((m.enabled && m.locations) || []).map((name, i) => ({
      name,
      state,
      reason,
      checked_ms: Date.now() - 9000 * (i + 1),
      duration_ms: 42.5 * (i + 1),
      ...(m.type === 'http' ? { certificate_days: 61 } : {}),
    })),
  };
}

const monitorResults = (hostile) =>
  Array.from({ length: 8 }, (_, i) => ({
    time_ms: Date.now() - i * MINUTE,
    result: i === 2 ? 'failure' : 'success',
    reason: i === 2 ? hostile('HTTP status 503', 1) : '',
    location: hostile('edge-1', 0),
    duration_ms: 42.5 + i,
  }));

function scheduleStatus(s, hostile) {
  const failing = !!s.destination,
    end = Math.floor((Date.now() - s.delay_ms) / MINUTE - (failing ? 6 : 0)) * MINUTE;
  const runs = Array.from({ length: 8 }, (_, i) => ({
    outcome: 'ok',
    message: '',
    from_ms: end - (i + 1) * MINUTE,
    to_ms: end - i * MINUTE,
    ran_ms: end - i * MINUTE + s.delay_ms,
    duration_ms: 31 + i,
    attempts: 1,
    rows: 0,
    exported: 48,
    rejected: 0,
  }));
  runs[3].outcome = 'incomplete';
  runs[3].message = hostile('edge-5: its rows are missing: it is not connected', 7);
  if (failing) {
    const message = hostile('the destination responded with 401 Unauthorized', 0);
    Object.assign(runs[0], { outcome: 'retrying', attempts: 9, exported: 0, message });
  }
  return { author: 'admin', next_window_ms: failing ? end - MINUTE : end, runs };
}

/** The series of the queries that the Uptime page sends. */
function monitorSeries(monitors, query) {
  if (query.includes('duration_seconds'))
    return (monitors.find((m) => query.includes(JSON.stringify(m.name)))?.locations ?? []).map(
      (location, i) => ({
        labels: { location },
        value: (ms) => 0.04 * (i + 1) + Math.sin(ms / 5e6 + i) / 90,
      }),
    );
  const isTotal = Number(/\[(\d+)s\]/.exec(query)?.[1]) > 3600;
  return monitors.map((m) => ({
    labels: { monitor: m.name },
    value: (ms) => {
      if (m.type === 'tcp') return isTotal ? 0.9583 : Number(ms < Date.now() - 60 * MINUTE);
      if (m.type !== 'http') return 1;
      return isTotal ? 0.99861 : Math.floor(ms / 9e5 + hash(m.name)) % 61 ? 1 : 0.87;
    },
  }));
}

export function mockFleet(o, hostile, { ok, fail }) {
  const unlessEmpty = (list) => (o.empty ? [] : list),
    every = { script: PRESET, enabled: true, interval_ms: MINUTE, delay_ms: 5000, alarm: false };
  const store = {
    agents: unlessEmpty(agentsOf(o.full ? 1000 : 12, hostile)),
    monitors: unlessEmpty(monitorsOf(hostile)),
    schedules: unlessEmpty([
      { ...every, id: 's0', name: hostile('http_metrics', 0), destination: '' },
      { ...every, id: 's1', name: hostile('vendor export', 7), destination: hostile('vendor', 7) },
    ]),
    destinations: unlessEmpty([
      {
        id: hostile('vendor', 7),
        name: hostile('vendor', 7),
        url: hostile('https://otlp.example.org', 4),
        header_names: [hostile('Authorization', 1)],
      },
    ]),
  };
  const status = { monitors: monitorStatus, schedules: scheduleStatus };

  function install(p) {
    if (/[^\w.:/@-]/.test(p.get('site') ?? ''))
      return fail(400, 'the parameter site may contain ASCII letters, digits and . _ - : / @');
    const flags = [
      `--to ${p.get('url')} --listen 127.0.0.1:2353 --data ./belfry-agent`,
      p.get('site') && `--site ${p.get('site')}`,
      ...['capture', 'monitors'].filter((flag) => p.get(flag)).map((flag) => `--${flag}`),
    ];
    const head = p.get('format') === 'command' ? '' : `# ${p.get('format')}\n`;
    return {
      status: 200,
      headers: { 'Content-Type': 'text/plain; charset=utf-8' },
      text: `${head}BELFRY_KEY=bf_i_... belfry agent ${flags.filter(Boolean).join(' ')}\n`,
    };
  }

  function api(method, path, params) {
    if (path === '/api/v1/belfry/agents/install') return install(params);
    if (path === '/api/v1/pxl/presets') {
      const description = 'Requests of each HTTP service, as metrics.';
      return ok({ presets: [{ name: 'http_metrics', description, alarm: false, script: PRESET }] });
    }
    if (/^\/api\/v1\/belfry\/monitors\/\w+\/results$/.test(path)) {
      const only = params.get('result');
      return ok({
        results: monitorResults(hostile).filter((r) => !only || r.result === only),
        truncated: false,
      });
    }
    const route =
      /^\/api\/v1\/(?:belfry\/(agents|monitors)|pxl\/(schedules|destinations))(?:\/(.+))?$/.exec(
        path,
      );
    if (!route || method !== 'GET') return null;
    const kind = route[1] ?? route[2],
      id = decodeURIComponent(route[3] ?? ''),
      shown = store[kind].map((x) => ({ ...x, status: status[kind]?.(x, hostile) }));
    if (!id) return ok({ server_version: '0.1.0', [kind]: shown });
    const found = shown.find((x) => x.id === id);
    return found ? ok(found) : fail(404, `There is nothing at ${path}.`, 'not_found');
  }

  const evaluate = (query) =>
    query.includes('belfry_monitor_') ? { rows: monitorSeries(store.monitors, query) } : null;
  return { api, evaluate };
}
