// Services instrumented with OpenTelemetry's SDK, for drills: node services.mjs <url>
// Each input line is {from_ms, to_ms, services}: the traffic of one period on the drill's clock. "sent" follows its export.
import { createInterface } from 'node:readline';
import { ROOT_CONTEXT, SpanKind, SpanStatusCode, trace } from '@opentelemetry/api';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-proto';
import { resourceFromAttributes } from '@opentelemetry/resources';
import { BatchSpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace';

class KeyError extends Error {
  name = 'KeyError';
}

const processor = new BatchSpanProcessor({
    exporter: new OTLPTraceExporter({ url: `${process.argv[2]}/v1/traces`, timeoutMillis: 60_000 }),
  }),
  tracers = new Map(),
  owed = new Map();

function tracerOf(key, { name = key, version = '1.4.0', environment = 'production' }) {
  const id = `${key}-${version}`,
    attributes = {
      'service.name': name,
      'service.version': version,
      'service.instance.id': id,
      'deployment.environment.name': environment,
    };
  if (!tracers.has(id))
    tracers.set(
      id,
      new TracerProvider({
        resource: resourceFromAttributes(attributes),
        spanProcessors: [processor],
      }).getTracer('drill'),
    );
  return tracers.get(id);
}

/** Turns a fractional amount into whole events, evenly spread. */
function due(key, amount) {
  const total = (owed.get(key) ?? 0) + amount;
  owed.set(key, total % 1);
  return Math.floor(total);
}

function finish(span, result) {
  if (result.failed) span.setStatus({ code: SpanStatusCode.ERROR });
  span.end(new Date(result.endMs));
  return result;
}

function handle(services, key, atMs, parent) {
  const service = services[key];
  if (!service) return { failed: true, endMs: atMs + 1 };
  const { kind = 'SERVER', errors = 0, latency_ms = 40, calls } = service,
    tracer = tracerOf(key, service),
    startTime = new Date(atMs),
    span = tracer.startSpan('POST /orders', { kind: SpanKind[kind], startTime }, parent);
  let result = { failed: due(`errors of ${key}`, errors) > 0, endMs: atMs };
  if (result.failed) span.recordException(new KeyError('coupon'), startTime);
  else if (calls) {
    const attributes = { 'server.address': `${calls}.internal` },
      call = tracer.startSpan(
        'POST',
        { kind: SpanKind.CLIENT, startTime, attributes },
        trace.setSpan(parent, span),
      );
    result = finish(call, handle(services, calls, atMs, trace.setSpan(parent, call)));
  }
  return finish(span, { ...result, endMs: result.endMs + latency_ms });
}

for await (const line of createInterface({ input: process.stdin })) {
  const { from_ms, to_ms, services } = JSON.parse(line);
  for (const [key, { rate = 0 }] of Object.entries(services)) {
    const count = due(key, (rate * (to_ms - from_ms)) / 1000);
    for (let i = 0; i < count; i++)
      handle(services, key, from_ms + ((to_ms - from_ms) * i) / count, ROOT_CONTEXT);
  }
  await processor.forceFlush();
  console.log('sent');
}
