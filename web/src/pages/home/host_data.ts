// Where the small charts get their values: 1 s samples from memory while the range is the last ten minutes,
// the stored 10 s samples (through PromQL, with node_exporter's names) for any other range.
import { getHost, type HostLive, type HostUnit } from '../../api/host.ts';
import { hostCurves } from '../../api/host_curves.ts';
import { queryStep } from '../../lib/ticks.ts';
import { mergeSamples } from '../../lib/samples.ts';
import { alignedGrid } from '../../lib/series.ts';
import { OWN_HOST } from '../../lib/host_shape.ts';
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

/** The same charts from the store. A chart whose query fails or is empty has no values and says so. */
export async function storedHost(
  ids: readonly { id: string; title: string; unit: HostUnit }[],
  fromMs: number,
  toMs: number,
  widthPx: number,
  signal: AbortSignal,
) {
  const grid = alignedGrid({ fromMs, toMs }, queryStep(toMs - fromMs, widthPx, 10_000)),
    rows = await hostCurves(
      ids.map((chart) => chart.id),
      OWN_HOST,
      grid,
      signal,
    );
  return { ...grid, rows };
}
