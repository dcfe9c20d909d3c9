// TraceQL that asks for numbers is drawn as curves. Loaded when there is such a query: the chart is as large as the page.
import { queryGrid } from '../../api/grid.ts';
import { traceCurves } from '../../api/traceql.ts';
import { Curves } from '../../draw/curves.tsx';
import { alignedGrid } from '../../lib/series.ts';
import { queryStep } from '../../lib/ticks.ts';
import { unitOfTraceql } from '../../lib/traceql.ts';
import { useAsk } from '../../state/live.ts';
import { pastRange } from '../../state/time.ts';

const POINTS = 240;

export default function Numbers({ q }: { q: string }) {
  const r = pastRange.value,
    grid = alignedGrid(r, queryStep(r.toMs - r.fromMs, POINTS)),
    { fromMs, toMs, stepMs } = grid,
    l = useAsk((s) => queryGrid(q, grid, s, traceCurves), [q, fromMs, toMs, stepMs]).value;
  return (
    <Curves
      l={l}
      query={{ query: q, language: 'traceql' }}
      title="Trace metric"
      unit={unitOfTraceql(q)}
      none="No matching spans in this time range"
      fromMs={fromMs}
      toMs={toMs}
    />
  );
}
