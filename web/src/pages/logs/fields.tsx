// What there is to filter by: the fields of the lines, with how many have each value. Counted when a field is opened.
import { useState } from 'preact/hooks';
import { valuesOf } from '../../api/logs.ts';
import { inert, levelGroup } from '../../lib/logs/line.ts';
import { hidden, type Place, type Places } from '../../lib/logs/logql.ts';
import type { Range } from '../../lib/timespec.ts';
import { fmt } from '../../lib/units.ts';
import { Ico } from '../../parts/icon.tsx';
import { Mid } from '../../parts/mid.tsx';
import { Bar } from '../../parts/state.tsx';
import { queued, useScan } from '../../state/search.ts';
import { chosen, filterBy } from './query.ts';

const VALUES = 10,
  SHOWN_MOST = 100,
  /** Open from the start. */
  FIRST = ['detected_level', 'service_name'],
  TITLES: Record<string, string> = { detected_level: 'level', service_name: 'service' },
  titleOf = (name: string): string => TITLES[name] ?? name,
  TONES = { error: 'c-alarm', warn: 'c-warn', info: 'c-quiet', debug: 'c-quiet' };

function Group({
  name,
  place,
  query,
  range,
}: {
  name: string;
  place: Place;
  query: string | null;
  range: Range;
}) {
  const [open, setOpen] = useState(FIRST.includes(name)),
    counted =
      query === null || place === 'stream' || place === 'sent' || query.includes('| ' + place)
        ? query
        : `${query} | ${place}`,
    l = useScan(
      open && counted !== null ? queued((s) => valuesOf(counted, name, range, VALUES, s)) : null,
      [open, counted, range.fromMs, range.toMs],
      counted ?? '',
    ).value,
    most = l.data?.[0]?.lines ?? 1,
    on = chosen(name);
  return (
    <div class="fg">
      <button type="button" class="fg-h" aria-expanded={open} onClick={() => setOpen(!open)}>
        <Ico n={open ? 'down' : 'right'} s />
        <Mid text={inert(titleOf(name))} />
      </button>
      {open && (
        <ul>
          {(l.data ?? []).map((v) => (
            <li key={v.name}>
              <button
                type="button"
                class={'fv' + (on === v.name ? ' on' : '')}
                aria-pressed={on === v.name}
                title={`Filter by ${name}=${inert(v.name)}; Alt-click to exclude`}
                onClick={(e) => filterBy(name, v.name, e.altKey)}
              >
                <span class="fv-t">
                  <Mid text={inert(v.name)} />
                  <span class="n">{fmt(v.lines)}</span>
                </span>
                <Bar
                  ratio={v.lines / most}
                  tone={name === 'detected_level' ? TONES[levelGroup(v.name)] : undefined}
                />
              </button>
            </li>
          ))}
        </ul>
      )}
      {open && l.error && l.status !== 400 && <p class="small c-undet">{l.error}</p>}
      {open && l.data?.length === 0 && <p class="small faint">No lines have this field.</p>}
    </div>
  );
}

export function Fields({
  places,
  query,
  range,
}: {
  places: Places;
  /** Null while it is not known yet. */
  query: string | null;
  range: Range;
}) {
  const [find, setFind] = useState(''),
    names = [...new Set([...FIRST, ...places.keys()])].filter((n) => !hidden(n, places)),
    fits = names.filter((n) => titleOf(n).toLowerCase().includes(find.toLowerCase()));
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
        {fits.slice(0, SHOWN_MOST).map((n) => (
          <Group key={n} name={n} place={places.get(n) ?? 'sent'} query={query} range={range} />
        ))}
        {fits.length > SHOWN_MOST && (
          <p class="small faint">{fits.length - SHOWN_MOST} more; search by name to find them.</p>
        )}
      </div>
    </aside>
  );
}
