// Which limit new series reach first. Pure.
import { fmt } from './units.ts';

export const MEMORY_BUDGET_KEY = 'server.cardinality_bytes_max';

export function nearestSeriesLimit(
  limits: readonly { key: string; value: number | null; used: number | null }[],
): { ratio: number; text: string } | undefined {
  return limits
    .flatMap(({ key, value, used }) => {
      if (!value || (key !== MEMORY_BUDGET_KEY && !key.endsWith('max_series'))) return [];
      const ratio = (used ?? 0) / value,
        name = key === MEMORY_BUDGET_KEY ? 'memory budget' : `${fmt(value)} limit`;
      return [{ ratio, text: `${fmt(ratio, 'ratio')} of the ${name}` }];
    })
    .sort((a, b) => b.ratio - a.ratio)[0];
}
