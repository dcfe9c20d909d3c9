// What is different about some of the traces or spans: the fields whose values explain most, and where the time goes.
import { useState } from 'preact/hooks';
import type { Overview } from '../../api/traces.ts';
import {
  getDifference,
  type Difference,
  type FieldShares,
  type OperationTimes,
  type ValueShares,
} from '../../api/trace_sets.ts';
import { conditionsOf, isError, keyOf, traceqlOf, type Condition } from '../../lib/trace/chips.ts';
import { withGroups } from '../../lib/trace/filters.ts';
import { typedFilters } from '../../state/trace_filters.ts';
import { clock, type Range } from '../../lib/timespec.ts';
import { fmt, plural, whole } from '../../lib/units.ts';
import { Choose } from '../../parts/choose.tsx';
import { Empty, Panel } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { Seg } from '../../parts/seg.tsx';
import { Bar, Chip } from '../../parts/state.tsx';
import { useAsk, type Loaded } from '../../state/live.ts';
import { param, setParams } from '../../state/url.ts';
import { addCondition } from './query_bar.tsx';
import {
  against,
  EARLIER,
  ERRORS,
  select,
  slowest,
  type Counted,
  type Selection,
} from './selection.ts';

const FIELDS = 20,
  SHOWN = 4;

export default function Differences({
  q,
  of,
  range,
  o,
  selection,
}: {
  q: string;
  of: Counted;
  range: Range;
  o: Loaded<Overview>;
  selection: Selection | null;
}) {
  const [limit, setLimit] = useState(FIELDS),
    earlier = against(),
    asked = selection && askedFor(q, of, range, selection, earlier),
    l = useAsk(asked ? (s) => getDifference({ of, limit, ...asked }, s) : null, [
      q,
      of,
      range.fromMs,
      range.toMs,
      JSON.stringify(selection),
      limit,
      earlier,
    ]).value;
  return (
    <div class="df">
      <Chooser
        o={o.data}
        of={of}
        selection={selection}
        d={l.data}
        sinceMs={
          l.data && asked && l.data.complete_from_ms > asked.range.fromMs + 1000
            ? l.data.complete_from_ms
            : 0
        }
      />
      {!selection ? (
        o.data && (
          <Empty icon="traces" title={`No ${of} to compare`}>
            Change the time range or remove a filter.
          </Empty>
        )
      ) : (
        <div class={'df-b' + (l.loading && l.data ? ' wait' : '')}>
          <Panel l={l} what="the comparison" rows={8}>
            {(d) => (
              <Compared
                d={d}
                selection={selection}
                onMore={() => setLimit(limit + FIELDS)}
                limit={limit}
              />
            )}
          </Panel>
        </div>
      )}
    </div>
  );
}

/** With an earlier time the selection narrows both, and the time tells them apart. */
function askedFor(
  q: string,
  of: Counted,
  range: Range,
  { query, within }: Selection,
  earlier: number,
) {
  if (!earlier) return { q, range, selection: query, within };
  const now = within ?? range,
    joined = of === 'spans' ? `${q || '{}'} | ${query || '{}'}` : `(${q || '{}'}) && ${query}`;
  return {
    q: query ? joined : q,
    range: { fromMs: now.fromMs - earlier, toMs: now.toMs - earlier },
    selection: '',
    within: now,
  };
}

