import { useState } from 'preact/hooks';
import { Pop } from '../parts/pop.tsx';
import {
  clock,
  fieldTime,
  fromField,
  fullTime,
  parseFree,
  PRESETS,
  rangeText,
  resolveRange,
} from '../lib/timespec.ts';
import { zoneChosen } from '../lib/zone.ts';
import { chooseZone, live, range, serverNow, setAbsolute, setRange, spec } from '../state/time.ts';
import { Ico } from '../parts/icon.tsx';

const BROWSER_ZONE = Intl.DateTimeFormat().resolvedOptions().timeZone,
  ZONES: readonly string[] = Intl.supportedValuesOf?.('timeZone') ?? [];

/** Presets, free text, two calendars; always says the absolute range it would give. */
export function TimePicker({ onClose }: { onClose: () => void }) {
  const [text, setText] = useState('');
  const r = range.value,
    now = serverNow();
  const [from, setFrom] = useState(fieldTime(r.fromMs)),
    [to, setTo] = useState(fieldTime(r.toMs));
  const free = text ? parseFree(text, now) : null,
    freeRange = free && resolveRange(free, now);
  const fromMs = fromField(from),
    toMs = fromField(to),
    ordered = fromMs < toMs;
  const here = rangeText(spec.value);
  return (
    <Pop label="Select time range" onClose={onClose} right wide>
      <form
        class="tp-free"
        onSubmit={(e) => {
          e.preventDefault();
          if (free) {
            setRange(free);
            onClose();
          }
        }}
      >
        <label class="field">
          <Ico n="clock" s />
          <input
            data-first
            value={text}
            placeholder="3h, yesterday 14:00 to 16:00, 2026-11-22 09:00"
            aria-label="Time range expression"
            aria-describedby="tp-says"
            autocomplete="off"
            spellcheck={false}
            onInput={(e) => setText(e.currentTarget.value)}
          />
        </label>
        <p class="pop-p" id="tp-says" role="status">
          {!text
            ? `Current: ${clock(r.fromMs, now, true)} – ${clock(r.toMs, now, true)}${live.value ? ', live' : ''}`
            : freeRange
              ? `${fullTime(freeRange.fromMs)} to ${fullTime(freeRange.toMs)}`
              : 'Invalid time range. Enter a duration, a start time, or “start to end”.'}
        </p>
      </form>
      <div class="tp-cols">
        <div role="group" aria-label="Presets" class="tp-presets">
          {PRESETS.map(([name, s]) => (
            <button
              type="button"
              key={name}
              class="pi"
              aria-pressed={rangeText(s) === here}
              onClick={() => {
                setRange(s);
                onClose();
              }}
            >
              {name}
              {rangeText(s) === here && <Ico n="check" s />}
            </button>
          ))}
        </div>
        <form
          class="tp-cal"
          onSubmit={(e) => {
            e.preventDefault();
            if (ordered) {
              setAbsolute(fromMs, toMs);
              onClose();
            }
          }}
        >
          <label>
            From
            <input
              type="datetime-local"
              value={from}
              onInput={(e) => setFrom(e.currentTarget.value)}
            />
          </label>
          <label>
            To
            <input type="datetime-local" value={to} onInput={(e) => setTo(e.currentTarget.value)} />
          </label>
          {!ordered && <p class="c-warn small">“From” is after “To”.</p>}
          <button type="submit" class="ctl sm" disabled={!ordered}>
            Apply
          </button>
          <label>
            Time zone
            <select
              class="inp"
              value={zoneChosen()}
              onChange={(e) => chooseZone(e.currentTarget.value)}
            >
              <option value="">Browser time ({BROWSER_ZONE})</option>
              <option value="UTC">UTC</option>
              {ZONES.filter((z) => z !== 'UTC').map((z) => (
                <option key={z} value={z}>
                  {z.replace(/_/g, ' ')}
                </option>
              ))}
            </select>
          </label>
          <p class="pop-p">
            <span class="key">←</span> <span class="key">→</span> move by half the range,{' '}
            <span class="key">z</span> zooms out, <span class="key">.</span> jumps to now.
          </p>
        </form>
      </div>
    </Pop>
  );
}
