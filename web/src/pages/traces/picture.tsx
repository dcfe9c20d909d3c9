// The picture above the list: when something began and how long it took. A brush filters the list, or chooses what is compared.
import type { Overview } from '../../api/traces.ts';
import { Durations, rowMs, type Brushed, type Grid } from '../../draw/durations.tsx';
import { conditionsOf, traceqlOf } from '../../lib/trace/chips.ts';
import { fmt, whole } from '../../lib/units.ts';
import { asTables } from '../../state/keyboard.ts';
import { setAbsolute } from '../../state/time.ts';
import { go, param } from '../../state/url.ts';
import { search } from './query_bar.tsx';
import { boundsOf, boxOf, durationKey, select, type Counted, type Selection } from './selection.ts';

export const HEIGHT = 168;

function narrowTo(b: Brushed, of: Counted): void {
  const bounds = boundsOf(b, of);
  if (bounds.length) {
    const before = conditionsOf(param('q'));
    search(
      before
        ? traceqlOf([...before.filter((c) => c.key !== durationKey(of)), ...bounds])
        : `(${param('q')}) && ${traceqlOf(bounds)}`,
    );
  }
  if (b.toMs - b.fromMs >= 1) setAbsolute(b.fromMs, b.toMs);
}

export function Picture({
  o,
  query,
  columns,
  of,
  comparing,
  selection,
}: {
  o: Overview;
  query: string;
  columns: number;
  of: Counted;
  /** The brush chooses the selection. */
  comparing: boolean;
  selection: Selection | null;
}) {
  const grid: Grid = {
    fromMs: o.from_ms,
    columnMs: o.column_ms,
    columns,
    rowsPerDecade: o.rows_per_decade,
    cells: o.cells,
  };
  if (asTables.value) return <PictureTable o={o} of={of} />;
  return (
    <Durations
      grid={grid}
      query={query}
      height={HEIGHT}
      what={of === 'spans' ? 'span' : 'trace'}
      marked={boxOf(selection, of, {
        fromMs: o.from_ms,
        toMs: o.from_ms + columns * o.column_ms,
      })}
      onBrush={(b) =>
        comparing ? select({ query: traceqlOf(boundsOf(b, of)), within: b }) : narrowTo(b, of)
      }
      onOpen={(id) => go('/traces/' + id)}
    />
  );
}

/** The same in numbers: how many took how long. */
function PictureTable({ o, of }: { o: Overview; of: Counted }) {
  const rows = new Map<number, [number, number]>();
  for (const [, row, count, errors] of o.cells) {
    const decade = Math.floor(row / o.rows_per_decade),
      [a, b] = rows.get(decade) ?? [0, 0];
    rows.set(decade, [a + count, b + errors]);
  }
  return (
    <div class="tx">
      <table class="tbl">
        <caption class="vh">Duration distribution of {of}</caption>
        <thead>
          <tr>
            <th scope="col">Duration</th>
            <th scope="col" class="num">
              {of === 'spans' ? 'Spans' : 'Traces'}
            </th>
            <th scope="col" class="num">
              With errors
            </th>
          </tr>
        </thead>
        <tbody>
          {[...rows]
            .sort((a, b) => a[0] - b[0])
            .map(([d, [count, errors]]) => (
              <tr key={d}>
                <td>
                  {fmt(rowMs(d, 1), 'milliseconds')} to {fmt(rowMs(d + 1, 1), 'milliseconds')}
                </td>
                <td class="num">{whole(count)}</td>
                <td class="num">{whole(errors)}</td>
              </tr>
            ))}
        </tbody>
      </table>
    </div>
  );
}
