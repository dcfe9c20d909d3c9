// What services call: databases, queues, and whoever is not traced. Made of the spans of the range.
import { useEffect } from 'preact/hooks';
import {
  getSpanGroups,
  type GroupKind,
  type SpanGroup,
  type SpanGroups,
} from '../../api/span_groups.ts';
import { formatChips } from '../../lib/query_string.ts';
import { ago, fullTime } from '../../lib/timespec.ts';
import { fmt, plural, whole } from '../../lib/units.ts';
import { wordsOfChips } from '../../lib/bar_filters.ts';
import { isLiteral } from '../../lib/filter_syntax.ts';
import { Empty, Fault } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { Mid } from '../../parts/mid.tsx';
import { Seg } from '../../parts/seg.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { keepsHere } from '../../state/filter.ts';
import { usePoll } from '../../state/live.ts';
import { now, range, refreshMs } from '../../state/time.ts';
import { chips, href, param, setParams } from '../../state/url.ts';

const ROWS = 200;
const KINDS: readonly (readonly [GroupKind, string])[] = [
  ['databases', 'Databases'],
  ['queues', 'Queues'],
  ['outside', 'External'],
];
const NOTHING: Record<GroupKind, { title: string; text: string }> = {
  databases: {
    title: 'No database calls in this time range',
    text: 'Database queries from traced services appear here with their latency.',
  },
  queues: {
    title: 'No messages in this time range',
    text: 'Producers and consumers of message queues appear here.',
  },
  outside: {
    title: 'No external calls in this time range',
    text: 'Requests to endpoints that are not traced appear here.',
  },
};

/** What stands large in a row, and small beside it. */
const words = (kind: GroupKind, g: SpanGroup): [string, string] => {
  switch (kind) {
    case 'databases':
      return [g.query ?? '', [g.system, g.database].filter(Boolean).join(', ')];
    case 'queues':
      return [g.queue || 'unnamed queue', `${g.system}, ${g.does}`];
    case 'outside':
      return [g.address ?? '', ''];
  }
};

export default function CallsPage() {
  const kind = KINDS.find(([id]) => id === param('kind'))?.[0];
  return kind ? <Calls kind={kind} /> : <RedirectToErrors />;
}

/** Bookmarks without a kind, or with `kind=exceptions`, refer to exceptions. */
function RedirectToErrors() {
  useEffect(() => {
    const value = param('service'),
      f = formatChips(
        value ? [...chips.value, { name: 'service', value, not: false }] : chips.value,
      );
    location.replace(href('/errors', { f }));
  }, []);
  return null;
}

function Calls({ kind }: { kind: GroupKind }) {
  const service = param('service'),
    bar = wordsOfChips(chips.value.filter((c) => c.name === 'service')),
    // The server knows one service; the rest is left out here.
    asked =
      service || (bar.length === 1 && !bar[0]!.not && isLiteral(bar[0]!) ? bar[0]!.any[0]! : '');
  const l = usePoll(
      (s) => getSpanGroups(kind, range.value, asked, ROWS, s),
      refreshMs.value || 1e9,
      false,
      [kind, asked, param('t')],
    ).value,
    data = l.data && {
      ...l.data,
      rows: l.data.rows.filter((g) => keepsHere({ service: g.service })),
    };
  return (
    <div class="page">
      <div class="head">
        <h1>Outbound calls</h1>
        <Seg label="Show" value={kind} options={KINDS} onPick={(v) => setParams({ kind: v })} />
        {service && (
          <button
            type="button"
            class="chip on"
            title="Show all services"
            onClick={() => setParams({ service: undefined })}
          >
            service={service} <Ico n="x" s />
          </button>
        )}
        <span class="sub" role="status">
          {data && summary(data)}
          {l.data && l.error ? ` Refresh failed: ${l.error}` : ''}
        </span>
      </div>
      <section class="panel oh" aria-label={KINDS.find(([id]) => id === kind)![1]}>
        {data ? (
          <Table key={kind} kind={kind} rows={data.rows} />
        ) : l.error ? (
          <Fault l={l} what="these calls" />
        ) : (
          <Waiting rows={8} what="the spans" sinceMs={l.sinceMs} />
        )}
      </section>
    </div>
  );
}

