// Connects a node_exporter's `instance`, often an IP address, to the host name that logs and spans carry.
import { query } from '../api/prom.ts';
import { identityOf, ofHost, type HostIdentity } from '../lib/hosts.ts';
import { useAsk } from './live.ts';

const REFRESH_MS = 900_000;

export function useHostIdentity(host: string, atMs: number): HostIdentity {
  const found = useAsk(
    host
      ? async (s) => {
          const q = [ofHost(host), `nodename=${JSON.stringify(host)}`]
            .map((m) => `last_over_time(node_uname_info{${m}}[1d])`)
            .join(' or ');
          return (await query(q, atMs, s)).data.result as { metric: Record<string, string> }[];
        }
      : null,
    [host, Math.floor(atMs / REFRESH_MS)],
  ).value.data;
  return identityOf(host, found?.map((x) => x.metric) ?? []);
}
