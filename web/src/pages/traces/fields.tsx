// What there is to filter by, with how many spans have it: services, the operations of the chosen one, attributes.
import { useState } from 'preact/hooks';
import { spanCountsBy } from '../../api/traceql.ts';
import { attributesSeen, type Seen } from '../../api/traces.ts';
import { fieldOf, type Condition } from '../../lib/trace/chips.ts';
import type { Range } from '../../lib/timespec.ts';
import { fmt } from '../../lib/units.ts';
import { Ico } from '../../parts/icon.tsx';
import { Mid } from '../../parts/mid.tsx';
import { Bar } from '../../parts/state.tsx';
import { useAsk, type Loaded } from '../../state/live.ts';
import { queued, useScan } from '../../state/search.ts';
import { addCondition } from './query_bar.tsx';

const SHOWN = 8,
  ATTRIBUTES_MOST = 200;

const REFRESH_MS_MIN = 30_000,
  REFRESHES_PER_RANGE = 200;

function useCounts(key: string | null, q: string, range: Range): Loaded<readonly Seen[]> {
  const width = range.toMs - range.fromMs,
    due = Math.floor(range.toMs / Math.max(REFRESH_MS_MIN, width / REFRESHES_PER_RANGE));
  return useScan(
    key === null ? null : queued((s) => spanCountsBy(q, fieldOf(key), range, s)),
    [key, q, width, due],
    q,
  ).value;
}

function Values({
  rows,
  keyOf,
  colours,
}: {
  rows: readonly Seen[];
  keyOf: string;
  colours?: ReadonlyMap<string, number>;
}) {
  const [all, setAll] = useState(false),
    most = rows.reduce((m, r) => Math.max(m, r.spans), 1);
  return (
    <ul>
      {(all ? rows : rows.slice(0, SHOWN)).map((r) => (
        <li key={r.name}>
          <button
            type="button"
            class="fv"
            title={`Filter by ${keyOf}=${r.name}`}
            onClick={() => addCondition({ key: keyOf, op: '=', value: r.name })}
          >
            <span class="fv-t">
              <Mid text={r.name || '(empty)'} />
              <span class="n">{fmt(r.spans)}</span>
            </span>
            <Bar
              ratio={r.spans / most}
              tone={colours ? 's' + (colours.get(r.name) || 8) : undefined}
            />
          </button>
        </li>
      ))}
      {rows.length > SHOWN && (
        <li>
          <button type="button" class="ctl sm ghost" onClick={() => setAll(!all)}>
            {all ? 'Show fewer' : `${rows.length - SHOWN} more`}
          </button>
        </li>
      )}
    </ul>
  );
}

function Group({ name, q, range }: { name: string; q: string; range: Range }) {
  const [open, setOpen] = useState(false),
    rows = useCounts(open ? '.' + name : null, q, range);
  return (
    <div class="fg">
      <button type="button" class="fg-h" aria-expanded={open} onClick={() => setOpen(!open)}>
        <Ico n={open ? 'down' : 'right'} s />
        <Mid text={name} />
        {rows.data && <span class="n">{rows.data.length}</span>}
      </button>
      {open && rows.data && <Values rows={rows.data} keyOf={name} />}
      {open && rows.error && <p class="small c-undet">{rows.error}</p>}
    </div>
  );
}

export function Fields({
  q,
  conditions,
  colours,
  range,
}: {
  /** The spans that are counted. */
  q: string;
  conditions: readonly Condition[];
  colours: ReadonlyMap<string, number>;
  range: Range;
}) {
  const [find, setFind] = useState(''),
    service = conditions.find((c) => c.key === 'service' && c.op === '=')?.value,
    due = Math.floor(range.toMs / 60_000),
    width = range.toMs - range.fromMs;
  const counted = useCounts('service', q, range),
    services = counted.data ?? [],
    operations = useCounts(service ? 'name' : null, q, range).data ?? [],
    attributes = useAsk((s) => attributesSeen(range, s), [due, width]).value.data ?? [],
    fits = (r: Seen): boolean => r.name.toLowerCase().includes(find.toLowerCase());
  return (
    <aside class="side tr-side" aria-label="Fields">
      <label class="field">
        <Ico n="filter" s />
        <input
          value={find}
          placeholder="Find a field"
          aria-label="Find a field"
          spellcheck={false}
          autocomplete="off"
          onInput={(e) => setFind(e.currentTarget.value)}
        />
      </label>
      <div class="tr-fields">
        <div class="fg">
          <h2 class="fg-h">service {counted.data && <span class="n">{services.length}</span>}</h2>
          <Values rows={services.filter(fits)} keyOf="service" colours={colours} />
          {counted.error && counted.status !== 400 && <p class="small c-undet">{counted.error}</p>}
        </div>
        {service && operations.length > 0 && (
          <div class="fg">
            <h2 class="fg-h">
              name <span class="n">{operations.length}</span>
            </h2>
            <Values rows={operations.filter(fits)} keyOf="name" />
          </div>
        )}
        {attributes
          .filter((a) => fits(a) && a.name !== 'service.name')
          .slice(0, ATTRIBUTES_MOST)
          .map((a) => (
            <Group key={a.name} name={a.name} q={q} range={range} />
          ))}
        {attributes.length > ATTRIBUTES_MOST && (
          <p class="small faint">
            {attributes.length - ATTRIBUTES_MOST} more; search by name to find them.
          </p>
        )}
      </div>
    </aside>
  );
}
