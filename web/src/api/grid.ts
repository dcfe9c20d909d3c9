// Range queries for charts, which end with the current value even if the last step is incomplete.
import { keyOf, parseValue, toGrid, type Grid, type Labels, type Matrix } from '../lib/series.ts';
import { query as queryInstant, queryRange } from './prom.ts';

/** If the end is between two steps, a point is added there. Its step is the remainder, so nothing is counted twice. */
export const throughEnd =
  (ask: typeof queryRange): typeof queryRange =>
  async (query, fromMs, toMs, stepMs, signal) => {
    const lastStepMs = toMs - ((toMs - fromMs) % stepMs),
      [reply, end] = await Promise.all([
        ask(query, fromMs, lastStepMs, stepMs, signal),
        lastStepMs < toMs ? ask(query, toMs, toMs, toMs - lastStepMs, signal) : null,
      ]);
    if (!end) return reply;
    const series = new Map(reply.data.result.map((s) => [keyOf(s.metric), s]));
    for (const s of end.data.result) {
      const earlier = series.get(keyOf(s.metric));
      series.set(keyOf(s.metric), {
        metric: s.metric,
        values: [
          ...(earlier?.values ?? []),
          ...(s.values ?? []).filter(([at]) => at * 1000 > lastStepMs),
        ],
        histograms: [...(earlier?.histograms ?? []), ...(s.histograms ?? [])],
      });
    }
    return {
      ...reply,
      notes: [...new Set([...reply.notes, ...end.notes])],
      data: { ...reply.data, result: [...series.values()] },
    };
  };

export async function queryGrid(
  query: string,
  { fromMs, toMs, stepMs }: Grid,
  signal?: AbortSignal,
  ask = queryRange,
): Promise<Matrix> {
  const { data } = await throughEnd(ask)(query, fromMs, toMs, stepMs, signal);
  return toGrid(
    data.result.map((s) => ({ metric: s.metric, values: s.values ?? [] })),
    fromMs,
    toMs,
    stepMs,
  );
}

/** The window of a current rate. It holds two samples at a scrape interval of up to two minutes. */
export const CURRENT_WINDOW = '5m';
const COARSE_STEP_MS = 120_000;

/** The values at the end of a grid, if its points average too long a time to be called current. Otherwise null. */
export async function currentValues(
  query: string,
  grid: Grid,
  signal?: AbortSignal,
): Promise<{ labels: Labels; value: number }[] | null> {
  if (grid.stepMs <= COARSE_STEP_MS) return null;
  const { data } = await queryInstant(query, grid.toMs, signal);
  return (data.result as { metric: Labels; value: [number, string] }[]).map((s) => ({
    labels: s.metric,
    value: parseValue(s.value[1]),
  }));
}
