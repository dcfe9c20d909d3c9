// Hosts as the metrics of node_exporter (and Belfry's own) tell of them. Pure.

/** `tower-1` and `tower-1:9100` are one host; so are the two of an IPv6 address. */
export const hostOf = (instance: string): string =>
  /^\[.*\](:\d+)?$/.test(instance)
    ? instance.replace(/:\d+$/, '')
    : instance.split(':').length === 2
      ? instance.replace(/:\d+$/, '')
      : instance;

/** A matcher for everything of one host, with a port or without. */
export const ofHost = (host: string): string =>
  `instance=~"${host.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&').replace(/[\\"]/g, '\\$&')}(:[0-9]+)?"`;

export interface HostIdentity {
  /** The host as the `instance` label of its metrics names it. */
  measured: string;
  /** The names that its logs and spans may carry. */
  names: string[];
}

/**
 * `unames` are label sets of node_uname_info. An instance without a port was named on purpose, often because its node name is
 * not unique, so only a scraped address is also known by its node name.
 */
export function identityOf(host: string, unames: readonly Record<string, string>[]): HostIdentity {
  const names = new Set([host]),
    addresses = new Set<string>();
  let own = false;
  for (const { instance = '', nodename = '' } of unames) {
    const address = hostOf(instance);
    own ||= address === host;
    if (address === instance || /^(localhost\b|$)/.test(nodename)) continue;
    if (address === host) names.add(nodename);
    if (nodename === host) addresses.add(address);
  }
  return { measured: !own && addresses.size === 1 ? [...addresses][0]! : host, names: [...names] };
}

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
