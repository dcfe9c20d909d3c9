// The PxL scripts for an entity's captured data. Names are passed as arguments and never become code. Pure.
import type { Source } from '../../lib/pxl/vis.ts';

export type CaptureView = 'requests' | 'messages' | 'profile' | 'processes';

/** By the name of a dependency: the table of its protocol, and the columns that describe a request. */
const PROTOCOLS = new Map([
    ['postgresql', ['pgsql_events', 'req_cmd', 'req', 'resp', 'latency']],
    ['mysql', ['mysql_events', 'req_body', 'resp_body', 'latency']],
    ['redis', ['redis_events', 'req_cmd', 'req_args', 'resp', 'latency']],
    ['mongodb', ['mongodb_events', 'req_cmd', 'req_body', 'resp_status', 'latency']],
    ['cassandra', ['cql_events', 'req_body', 'resp_body', 'latency']],
    ['kafka', ['kafka_events.beta', 'client_id', 'req_body', 'resp', 'latency']],
    ['rabbitmq', ['amqp_events', 'req_msg', 'resp_msg', 'latency']],
    ['nats', ['nats_events.beta', 'cmd', 'body', 'resp']],
  ]),
  HTTP = [
    'http_events',
    'req_method',
    'req_path',
    'resp_status',
    'resp_message',
    'latency',
    'req_headers',
    'req_body',
    'resp_headers',
    'resp_body',
  ],
  /** For an entity whose name does not tell its protocol: a table, its request and its response. */
  MESSAGES = [
    ['pgsql_events', 'df.req', 'df.resp'],
    ['mysql_events', 'df.req_body', 'df.resp_body'],
    ['redis_events', "df.req_cmd + ' ' + df.req_args", 'df.resp'],
    ['mongodb_events', "df.req_cmd + ' ' + df.req_body", 'df.resp_status'],
    ['cql_events', 'df.req_body', 'df.resp_body'],
    ['kafka_events.beta', 'df.req_body', 'df.resp'],
    [
      'amqp_events',
      "px.select(df.req_method_id == 0, '', px.amqp_method_name(df.req_class_id, df.req_method_id) + ' ') + df.req_msg",
      'df.resp_msg',
    ],
    ['nats_events.beta', "df.cmd + ' ' + df.body", 'df.resp'],
    ['dns_events', 'df.req_body', "df.resp_body + ' ' + df.resp_header"],
  ] as const,
  DIRECTION = "df.direction = px.select(df.trace_role == 2, 'inbound', 'outbound')",
  NEWEST = `.sort('time_', ascending=False).head(200)`;

export const hasKnownProtocol = (name: string): boolean => PROTOCOLS.has(name);

/** The lines that load an entity's rows. A dependency that is not captured is named after its address. */
const rowsOf = (table: string, keys: readonly string[], hasPeers: boolean): string[] => [
  `df = px.DataFrame('${table}', start_time=start_time, end_time=end_time)`,
  "df.service = df.ctx['service']",
  ...keys.map((k) => {
    // Capture puts a namespace before the names of services and pods.
    const names = [`df.ctx['${k}']`, `px.replace('^[^/]*/', df.ctx['${k}'], '')`];
    if (hasPeers && k === 'dependency')
      for (const host of ['df.remote_addr', 'px.nslookup(df.remote_addr)'])
        names.push(`${host} + ':' + px.itoa(df.remote_port)`);
    return `df = df[${names.map((name) => `${name} == ${k}`).join(' or ')}]`;
  }),
];

const messageSteps = (keys: readonly string[]): string[] => [
  ...MESSAGES.flatMap(([table, request, response], i) => [
    ...rowsOf(table, keys, true),
    `df = df${NEWEST}`,
    DIRECTION,
    `df.protocol = '${table.split('_')[0]}'`,
    ...(table.startsWith('nats') ? ['df.latency = px.DurationNanos(0)'] : []),
    `df.request = ${request}`,
    `df.response = ${response}`,
    "df = df[['time_', 'protocol', 'direction', 'remote_addr', 'remote_port', 'latency', 'request', 'response']]",
    i ? 'found = found.append(df)' : 'found = df',
  ]),
  `return found${NEWEST}`,
];

function viewOf(view: CaptureView, name: string) {
  if (view === 'profile')
    return {
      title: 'CPU profile',
      table: 'stack_traces.beta',
      height: 6,
      steps: [
        "return df.groupby(['service', 'stack_trace']).agg(count=('count', px.sum)).sort('count', ascending=False)",
      ],
      display: {
        '@type': 'types.px.dev/px.vispb.StackTraceFlameGraph',
        stacktraceColumn: 'stack_trace',
        countColumn: 'count',
        podColumn: 'service',
      },
    };
  const display = { '@type': 'types.px.dev/px.vispb.Table' };
  if (view === 'processes')
    return {
      title: 'Processes',
      table: 'process_stats',
      height: 2,
      display,
      steps: [
        'df.cpu_time = px.DurationNanos(df.cpu_utime_ns + df.cpu_ktime_ns)',
        "df.host = df.ctx['node']",
        "df.pid = df.ctx['pid']",
        "df.command = df.ctx['cmdline']",
        "return df.groupby(['host', 'pid', 'command']).agg(cpu_time=('cpu_time', px.max), peak_rss=('rss_bytes', px.max), threads=('num_threads', px.max))",
      ],
    };
  if (view === 'messages')
    return { title: 'Latest database, broker and DNS requests', height: 3, display, steps: [] };
  const [table, ...columns] = PROTOCOLS.get(name) ?? HTTP;
  return {
    title: 'Latest captured requests',
    table,
    height: 3,
    display,
    steps: [
      DIRECTION,
      `return df[${JSON.stringify(['time_', 'direction', 'remote_addr', ...columns])}]${NEWEST}`,
    ],
  };
}

/** `keys` are those of the entity's capture selector. Each is a key of `df.ctx`, and an argument of the script. */
export function captureScript(view: CaptureView, name: string, keys: readonly string[]): Source {
  const { title, table, height, steps, display } = viewOf(view, name),
    variables = ['start_time', 'end_time', ...keys],
    body = table ? [...rowsOf(table, keys, view === 'requests'), ...steps] : messageSteps(keys);
  return {
    script: `import px\ndef rows(${variables.map((v) => `${v}: str`).join(', ')}):\n    ${body.join('\n    ')}\n`,
    vis: {
      variables: variables.map((v) => ({ name: v, type: 'PX_STRING' })),
      widgets: [
        {
          name: title,
          position: { x: 0, y: 0, w: 12, h: height },
          func: { name: 'rows', args: variables.map((v) => ({ name: v, variable: v })) },
          displaySpec: display,
        },
      ],
    },
  };
}
