// PxL for the development server. It serves the real script library, and invents a table that fits each widget.
import { readdirSync, readFileSync } from 'node:fs';
import { wave } from './mock_data.mjs';

const LIBRARY = new URL('../../src/query/pxl/library/', import.meta.url);
const SERVICES = ['system/checkout', 'system/cart', 'docker/postgres', 'system/nginx'];
const PATHS = ['/checkout', '/cart/42', '/api/products?page=2', '/health'];
const STACKS = [
  'main;serve;parse_request',
  'main;serve;render;memcpy',
  'main;serve;render',
  'gc_worker;mark',
];
const TRACEPARENT = `00-${'ab'.repeat(16)}-${'cd'.repeat(8)}-01`;

const column = (name, type, semantic = 'NONE') => ({ name, type, semantic: `ST_${semantic}` });
const TIME = column('time_', 'TIME64NS'),
  serviceColumn = (name) => column(name, 'STRING', 'SERVICE_NAME');
const REQUEST_COLUMNS = [
  TIME,
  serviceColumn('service'),
  column('req_method', 'STRING'),
  column('req_path', 'STRING'),
  column('resp_status', 'INT64', 'HTTP_RESP_STATUS'),
  column('latency', 'INT64', 'DURATION_NS'),
  column('req_headers', 'STRING'),
  column('resp_body', 'STRING'),
];
const list = (length, make) => Array.from({ length }, (_, i) => make(i));

function libraryScripts() {
  const names = readdirSync(LIBRARY)
    .filter((f) => f.endsWith('.pxl'))
    .map((f) => f.slice(0, -4));
  return names.map((name) => {
    const read = (ending) => readFileSync(new URL(name + ending, LIBRARY), 'utf8'),
      vis = JSON.parse(read('.json'));
    return {
      name,
      title: vis.title,
      description: vis.description,
      saved: false,
      script: read('.pxl'),
      vis,
    };
  });
}

/** A table for the widgets that share one function. */
function tableFor(specs, hostile) {
  const [spec = {}] = specs,
    service = (i) => hostile(SERVICES[i % 4], i % 4),
    now = Date.now();
  if (spec.timeseries) {
    const values = specs.flatMap((s) => s.timeseries ?? []).map((line) => line.value),
      { series } = spec.timeseries[0],
      rows = list(series ? 180 : 60, (i) => {
        const ms = (Math.floor(now / 5000) - (i % 60)) * 5000,
          k = Math.floor(i / 60);
        return [
          `${ms}000000`,
          service(k),
          ...values.map((_, n) => wave(n + k, ms, { base: 40 + 20 * n, amp: 10, period: 20 })),
        ];
      });
    return {
      columns: [
        TIME,
        serviceColumn(series ?? 'service'),
        ...values.map((v) => column(v, 'FLOAT64')),
      ],
      rows,
    };
  }
  if (spec.stacktraceColumn)
    return {
      columns: [
        serviceColumn(spec.podColumn),
        column('stack_trace', 'STRING'),
        column('count', 'INT64'),
      ],
      rows: list(12, (i) => [service(i % 3), hostile(STACKS[i % 4], i), 10 + 7 * i]),
    };
  if (spec.adjacencyList)
    return {
      columns: [serviceColumn('client'), serviceColumn('server'), column('requests', 'INT64')],
      rows: [
        [3, 0],
        [3, 1],
        [0, 2],
        [1, 2],
      ].map(([from, to], i) => [service(from), service(to), 900 / (i + 1)]),
    };
  return {
    columns: [...REQUEST_COLUMNS, column('requests', 'INT64')],
    rows: list(500, (i) => [
      `${now - i * 370}000000`,
      service(i),
      i % 3 ? 'GET' : 'POST',
      hostile(PATHS[i % 4], i),
      i % 11 === 3 ? 503 : 200,
      ((i * 7919) % 400) * 250_000,
      JSON.stringify({ Host: hostile('shop', i), ...(i % 2 ? {} : { Traceparent: TRACEPARENT }) }),
      hostile('{"total":1250}', i),
      1 + (i % 5),
    ]),
  };
}

export function mockPxl(o, hostile, { ok, fail }) {
  const scripts = new Map(libraryScripts().map((s) => [s.name, s]));
  const run = ({ script, vis }) => {
    if (script?.includes("'namespaces')")) {
      const tables = [{ name: 'services', columns: [], rows: [['edge-cache']] }];
      return ok({ tables, incomplete: [], since: null, stats: {} });
    }
    const widgets = vis?.widgets ?? [{ name: 'output', displaySpec: {} }],
      tableOf = (w) => w.globalFuncOutputName ?? w.name,
      tables = [...new Set(widgets.map(tableOf))].map((name) => {
        const specs = widgets.filter((w) => tableOf(w) === name).map((w) => w.displaySpec),
          { columns, rows } = tableFor(specs, hostile);
        return { name, columns, rows: o.empty ? [] : rows, truncated: !!o.full };
      });
    const since = o.full ? `${Date.now() - 60_000}000000` : null;
    const incomplete = o.full ? [hostile('edge-5', 5)] : [],
      warnings = incomplete.map((node) => `${node}: its rows are missing: it is not connected`);
    return ok({ tables, incomplete, warnings, since, stats: { rows_scanned: 48_200 } });
  };
  const routes = {
    'POST pxl': (_, body) => run(JSON.parse(body)),
    'GET pxl/scripts': () => ok({ scripts: [...scripts.values()] }),
    'GET pxl/script': (name) =>
      scripts.has(name)
        ? ok(scripts.get(name))
        : fail(404, `There is no script ${name}.`, 'not_found'),
    'GET pxl/schema': () =>
      ok({
        tables: [{ name: 'http_events', description: 'HTTP requests', columns: REQUEST_COLUMNS }],
        functions: [
          { name: 'count', kind: 'aggregate', signatures: [], description: 'Number of rows.' },
        ],
        entities: { services: SERVICES.map(hostile) },
      }),
    'GET capture/status': () =>
      ok({
        enabled: !o.empty,
        probes: [
          { name: 'sockets', active: true, reason: '' },
          { name: 'profiler', active: true, reason: '' },
          { name: 'tls', active: !o.full, reason: o.full ? 'uprobes require CAP_SYS_ADMIN' : '' },
        ],
        enable_command: 'sudo belfry serve --capture',
        dropped_events: o.full ? 1200 : 0,
        discarded_exchanges: 0,
      }),
  };
  return (method, path, params, body) =>
    routes[`${method} ${path.slice('/api/v1/'.length)}`]?.(params.get('name'), body) ??
    fail(404, `There is nothing at ${path}.`, 'not_found');
}
