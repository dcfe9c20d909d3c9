// Where the small charts get their values: 1 s samples from memory while the range is the last ten minutes,
// the stored 10 s samples (through PromQL, with node_exporter's names) for any other range.
import { getHost, type HostLive, type HostUnit } from '../../api/host.ts';
import { queryRange } from '../../api/prom.ts';
import { queryStep } from '../../lib/ticks.ts';
import { mergeSamples } from '../../lib/samples.ts';
import { toGrid } from '../../lib/series.ts';
import { OWN_HOST, SHAPE } from '../../lib/host_shape.ts';
import type { Unit } from '../../lib/units.ts';

export const MEMORY_MS = 600_000; // the server keeps this much at 1 s

export const drawUnit = (u: HostUnit): Unit => u;

let kept: HostLive | null = null,
  silent = 0;
const SILENT_POLLS = 5; // after so many answers without a sample the clock has gone back or the server is another one
/** The next second(s) of the live page; asks only for what is new. */
export async function liveHost(signal: AbortSignal): Promise<HostLive> {
  const since = kept?.times_ms[kept.times_ms.length - 1] ?? 0;
  const fresh = await getHost(since, signal);
  silent = fresh.times_ms.length ? 0 : silent + 1;
  kept = mergeSamples(silent >= SILENT_POLLS ? null : kept, fresh, MEMORY_MS);
  if (silent >= SILENT_POLLS) silent = 0;
  return kept;
}

const AT_ONCE = 4; // queries in flight; the server also bounds them
/** The same charts from the store. A chart whose query fails or is empty has no values and says so. */
export async function storedHost(
  ids: readonly { id: string; title: string; unit: HostUnit }[],
  fromMs: number,
  toMs: number,
  widthPx: number,
  signal: AbortSignal,
) {
  const stepMs = queryStep(toMs - fromMs, widthPx, 10_000),
    start = Math.floor(fromMs / stepMs) * stepMs,
    end = Math.floor(toMs / stepMs) * stepMs;
  const window = `${Math.max(60, Math.ceil((stepMs * 2) / 1000))}s`;
  const out: { id: string; values: (number | null)[]; timesMs: number[]; error: string }[] = [];
  const todo = [...ids];
  await Promise.all(
    Array.from({ length: AT_ONCE }, async () => {
      for (let s = todo.shift(); s; s = todo.shift()) {
        const q = SHAPE[s.id]?.stored;
        if (!q) {
          out.push({
            id: s.id,
            values: [],
            timesMs: [],
            error: 'retained for only 10 minutes',
          });
          continue;
        }
        try {
          const r = await queryRange(
            q.replaceAll('%w', window).replaceAll('%h', OWN_HOST),
            start,
            end,
            stepMs,
            signal,
          );
          const grid = toGrid(
            r.data.result.slice(0, 1).map((x) => ({ metric: x.metric, values: x.values ?? [] })),
            start,
            end,
            stepMs,
          );
          out.push({
            id: s.id,
            values: grid.series[0]?.values ?? [],
            timesMs: grid.timesMs,
            error: '',
          });
        } catch (e) {
          if (signal.aborted) throw e;
          out.push({
            id: s.id,
            values: [],
            timesMs: [],
            error: e instanceof Error ? e.message : String(e),
          });
        }
      }
    }),
  );
  return { stepMs, fromMs: start, toMs: end, rows: new Map(out.map((o) => [o.id, o])) };
}
