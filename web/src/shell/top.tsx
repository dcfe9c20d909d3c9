import { useRef } from 'preact/hooks';
import { Ico, Mark } from '../parts/icon.tsx';
import { Chip } from '../parts/state.tsx';
import { Pop } from '../parts/pop.tsx';
import { durationText, fullTime, rangeClock, rangeTitle } from '../lib/timespec.ts';
import { zoneChosen } from '../lib/zone.ts';
import {
  frozenUrl,
  now,
  paused,
  range,
  refreshMs,
  setRefresh,
  shift,
  spec,
} from '../state/time.ts';
import { chips, go, helpUrl, href, page, setChips } from '../state/url.ts';
import { chipHead } from '../lib/bar_filters.ts';
import { appliesToLabels } from '../lib/filters.ts';
import { filterActs } from '../state/filter.ts';
import { frame } from '../state/live.ts';
import { dark, flipTheme } from '../state/theme.ts';
import { session, signedIn, logout, switchTenant, tenantChoices } from '../api/session.ts';
import { copy, toast } from '../state/toast.ts';
import { messageOf } from '../api/http.ts';
import { param } from '../state/url.ts';
import { floating } from '../state/floating.ts';
import { EnvironmentPicker } from './environment_picker.tsx';
import { TimePicker } from './time_picker.tsx';

const MAC = /Mac|iPhone|iPad/.test(navigator.platform);

function Omni() {
  const list = chips.value,
    by = page.value?.filterBy;
  const openIt = (): void => {
    floating.value = 'palette';
  };
  return (
    <div class="omni">
      <Ico n="search" />
      {list.map((c, i) => (
        <Chip
          key={i}
          k={chipHead(c)}
          v={c.value}
          on={filterActs(c)}
          title={
            filterActs(c)
              ? 'Click to edit, Alt-click to negate.'
              : !appliesToLabels(c)
                ? 'Comparisons apply only to Logs and Traces.'
                : by
                  ? `This page can only filter by ${by.join(', ')}. The filter is kept for other pages.`
                  : 'Filters do not apply to this page. The filter is kept for other pages.'
          }
          onClick={(e) => {
            if (e.altKey) setChips(list.map((x, j) => (j === i ? { ...x, not: !x.not } : x)));
            else openIt();
          }}
          onRemove={() => setChips(list.filter((_, j) => j !== i))}
        />
      ))}
      <button type="button" class="omni-b" aria-haspopup="dialog" onClick={openIt}>
        <span class="cut grow hint">
          {list.length ? 'Add a filter…' : 'Search metrics, traces, pages, actions…'}
        </span>
        <span class="hint-s grow">Search</span>
        <span class="key" aria-hidden="true">
          /
        </span>
        <span class="key" aria-hidden="true">
          {MAC ? '⌘ K' : 'Ctrl K'}
        </span>
      </button>
    </div>
  );
}

function User() {
  const s = session.value,
    tenants = tenantChoices(frame.value.data?.tenants),
    here = param('tenant') || s?.tenant || 'default';
  const close = (): void => {
    floating.value = null;
  };
  return (
    <span class="anchor wide">
      <button
        type="button"
        class="ctl ghost"
        aria-haspopup="dialog"
        aria-expanded={floating.value === 'user'}
        onClick={() => {
          floating.value = floating.value === 'user' ? null : 'user';
        }}
      >
        <Ico n="user" s />
        {here}
        <Ico n="down" s />
      </button>
      {floating.value === 'user' && (
        <Pop label="Tenant and session" onClose={close} right>
          <div class="label pop-h">Tenant</div>
          {(tenants.length ? tenants : [here]).map((t) => (
            <button
              type="button"
              class="pi"
              key={t}
              aria-pressed={t === here}
              onClick={() => {
                if (t !== here) switchTenant(t);
                close();
              }}
            >
              <Ico n={t === here ? 'check' : 'user'} s />
              {t}
            </button>
          ))}
          <div class="label pop-h">Session</div>
          <p class="pop-p">
            {!s
              ? 'Loading…'
              : signedIn(s)
                ? `Signed in as ${s.user || s.role}.`
                : s.auth === 'off'
                  ? 'Authentication is disabled on this server.'
                  : 'Not signed in: read-only access. Run belfry open to get a login link.'}
          </p>
          {signedIn(s) && (
            <button
              type="button"
              class="pi"
              onClick={() => {
                close();
                logout().then(
                  () => toast({ kind: 'ok', text: 'Signed out' }),
                  (e) => toast({ kind: 'error', text: 'Sign-out failed', detail: messageOf(e) }),
                );
              }}
            >
              <Ico n="x" s />
              Sign out
            </button>
          )}
          <button
            type="button"
            class="pi"
            onClick={() => {
              close();
              go('/settings');
            }}
          >
            <Ico n="settings" s />
            Settings and API keys
          </button>
        </Pop>
      )}
    </span>
  );
}

