// node sdk_shop.mjs BASE: two HTTP services that export traces, logs and metrics with OpenTelemetry's SDKs.
// It serves six requests, two of which fail, and exits. The SDKs are those of tests/clients.
import { createServer } from 'node:http';
import { createRequire } from 'node:module';

const from = (client) => {
    const require = createRequire(new URL(`../clients/${client}/package.json`, import.meta.url));
    return (name) => require(`@opentelemetry/${name}`);
  },
  [traces, logs, metrics] = ['otel-traces', 'logs', 'otel-metrics'].map(from),
  { defaultTextMapGetter, defaultTextMapSetter, ROOT_CONTEXT, SpanKind, SpanStatusCode, trace } =
    traces('api'),
  { BatchSpanProcessor, TracerProvider } = traces('sdk-trace'),
  { BatchLogRecordProcessor, LoggerProvider } = logs('sdk-logs'),
  { MeterProvider, PeriodicExportingMetricReader } = metrics('sdk-metrics'),
  { defaultResource, detectResources, resourceFromAttributes, serviceInstanceIdDetector } =
    traces('resources'),
  { SeverityNumber } = logs('api'),
  propagator = new (traces('core').W3CTraceContextPropagator)(),
  base = process.argv[2],
  providers = [];

/** Starts a service, and resolves to its address. `handle` returns the response status. */
async function serve(name, route, handle) {
  const resource = defaultResource()
      .merge(detectResources({ detectors: [serviceInstanceIdDetector] }))
      .merge(
        resourceFromAttributes({
          'service.name': name,
          'service.namespace': 'depot',
          'host.name': 'depot-1',
        }),
      ),
    spans = new (traces('exporter-trace-otlp-proto').OTLPTraceExporter)({
      url: `${base}/v1/traces`,
    }),
    records = new (logs('exporter-logs-otlp-proto').OTLPLogExporter)({ url: `${base}/v1/logs` }),
    points = new (metrics('exporter-metrics-otlp-proto').OTLPMetricExporter)({
      url: `${base}/v1/metrics`,
    }),
    tracing = new TracerProvider({
      resource,
      spanProcessors: [new BatchSpanProcessor({ exporter: spans })],
    }),
    logging = new LoggerProvider({
      resource,
      processors: [new BatchLogRecordProcessor({ exporter: records })],
    }),
    metering = new MeterProvider({
      resource,
      readers: [new PeriodicExportingMetricReader({ exporter: points })],
    }),
    tracer = tracing.getTracer(name),
    requests = metering.getMeter(name).createCounter('depot.requests');
  providers.push(tracing, logging, metering);
  const server = createServer(async (request, response) => {
    const parent = propagator.extract(ROOT_CONTEXT, request.headers, defaultTextMapGetter),
      span = tracer.startSpan(`GET ${route}`, { kind: SpanKind.SERVER }, parent),
      context = trace.setSpan(parent, span),
      attributes = { 'http.route': route, 'url.path': request.url };
    let status = 500;
    try {
      status = await handle(request, tracer, context);
    } catch (e) {
      span.recordException(e);
      Object.assign(attributes, { 'exception.type': e.name, 'exception.stacktrace': e.stack });
    }
    const failed = status >= 500;
    attributes['http.response.status_code'] = status;
    if (failed) span.setStatus({ code: SpanStatusCode.ERROR });
    span.setAttributes(attributes).end();
    logging.getLogger(name).emit({
      context,
      attributes,
      severityNumber: failed ? SeverityNumber.ERROR : SeverityNumber.INFO,
      body: failed ? 'reservation failed' : 'reservation confirmed',
    });
    requests.add(1);
    response.writeHead(status, { Connection: 'close' }).end();
  });
  await new Promise((done) => server.listen(0, '127.0.0.1', done).unref());
  return `http://127.0.0.1:${server.address().port}`;
}

const shelf = await serve('shelf', '/items/:id', (request) => {
  if (request.url.endsWith('/0')) throw new RangeError('no such item');
  return 200;
});
const kiosk = await serve('kiosk', '/orders/:id', async (request, tracer, context) => {
  const span = tracer.startSpan('GET', { kind: SpanKind.CLIENT }, context),
    headers = {};
  propagator.inject(trace.setSpan(context, span), headers, defaultTextMapSetter);
  const { ok } = await fetch(shelf + request.url.replace('orders', 'items'), { headers });
  span.end();
  return ok ? 200 : 502;
});
for (const id of [1, 2, 0, 3, 0, 4]) await fetch(`${kiosk}/orders/${id}`);
await Promise.all(providers.map((p) => p.shutdown()));
