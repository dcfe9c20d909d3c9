// One alarm: its state and since when, value against limit, condition, back-test, history.
import { useEffect, useState } from 'preact/hooks';
import {
  deleteAlarm,
  getAlarm,
  getHistory,
  getStrips,
  unackAlarm,
  unmuteAlarm,
  type Alarm,
  type AlarmDetail,
} from '../../api/alarms.ts';
import { messageOf } from '../../api/http.ts';
import { can, isDenied } from '../../api/session.ts';
import {
  forText,
  isBurnRate,
  lookOf,
  segsOf,
  stateWord,
  toldOfState,
  unitWord,
  owningMonitor,
} from '../../lib/alarm_words.ts';
import { clock, fullTime, lasted } from '../../lib/timespec.ts';
import { Ask } from '../../parts/ask.tsx';
import { CodeSpans } from '../../parts/code_spans.tsx';
import { Fault } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { later } from '../../parts/later.tsx';
import { Pop } from '../../parts/pop.tsx';
import { Sev } from '../../parts/sev.tsx';
import { Chip, Glyph, StateBadge } from '../../parts/state.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { alarmValue, wantAlarmUnits } from '../../state/alarm_units.ts';
import { useAsk, usePoll } from '../../state/live.ts';
import { narrow } from '../../state/theme.ts';
import { now, range, refreshMs, serverNow } from '../../state/time.ts';
import { copy, toast } from '../../state/toast.ts';
import { go, href } from '../../state/url.ts';
import { RelatedPage } from './related_page.tsx';
import { AckDialog, MuteDialog } from './dialogs.tsx';
import { History } from './history.tsx';
import { Lead } from './lead.tsx';
import { Moment } from './moment.tsx';
import { fmt } from '../../lib/units.ts';
import { queryOfMonitor, useMonitorOf } from './monitor_chart.tsx';
import { RingsWhen } from './rings_when.tsx';
import { Tried } from './tried.tsx';
import { chartUnit, nameOfValue, pageOf, ValueChart } from './value_chart.tsx';

type Open = '' | 'ack' | 'mute' | 'more' | 'delete';
const HISTORY_FIRST = 50;
const MatchingLines = later(() => import('../../parts/matching_lines.tsx'));

