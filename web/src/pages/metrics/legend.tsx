// The legend: one row a series, sortable; a click leaves one series on the chart, the axis follows.
import { useMemo, useRef, useState } from 'preact/hooks';
import { fullName, label, summarize, type Matrix } from '../../lib/series.ts';
import {
  ALL_SHOWN,
  CLICK_HINT,
  clicked,
  isShown,
  isSingle,
  toggle,
  type Choice,
} from '../../lib/shown.ts';
import { fmt, plural, raw, type Unit } from '../../lib/units.ts';
import { Ico } from '../../parts/icon.tsx';
import { Mid } from '../../parts/mid.tsx';
import { Spark } from '../../parts/spark.tsx';
import { useKeys } from '../../state/keyboard.ts';
import { narrow } from '../../state/theme.ts';
import { param, setParams } from '../../state/url.ts';

type Column = 'name' | 'last' | 'max' | 'min' | 'mean';
const ROWS_FIRST = 12,
  ROWS_MORE = 200;

export function Legend({
  m,
  names,
  keys,
  colours,
  differ,
  unit,
  choice,
  onChoose,
  all,
}: {
  m: Matrix;
  names: readonly string[];
  /** What a choice of series is kept by. */
  keys: readonly string[];
  colours: readonly number[];
  differ: readonly string[];
  unit: Unit;
  choice: Choice;
  onChoose: (c: Choice) => void;
  all: boolean;
}) {
  const [most, setMost] = useState(ROWS_FIRST),
    table = useRef<HTMLTableElement>(null);
  const sort = /^(-?)(name|last|max|min|mean)$/.exec(param('sort')),
    column = (sort?.[2] as Column | undefined) ?? (param('sort') === 'none' ? null : 'max'),
    up = sort ? !sort[1] : false;
  const rows = useMemo(() => {
    const list = m.series.map((s, i) => ({ i, s, name: names[i]!, sum: summarize(s.values) }));
    if (column)
      list.sort((a, b) => {
        const d =
          column === 'name'
            ? a.name < b.name
              ? -1
              : a.name > b.name
                ? 1
                : 0
            : (a.sum[column] ?? -Infinity) - (b.sum[column] ?? -Infinity);
        return (up ? d : -d) || a.i - b.i;
      });
    return list;
  }, [m, column, up]);
  const by = (c: Column) => (): void =>
    setParams(
      {
        sort:
          column !== c
            ? c === 'name'
              ? c
              : c === 'max'
                ? undefined
                : '-' + c
            : up === (c === 'name')
              ? c === 'name'
                ? '-name'
                : c
              : 'none',
      },
      true,
    );
  const head = (c: Column, text: string) => (
    <th
      scope="col"
      class={c === 'name' ? '' : 'num'}
      aria-sort={column === c ? (up ? 'ascending' : 'descending') : 'none'}
    >
      <button type="button" class="th-b" onClick={by(c)}>
        {text}
        {column === c ? (up ? ' ↑' : ' ↓') : ''}
      </button>
    </th>
  );
  const shown = rows.slice(0, all ? Math.max(most, ROWS_MORE) : most);
  const at = shown.findIndex((r) => isSingle(choice, keys[r.i]!));
  const step =
    (d: number) =>
    (e: KeyboardEvent): void | false => {
      if (e.key.startsWith('Arrow')) return false;
      const next =
        shown[
          Math.max(0, Math.min(shown.length - 1, at < 0 ? (d > 0 ? 0 : shown.length - 1) : at + d))
        ];
      if (next) {
        onChoose({ only: [keys[next.i]!], hidden: [] });
        table.current
          ?.querySelector(`[data-row="${next.i}"]`)
          ?.scrollIntoView({ block: 'nearest' });
      }
    };
  useKeys({ down: step(1), up: step(-1) });
  // Two or three labels that tell the series apart have a column each; all labels are in the row's title.
  const columns = !all && !narrow.value && differ.length > 1 && differ.length <= 3,
    extra = columns ? differ.slice(1) : [];
  const rowName = (s: Matrix['series'][number], name: string): string =>
    all ? fullName(s.labels) : columns ? label(s.labels, differ[0]!) || `no ${differ[0]}` : name;
  return (
    <div class="legend-box">
      <table class="tbl legend-t" ref={table}>
        <caption class="vh">{plural(m.series.length, 'series', 'series')} in the chart</caption>
        <thead>
          <tr>
            {head('name', columns ? (differ[0] === '__name__' ? 'Name' : differ[0]!) : 'Series')}
            {extra.map((d) => (
              <th scope="col" key={d} class="only-l">
                {d}
              </th>
            ))}
            {head('last', 'Last')}
            {head('max', 'Max')}
            {all && head('min', 'Min')}
            {head('mean', 'Mean')}
            <th scope="col" class="spark-c only-l">
              <span class="vh">Trend</span>
            </th>
            <th scope="col" class="eye-c">
              {(choice.only.length > 0 || choice.hidden.length > 0) && (
                <button type="button" class="th-b" onClick={() => onChoose(ALL_SHOWN)}>
                  All
                </button>
              )}
              <span class="vh">Hide</span>
            </th>
          </tr>
        </thead>
        <tbody>
          {shown.map(({ i, s, name, sum }) => (
            <tr
              key={i}
              data-row={i}
              aria-selected={isSingle(choice, keys[i]!)}
              class={isShown(choice, keys[i]!) ? '' : 'off'}
              onClick={(e) => {
                if (!getSelection()?.toString()) onChoose(clicked(choice, keys[i]!, e));
              }}
            >
              <td class="name-c" title={`${fullName(s.labels)}\n${CLICK_HINT}`}>
                <button type="button" class="row-b" aria-pressed={isSingle(choice, keys[i]!)}>
                  <span class={`sw s${colours[i] || 8}${colours[i] ? '' : ' rest'}`} />
                  <Mid text={rowName(s, name)} />
                </button>
              </td>
              {extra.map((d) => (
                <td class="dim only-l cut" key={d}>
                  <Mid text={label(s.labels, d)} />
                </td>
              ))}
              {[sum.last, sum.max, ...(all ? [sum.min] : []), sum.mean].map((v, k) => (
                <td class="num" key={k} title={v == null ? undefined : raw(v, unit)}>
                  {fmt(v, unit)}
                </td>
              ))}
              <td class="only-l">
                <Spark v={s.values} w={110} h={18} c={`s${colours[i] || 8}`} />
              </td>
              <td class="eye-c">
                <button
                  type="button"
                  class="ctl sm ghost icon"
                  aria-pressed={!isShown(choice, keys[i]!)}
                  aria-label={`Hide ${name}`}
                  title={isShown(choice, keys[i]!) ? 'Hide series' : 'Show series'}
                  onClick={(e) => {
                    e.stopPropagation();
                    onChoose(toggle(choice, keys[i]!));
                  }}
                >
                  <Ico n={isShown(choice, keys[i]!) ? 'x' : 'add'} s />
                </button>
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > shown.length && (
        <div class="more-row">
          <button type="button" class="ctl sm ghost" onClick={() => setMost(most + ROWS_MORE)}>
            Show {Math.min(ROWS_MORE, rows.length - shown.length)} more of {rows.length}
          </button>
        </div>
      )}
    </div>
  );
}
