// The small charts of a host, from the metric store.
import { SHAPE } from '../lib/host_shape.ts';
import { rateWindow, type Grid } from '../lib/series.ts';
import { CURRENT_WINDOW, currentValues, queryGrid } from './grid.ts';

/** From this step on, single samples of a gauge would miss its spikes. */
const PEAK_STEP_MS = 300_000;
const CONCURRENT_QUERIES = 4;

interface HostCurve {
  values: (number | null)[];
  timesMs: number[];
  current?: number | null;
  error: string;
}

async function hostCurve(
  id: string,
  host: string,
  grid: Grid,
  signal: AbortSignal,
  narrow: (query: string) => string,
): Promise<HostCurve> {
  const { stored, peak } = SHAPE[id] ?? {},
    // `max` drops the labels, so that a changed label does not split the series.
    text = (query: string, window: string): string =>
      `max(${narrow(query.replaceAll('%h', host).replaceAll('%w', window))})`;
  if (!stored) return { values: [], timesMs: [], error: 'retained for only 10 minutes' };
  try {
    const query = text((grid.stepMs >= PEAK_STEP_MS && peak) || stored, rateWindow(grid.stepMs)),
      [{ series, timesMs }, current] = await Promise.all([
        queryGrid(query, grid, signal),
        currentValues(text(stored, CURRENT_WINDOW), grid, signal),
      ]);
    return {
      values: series[0]?.values ?? [],
      timesMs,
      current: current ? (current[0]?.value ?? null) : undefined,
      error: '',
    };
  } catch (e) {
    if (signal.aborted) throw e;
    return { values: [], timesMs: [], error: e instanceof Error ? e.message : String(e) };
  }
}

/** By chart ID. `narrow` adds the page's filters to a query. A failed query is returned as `error`. */
export async function hostCurves(
  ids: readonly string[],
  host: string,
  grid: Grid,
  signal: AbortSignal,
  narrow = (query: string): string => query,
): Promise<Map<string, HostCurve>> {
  const curves = new Map<string, HostCurve>(),
    pending = [...ids];
  await Promise.all(
    Array.from({ length: CONCURRENT_QUERIES }, async () => {
      for (let id = pending.shift(); id; id = pending.shift())
        curves.set(id, await hostCurve(id, host, grid, signal, narrow));
    }),
  );
  return curves;
}
