// The cells of a picture of durations over time. Pure.
import { queryStep } from '../ticks.ts';
import type { Range } from '../timespec.ts';

const COLUMN_PX = 9,
  MINUTE_MS = 60_000;

/**
 * A live range is widened to whole columns, so that they stay in place while time advances. A fixed range keeps its bounds,
 * apart from rounding the columns up to whole milliseconds, so that counts match the listed rows. `sinceMs` is where
 * counting starts in the first column.
 */
export function gridRange(
  r: Range,
  widthPx: number,
  live: boolean,
): { range: Range; columns: number; sinceMs: number } {
  const step = queryStep(r.toMs - r.fromMs, widthPx / COLUMN_PX, 1000),
    fromMs = live ? Math.floor(r.fromMs / step) * step : Math.floor(r.fromMs),
    columns = Math.max(1, Math.ceil((r.toMs - fromMs) / step)),
    columnMs = live ? step : Math.max(1, Math.ceil((r.toMs - fromMs) / columns));
  return {
    range: { fromMs, toMs: fromMs + columns * columnMs - 1 },
    columns,
    sinceMs: Math.max(fromMs, Math.floor(r.fromMs / MINUTE_MS) * MINUTE_MS),
  };
}
