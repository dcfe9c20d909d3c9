// LogQL that counts lines is drawn as curves. Loaded when there is such a query.
import { queryGrid } from '../../api/grid.ts';
import { lineCurves } from '../../api/logs.ts';
import { Curves } from '../../draw/curves.tsx';
import { alignedGrid } from '../../lib/series.ts';
import { queryStep } from '../../lib/ticks.ts';
import MatchingLines from '../../parts/matching_lines.tsx';
import { useAsk } from '../../state/live.ts';
import { pastRange } from '../../state/time.ts';

const POINTS = 240;

export default function Numbers({ q }: { q: string }) {
  const r = pastRange.value,
    grid = alignedGrid(r, queryStep(r.toMs - r.fromMs, POINTS)),
    { fromMs, toMs, stepMs } = grid,
    l = useAsk((s) => queryGrid(q, grid, s, lineCurves), [q, fromMs, toMs, stepMs], q).value;
  return (
    <div class="lg-num">
      <Curves
        l={l}
        query={{ query: q, language: 'logql' }}
        title="Log metric"
        unit={/\b(bytes_over_time|bytes_rate)\b/.test(q) ? 'bytes' : 'count'}
        none="No matching logs in this time range"
        fromMs={fromMs}
        toMs={toMs}
      />
      <MatchingLines query={q} />
    </div>
  );
}