export function Detail({ id, onClose }: { id: string; onClose: () => void }) {
  const [open, setOpen] = useState<Open>(''),
    [turn, setTurn] = useState(0),
    [most, setMost] = useState(HISTORY_FIRST);
  const l = usePoll((s) => getAlarm(id, s), Math.max(1000, refreshMs.value), false, [
      id,
      turn,
    ]).value,
    d = l.data,
    a = d?.alarm,
    monitor = useMonitorOf(d);
  const history = useAsk(a ? (s) => getHistory(id, most, s) : null, [
    id,
    a?.state,
    a?.since_ms,
    a?.updated_ms,
    most,
    turn,
    d?.notified.map((n) => n.method + n.status).join(),
  ]).value;
  const r = range.value,
    due = Math.floor(r.toMs / 15_000);
  const strip = useAsk(
      (s) => getStrips(r.fromMs, r.toMs, [id], s),
      [id, r.toMs - r.fromMs, due, a?.state],
    ).value.data,
    segs = segsOf(strip?.strips[id]);
  const again = (): void => setTurn((n) => n + 1);
  const quick = (what: Promise<void>, done: string): void => {
    setOpen('');
    what.then(
      () => {
        toast({ kind: 'ok', text: done });
        again();
      },
      (e: unknown) => toast({ kind: 'error', text: 'The change failed', detail: messageOf(e) }),
    );
  };
  const back = (
    <button
      type="button"
      class="ctl sm ghost icon"
      aria-label="Close alarm"
      title="Close (Esc)"
      onClick={onClose}
    >
      <Ico n={narrow.value ? 'left' : 'x'} s />
    </button>
  );
  if (!d || !a)
    return (
      <aside class="adetail" aria-label="Selected alarm">
        <div class="head">
          <h2 class="dt">Alarm</h2>
          <span class="grow" />
          {back}
        </div>
        <section class="panel">
          {l.error ? (
            <Fault l={l} what="this alarm" again={again} />
          ) : (
            <Waiting rows={6} what="the alarm" sinceMs={l.sinceMs} />
          )}
        </section>
      </aside>
    );
  const lastFiring = history.data?.entries.find((e) => e.new === 'ALARM' && e.old !== 'ALARM'),
    firedMs = a.state === 'ALARM' ? a.since_ms : (lastFiring?.at_ms ?? null),
    // The alarm of a rule file is stored only once it has fired.
    editable = can('alarms.write') && !(a.source === 'rule' && a.pending && firedMs === null),
    // Such a definition covers every service, so its backtest says nothing about this one.
    isServiceBuiltIn = !!d.definition?.indicator && d.definition.ready_made;
  return (
    <aside class="adetail" aria-label={`Alarm ${a.name}`}>
      <div class="head dhead">
        {narrow.value && back}
        <h2 class="dt cut" title={a.name}>
          {a.name}
        </h2>
        <StateBadge s={lookOf(a)} />
        <Sev s={a.severity} word />
        <span class="grow" />
        <span class="dacts">
          {editable && (
            <>
              {' '}
              {a.acknowledged ? (
                <button
                  type="button"
                  class="ctl sm"
                  onClick={() => quick(unackAlarm(id), 'Acknowledgment removed')}
                >
                  <Ico n="x" s />
                  Unacknowledge
                </button>
              ) : (
                a.state !== 'OK' && (
                  <button type="button" class="ctl sm primary" onClick={() => setOpen('ack')}>
                    <Ico n="check" s />
                    Acknowledge
                  </button>
                )
              )}
              {a.state !== 'OK' &&
                a.source === 'query' &&
                (isServiceBuiltIn || a.reason.startsWith('No data')) && (
                  <button
                    type="button"
                    class="ctl sm"
                    title="Delete this alarm if its host or service was retired, or to accept the new level"
                    onClick={() => setOpen('delete')}
                  >
                    <Ico n="trash" s />
                    Dismiss…
                  </button>
                )}
              {a.muted_until_ms ? (
                <button
                  type="button"
                  class="ctl sm"
                  onClick={() => quick(unmuteAlarm(id), `“${a.name}” is no longer muted`)}
                >
                  <Ico n="mute" s />
                  Unmute
                </button>
              ) : (
                <button type="button" class="ctl sm" onClick={() => setOpen('mute')}>
                  <Ico n="mute" s />
                  Mute…
                </button>
              )}
            </>
          )}
          <span class="anchor">
            <button
              type="button"
              class="ctl sm icon"
              aria-label="More alarm actions"
              aria-haspopup="dialog"
              aria-expanded={open === 'more'}
              onClick={() => setOpen(open === 'more' ? '' : 'more')}
            >
              <Ico n="more" s />
            </button>
            {open === 'more' && (
              <Pop label="More" right onClose={() => setOpen('')}>
                {d.definition && (
                  <a
                    class="pi"
                    href={href(`/alarms/definitions/${encodeURIComponent(d.definition.id)}`)}
                  >
                    <Ico n="settings" s />
                    {isDenied('alarms.write') ? 'View definition' : 'Edit definition'}
                  </a>
                )}
                {d.chart && (
                  <a class="pi" href={pageOf(d.chart).to}>
                    <Ico n="metrics" s />
                    Open in {pageOf(d.chart).name}
                  </a>
                )}
                {can('silences.write') && (
                  <a
                    class="pi"
                    href={href('/alarms/notifications', {
                      tab: 'silences',
                      new: JSON.stringify(a.labels),
                      for: a.name,
                    })}
                  >
                    <Ico n="mute" s />
                    Silence alarms with these labels
                  </a>
                )}
                <a
                  class="pi"
                  href={href('/alarms/notifications', { tab: 'deliveries', alarm: a.id })}
                >
                  <Ico n="share" s />
                  View deliveries
                </a>
                <button
                  type="button"
                  class="pi"
                  onClick={() => {
                    setOpen('');
                    void copy(a.id, 'ID');
                  }}
                >
                  <Ico n="copy" s />
                  Copy ID
                </button>
                {editable && (
                  <button type="button" class="pi" onClick={() => setOpen('delete')}>
                    <Ico n="trash" s />
                    Delete…
                  </button>
                )}
              </Pop>
            )}
          </span>
          {!narrow.value && back}
        </span>
      </div>
      <Lead d={d} history={history.data?.entries ?? []} lastFiredMs={firedMs} />
      <Sentence d={d} a={a} stale={l.error} />
      <ValueChart firedMs={firedMs} d={d} monitor={monitor} segs={segs} />
      {d.chart?.language === 'logql' && <MatchingLines query={d.chart.query} />}
      {monitor !== undefined && <RingsWhen d={d} monitor={monitor} />}
      {d.definition && !isServiceBuiltIn && !owningMonitor(d.definition) && (
        <Tried
          definition={d.definition}
          chart={d.chart}
          unit={chartUnit(d.definition.expression, unitWord(a))}
        />
      )}
      <div class="cols2">
        <History
          l={history}
          onMore={() => setMost(most * 4)}
          full={(history.data?.entries.length ?? 0) < most}
        />
        <Moment
          d={monitor && d.chart ? { ...d, chart: { ...d.chart, ...queryOfMonitor(monitor) } } : d}
          rang={firedMs}
        />
      </div>
      {open === 'ack' && (
        <AckDialog
          a={a}
          onClose={() => {
            setOpen('');
            again();
          }}
        />
      )}
      {open === 'mute' && (
        <MuteDialog
          a={a}
          onClose={() => {
            setOpen('');
            again();
          }}
        />
      )}
      {open === 'delete' && (
        <Ask
          title={`Delete “${a.name}”?`}
          verb="Delete alarm"
          danger
          onClose={() => setOpen('')}
          run={async () => {
            await deleteAlarm(id);
            toast({ kind: 'ok', text: `Alarm “${a.name}” deleted` });
            go('/alarms');
          }}
        >
          <p class="dim">
            This removes the alarm’s state and history. If its series receive data, the definition
            recreates the alarm. Delete an alarm to dismiss a retired host or service.
          </p>
        </Ask>
      )}
    </aside>
  );
}

