// Sets up OpenTelemetry from the usual OTEL_* variables: node --import ./telemetry.mjs shop.mjs
import { createInterface } from 'node:readline';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-proto';
import { HttpInstrumentation } from '@opentelemetry/instrumentation-http';
import { IORedisInstrumentation } from '@opentelemetry/instrumentation-ioredis';
import { detectResources, envDetector, processDetector } from '@opentelemetry/resources';
import { BatchSpanProcessor, NodeTracerProvider } from '@opentelemetry/sdk-trace-node';

const provider = new NodeTracerProvider({
  resource: detectResources({ detectors: [envDetector, processDetector] }),
  spanProcessors: [new BatchSpanProcessor(new OTLPTraceExporter({ keepAlive: false }))],
});
provider.register();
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