/** What the selection is, and other ways to choose one. */
function Chooser({
  o,
  of,
  selection,
  d,
  sinceMs,
}: {
  o: Overview | null;
  of: Counted;
  selection: Selection | null;
  d: Difference | null;
  /** Older ones are too many to compare; 0: all were. */
  sinceMs: number;
}) {
  const [text, setText] = useState(''),
    slow = o ? slowest(o, of) : '',
    conditions = selection ? conditionsOf(selection.query) : [],
    within = selection?.within ?? null,
    set = (query: string, w: Range | null = within): void => select({ query, within: w });
  const add = async (): Promise<void> => {
    setText('');
    const more = await typedFilters(text),
      kept = (conditions ?? []).filter((x) => !more.flat().some((c) => c.key === x.key));
    if (more.length) set(withGroups(traceqlOf(kept), more));
  };
  return (
    <div class="df-c">
      <span class="label">Selected</span>
      {conditions?.map((c, i) => (
        <Chip
          key={i}
          k={isError(c) ? '' : c.key + c.op}
          v={isError(c) ? 'error' : c.value}
          on
          onRemove={() => set(traceqlOf(conditions.filter((_, j) => j !== i)))}
        />
      ))}
      {!conditions && <Chip v={selection!.query} on onRemove={() => set('')} />}
      {within && (
        <Chip
          v={`${clock(within.fromMs, within.toMs, true)} to ${clock(within.toMs, within.toMs, true)}`}
          on
          onRemove={() => set(selection!.query, null)}
        />
      )}
      <label class="field df-i">
        <Ico n="filter" s />
        <input
          value={text}
          placeholder="or a filter such as host=tower-1"
          aria-label="Selection filter"
          autocomplete="off"
          spellcheck={false}
          onInput={(e) => setText(e.currentTarget.value)}
          onKeyDown={(e) => {
            if (e.key === 'Enter') void add();
          }}
        />
      </label>
      <button type="button" class="ctl sm" disabled={!o?.errors} onClick={() => set(ERRORS, null)}>
        Errors
      </button>
      <button type="button" class="ctl sm" disabled={!slow} onClick={() => set(slow, null)}>
        Slowest 10%
      </button>
      <span class="df-e">
        <span class="faint small" role="status">
          {d && `${whole(d.selected)} vs. ${whole(d.others)}`}
          {sinceMs > 0 && ` since ${clock(sinceMs, Date.now(), true)}`}
        </span>
        <Choose
          label="Compared with"
          value={param('against')}
          options={EARLIER}
          onPick={(v) => setParams({ against: v || undefined }, true)}
        />
        <Seg
          label="Comparison unit"
          value={of}
          options={
            [
              ['traces', 'Whole traces'],
              ['spans', 'Individual spans'],
            ] as const
          }
          onPick={(v) =>
            setParams({ of: v === 'spans' ? v : undefined, set: undefined, in: undefined }, true)
          }
        />
      </span>
    </div>
  );
}

function Compared({
  d,
  selection,
  limit,
  onMore,
}: {
  d: Difference;
  selection: Selection;
  limit: number;
  onMore: () => void;
}) {
  const before = against() > 0;
  // What was asked for is no news.
  const asked = new Set((conditionsOf(selection.query) ?? []).map((c) => c.key)),
    fields = d.fields.filter((f) => !asked.has(keyOf(f.field)));
  if (!d.selected || !d.others)
    return (
      <Empty
        icon="filter"
        title={
          !d.selected
            ? `No ${d.of} are selected`
            : before
              ? `No matching ${d.of} in the baseline period`
              : 'Everything is selected'
        }
      >
        {before && d.selected
          ? 'Choose a different baseline period.'
          : 'Drag on the heatmap to select, or choose “Errors” or “Slowest 10%”.'}
      </Empty>
    );
  return (
    <>
      <section class="df-f" aria-labelledby="df-h">
        <header>
          <h2 class="h2" id="df-h">
            Attribute differences
          </h2>
          <span class="faint small hide-s">click a value to filter by it</span>
          <span class="grow" />
          <span class="lg small">
            <span class="sw s2" />
            {before ? 'current' : 'selected'}
          </span>
          <span class="lg small">
            <span class="sw rest" />
            {before ? 'baseline' : 'baseline'}
          </span>
        </header>
        {fields.length ? (
          <ul>
            {fields.map((f) => (
              <Field key={f.field} f={f} d={d} />
            ))}
          </ul>
        ) : (
          <Empty icon="check" title="No significant differences">
            {d.selected < 20
              ? `With only ${plural(d.selected, d.of.slice(0, -1))}, differences may be due to chance. Try a larger selection.`
              : 'Attribute values are distributed similarly in both sets.'}
          </Empty>
        )}
        {d.fields.length === limit && (
          <div class="more-row">
            <button type="button" class="ctl sm" onClick={onMore}>
              Show more
            </button>
          </div>
        )}
      </section>
      {d.operations.length > 0 && <Times list={d.operations} />}
    </>
  );
}

const share = (n: number, all: number): number => (all ? n / all : 0);
const percent = (x: number): string => fmt(x, 'ratio');

/** What a click on the value asks for. */
function conditionsFor(key: string, v: ValueShares): Condition[] {
  if (v.value !== undefined) return [{ key, op: '=', value: v.value }];
  const out: Condition[] = [];
  if (v.from !== undefined && v.from !== null) out.push({ key, op: '>=', value: String(v.from) });
  if (v.to !== undefined) out.push({ key, op: '<', value: String(v.to) });
  return out;
}
const wordsOf = (v: ValueShares): string =>
  v.value !== undefined
    ? v.value || '(empty)'
    : v.from === undefined || v.from === null
      ? 'below 0'
      : `${fmt(v.from)} to ${fmt(v.to!)}`;

