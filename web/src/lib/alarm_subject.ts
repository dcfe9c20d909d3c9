// The service and the host that an alarm is about, from the labels that real senders use. Pure.
import type { Names } from './alarm_types.ts';
import { hostOf } from './hosts.ts';
import { label } from './series.ts';

const SERVICE_LABELS = ['service', 'service_name', 'resource.service.name', 'component', 'server'],
  HOST_LABELS = ['hostname', 'host', 'host_name', 'resource.host.name', 'instance'],
  /** OpenTelemetry SDKs generate service.instance.id, which is stored as `instance`. */
  UUID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i;

/** OTLP ingestion stores service.name as `job`, after service.namespace and a slash. */
export const serviceOfJob = (job: string): string => job.slice(job.indexOf('/') + 1);

/**
 * An aggregate has no labels left, but its query still names them. `job` is a service only if traces or logs of that
 * name exist (`services`); it also names scrape jobs such as "node".
 */
export function subjectOf(
  labels: Names,
  query: string,
  services: readonly string[],
): { service: string; host: string } {
  const inQuery = (name: string): string =>
      new RegExp(`[{,|]\\s*${name.replaceAll('.', '\\.')}\\s*=\\s*"([^"\\\\]+)"`).exec(
        query,
      )?.[1] ?? '',
    first = (names: readonly string[]): string =>
      [...names.map((n) => label(labels, n)), ...names.map(inQuery)].find(
        (v) => v && !UUID.test(v),
      ) ?? '',
    job = first(['job']);
  return {
    service:
      first(SERVICE_LABELS) || ([job, serviceOfJob(job)].find((s) => services.includes(s)) ?? ''),
    host: hostOf(first(HOST_LABELS)),
  };
}