const summary = (d: SpanGroups): string => {
  const count = d.rows.reduce((sum, g) => sum + g.count, 0);
  return `${plural(count, 'call')}${d.more ? `, top ${ROWS} types shown` : ''}`;
};

/** The last one. */
const example = (g: SpanGroup): string => href(`/traces/${g.trace}`, { sel: g.span });

type Column = 'count' | 'errors' | 'total_ms' | 'p50_ms' | 'p95_ms' | 'p99_ms' | 'last_ms';
const COLUMNS: readonly (readonly [Column, string])[] = [
  ['count', 'Count'],
  ['errors', 'Errors'],
  ['total_ms', 'Total'],
  ['p50_ms', 'p50'],
  ['p95_ms', 'p95'],
  ['p99_ms', 'p99'],
  ['last_ms', 'Last seen'],
];

/** Narrow screens have no room for these. */
const wide = (id: Column): string => (/errors|total|p50|p99/.test(id) ? ' only-l' : '');

const Table = ({ kind, rows }: { kind: GroupKind; rows: SpanGroup[] }) => {
  if (!rows.length)
    return (
      <Empty
        icon="db"
        title={NOTHING[kind].title}
        actions={
          <a class="ctl sm" href={href('/add')}>
            Add data
          </a>
        }
      >
        {NOTHING[kind].text}
      </Empty>
    );
  const by = COLUMNS.find(([id]) => id === param('by'))?.[0] ?? 'count',
    sorted = [...rows].sort((a, b) => b[by] - a[by]);
  return (
    <table class="tbl fixed card-m calls">
      <thead>
        <tr>
          <th scope="col">Call</th>
          <th scope="col" class="cl only-l">
            Service
          </th>
          {COLUMNS.map(([id, word]) => (
            <th
              key={id}
              scope="col"
              class={'num cn' + wide(id)}
              aria-sort={by === id ? 'descending' : 'none'}
            >
              <button
                type="button"
                class="th-b"
                title={`Sort by ${word}, descending`}
                onClick={() => setParams({ by: id === 'count' ? undefined : id }, true)}
              >
                {word}
                {by === id && <Ico n="down" s />}
              </button>
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {sorted.map((g) => {
          const [large, small] = words(kind, g),
            key = JSON.stringify([g.service, large, small]);
          return (
            <tr key={key}>
              <td>
                <a class="blk" href={example(g)}>
                  <Mid class="mono" text={large} />
                </a>
                {small && <span class="faint small cut blk">{small}</span>}
              </td>
              <td class="only-l">
                <button
                  type="button"
                  class="link cut"
                  onClick={() => setParams({ service: g.service })}
                >
                  {g.service || 'unnamed'}
                </button>
              </td>
              {COLUMNS.map(([id]) => (
                <Cell key={id} g={g} id={id} />
              ))}
            </tr>
          );
        })}
      </tbody>
    </table>
  );
};

const Cell = ({ g, id }: { g: SpanGroup; id: Column }) => {
  if (id === 'count')
    return (
      <td class="num" title={whole(g.count)}>
        {fmt(g.count, 'count')}
      </td>
    );
  if (id === 'errors')
    return (
      <td class={'num only-l ' + (g.errors ? 'c-alarm' : 'faint')}>{fmt(g.errors, 'count')}</td>
    );
  if (id === 'last_ms')
    return (
      <td class="num faint" title={fullTime(g.last_ms)}>
        {ago(g.last_ms, now.value)}
      </td>
    );
  return <td class={'num' + wide(id)}>{fmt(g[id] / 1000, 'seconds')}</td>;
};
