// Range queries for charts, which end with the current value even if the last step is incomplete.
import { keyOf, toGrid, type Grid, type Matrix } from '../lib/series.ts';
import { queryRange } from './prom.ts';

/** If the end is between two steps, `endQuery` is evaluated there, and its samples are appended. */
export const throughEnd =
  (ask: typeof queryRange, endQuery?: string): typeof queryRange =>
  async (query, fromMs, toMs, stepMs, signal) => {
    const lastStepMs = toMs - ((toMs - fromMs) % stepMs),
      [reply, end] = await Promise.all([
        ask(query, fromMs, lastStepMs, stepMs, signal),
        lastStepMs < toMs ? ask(endQuery ?? query, toMs, toMs, stepMs, signal) : null,
      ]);
    if (!end) return reply;
    const series = new Map(reply.data.result.map((s) => [keyOf(s.metric), s]));
    for (const s of end.data.result) {
      const earlier = series.get(keyOf(s.metric));
      series.set(keyOf(s.metric), {
        metric: s.metric,
        values: [...(earlier?.values ?? []), ...(s.values ?? [])],
        histograms: [...(earlier?.histograms ?? []), ...(s.histograms ?? [])],
      });
    }
    return { ...reply, data: { ...reply.data, result: [...series.values()] } };
  };

export async function queryGrid(
  query: string,
  { fromMs, toMs, stepMs }: Grid,
  signal?: AbortSignal,
  { ask = queryRange, endQuery }: { ask?: typeof queryRange; endQuery?: string } = {},
): Promise<Matrix> {
  const { data } = await throughEnd(ask, endQuery)(query, fromMs, toMs, stepMs, signal);
  return toGrid(
    data.result.map((s) => ({ metric: s.metric, values: s.values ?? [] })),
    fromMs,
    toMs,
    stepMs,
  );
}
