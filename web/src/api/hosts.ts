// Hosts as the store knows them: who was measured in the last day, and when last.
import { hostRows, type HostRow } from '../lib/hosts.ts';
import { parseValue } from '../lib/series.ts';
import { query } from './prom.ts';

type Sample = { metric: { instance?: string }; value: [number, string] };
const SEEN = 'node_load1';

/** Silent ones first. `more`: matchers that hold the list to some of them. */
export async function listHosts(nowMs: number, more = '', s?: AbortSignal): Promise<HostRow[]> {
  const [now, day] = await Promise.all([
    query(`group by (instance) (${SEEN}{${more}})`, nowMs, s),
    query(`max by (instance) (ts_of_last_over_time(${SEEN}{${more}}[1d]))`, nowMs, s),
  ]);
  const rows = (d: { result: unknown }): Sample[] => d.result as Sample[];
  return hostRows(
    rows(now.data).map((r) => r.metric.instance ?? ''),
    new Map(
      rows(day.data).map((r) => [r.metric.instance ?? '', parseValue(r.value[1]) * 1000] as const),
    ),
    nowMs,
  );
}
