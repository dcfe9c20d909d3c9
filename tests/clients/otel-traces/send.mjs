// One run of OpenTelemetry's trace SDK: node send.mjs <proto|json|grpc|zipkin|jaeger> <address>
// Makes a trace of three spans, prints its id, and ends with 0 when the export was accepted.
import { context, diag, DiagLogLevel, SpanKind, SpanStatusCode, trace } from '@opentelemetry/api';
import { JaegerExporter } from '@opentelemetry/exporter-jaeger';
import { OTLPTraceExporter as Grpc } from '@opentelemetry/exporter-trace-otlp-grpc';
import { OTLPTraceExporter as Json } from '@opentelemetry/exporter-trace-otlp-http';
import { OTLPTraceExporter as Proto } from '@opentelemetry/exporter-trace-otlp-proto';
import { ZipkinExporter } from '@opentelemetry/exporter-zipkin';
import { resourceFromAttributes } from '@opentelemetry/resources';
import { BatchSpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace';

const [transport, address] = process.argv.slice(2);
let errors = 0;
const complain = (...a) => {
  errors += 1;
  console.error(...a);
};
diag.setLogger(
  { error: complain, warn: complain, info() {}, debug() {}, verbose() {} },
  DiagLogLevel.WARN,
);

const exporter = {
  proto: () => new Proto({ url: `http://${address}/v1/traces`, compression: 'gzip' }),
  json: () => new Json({ url: `http://${address}/v1/traces` }),
  grpc: () => new Grpc({ url: `http://${address}`, compression: 'gzip' }),
  zipkin: () => new ZipkinExporter({ url: `http://${address}/api/v2/spans` }),
  jaeger: () => new JaegerExporter({ endpoint: `http://${address}/api/traces` }),
}[transport]();
const provider = new TracerProvider({
  resource: resourceFromAttributes({ 'service.name': 'shop', 'host.arch': 'test' }),
  spanProcessors: [new BatchSpanProcessor({ exporter })],
});
const tracer = provider.getTracer('e2e.tracer', '1.2.3');

const root = tracer.startSpan('GET /cart', { kind: SpanKind.SERVER });
const inRoot = trace.setSpan(context.active(), root);
const query = tracer.startSpan(
  'SELECT carts',
  {
    kind: SpanKind.CLIENT,
    attributes: { 'db.system': 'sqlite', rows: 7, share: 0.5, cached: false, shards: ['a', 'b'] },
  },
  inRoot,
);
query.addEvent('retry', { attempt: 2 });
query.recordException(new Error('no such table'));
query.setStatus({ code: SpanStatusCode.ERROR, message: 'no such table' });
query.end();
tracer
  .startSpan(
    'render',
    { links: [{ context: query.spanContext(), attributes: { why: 'it' } }] },
    inRoot,
  )
  .end();
root.end();

await provider.forceFlush();
await provider.shutdown();
console.log(root.spanContext().traceId);
process.exit(errors > 0 ? 1 : 0);
