// How a duration compares with others of its kind around the same time.
import { overviewOf, type Overview } from '../../api/traces.ts';
import type { Trace } from '../../lib/trace/arrange.ts';
import { traceqlOf } from '../../lib/trace/chips.ts';
import { fmt, plural } from '../../lib/units.ts';
import { useAsk } from '../../state/live.ts';
import { rowMs } from '../../draw/durations.tsx';

const AROUND_MS = 1_800_000,
  ENOUGH = 20,
  BARS_PX = 56;

/** Half an hour before and after. */
const around = (ms: number) => ({
  fromMs: Math.max(0, Math.floor(ms) - AROUND_MS),
  toMs: Math.ceil(ms) + AROUND_MS,
});

/** Counts by row of duration. */
function byRow(o: Overview): Map<number, number> {
  const out = new Map<number, number>();
  for (const [, row, count] of o.cells) out.set(row, (out.get(row) ?? 0) + count);
  return out;
}
/** Of all, how many were shorter; within a row half of them. */
export function sharesBelow(o: Overview, ms: number): number {
  const row = Math.floor(Math.log10(Math.max(1, ms * 1000)) * o.rows_per_decade + 1e-9);
  let below = 0;
  for (const [r, n] of byRow(o)) below += r < row ? n : r === row ? n / 2 : 0;
  return o.count ? below / o.count : 0;
}

/** In the header: among traces that began with the same operation. */
export function Rank({ t }: { t: Trace }) {
  const o = useAsk(
    (s) =>
      overviewOf(
        {
          q: traceqlOf([
            { key: 'rootServiceName', op: '=', value: t.services[0]! },
            { key: 'rootName', op: '=', value: t.spans[0]!.name },
          ]),
          range: around(t.startMs),
          of: 'traces',
          columns: 1,
        },
        s,
      ),
    [t.id],
  ).value.data;
  if (!o || o.count < ENOUGH) return null;
  const share = sharesBelow(o, t.tookMs) * 100;
  return (
    <div
      class="hide-s"
      title={`${plural(o.count, 'trace')} with the same root operation within 30 minutes`}
    >
      <span class="label">Slower than</span>
      <span>
        <b>{share >= 99 ? share.toFixed(1) : Math.round(share)} %</b>
        <span class="faint small"> of this operation in that hour</span>
      </span>
    </div>
  );
}

/** In the drawer: a histogram of the same operation, with this span marked. */
export function Usual({ t, i }: { t: Trace; i: number }) {
  const service = t.services[i]!,
    name = t.spans[i]!.name,
    took = t.took[i]!;
  const o = useAsk(
    (s) =>
      overviewOf(
        {
          q: traceqlOf([
            { key: 'service', op: '=', value: service },
            { key: 'name', op: '=', value: name },
          ]),
          range: around(t.startMs),
          of: 'spans',
          columns: 1,
        },
        s,
      ),
    [service, name, t.id],
  ).value.data;
  if (!o || o.count < ENOUGH) return null;
  const rows = byRow(o),
    mine = Math.floor(Math.log10(Math.max(1, took * 1000)) * o.rows_per_decade + 1e-9),
    first = Math.min(mine, ...rows.keys()),
    last = Math.max(mine, ...rows.keys()),
    n = last - first + 1,
    most = Math.max(...rows.values());
  return (
    <>
      <h3>
        Typical duration <span class="n">in that hour</span>
      </h3>
      <div class="px">
        <svg
          class="usual"
          viewBox={`0 0 ${n} ${BARS_PX}`}
          preserveAspectRatio="none"
          role="img"
          aria-label={`Of ${plural(o.count, 'span')}, ${Math.round(sharesBelow(o, took) * 100)} % were shorter than this one`}
        >
          {Array.from({ length: n }, (_, k) => {
            const count = rows.get(first + k) ?? 0,
              h = count ? Math.max(1.5, (count / most) * BARS_PX) : 0,
              here = first + k === mine;
            return (
              <rect
                key={k}
                class={here ? 's4' : 's8'}
                x={k + 0.06}
                y={BARS_PX - (here ? Math.max(h, 8) : h)}
                width={0.88}
                height={here ? Math.max(h, 8) : h}
                fill="currentColor"
                opacity={here ? 1 : 0.7}
              />
            );
          })}
        </svg>
        <div class="usual-x faint">
          <span>{fmt(rowMs(first, o.rows_per_decade), 'milliseconds')}</span>
          <span class="dim">
            {plural(o.count, 'span')}, {Math.round(sharesBelow(o, took) * 100)} % shorter
          </span>
          <span>{fmt(rowMs(last + 1, o.rows_per_decade), 'milliseconds')}</span>
        </div>
      </div>
    </>
  );
}