function Field({ f, d }: { f: FieldShares; d: Difference }) {
  const [all, setAll] = useState(false),
    key = keyOf(f.field),
    /** How much of both sets has the field at all: news when not all have it. */
    has = { selected: share(f.selected, d.selected), others: share(f.others, d.others) },
    telling =
      Math.abs(has.selected - has.others) > 0.1 &&
      !f.values.some((v) => v.selected === f.selected && v.others === f.others),
    values = all ? f.values : f.values.slice(0, SHOWN),
    left = f.values_count - f.values.length;
  return (
    <li class="df-r">
      <div class="df-n">
        <b class="cut" title={f.field}>
          {key}
        </b>
        <Bar ratio={f.difference} label={`differs by at least ${percent(f.difference)}`} />
      </div>
      <ul>
        {telling && (
          <Pair
            words="any value"
            quiet
            a={has.selected}
            b={has.others}
            onPick={() => addCondition({ key, op: '!=', value: 'nil' })}
          />
        )}
        {values.map((v) => (
          <Pair
            key={wordsOf(v)}
            words={wordsOf(v)}
            a={share(v.selected, d.selected)}
            b={share(v.others, d.others)}
            onPick={() => addCondition(...conditionsFor(key, v))}
          />
        ))}
        {f.values.length > SHOWN && (
          <li>
            <button type="button" class="ctl sm ghost" onClick={() => setAll(!all)}>
              {all ? 'Show fewer' : `${f.values.length - SHOWN} more`}
            </button>
          </li>
        )}
        {all && left > 0 && f.values[0]?.value !== undefined && (
          <li class="faint small">{plural(left, 'other value')} with smaller differences.</li>
        )}
      </ul>
    </li>
  );
}

const Pair = ({
  words,
  quiet,
  a,
  b,
  onPick,
}: {
  words: string;
  quiet?: boolean;
  a: number;
  b: number;
  onPick: () => void;
}) => (
  <li>
    <button
      type="button"
      class="df-v"
      title={`${words}\n${percent(a)} of the selection, ${percent(b)} of the baseline`}
      onClick={onPick}
    >
      <span class={'cut' + (quiet ? ' faint' : '')}>{words}</span>
      <span class="df-p" aria-hidden="true">
        <i class="s2" style={{ width: `${a * 100}%` }} />
        <i class="rest" style={{ width: `${b * 100}%` }} />
      </span>
      <span class="num">{percent(a)}</span>
      <span class="num faint">{percent(b)}</span>
    </button>
  </li>
);

/** Own time of operations in the mean of a trace. */
function Times({ list }: { list: readonly OperationTimes[] }) {
  const most = list.reduce((m, x) => Math.max(m, x.selected_ms, x.others_ms), 1e-9);
  return (
    <section class="df-t" aria-labelledby="dt-h">
      <header>
        <h2 class="h2" id="dt-h">
          Time by operation
        </h2>
        <span class="faint small">mean self time and network time per trace</span>
      </header>
      <ul>
        {list.map((x) => {
          const more = x.selected_ms - x.others_ms;
          return (
            <li key={x.service + '\n' + x.name}>
              <button
                type="button"
                class="df-v"
                title={`${x.service} ${x.name}: ${fmt(x.selected_calls)} calls per selected trace, ${fmt(x.others_calls)} per baseline trace`}
                onClick={() =>
                  addCondition(
                    { key: 'service', op: '=', value: x.service },
                    ...(x.network ? [] : [{ key: 'name', op: '=' as const, value: x.name }]),
                  )
                }
              >
                <span class="cut">
                  <b>{x.service}</b> <span class="dim">{x.name}</span>
                  <span class="df-calls faint">
                    {fmt(x.selected_calls)} vs. {fmt(x.others_calls)} calls
                  </span>
                </span>
                <span class="df-p" aria-hidden="true">
                  <i class="s2" style={{ width: `${(x.selected_ms / most) * 100}%` }} />
                  <i class="rest" style={{ width: `${(x.others_ms / most) * 100}%` }} />
                </span>
                <span class="num">{fmt(x.selected_ms, 'milliseconds')}</span>
                <span class="num faint">
                  {more > 0 ? '+' : ''}
                  {fmt(more, 'milliseconds')}
                </span>
              </button>
            </li>
          );
        })}
      </ul>
    </section>
  );
}
