// Extra columns and line wrapping of the log table. Both are in the URL.
import { computed } from '@preact/signals';
import { useState } from 'preact/hooks';
import { fieldOf, fieldsIn, hostOf, inert, type LogRow } from '../../lib/logs/line.ts';
import { hidden } from '../../lib/logs/logql.ts';
import { Ico } from '../../parts/icon.tsx';
import { Pop } from '../../parts/pop.tsx';
import { narrow } from '../../state/theme.ts';
import { param, setParams } from '../../state/url.ts';
import { places } from './query.ts';

const FIXED = ['detected_level', 'service_name'];

export const columns = computed(() =>
  narrow.value ? [] : param('cols').split(',').filter(Boolean),
);
/** On by default on a phone, where a row would show only a few words. */
export const wraps = computed(() => (param('wrap') ? param('wrap') === '1' : narrow.value));

export const columnValue = (r: LogRow, name: string): string =>
  inert(
    (name === 'host' ? hostOf(r) : fieldOf(r, name)) ||
      (fieldsIn(r.text).find((f) => f.name === name)?.value ?? ''),
  );

export function ColumnsMenu() {
  const [open, setOpen] = useState(false),
    known = places.value ?? new Map(),
    chosen = columns.value,
    names = new Set([
      'host',
      ...chosen,
      ...[...known.keys()].filter((n) => !FIXED.includes(n) && !hidden(n, known)).sort(),
    ]);
  const toggle = (name: string): void =>
    setParams(
      {
        cols: (chosen.includes(name) ? chosen.filter((c) => c !== name) : [...chosen, name]).join(
          ',',
        ),
      },
      true,
    );
  return (
    <>
      <button
        type="button"
        class={'ctl sm' + (wraps.value ? ' on' : '')}
        aria-pressed={wraps.value}
        onClick={() =>
          setParams(
            { wrap: wraps.value !== narrow.value ? undefined : wraps.value ? '0' : '1' },
            true,
          )
        }
      >
        Wrap
      </button>
      {!narrow.value && (
        <span class="rel">
          <button type="button" class="ctl sm" aria-expanded={open} onClick={() => setOpen(!open)}>
            <Ico n="table" s />
            Columns
          </button>
          {open && (
            <Pop label="Columns" right onClose={() => setOpen(false)}>
              <div class="pop-list">
                {[...names].map((name) => (
                  <label key={name} class="pi">
                    <input
                      type="checkbox"
                      checked={chosen.includes(name)}
                      onChange={() => toggle(name)}
                    />
                    <span class="cut">{inert(name)}</span>
                  </label>
                ))}
              </div>
            </Pop>
          )}
        </span>
      )}
    </>
  );
}
