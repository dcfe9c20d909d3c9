// The PxL scripts for an entity's captured data. Names are passed as arguments and never become code. Pure.
import type { Source } from '../../lib/pxl/vis.ts';

export type CaptureView = 'requests' | 'profile' | 'processes';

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
    'latency',
    'req_headers',
    'req_body',
    'resp_headers',
    'resp_body',
  ],
  ROWS = 200;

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
  const [table, ...columns] = PROTOCOLS.get(name) ?? HTTP;
  return {
    title: 'Latest captured requests',
    table,
    height: 3,
    display,
    steps: [
      "df.direction = px.select(df.trace_role == 2, 'inbound', 'outbound')",
      `return df[${JSON.stringify(['time_', 'direction', 'remote_addr', ...columns])}].sort('time_', ascending=False).head(${ROWS})`,
    ],
  };
}

/** `keys` are those of the entity's capture selector. Each is a key of `df.ctx`, and an argument of the script. */
export function captureScript(view: CaptureView, name: string, keys: readonly string[]): Source {
  const { title, table, height, steps, display } = viewOf(view, name),
    variables = ['start_time', 'end_time', ...keys],
    body = [
      `df = px.DataFrame('${table}', start_time=start_time, end_time=end_time)`,
      "df.service = df.ctx['service']",
      // Capture puts a namespace before the names of services and pods.
      ...keys.map(
        (k) =>
          `df = df[df.ctx['${k}'] == ${k} or px.replace('^[^/]*/', df.ctx['${k}'], '') == ${k}]`,
      ),
      ...steps,
    ];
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