const PACES_S = [1, 2, 5, 10, 30, 60, 300, 900, 3600] as const;
const pace = (ms: number): string =>
  durationText(ms).replace(/(\d+)/, '$1\u2009').replace(/m$/, 'min');

/** Pause, and how often the page asks again. */
function Refresh({ own }: { own: number }) {
  const every = refreshMs.value,
    open = floating.value === 'refresh',
    close = (): void => {
      floating.value = null;
    };
  return (
    <span class="anchor wide">
      <span class="join">
        <button
          type="button"
          class={'ctl' + (paused.value ? ' on' : '')}
          aria-pressed={paused.value}
          title="Space"
          disabled={!every}
          onClick={() => {
            paused.value = !paused.value;
          }}
        >
          <Ico n={paused.value ? 'play' : 'pause'} s />
          <span class="vh">{paused.value ? 'Resume live updates' : 'Pause live updates'}: </span>
          {paused.value ? 'Paused' : every ? pace(every) : 'Off'}
        </button>
        <button
          type="button"
          class="ctl icon"
          aria-label="Refresh interval"
          title="Refresh interval"
          aria-haspopup="dialog"
          aria-expanded={open}
          onClick={() => {
            floating.value = open ? null : 'refresh';
          }}
        >
          <Ico n="down" s />
        </button>
      </span>
      {open && (
        <Pop label="Refresh interval" onClose={close} right>
          {[0, ...PACES_S.map((s) => s * 1000)].map((ms) => (
            <button
              type="button"
              class="pi"
              key={ms}
              aria-pressed={ms === every}
              onClick={() => {
                setRefresh(ms);
                close();
              }}
            >
              {ms ? `Every ${pace(ms)}` : 'Never'}
              {ms === own && ms > 0 && <span class="faint small">default</span>}
              {ms === every && <Ico n="check" s />}
            </button>
          ))}
        </Pop>
      )}
    </span>
  );
}

export function Top() {
  const p = page.value,
    r = range.value,
    s = spec.value,
    picker = useRef<HTMLSpanElement>(null);
  const title = rangeTitle(s),
    absolute = rangeClock(r, now.value);
  return (
    <header class="top">
      <a class="brand" aria-label="Belfry, Home" href={href('/')}>
        <Mark />
      </a>
      <Omni />
      <span class="sep wide" />
      <a class="ctl ghost wide add-data" href={href('/add')} aria-label="Add data">
        <Ico n="add" s />
        <span>Add data</span>
      </a>
      <User />
      <EnvironmentPicker />
      {p?.range && (
        <span class="anchor" ref={picker}>
          <span class="join">
            <button
              type="button"
              class="ctl icon wide"
              aria-label="Move time range back"
              onClick={() => shift(-1)}
            >
              <Ico n="left" s />
            </button>
            <button
              type="button"
              class="ctl"
              aria-haspopup="dialog"
              aria-expanded={floating.value === 'time'}
              title={`${fullTime(r.fromMs)} to ${fullTime(r.toMs)}`}
              onClick={() => {
                floating.value = floating.value === 'time' ? null : 'time';
              }}
            >
              <Ico n="clock" s />
              <b class="cut">{title ?? absolute}</b>
              {title && <span class="wide faint">{absolute}</span>}
              {zoneChosen() && <span class="wide faint">{zoneChosen().replace(/^.*\//, '')}</span>}
            </button>
            <button
              type="button"
              class="ctl icon wide"
              aria-label="Move time range forward"
              onClick={() => shift(1)}
            >
              <Ico n="right" s />
            </button>
          </span>
          {floating.value === 'time' && (
            <TimePicker
              onClose={() => {
                floating.value = null;
              }}
            />
          )}
        </span>
      )}
      {p && (p.refreshMs > 0 || refreshMs.value > 0) && <Refresh own={p.refreshMs} />}
      <button
        type="button"
        class="ctl icon ghost wide"
        aria-label="Share: copy a link with an absolute time range"
        title="Copy a link with an absolute time range (c)"
        onClick={() => copy(frozenUrl(), 'Link')}
      >
        <Ico n="share" />
      </button>
      <button
        type="button"
        class="ctl icon ghost wide"
        aria-label={dark.value ? 'Light theme' : 'Dark theme'}
        title="Toggle theme"
        onClick={flipTheme}
      >
        <Ico n={dark.value ? 'sun' : 'moon'} />
      </button>
      <button
        type="button"
        class="ctl icon ghost wide"
        aria-label="Keyboard shortcuts"
        title="Keyboard shortcuts (?)"
        onClick={() => {
          floating.value = 'help';
        }}
      >
        <Ico n="help" />
      </button>
      <a
        class="ctl icon ghost wide"
        href={helpUrl()}
        target="_blank"
        rel="noopener"
        aria-label="Help for this page"
        title="Help for this page"
      >
        <Ico n="book" />
      </a>
    </header>
  );
}