function Sentence({ d, a, stale }: { d: AlarmDetail; a: Alarm; stale: string }) {
  useEffect(wantAlarmUnits, []);
  const t = now.value,
    sinceMs = (a.pending ?? a).since_ms,
    leftMs = (a.pending?.until_ms ?? 0) - serverNow(),
    told = toldOfState(d.notified, sinceMs);
  const unit = d.chart ? chartUnit(d.chart.query, unitWord(a)) : 'count',
    value = a.value == null ? '' : a.unit || !d.chart ? alarmValue(a) : fmt(a.value, unit);
  return (
    <>
      <p class="dim small dsay" title={d.words || a.reason}>
        {stateWord(a)} since {clock(sinceMs, t)}, {lasted(serverNow() - sinceMs)}.{' '}
        {a.pending &&
          !a.covered_by &&
          `Fires ${leftMs >= 1000 ? `in ${lasted(leftMs)}` : 'at the next evaluation'} if the condition still holds. `}
        {value && !isBurnRate(d.definition) && !owningMonitor(d.definition) && (
          <>
            {(!d.definition?.indicator && nameOfValue(d.chart)) || 'The value'} is <b>{value}</b>
            {d.chart?.threshold != null ? `, the threshold is ${fmt(d.chart.threshold, unit)}` : ''}
            .{' '}
          </>
        )}
        {(!value || !d.chart) && a.reason && (
          <span class="break">{a.reason.replace(/\.?$/, '. ')}</span>
        )}
        {told.length > 0 && (
          <>
            {told.every((n) => n.status === 'pending') ? 'Sending to ' : 'Sent to '}
            {told.slice(0, 3).map((n, i) => (
              <span key={i}>
                {i > 0 && (i === Math.min(3, told.length) - 1 ? ' and ' : ', ')}
                <a
                  class="link"
                  href={href('/alarms/notifications', { tab: 'deliveries', alarm: a.id })}
                  title={`${n.type}, ${fullTime(n.at_ms)}`}
                >
                  {n.method}
                </a>
              </span>
            ))}
            {told.length > 3 && ` and ${told.length - 3} more`} at {clock(told[0]!.at_ms, t, true)}.
          </>
        )}
        {told.length === 0 && a.state === 'ALARM' && (
          <span class="faint">
            {' '}
            It has no notification of its own, but may be listed in that of its group.
          </span>
        )}
      </p>
      <div class="tags">
        {forText(a.labels) &&
          Object.entries(a.labels)
            .filter(([k]) => k !== 'alertname')
            .map(([k, v]) => <Chip key={k} k={k + '='} v={v} title={`${k}=${v}`} />)}
        {a.link && /^https?:\/\//.test(a.link) && (
          <a class="link small" href={a.link} target="_blank" rel="noreferrer noopener">
            Runbook
          </a>
        )}
        <RelatedPage to={a.annotations.page ?? ''} />
      </div>
      {Object.entries(a.annotations)
        .filter(([k, v]) => v && v !== a.summary && !/^(page$|unit$|__)/.test(k))
        .map(([k, v]) => (
          <p key={k} class="small break dann">
            <span class="faint">{k === 'what_to_do' ? 'what to do' : k}</span>{' '}
            {k === 'what_to_do' ? <CodeSpans text={v} /> : v}
          </p>
        ))}
      {a.acknowledged && (
        <p class="dnote">
          <Ico n="check" s />
          <span>
            <b>Acknowledged</b> by {a.acknowledged.by || 'unknown user'}: “{a.acknowledged.reason}”
            {a.acknowledged.until_ms ? `, until ${clock(a.acknowledged.until_ms, t)}` : ''}
          </span>
        </p>
      )}
      {a.muted_until_ms && (
        <p class="dnote">
          <Ico n="mute" s />
          <span>
            <b>Muted</b> until {clock(a.muted_until_ms, t)}: no notifications are sent; state and
            history are still recorded.
          </span>
        </p>
      )}
      {!a.muted_until_ms && a.silenced_by.length > 0 && (
        <p class="dnote">
          <Ico n="mute" s />
          <span>
            Notifications are suppressed by{' '}
            {a.silenced_by.length === 1 ? 'a silence' : `${a.silenced_by.length} silences`}.{' '}
            <a class="link" href={href('/alarms/notifications', { tab: 'silences' })}>
              Silences
            </a>
          </span>
        </p>
      )}
      {!a.actions_enabled && (
        <p class="dnote">
          <Ico n="mute" s />
          <span>Notifications are disabled in the definition.</span>
        </p>
      )}
      {stale && (
        <p class="stale-note" role="status">
          <Glyph s="undet" /> Refresh failed: {stale}
        </p>
      )}
    </>
  );
}
