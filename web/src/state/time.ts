// One time range for all panels of a page, kept in `t=`; one clock; pause.
import { computed, effect, signal, untracked } from '@preact/signals';
import {
  durationText,
  isLive,
  parseDuration,
  parseRange,
  rangeText,
  resolveRange,
  untilNow,
  type Range,
  type RangeSpec,
} from '../lib/timespec.ts';
import { setZone } from '../lib/zone.ts';
import { page, param, setParams } from './url.ts';

// The zone is this person's choice: kept in the browser, read before the first time is written.
const ZONE_KEY = 'belfry.zone';
try {
  setZone(localStorage.getItem(ZONE_KEY) ?? '');
} catch {
  /* storage is off: the browser's zone */
}
/** Times stand in every corner of a page, so it is loaded again. `''` is the browser's own zone. */
export function chooseZone(name: string): void {
  try {
    if (name) localStorage.setItem(ZONE_KEY, name);
    else localStorage.removeItem(ZONE_KEY);
  } catch {
    return;
  }
  location.reload();
}

const FALLBACK: RangeSpec = { from: 'now-1h', to: 'now' };

export const paused = signal(false);
export const hidden = signal(document.hidden);
document.addEventListener('visibilitychange', () => {
  hidden.value = document.hidden;
});

/** Server time minus this browser's clock in ms, from the frame's answers. */
export const skewMs = signal(0);
export const serverNow = (): number => Date.now() + skewMs.value;

/** The clock that panels follow: ticks once per refresh of the page, stands still while paused or hidden. */
export const now = signal(serverNow());

const rangeParam = computed(() => param('t'));
export const spec = computed<RangeSpec>(() => {
  const asked = parseRange(rangeParam.value);
  if (asked && resolveRange(asked, Date.now())) return asked;
  return page.value?.range ?? FALLBACK;
});
export const live = computed(() => isLive(spec.value));
export const refreshMs = computed(() => {
  if (param('refresh') === 'off') return 0;
  const asked = parseDuration(param('refresh'));
  return asked ? Math.max(1000, asked) : (page.value?.refreshMs ?? 10_000);
});
/** How often this page asks again, 0 for never; the page's own pace needs no word in the address. */
export const setRefresh = (ms: number): void => {
  paused.value = false;
  setParams({
    refresh: ms === page.value?.refreshMs ? undefined : ms ? durationText(ms) : 'off',
  });
};
const selected = computed<Range>(
  () => resolveRange(spec.value, now.value) ?? { fromMs: now.value - 3_600_000, toMs: now.value },
);
/** The selected range up to now. In the future, rate windows drain and show a recovery that has not happened. */
export const pastRange = computed<Range>(() => untilNow(selected.value, untracked(serverNow)));
/** Pages that list stored records keep the future, because a sender's clock can be ahead. */
export const range = computed<Range>(() =>
  page.value?.listsRecords ? selected.value : pastRange.value,
);

/** The difference is measured each second; only a clock that is wrong by much moves the panels. */
const wrongBy10s = computed(() => Math.round(skewMs.value / 10_000));

let ticking = false;
/** Whether only the passing of time caused the current render. Renders are microtasks, so they run before the next timer. */
export const isRefresh = (): boolean => ticking;

function tick(): void {
  ticking = true;
  now.value = untracked(serverNow);
  setTimeout(() => {
    ticking = false;
  });
}

let timer: ReturnType<typeof setInterval> | undefined,
  before = { skew: 0, hidden: hidden.peek() };
effect(() => {
  clearInterval(timer);
  const every = refreshMs.value,
    // Neither a return to the tab nor a clock correction, which one slow response can cause, restarts running requests.
    catchesUp = wrongBy10s.value !== before.skew || hidden.value !== before.hidden;
  before = { skew: wrongBy10s.value, hidden: hidden.value };
  if (paused.value || hidden.value) return;
  if (catchesUp) tick();
  else now.value = untracked(serverNow);
  if (every) timer = setInterval(tick, every);
});

export function setRange(s: RangeSpec): void {
  const mine = page.value?.range;
  setParams({ t: mine && rangeText(mine) === rangeText(s) ? undefined : rangeText(s) });
}
const absolute = (fromMs: number, toMs: number): RangeSpec => ({
  from: String(Math.round(fromMs)),
  to: String(Math.round(toMs)),
});
export const setAbsolute = (fromMs: number, toMs: number): void => setRange(absolute(fromMs, toMs));

export function shift(direction: 1 | -1): void {
  const { fromMs, toMs } = range.value,
    by = ((toMs - fromMs) / 2) * direction;
  if (direction > 0 && toMs + by >= serverNow()) {
    toNow();
    return;
  }
  setAbsolute(fromMs + by, toMs + by);
}
export function toNow(): void {
  const { fromMs, toMs } = range.value;
  paused.value = false;
  setRange({
    from: 'now-' + durationText(Math.max(1000, Math.round((toMs - fromMs) / 1000) * 1000)),
    to: 'now',
  });
}
export function zoomOut(): void {
  const { fromMs, toMs } = range.value,
    span = toMs - fromMs;
  if (live.value)
    setRange({ from: 'now-' + durationText(Math.round(span / 1000) * 2000), to: 'now' });
  else setAbsolute(fromMs - span / 2, Math.min(serverNow(), toMs + span / 2));
}

/** The present URL with relative times made absolute, for sharing. */
export function frozenUrl(): string {
  const u = new URL(location.href),
    { fromMs, toMs } = range.value;
  if (page.value?.range) u.searchParams.delete('t');
  const t = page.value?.range ? `t=${Math.round(fromMs)}..${Math.round(toMs)}` : '';
  const rest = u.search.replace(/^\?/, '');
  return u.origin + u.pathname + (t || rest ? '?' + [rest, t].filter(Boolean).join('&') : '');
}

/** The moment that the address names. */
export const momentMs = computed(() => Number(param('at')) || null);
/** Where the pointer or the keyboard is in time, shared by every chart of the page; elsewhere that moment. */
export const crossMs = signal<number | null>(null);
effect(() => {
  crossMs.value = momentMs.value;
});
