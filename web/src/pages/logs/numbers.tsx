// LogQL that counts lines is drawn as curves. Loaded when there is such a query.
import { curvesOf } from '../../api/logs.ts';
import { Curves } from '../../draw/curves.tsx';
import { toGrid } from '../../lib/series.ts';
import { queryStep } from '../../lib/ticks.ts';
import MatchingLines from '../../parts/matching_lines.tsx';
import { useAsk } from '../../state/live.ts';
import { pastRange } from '../../state/time.ts';

const POINTS = 240;

export default function Numbers({ q }: { q: string }) {
  const r = pastRange.value,
    stepMs = queryStep(r.toMs - r.fromMs, POINTS),
    fromMs = Math.floor(r.fromMs / stepMs) * stepMs,
    toMs = Math.floor(r.toMs / stepMs) * stepMs,
    l = useAsk(
      async (s) => toGrid(await curvesOf(q, { fromMs, toMs }, stepMs, s), fromMs, toMs, stepMs),
      [q, fromMs, toMs, stepMs],
      q,
    ).value;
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
