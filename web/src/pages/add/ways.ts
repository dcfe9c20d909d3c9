// The ways data comes in today. One row is one tab: a new protocol is a row here and a receiver in the server.
export interface Context {
  address: string;
  origin: string;
  key: string | null;
  tenant: string;
  /** What the receivers listen on, by their ids; 'off' for those that are switched off. */
  listens?: Readonly<Record<string, string>>;
}
export interface Step {
  text: string;
  code?: string;
  /** A page that does it, with its parameters. */
  page?: { title: string; path: string; params?: Record<string, string> };
}
export interface Way {
  id: string;
  title: string;
  icon: string;
  /** Receiver whose light belongs to this way; '' for ways that read. */
  receiver: string;
  says: string;
  /** A key of the configuration that opens its port; while it is empty, nothing can come in this way. */
  opens?: string;
  /** The protocol has no place for a key. */
  keyless?: boolean;
  /** Belfry gets it itself: there is nobody who needs a key. */
  fetched?: boolean;
  /** Metrics that the snippets make, for the link once they have arrived. */
  makes?: readonly string[];
  /** Spans come in this way, not samples. */
  traces?: boolean;
  /** Lines of logs come in this way. */
  logs?: boolean;
  /** Filled in with where this server is reached from the browser, and the key that was made here. */
  steps: (c: Context) => readonly Step[];
}

const bearer = (c: Context): string => (c.key ? ` -H 'Authorization: Bearer ${c.key}'` : '');
/** Queries need a key even on the server's host, so their snippets have a placeholder until there is one. */
const readKey = (c: Context): string => c.key ?? 'READ_KEY';
const withReadKey = (c: Context): string => c.origin.replace('://', `://any:${readKey(c)}@`);
const other = (c: Context): boolean => Boolean(c.tenant) && c.tenant !== 'default';
/** For protocols with ports of their own; they are open on this machine alone unless the configuration says otherwise. */
const host = (c: Context): string => c.address.replace(/:\d+$/, '');
/** The port a receiver has taken, else its usual one. */
const port = (c: Context, receiver: string, usual: number): string =>
  /:(\d+)/.exec(c.listens?.[receiver] ?? '')?.[1] ?? String(usual);
const header = (c: Context): string => (other(c) ? ` -H 'X-Scope-OrgID: ${c.tenant}'` : '');

/** One span that ends now, and how it is sent. */
const SPAN_ID = `$(head -c 8 /dev/urandom | od -An -tx1 | tr -d ' \\n')`;
const spanByHand = (c: Context): string =>
  `ID=${SPAN_ID} NOW=$(date +%s)\n` +
  `curl -H 'Content-Type: application/json'${bearer(c)}${header(c)} \\\n` +
  `  -d '[{"traceId":"'$ID'","id":"'$ID'","name":"GET /","kind":"SERVER","timestamp":'$NOW'000000,"duration":48000,"localEndpoint":{"serviceName":"web"}}]' \\\n` +
  `  ${c.origin}/api/v2/spans`;

/** One line of now, and how it is sent. */
const lineByHand = (c: Context): string =>
  `curl -H 'Content-Type: application/json'${bearer(c)}${header(c)} \\\n` +
  `  -d '{"streams":[{"stream":{"service_name":"web"},"values":[["'$(date +%s%N)'","hello"]]}]}' \\\n` +
  `  ${c.origin}/loki/api/v1/push`;

const otlpHeaders = (c: Context): string => {
  const all = [
    c.key ? `Authorization=Bearer%20${c.key}` : '',
    other(c) ? `X-Scope-OrgID=${c.tenant}` : '',
  ].filter(Boolean);
  return all.length ? `\nexport OTEL_EXPORTER_OTLP_HEADERS='${all.join(',')}'` : '';
};

