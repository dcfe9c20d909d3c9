// Uptime: monitors with their state, history and availability over the page's time range.
import { useState } from 'preact/hooks';
import { query, queryRange, type RangeResult } from '../../api/prom.ts';
import { can, deniedHint } from '../../api/session.ts';
import { listMonitors, type Monitor } from '../../api/uptime.ts';
import { inert } from '../../lib/logs/line.ts';
import type { Range } from '../../lib/timespec.ts';
import { plural } from '../../lib/units.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { isFound, List, Missing, Search, type Column } from '../../parts/registry.tsx';
import { Glyph } from '../../parts/state.tsx';
import { MiniStrip } from '../../parts/strip.tsx';
import { useAsk, usePoll } from '../../state/live.ts';
import { range, refreshMs } from '../../state/time.ts';
import { go, param } from '../../state/url.ts';
import { MonitorDetails, type History } from './details.tsx';
import { MonitorForm } from './form.tsx';
import {
  availabilityQuery,
  availabilityText,
  bucketMs,
  SAMPLE_MS,
  stretchesOf,
} from './history.ts';
import { byState, STATES, TYPE_NAMES } from '../../widgets/uptime_settings.ts';

/** A long range is reloaded less often: once per this fraction of its length. */
const RELOADS_PER_RANGE = 5760;

/** Two queries cover all monitors. */
async function loadHistory(r: Range, signal: AbortSignal): Promise<(name: string) => History> {
  const lengthMs = r.toMs - r.fromMs,
    stepMs = bucketMs(lengthMs),
    aligned = (ms: number): number => Math.ceil(ms / stepMs) * stepMs,
    [buckets, totals] = await Promise.all([
      queryRange(availabilityQuery(stepMs), aligned(r.fromMs), aligned(r.toMs), stepMs, signal),
      query(availabilityQuery(lengthMs), r.toMs, signal),
    ]),
    stretches = new Map(
      buckets.data.result.map((s) => [s.metric['monitor'], stretchesOf(s.values ?? [], stepMs, r)]),
    ),
    availability = new Map(
      (totals.data.result as (RangeResult & { value: [number, string] })[]).map((s) => [
        s.metric['monitor'],
        availabilityText(Number(s.value[1])),
      ]),
    );
  return (name) => {
    const text = availability.get(name) ?? '';
    return {
      availability: text,
      strip: {
        ...r,
        segs: stretches.get(name) ?? [],
        label: text ? `History: ${text} available` : 'History: no data',
      },
    };
  };
}

function summary(monitors: readonly Monitor[]): string {
  const counts = ['down', 'unknown', 'paused'].map((state) => {
    const n = monitors.filter((m) => m.status.state === state).length;
    return n ? `, ${n} ${state}` : '';
  });
  return plural(monitors.length, 'monitor') + counts.join('');
}

export default function UptimePage() {
  const [turn, setTurn] = useState(0),
    [editing, setEditing] = useState<Monitor | null>(null),
    tenant = param('tenant'),
    l = usePoll(listMonitors, Math.max(2000, refreshMs.value), false, [turn, tenant]).value,
    monitors = byState(l.data ?? []),
    selected = monitors.find((m) => m.id === param('sel')),
    r = range.value,
    lengthMs = r.toMs - r.fromMs,
    due = Math.floor(r.toMs / Math.max(SAMPLE_MS, lengthMs / RELOADS_PER_RANGE)),
    history = useAsk(monitors.length ? (s) => loadHistory(r, s) : null, [
      monitors.length > 0,
      due,
      param('t'),
      tenant,
    ]).value,
    may = can('monitors.write'),
    reload = (): void => setTurn((n) => n + 1);
  const columns: Column<Monitor>[] = [
    { title: 'Type', cell: (m) => TYPE_NAMES[m.type] },
    ...(selected
      ? []
      : [{ title: 'Target', class: 'dim', cell: (m: Monitor) => inert(m.target ?? '') }]),
    { title: 'Availability', class: 'num', cell: (m) => history.data?.(m.name).availability },
    {
      title: 'History',
      class: 'history',
      cell: (m) => history.data && <MiniStrip {...history.data(m.name).strip} />,
    },
    ...(selected
      ? []
      : [{ title: 'Reason', class: 'rest dim', cell: (m: Monitor) => inert(m.status.reason) }]),
  ];
  const add = (
    <button
      type="button"
      class="ctl sm primary"
      disabled={!may}
      title={may ? undefined : deniedHint('create monitors')}
      onClick={() => go('/alarms/new', { source: 'uptime' })}
    >
      <Ico n="add" s />
      New monitor
    </button>
  );
  return (
    <div class="page dash">
      <div class="dash-main">
        <div class="head">
          <h1>Uptime</h1>
          <span class="sub" role="status">
            {monitors.length > 0 && summary(monitors)}
          </span>
          <span class="grow" />
          {monitors.length > 0 && (
            <>
              <Search label="Name or target" />
              {add}
            </>
          )}
        </div>
        <section class="panel oh" aria-label="Monitors">
          {history.error && (
            <p class="stale-note" role="status">
              <Glyph s="undet" /> Could not load the history: {history.error}
            </p>
          )}
          <Panel l={l} what="the monitors" rows={6}>
            {() =>
              monitors.length ? (
                <List
                  noun="Monitor"
                  rows={monitors.filter((m) => isFound(m.name, m.target ?? ''))}
                  stateOf={(m) => STATES[m.status.state]}
                  columns={columns}
                />
              ) : (
                <Empty icon="uptime" title="No uptime monitors yet" actions={add}>
                  A monitor checks a website, a port, a host or a TLS certificate, or waits for the
                  heartbeat of a cron job. A built-in alarm fires when it is down.
                </Empty>
              )
            }
          </Panel>
        </section>
      </div>
      {selected ? (
        <MonitorDetails
          key={selected.id}
          monitor={selected}
          history={history.data?.(selected.name)}
          onEdit={() => setEditing(selected)}
          onChanged={reload}
        />
      ) : (
        l.data && param('sel') && <Missing noun="monitor" />
      )}
      {editing && (
        <MonitorForm before={editing} onClose={() => setEditing(null)} onSaved={reload} />
      )}
    </div>
  );
}
