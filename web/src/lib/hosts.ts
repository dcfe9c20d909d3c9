// Hosts as the metrics of node_exporter (and Belfry's own) tell of them. Pure.
import { entityField } from './entity.ts';
import { label, type Labels } from './series.ts';

/** `tower-1` and `tower-1:9100` are one host; so are the two of an IPv6 address. */
export const hostOf = (instance: string): string =>
  /^\[.*\](:\d+)?$/.test(instance)
    ? instance.replace(/:\d+$/, '')
    : instance.split(':').length === 2
      ? instance.replace(/:\d+$/, '')
      : instance;

/** The host that labels name, or else the scraped address. */
export const hostOfLabels = (labels: Labels): string =>
  entityField('host', labels) || hostOf(label(labels, 'instance'));

const UNIT_NAME = /\.(service|socket|timer|mount|automount|swap|path|target|device|scope|slice)$/;

/** The systemd unit that labels name, or ''. Containers and processes also have a `name`, but no unit type. */
export const unitOfLabels = (labels: Labels): string =>
  UNIT_NAME.test(label(labels, 'name')) ? label(labels, 'name') : '';

/** The matchers for the host metrics of a host entity. The server lists that selector first. */
export const ofHost = (host: { selectors: { metrics: readonly string[] } }): string =>
  host.selectors.metrics[0]!.slice(1, -1);

export interface HostRow {
  host: string;
  instances: string[];
  /** Answers now: it was measured in the last minutes. */
  up: boolean;
  /** Newest sample, in ms; 0 when not known. */
  lastMs: number;
}

/** The built-in alarm "Host is down" fires after this long, while a query still finds the last sample. */
const SILENT_MS = 180_000;

/** One row a host from the series of one metric now and over a day. `newest` is by instance, in ms. */
export function hostRows(
  now: readonly string[],
  day: ReadonlyMap<string, number>,
  nowMs: number,
): HostRow[] {
  const rows = new Map<string, HostRow>();
  const put = (instance: string, up: boolean, lastMs: number): void => {
    const host = hostOf(instance),
      had = rows.get(host);
    if (!had) rows.set(host, { host, instances: [instance], up, lastMs });
    else {
      if (!had.instances.includes(instance)) had.instances.push(instance);
      had.up ||= up;
      had.lastMs = Math.max(had.lastMs, lastMs);
    }
  };
  for (const i of now) put(i, nowMs - (day.get(i) ?? nowMs) < SILENT_MS, day.get(i) ?? 0);
  for (const [i, ms] of day) put(i, false, ms);
  // who is silent first: that is what one comes for
  return [...rows.values()].sort(
    (a, b) => Number(a.up) - Number(b.up) || (a.host < b.host ? -1 : a.host > b.host ? 1 : 0),
  );
}