export const WAYS: readonly Way[] = [
  {
    id: 'prometheus',
    title: 'Prometheus',
    icon: 'metrics',
    receiver: 'prometheus_write',
    says: 'Send metrics with remote write from Prometheus, Grafana Agent, Alloy, vmagent or the OpenTelemetry Collector.',
    steps: (c) => [
      {
        text: 'Add this to prometheus.yml:',
        code: `remote_write:\n  - url: ${c.origin}/api/v1/write\n${c.key ? `    authorization:\n      credentials: ${c.key}\n` : ''}${other(c) ? `    headers:\n      X-Scope-OrgID: ${c.tenant}\n` : ''}    queue_config:\n      max_samples_per_send: 5000`,
      },
      { text: 'Reload the Prometheus configuration:', code: 'kill -HUP $(pidof prometheus)' },
    ],
  },
  {
    id: 'otlp',
    title: 'OpenTelemetry',
    icon: 'metrics',
    receiver: 'otlp',
    says: 'Send metrics from an OpenTelemetry SDK or Collector with OTLP over HTTP or gRPC, as protobuf or JSON.',
    steps: (c) => [
      {
        text: 'For an application with an SDK:',
        code: `export OTEL_EXPORTER_OTLP_METRICS_ENDPOINT=${c.origin}/v1/metrics\nexport OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf${otlpHeaders(c)}`,
      },
      {
        text: `${/:4317/.test(c.listens?.['otlp'] ?? ':4317') ? 'On this host, the standard ports 4317 and 4318 also accept both gRPC and HTTP. ' : ''}As a Collector exporter:`,
        code: `exporters:\n  otlphttp/belfry:\n    endpoint: ${c.origin}${c.key || other(c) ? '\n    headers:' : ''}${c.key ? `\n      Authorization: Bearer ${c.key}` : ''}${other(c) ? `\n      X-Scope-OrgID: ${c.tenant}` : ''}`,
      },
    ],
  },
  {
    id: 'traces',
    title: 'Traces: OpenTelemetry',
    icon: 'traces',
    receiver: 'otlp_traces',
    traces: true,
    says: 'Send spans from an OpenTelemetry SDK, agent or Collector with OTLP over HTTP or gRPC, as protobuf or JSON.',
    steps: (c) => [
      {
        text: 'For an application with an OpenTelemetry SDK or agent (set your own service name):',
        code: `export OTEL_SERVICE_NAME=web\nexport OTEL_TRACES_EXPORTER=otlp\nexport OTEL_EXPORTER_OTLP_TRACES_ENDPOINT=${c.origin}/v1/traces\nexport OTEL_EXPORTER_OTLP_TRACES_PROTOCOL=http/protobuf${otlpHeaders(c)}`,
      },
      {
        text: 'In the Collector, add the exporter from the OpenTelemetry tab to the traces pipeline:',
        code: 'service:\n  pipelines:\n    traces:\n      receivers: [otlp]\n      exporters: [otlphttp/belfry]',
      },
    ],
  },
  {
    id: 'logs',
    title: 'Logs: OpenTelemetry',
    icon: 'logs',
    receiver: 'otlp_logs',
    logs: true,
    says: 'Send logs from an OpenTelemetry SDK, agent or Collector with OTLP over HTTP or gRPC, as protobuf or JSON.',
    steps: (c) => [
      {
        text: 'For an application with an OpenTelemetry SDK or agent (set your own service name):',
        code: `export OTEL_SERVICE_NAME=web\nexport OTEL_LOGS_EXPORTER=otlp\nexport OTEL_EXPORTER_OTLP_LOGS_ENDPOINT=${c.origin}/v1/logs\nexport OTEL_EXPORTER_OTLP_LOGS_PROTOCOL=http/protobuf${otlpHeaders(c)}`,
      },
      {
        text: 'In the Collector, add the exporter from the OpenTelemetry tab to the logs pipeline:',
        code: 'service:\n  pipelines:\n    logs:\n      receivers: [otlp]\n      exporters: [otlphttp/belfry]',
      },
    ],
  },
  {
    id: 'loki',
    title: 'Logs: Loki push',
    icon: 'logs',
    receiver: 'loki',
    logs: true,
    says: 'Send logs with the Loki push API from Promtail, Grafana Alloy, Fluent Bit, Vector, Docker’s Loki plugin or a Loki client library.',
    steps: (c) => [
      {
        text: 'In the Promtail configuration:',
        code: `clients:\n  - url: ${c.origin}/loki/api/v1/push${c.key ? `\n    bearer_token: ${c.key}` : ''}${other(c) ? `\n    tenant_id: ${c.tenant}` : ''}`,
      },
      { text: 'Send a test line:', code: lineByHand(c) },
    ],
  },
  {
    id: 'syslog',
    title: 'Logs: syslog',
    icon: 'logs',
    receiver: 'syslog',
    opens: 'syslog.listen',
    logs: true,
    keyless: true,
    says: 'Send syslog over UDP or TCP from routers, switches, firewalls, rsyslog or syslog-ng.',
    steps: (c) => [
      {
        text: 'Send a test line:',
        code: `logger -n ${host(c)} -P ${port(c, 'syslog', 5514)} -t web hello`,
      },
      {
        text: 'To forward everything from rsyslog, add this to /etc/rsyslog.d/belfry.conf:',
        code: `*.* action(type="omfwd" target="${host(c)}" port="${port(c, 'syslog', 5514)}" protocol="tcp"\n  template="RSYSLOG_SyslogProtocol23Format" TCP_Framing="octet-counted")`,
      },
    ],
  },
  {
    id: 'log-files',
    title: 'Logs: files',
    icon: 'logs',
    receiver: 'files',
    fetched: true,
    logs: true,
    says: 'Belfry tails log files on this host. Files under /var/log are collected by default.',
    steps: () => [
      {
        text: 'Add other files in belfry.toml:',
        code: '[files]\nsources = [{ path = "/srv/shop/*.log", service = "shop" }]',
      },
    ],
  },
  {
    id: 'journald',
    title: 'Logs: journal',
    icon: 'logs',
    receiver: 'journald',
    logs: true,
    says: 'Belfry reads the systemd journal of this host, as far as its user has permission. Other hosts can upload their journals.',
    steps: (c) => [
      {
        text: 'On the other host, in /etc/systemd/journal-upload.conf:',
        code: `[Upload]\nURL=${c.key ? c.origin.replace('://', `://belfry:${c.key}@`) : c.origin}/insert/journald`,
      },
      { text: 'Then start the uploader:', code: 'systemctl enable --now systemd-journal-upload' },
    ],
  },
  {
    id: 'fluent',
    title: 'Logs: Fluent Bit',
    icon: 'logs',
    receiver: 'fluent',
    opens: 'fluent.listen',
    logs: true,
    keyless: true,
    says: 'Send logs with the Forward protocol from Fluent Bit, Fluentd or Docker’s fluentd driver. Events are acknowledged once they are on disk.',
    steps: (c) => [
      {
        text: 'In the Fluent Bit configuration:',
        code: `[OUTPUT]\n    Name  forward\n    Match *\n    Host  ${host(c)}\n    Port  ${port(c, 'fluent', 24224)}\n    Require_ack_response true`,
      },
      {
        text: 'To collect the logs of one container:',
        code: `docker run --log-driver fluentd --log-opt fluentd-address=${host(c)}:${port(c, 'fluent', 24224)} nginx`,
      },
    ],
  },
  {
    id: 'gelf',
    title: 'Logs: GELF',
    icon: 'logs',
    receiver: 'gelf',
    opens: 'gelf.listen',
    logs: true,
    keyless: true,
    says: 'Send Graylog (GELF) messages over UDP, TCP or HTTP from Docker’s gelf driver or a GELF library.',
    steps: (c) => [
      {
        text: 'To collect the logs of one container:',
        code: `docker run --log-driver gelf --log-opt gelf-address=udp://${host(c)}:${port(c, 'gelf', 12201)} nginx`,
      },
      {
        text: 'Send a test message:',
        code: `curl -H 'Content-Type: application/json'${bearer(c)}${header(c)} \\\n  -d '{"version":"1.1","host":"web01","short_message":"hello"}' \\\n  ${c.origin}/gelf`,
      },
    ],
  },
  {
    id: 'zipkin',
    title: 'Traces: Zipkin',
    icon: 'traces',
    receiver: 'zipkin',
    traces: true,
    says: 'Send spans as Zipkin JSON from a Zipkin client, Brave or Spring Boot.',
    steps: (c) => [
      { text: 'Set the client’s endpoint to:', code: `${c.origin}/api/v2/spans` },
      { text: 'Or send a test span:', code: spanByHand(c) },
    ],
  },
  {
    id: 'jaeger',
    title: 'Traces: Jaeger',
    icon: 'traces',
    receiver: 'jaeger',
    traces: true,
    says: 'Send spans as Thrift over HTTP from a Jaeger client. Newer clients use OpenTelemetry.',
    steps: (c) => [
      {
        text: 'For an application with a Jaeger client:',
        code: `export JAEGER_SERVICE_NAME=web\nexport JAEGER_ENDPOINT=${c.origin}/api/traces\nexport JAEGER_SAMPLER_TYPE=const JAEGER_SAMPLER_PARAM=1${c.key ? `\nexport JAEGER_AUTH_TOKEN=${c.key}` : ''}`,
      },
    ],
  },
  {
    id: 'datadog',
    title: 'Traces: Datadog',
    icon: 'traces',
    receiver: 'datadog',
    traces: true,
    // its tracers send keys to Datadog alone
    keyless: true,
    says: 'Send spans from unmodified Datadog tracers. Tracers on this host reach Belfry on the default port 8126.',
    steps: (c) => [
      {
        text: 'To set the agent address explicitly:',
        code: `export DD_TRACE_AGENT_URL=${c.origin}\nexport DD_SERVICE=web DD_ENV=prod`,
      },
      {
        text: 'Then run the application as usual, for example in Python:',
        code: 'pip install ddtrace\nddtrace-run python3 app.py',
      },
    ],
  },
  {
    id: 'xray',
    title: 'Traces: AWS X-Ray',
    icon: 'traces',
    receiver: 'xray',
    opens: 'xray.listen',
    traces: true,
    keyless: true,
    says: 'Send segments from the AWS X-Ray SDKs. Belfry replaces the X-Ray daemon on port 2000.',
    steps: (c) => [
      {
        text: 'Set the daemon address. The SDK fetches its sampling rules from the TCP address:',
        code: `export AWS_XRAY_DAEMON_ADDRESS='udp:${host(c)}:${port(c, 'xray', 2000)} tcp:${c.address}'`,
      },
    ],
  },
  {
    id: 'scrape',
    title: 'Scraping',
    icon: 'link',
    receiver: 'scrape',
    fetched: true,
    says: 'Belfry scrapes Prometheus exporters at a fixed interval.',
    makes: ['up'],
    steps: () => [
      {
        text: 'In the UI, without a restart:',
        page: { title: 'Add a target', path: '/targets', params: { new: '1' } },
      },
      {
        text: 'Or on the command line, with a 15-second interval:',
        code: 'belfry serve --scrape 127.0.0.1:9100 --scrape 127.0.0.1:9187/metrics',
      },
      {
        text: 'Or with an existing Prometheus configuration, which is reloaded when it changes:',
        code: 'belfry serve --set scrape.config_file=/etc/prometheus/prometheus.yml',
      },
      {
        text: 'Check target health on the Targets page, or with this query:',
        code: "belfry query 'up'",
      },
    ],
  },
  {
    id: 'curl',
    title: 'curl',
    icon: 'code',
    receiver: 'prometheus_import',
    makes: ['room_temperature_celsius'],
    says: 'Push samples in the Prometheus text format from a script or a shell. Samples without a timestamp use the ingestion time.',
    steps: (c) => [
      {
        text: 'Push one sample:',
        code: `echo 'room_temperature_celsius{room="attic"} 21.5' | \\\n  curl --data-binary @-${bearer(c)}${header(c)} ${c.origin}/api/v1/import/prometheus`,
      },
      {
        text: 'Push a single scrape of an exporter:',
        code: `curl -s http://localhost:9100/metrics | \\\n  curl --data-binary @-${bearer(c)}${header(c)} ${c.origin}/api/v1/import/prometheus`,
      },
    ],
  },
  {
    id: 'influx',
    title: 'Telegraf, InfluxDB',
    icon: 'metrics',
    receiver: 'influx',
    makes: ['room_temperature'],
    says: 'Send InfluxDB line protocol (1.x or 2.x) from Telegraf or any other client. Each field becomes the metric measurement_field; string fields become log lines.',
    steps: (c) => [
      {
        text: 'Add this to telegraf.conf:',
        code: `[[outputs.influxdb_v2]]\n  urls = ["${c.origin}"]\n  organization = "belfry"\n  bucket = "telegraf"\n${c.key ? `  token = "${c.key}"\n` : ''}${other(c) ? `  [outputs.influxdb_v2.http_headers]\n    X-Scope-OrgID = "${c.tenant}"\n` : ''}`.trimEnd(),
      },
      {
        text: 'Or send a test line:',
        code: `curl --data-binary 'room,name=attic temperature=21.5,humidity=48i'${bearer(c)}${header(c)} \\\n  '${c.origin}/write?db=home'`,
      },
    ],
  },
  {
    id: 'opentsdb',
    title: 'OpenTSDB',
    icon: 'metrics',
    receiver: 'opentsdb',
    makes: ['room.temperature'],
    says: 'Send OpenTSDB JSON over HTTP from tcollector, Icinga or Telegraf’s OpenTSDB output.',
    steps: (c) => [
      {
        text: 'Send one data point, or an array of data points:',
        code: `curl -H 'Content-Type: application/json'${bearer(c)}${header(c)} \\\n  -d '{"metric":"room.temperature","timestamp":'$(date +%s)',"value":21.5,"tags":{"room":"attic"}}' \\\n  '${c.origin}/api/put?details'`,
      },
    ],
  },
  {
    id: 'monasca',
    title: 'Monasca',
    icon: 'metrics',
    receiver: 'monasca',
    makes: ['room.temperature'],
    says: 'Use the monasca CLI, monasca-agent or any other client of the Monasca REST API v2.0. The standard port 8070 also works on this host.',
    steps: (c) => [
      {
        text: 'Create a user. The project is the tenant:',
        code: `belfry user add ann --project ${c.tenant} --role monasca-user --password-stdin`,
      },
      {
        text: 'Point the CLI at Belfry:',
        code: `export OS_AUTH_URL=${c.origin}/identity/v3 OS_USERNAME=ann OS_PASSWORD=... OS_PROJECT_NAME=${c.tenant}\nexport OS_USER_DOMAIN_NAME=Default OS_PROJECT_DOMAIN_NAME=Default\nmonasca metric-create room.temperature 21.5 --dimensions room=attic`,
      },
      {
        text: 'Or send a test sample:',
        code: `curl -H 'Content-Type: application/json'${bearer(c)}${header(c)} \\\n  -d '{"name":"room.temperature","dimensions":{"room":"attic"},"timestamp":'$(date +%s)'000,"value":21.5}' \\\n  ${c.origin}/monasca/v2.0/metrics`,
      },
    ],
  },
  {
    id: 'statsd',
    title: 'statsd, DogStatsD',
    icon: 'metrics',
    receiver: 'statsd',
    opens: 'statsd.listen',
    keyless: true,
    makes: ['page.views'],
    says: 'Send metrics from a statsd or DogStatsD client. Counters are cumulative, so query them with rate(). Timers and histograms become native histograms.',
    steps: (c) => [
      {
        text: `Point the client at UDP or TCP port ${port(c, 'statsd', 8125)}, or send test metrics:`,
        code: `printf 'page.views:1|c|#page:home\\ncheckout.ms:48|ms' | nc -u -w1 ${host(c)} ${port(c, 'statsd', 8125)}`,
      },
      {
        text: 'Metrics are flushed every 10 seconds. Names keep their dots:',
        code: `belfry query 'rate({"page.views"}[1m])'\nbelfry query 'histogram_quantile(0.95, rate({"checkout.ms"}[5m]))'`,
      },
    ],
  },
  {
    id: 'graphite',
    title: 'Graphite',
    icon: 'metrics',
    receiver: 'graphite',
    opens: 'graphite.listen',
    keyless: true,
    makes: ['servers.web01.load'],
    says: 'Send the carbon plaintext protocol over TCP or UDP, or pickle on a separate port. Tags become labels, and paths keep their dots.',
    steps: (c) => [
      {
        text: 'Send a test line:',
        code: `echo "servers.web01.load;dc=eu 1.5 $(date +%s)" | nc -N ${host(c)} ${port(c, 'graphite', 2003)}`,
      },
      {
        text: 'Query one path or several:',
        code: `belfry query '{"servers.web01.load"}'\nbelfry query '{__name__=~"servers[.].*[.]load"}'`,
      },
    ],
  },
  {
    id: 'files',
    title: 'CSV, JSON lines',
    icon: 'disk',
    receiver: 'csv',
    makes: ['temperature'],
    says: 'Import CSV with a format that describes each column, or JSON lines exported by VictoriaMetrics or Belfry.',
    steps: (c) => [
      {
        text: 'CSV with a time, a label and a metric column:',
        code: `echo "$(date +%s),attic,21.5" | \\\n  curl --data-binary @-${bearer(c)}${header(c)} \\\n  '${c.origin}/api/v1/import/csv?format=1:time:unix_s,2:label:room,3:metric:temperature'`,
      },
      {
        text: 'JSON lines from any server that supports /api/v1/export. Set SOURCE to its URL:',
        code: `curl -sg "$SOURCE/api/v1/export?match[]=up" > up.jsonl\ncurl --data-binary @up.jsonl${bearer(c)}${header(c)} ${c.origin}/api/v1/import`,
      },
    ],
  },
  {
    id: 'import',
    title: 'belfry import',
    icon: 'disk',
    receiver: 'prometheus_import',
    says: 'Backfill timestamped samples from files, within the retention period.',
    steps: (c) => [
      {
        text: 'From a file in the Prometheus text format:',
        code: `belfry import --url ${c.origin}${c.key ? ` --key ${c.key}` : ''} samples.txt`,
      },
      {
        text: 'From a pipe:',
        code: `zcat old.txt.gz | belfry import --url ${c.origin}${c.key ? ` --key ${c.key}` : ''} -`,
      },
    ],
  },
  {
    id: 'host',
    title: 'This host',
    icon: 'hosts',
    receiver: 'host',
    fetched: true,
    makes: ['node_load1'],
    says: 'Belfry collects metrics from its own host under node_exporter’s metric names, so existing dashboards work. No setup is needed.',
    steps: () => [
      {
        text: 'Host metrics are enabled by default. To query them:',
        code: "belfry query 'node_load1'",
      },
      { text: 'To disable them, in belfry.toml:', code: '[host]\nenabled = false' },
    ],
  },
  {
    id: 'agent',
    title: 'Another host',
    icon: 'hosts',
    receiver: '',
    says: 'Run the Belfry agent on another machine. It sends the host’s metrics and logs, and the built-in host alarms apply to it.',
    // agent_install.tsx shows the status and the command.
    steps: () => [{ text: 'The host appears on the Agents and Hosts pages within a minute.' }],
  },
  {
    id: 'grafana',
    title: 'Grafana',
    icon: 'dash',
    receiver: '',
    says: 'Add Belfry to Grafana as a Prometheus data source.',
    steps: (c) => [
      { text: 'Connections → Add new → Prometheus, with this URL:', code: c.origin },
      {
        text: 'Under HTTP headers, add Authorization with this value:',
        code: `Bearer ${readKey(c)}`,
      },
      {
        text: 'Or provision it in provisioning/datasources/belfry.yaml:',
        code: `apiVersion: 1\ndatasources:\n  - name: Belfry\n    type: prometheus\n    access: proxy\n    url: ${c.origin}\n    jsonData:\n      httpMethod: POST\n      prometheusType: Prometheus\n      httpHeaderName1: Authorization\n    secureJsonData:\n      httpHeaderValue1: Bearer ${readKey(c)}`,
      },
    ],
  },
  {
    id: 'promtool',
    title: 'promtool',
    icon: 'code',
    receiver: '',
    says: 'promtool, the Prometheus command-line tool, can query Belfry directly.',
    steps: (c) => [
      { text: 'An instant query:', code: `promtool query instant ${withReadKey(c)} 'node_load1'` },
      {
        text: 'A range query:',
        code: `promtool query range --start=$(date -d '-1 hour' +%s) ${withReadKey(c)} 'rate(node_cpu_seconds_total[5m])'`,
      },
    ],
  },
];
