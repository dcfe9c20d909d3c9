// How long the calls of an entity or of one operation took, over time: what quantiles hide, such as two speeds.
import { overviewOf } from '../../api/traces.ts';
import { Durations, type Brushed } from '../../draw/durations.tsx';
import type { Condition } from '../../lib/trace/chips.ts';
import { withGroups } from '../../lib/trace/filters.ts';
import { gridRange } from '../../lib/trace/grid.ts';
import { lengthText } from '../../lib/trace/lengths.ts';
import { clock } from '../../lib/timespec.ts';
import { plural } from '../../lib/units.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { useWidth } from '../../parts/strip.tsx';
import { useAsk } from '../../state/live.ts';
import { live, range } from '../../state/time.ts';
import { go } from '../../state/url.ts';

const HEIGHT = 150;

export default function Heat({ q }: { q: string }) {
  const [box, width] = useWidth<HTMLDivElement>(),
    grid = gridRange(range.value, (width || 800) - 80, live.value),
    l = useAsk(width ? (s) => overviewOf({ q, of: 'spans', ...grid }, s) : null, [
      q,
      grid.range.fromMs,
      grid.range.toMs,
      grid.columns,
      width > 0,
    ]).value;
  const open = (b: Brushed): void => {
    const more: Condition[] = [];
    if (b.shortestMs > 0) more.push({ key: 'duration', op: '>=', value: lengthText(b.shortestMs) });
    if (b.longestMs < Infinity)
      more.push({ key: 'duration', op: '<', value: lengthText(b.longestMs) });
    go('/traces', {
      q: withGroups(
        q,
        more.map((c) => [c]),
      ),
      t: `${Math.round(b.fromMs)}..${Math.round(b.toMs)}`,
    });
  };
  return (
    <section class="panel oh" aria-labelledby="sh">
      <header>
        <h2 id="sh">Latency heatmap</h2>
        <span class="sub">
          {l.data?.count
            ? `${plural(l.data.count, 'span')}${
                l.data.complete_from_ms > l.data.from_ms
                  ? ` since ${clock(l.data.complete_from_ms, grid.range.toMs, true)}`
                  : ''
              }; drag to select traces`
            : ''}
        </span>
      </header>
      <div ref={box}>
        <Panel l={l} what="the latency heatmap" rows={4}>
          {(o) =>
            o.count ? (
              <Durations
                grid={{
                  fromMs: o.from_ms,
                  columnMs: o.column_ms,
                  columns: grid.columns,
                  rowsPerDecade: o.rows_per_decade,
                  cells: o.cells,
                }}
                query={q}
                height={HEIGHT}
                what="span"
                onBrush={open}
                onOpen={(id) => go('/traces/' + id)}
              />
            ) : (
              <Empty icon="traces" title="No stored traces in this time range" />
            )
          }
        </Panel>
      </div>
    </section>
  );
}
