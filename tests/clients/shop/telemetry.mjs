// Sets up OpenTelemetry from the usual OTEL_* variables: node --import ./telemetry.mjs shop.mjs
import { createInterface } from 'node:readline';
import { context, propagation, trace } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import { W3CTraceContextPropagator } from '@opentelemetry/core';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-proto';
import { HttpInstrumentation } from '@opentelemetry/instrumentation-http';
import { IORedisInstrumentation } from '@opentelemetry/instrumentation-ioredis';
import { detectResources, envDetector, processDetector } from '@opentelemetry/resources';
import { BatchSpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace';

const provider = new TracerProvider({
  resource: detectResources({ detectors: [envDetector, processDetector] }),
  spanProcessors: [
    new BatchSpanProcessor({ exporter: new OTLPTraceExporter({ keepAlive: false }) }),
  ],
});
trace.setGlobalTracerProvider(provider);
context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
propagation.setGlobalPropagator(new W3CTraceContextPropagator());
for (const instrumentation of [new HttpInstrumentation(), new IORedisInstrumentation()])
  instrumentation.setTracerProvider(provider);

// Each input line is the offset of the drill's clock in milliseconds. "sent" follows the export of all spans.
const realNow = Date.now;
createInterface({ input: process.stdin })
  .on('line', async (line) => {
    Date.now = () => realNow() + Number(line);
    await provider.forceFlush();
    console.log('sent');
  })
  .on('close', () => process.exit());
