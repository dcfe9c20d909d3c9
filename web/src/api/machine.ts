// The readings behind the tables of hardware, systemd units and containers.
import type { Reading } from '../lib/machine.ts';
import { parseValue } from '../lib/series.ts';
import { query } from './prom.ts';

type Sample = { metric: Record<string, string>; value: [number, string] };

export async function getReadings(
  queries: readonly string[],
  atMs: number,
  s: AbortSignal,
): Promise<Reading[]> {
  const answers = await Promise.all(queries.map((q) => query(q, atMs, s)));
  return answers
    .flatMap((a) => a.data.result as Sample[])
    .map((r) => ({ labels: r.metric, value: parseValue(r.value[1]) }));
}
