// node otel.mjs BASE: a record by each exporter of OpenTelemetry's SDK for logs.
import { SeverityNumber } from '@opentelemetry/api';
import { OTLPLogExporter as Grpc } from '@opentelemetry/exporter-logs-otlp-grpc';
import { OTLPLogExporter as Json } from '@opentelemetry/exporter-logs-otlp-http';
import { OTLPLogExporter as Proto } from '@opentelemetry/exporter-logs-otlp-proto';
import { resourceFromAttributes } from '@opentelemetry/resources';
import { BatchLogRecordProcessor, LoggerProvider } from '@opentelemetry/sdk-logs';

const base = process.argv[2],
  http = { url: base + '/v1/logs' };
for (const [name, exporter] of [
  ['gRPC', new Grpc({ url: base })],
  ['JSON', new Json(http)],
  ['protobuf', new Proto(http)],
]) {
  const provider = new LoggerProvider({
    resource: resourceFromAttributes({ 'service.name': 'till', 'host.name': 'node-1' }),
    processors: [new BatchLogRecordProcessor({ exporter })],
  });
  provider.getLogger('shop').emit({
    severityNumber: SeverityNumber.ERROR,
    body: `by ${name}`,
    attributes: { order: 17, 'customer.name': 'Zoë' },
  });
  await provider.forceFlush();
  await provider.shutdown();
}
