// TraceQL that asks for numbers is drawn as curves. Loaded when there is such a query: the chart is as large as the page.
import { traceCurves } from '../../api/traceql.ts';
import { Curves } from '../../draw/curves.tsx';
import { toGrid } from '../../lib/series.ts';
import { queryStep } from '../../lib/ticks.ts';
import { unitOfTraceql } from '../../lib/traceql.ts';
import { useAsk } from '../../state/live.ts';
import { pastRange } from '../../state/time.ts';

const POINTS = 240;

export default function Numbers({ q }: { q: string }) {
  const r = pastRange.value,
    stepMs = queryStep(r.toMs - r.fromMs, POINTS),
    fromMs = Math.floor(r.fromMs / stepMs) * stepMs,
    toMs = Math.floor(r.toMs / stepMs) * stepMs,
    l = useAsk(
      async (s) => {
        const { data } = await traceCurves(q, fromMs, toMs, stepMs, s);
        return toGrid(
          data.result.map((x) => ({ metric: x.metric, values: x.values ?? [] })),
          fromMs,
          toMs,
          stepMs,
        );
      },
      [q, fromMs, toMs, stepMs],
    ).value;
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
