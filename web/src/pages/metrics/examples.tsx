// Example traces of what a chart shows: diamonds on it, and the highest as links below it.
import { useMemo } from 'preact/hooks';
import { exemplars } from '../../api/prom.ts';
import { marksOf, type Mark } from '../../lib/exemplars.ts';
import type { Matrix } from '../../lib/series.ts';
import { fmt, type Unit } from '../../lib/units.ts';
import { useAsk } from '../../state/live.ts';
import { href } from '../../state/url.ts';

const EVERY_MS = 30_000,
  APART_PX = 14,
  LINKS_MOST = 3,
  NONE: readonly Mark[] = [];

export function useExamples(
  answer: { query: string; fromMs: number; toMs: number } | null,
  m: Matrix | null,
  widthPx: number,
): readonly Mark[] {
  const due = answer && Math.ceil(answer.toMs / EVERY_MS),
    found = useAsk(answer ? (s) => exemplars(answer.query, answer.fromMs, answer.toMs, s) : null, [
      answer?.query,
      due,
      answer && answer.toMs - answer.fromMs,
    ]).value.data;
  return useMemo(
    () =>
      found?.length && answer && m ? marksOf(found, answer.query, m, widthPx / APART_PX) : NONE,
    [found, m, widthPx],
  );
}

export function ExampleTraces({ marks, unit }: { marks: readonly Mark[]; unit: Unit }) {
  if (!marks.length) return null;
  const highest = [...marks].sort((a, b) => b.seen - a.seen).slice(0, LINKS_MOST);
  return (
    <p class="note">
      ◆ marks exemplars; click one to open its trace. Highest:{' '}
      {highest.map((x, i) => (
        <>
          {i > 0 && ', '}
          <a class="link" href={href('/traces/' + x.trace, { sel: x.span || undefined })}>
            {fmt(x.seen, unit)}
          </a>
        </>
      ))}
      .
    </p>
  );
}
