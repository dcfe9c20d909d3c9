// The rows of the search: traces with a line for each service, or single spans.
import type { SpanRow, Sort, TraceRow } from '../api/traces.ts';
import { valueText } from '../lib/trace/rows.ts';
import { clock, fullTime } from '../lib/timespec.ts';
import { fmt, plural, whole } from '../lib/units.ts';
import { Ico } from './icon.tsx';
import { Mid } from './mid.tsx';
import { openRowLink } from './row_link.ts';
import { Bar, Glyph } from './state.tsx';
import { range } from '../state/time.ts';
import { href, param, setParams } from '../state/url.ts';

const LINES_MOST = 6,
  LINE_PX = 4,
  WIDE = 150;
type Of = ReadonlyMap<string, number>;

const Head = ({ title, by, sort, num }: { title: string; by: Sort; sort: Sort; num?: boolean }) => {
  const turned = by === 'newest' && sort === 'oldest',
    on = sort === by || turned,
    next = by !== 'newest' ? (on ? undefined : by) : sort === 'newest' ? 'oldest' : undefined;
  return (
    <th
      scope="col"
      class={num ? 'num' : ''}
      aria-sort={on ? (turned ? 'ascending' : 'descending') : undefined}
    >
      <button type="button" class="th-b" onClick={() => setParams({ sort: next }, true)}>
        {title}
        {on && <Ico n={turned ? 'up' : 'down'} s />}
      </button>
    </th>
  );
};

/** When each service worked on it: a small waterfall of services. */
function Lines({ t, colours }: { t: TraceRow; colours: Of }) {
  const list = [...t.services].sort((a, b) => a.after_ms - b.after_ms).slice(0, LINES_MOST),
    x = (ms: number): number => (t.duration_ms > 0 ? (ms / t.duration_ms) * WIDE : 0),
    height = LINES_MOST * LINE_PX;
  return (
    <svg class="tl" width={WIDE} height={height} aria-hidden="true">
      {list.map((s, i) => (
        <rect
          key={s.name}
          class={'s' + (colours.get(s.name) || 8)}
          x={Math.min(WIDE - 2, x(s.after_ms))}
          y={((LINES_MOST - list.length) / 2 + i) * LINE_PX}
          width={Math.max(2, x(s.lasted_ms))}
          height={LINE_PX - 1}
          fill="currentColor"
        />
      ))}
    </svg>
  );
}

const When = ({ ms }: { ms: number }) => (
  <td class="mono faint" title={fullTime(ms)} data-head="Start">
    {clock(ms, range.value.toMs, true)}
  </td>
);
const Took = ({ ms, most }: { ms: number; most: number }) => (
  <td class="num took" data-head="Duration" title={`${ms} ms`}>
    <Bar ratio={ms / most} />
    <b>{fmt(ms, 'milliseconds')}</b>
  </td>
);

export function TraceTable({
  rows,
  sort,
  colours,
}: {
  rows: readonly TraceRow[];
  sort: Sort;
  colours: Of;
}) {
  const most = rows.reduce((m, t) => Math.max(m, t.duration_ms), 1e-6);
  return (
    <div class="tx">
      <table class="tbl cards-s tr-t">
        <caption class="vh">Traces</caption>
        <thead>
          <tr>
            <th scope="col">Trace</th>
            <Head title="Start" by="newest" sort={sort} />
            <th scope="col" class="hide-s">
              Services
            </th>
            <Head title="Spans" by="spans" sort={sort} num />
            <Head title="Errors" by="errors" sort={sort} num />
            <Head title="Duration" by="duration" sort={sort} num />
          </tr>
        </thead>
        <tbody>
          {rows.map((t) => (
            <tr key={t.id} class="row-link" onClick={openRowLink}>
              <td class="tr-n">
                <a
                  href={href('/traces/' + t.id, { q: param('q') || undefined })}
                  title={`${t.service} ${t.name}\n${t.id}`}
                >
                  <span class={'sw s' + (colours.get(t.service) || 8)} />
                  <span class="name">{t.service || 'unknown'}</span>
                  <span class="dim cut">{t.name}</span>
                </a>
              </td>
              <When ms={t.start_ms} />
              <td
                class="hide-s"
                title={t.services.map((s) => `${s.name}: ${plural(s.spans, 'span')}`).join('\n')}
              >
                <span class="tr-s">
                  <Lines t={t} colours={colours} />
                  <span class="faint">{t.services.length}</span>
                </span>
              </td>
              <td class="num" data-head="Spans">
                {whole(t.spans)}
              </td>
              <td class={'num' + (t.errors ? ' c-alarm' : ' faint')} data-head="Errors">
                {t.errors > 0 && <Glyph s="alarm" />} {whole(t.errors)}
              </td>
              <Took ms={t.duration_ms} most={most} />
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

export function SpanTable({
  rows,
  sort,
  colours,
}: {
  rows: readonly SpanRow[];
  sort: Sort;
  colours: Of;
}) {
  const most = rows.reduce((m, t) => Math.max(m, t.duration_ms), 1e-6);
  return (
    <div class="tx">
      <table class="tbl cards-s tr-t">
        <caption class="vh">Spans</caption>
        <thead>
          <tr>
            <th scope="col">Span</th>
            <Head title="Start" by="newest" sort={sort} />
            <th scope="col">In trace</th>
            <th scope="col">Kind</th>
            <th scope="col">Attributes</th>
            <Head title="Duration" by="duration" sort={sort} num />
          </tr>
        </thead>
        <tbody>
          {rows.map((s, i) => (
            <tr key={i} class="row-link" onClick={openRowLink}>
              <td class="tr-n">
                <a
                  href={href('/traces/' + s.trace, { sel: s.id })}
                  title={`${s.service} ${s.name}\n${s.trace}`}
                >
                  <span class={'sw s' + (colours.get(s.service) || 8)} />
                  <span class="name">{s.service || 'unknown'}</span>
                  <span class="dim cut">{s.name}</span>
                  {s.status === 'error' && (
                    <>
                      <Glyph s="alarm" />
                      <span class="vh">error</span>
                    </>
                  )}
                </a>
              </td>
              <When ms={s.start_ms} />
              <td class="tr-r faint" data-head="In trace">
                <Mid text={`${s.root_service} ${s.root_name}`} />
              </td>
              <td class="faint" data-head="Kind">
                {s.kind}
              </td>
              <td class="tr-a mono faint" data-head="Attributes">
                <span class="cut">
                  {s.attributes.map(([k, v]) => `${k}=${valueText(v)}`).join(' ')}
                </span>
              </td>
              <Took ms={s.duration_ms} most={most} />
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
