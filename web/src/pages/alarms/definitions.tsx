// All definitions with their alarms, and the anomaly monitors beside them.
import { useState } from 'preact/hooks';
import {
  deleteDefinition,
  listDefinitions,
  saveDefinition,
  type Definition,
} from '../../api/definitions.ts';
import { messageOf } from '../../api/http.ts';
import { can } from '../../api/session.ts';
import { severityLevel, shortOf, STATES, WORD, owningMonitor } from '../../lib/alarm_words.ts';
import { ago } from '../../lib/timespec.ts';
import { plural, whole } from '../../lib/units.ts';
import { Ask } from '../../parts/ask.tsx';
import { Empty, Fault } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { Painted } from '../../parts/promql_field.tsx';
import { Seg } from '../../parts/seg.tsx';
import { Sev } from '../../parts/sev.tsx';
import { Chip, Glyph } from '../../parts/state.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { usePoll } from '../../state/live.ts';
import { refreshMs, serverNow } from '../../state/time.ts';
import { toast } from '../../state/toast.ts';
import { href, param, setParams } from '../../state/url.ts';
import { Head } from '../../parts/alarms_head.tsx';
import { draftOf } from './draft.ts';
import { withoutUnusedExports } from './chart_export.ts';
import { Monitors } from './monitors.tsx';
import { MonascaText } from './rings_when.tsx';
import { splitCondition } from '../../lib/parse/condition.ts';

export function Definitions() {
  const tab = param('tab') === 'anomalies' ? 'anomalies' : 'definitions';
  return (
    <div class="page">
      <Head tab="definitions" />
      <div class="head">
        <Seg
          label="Definition type"
          value={tab}
          options={
            [
              ['definitions', 'Definitions'],
              ['anomalies', 'Anomaly monitors'],
            ] as const
          }
          onPick={(t) => setParams({ tab: t === 'definitions' ? undefined : t })}
        />
        {tab === 'definitions' && (
          <label class="field">
            <Ico n="search" s />
            <input
              value={param('q')}
              placeholder="Find a definition"
              aria-label="Find a definition"
              autocomplete="off"
              spellcheck={false}
              onInput={(e) => setParams({ q: e.currentTarget.value || undefined }, true)}
            />
          </label>
        )}
      </div>
      {tab === 'anomalies' ? <Monitors /> : <List />}
    </div>
  );
}

/** A long query is cut, its limit never. */
function PromqlText({ text }: { text: string }) {
  const c = splitCondition(text);
  return (
    <code class="ed mono expr-t with-limit">
      <span class="cut">
        <Painted text={c?.query ?? text} />
      </span>
      {c && (
        <span class="limit">
          {' '}
          {c.op} {c.threshold}
        </span>
      )}
    </code>
  );
}

function List() {
  const [turn, setTurn] = useState(0),
    [gone, setGone] = useState<Definition | null>(null),
    l = usePoll(listDefinitions, Math.max(2000, refreshMs.value), false, [turn]).value,
    may = can('alarms.write'),
    q = param('q').toLowerCase();
  if (!l.data)
    return (
      <section class="panel">
        {l.error ? (
          <Fault l={l} what="the definitions" again={() => setTurn(turn + 1)} />
        ) : (
          <Waiting rows={6} what="the definitions" sinceMs={l.sinceMs} />
        )}
      </section>
    );
  const found = l.data
    .filter(
      (d) =>
        !q ||
        `${d.name}\n${d.description}\n${d.expression}\n${d.severity}`.toLowerCase().includes(q),
    )
    .sort(
      (a, b) =>
        b.alarms.ALARM - a.alarms.ALARM ||
        severityLevel(b.severity) - severityLevel(a.severity) ||
        (a.name < b.name ? -1 : 1),
    );
  const flip = (d: Definition): void => {
    saveDefinition({ ...draftOf(d), actions_enabled: !d.actions_enabled }, d.id).then(
      () => {
        toast({
          kind: 'ok',
          text: d.actions_enabled
            ? `Notifications disabled for “${d.name}”`
            : `Notifications enabled for “${d.name}”`,
        });
        setTurn((n) => n + 1);
      },
      (e: unknown) => toast({ kind: 'error', text: 'The change failed', detail: messageOf(e) }),
    );
  };
  return (
    <section class="panel oh" aria-labelledby="df">
      <header>
        <h2 id="df">Definitions</h2>
        <span class="sub">
          {plural(l.data.length, 'definition')}
          {l.error && `, refresh failed: ${l.error}`}
        </span>
      </header>
      {!l.data.length ? (
        <Empty
          icon="alarms"
          title="No definitions yet"
          actions={
            may && (
              <a class="ctl sm primary" href={href('/alarms/new')}>
                New alarm
              </a>
            )
          }
        >
          A definition specifies a condition and who to notify. Start from a service or a host, or
          use “Alarm on this” on any chart.
        </Empty>
      ) : !found.length ? (
        <Empty
          icon="filter"
          title={`None of ${plural(l.data.length, 'definition')} matches`}
          actions={
            <button type="button" class="ctl sm" onClick={() => setParams({ q: undefined })}>
              Show all
            </button>
          }
        />
      ) : (
        <table class="tbl fixed defs">
          <thead>
            <tr>
              <th scope="col">Definition</th>
              <th scope="col" class="only-l dx">
                Condition
              </th>
              <th scope="col" class="d1 only-l">
                Severity
              </th>
              <th scope="col" class="d2">
                Alarms
              </th>
              <th scope="col" class="d1 only-l">
                Updated
              </th>
              <th scope="col" class="d3">
                <span class="vh">Actions</span>
              </th>
            </tr>
          </thead>
          <tbody>
            {found.map((d) => (
              <tr key={d.id}>
                <td class="name-c">
                  <a class="two-l" href={href(`/alarms/definitions/${encodeURIComponent(d.id)}`)}>
                    <span class="name cut" title={d.name}>
                      {d.name}
                    </span>
                    {d.description && <span class="faint small cut">{d.description}</span>}
                    {d.last_error && (
                      <span class="c-warn cut small" title={d.last_error}>
                        {d.last_error}
                      </span>
                    )}
                  </a>
                </td>
                <td class="only-l">
                  <span class="blk" title={d.condition ?? d.expression}>
                    {d.condition || owningMonitor(d) ? (
                      <span class="cut dim blk">
                        {d.condition || 'A series leaves its expected range.'}
                      </span>
                    ) : d.language === 'monasca' ? (
                      <MonascaText text={d.expression} />
                    ) : (
                      <PromqlText text={d.expression} />
                    )}
                  </span>
                </td>
                <td class="only-l">
                  <Sev s={d.severity} />
                </td>
                <td>
                  <a class="prow nums" href={href('/alarms', { q: d.name })}>
                    {STATES.map(
                      (s) =>
                        d.alarms[s] > 0 && (
                          <span class={s === 'OK' ? 'faint' : ''} key={s}>
                            <Glyph s={shortOf(s)} />
                            {whole(d.alarms[s])}
                            <span class="vh"> {WORD[s]}</span>
                          </span>
                        ),
                    )}
                    {STATES.every((s) => !d.alarms[s]) && <span class="faint small">none yet</span>}
                  </a>
                </td>
                <td class="faint only-l">
                  {d.ready_made ? (
                    <Chip v="built-in" title="Included with Belfry" />
                  ) : (
                    ago(d.updated_ms, serverNow())
                  )}
                </td>
                <td class="num acts">
                  {may && (
                    <>
                      <button
                        type="button"
                        class={'ctl sm ghost icon' + (d.actions_enabled ? '' : ' on')}
                        aria-pressed={!d.actions_enabled}
                        aria-label={`${d.actions_enabled ? 'Disable' : 'Enable'} notifications for ${d.name}`}
                        title={
                          d.actions_enabled ? 'Disable notifications' : 'Notifications are disabled'
                        }
                        onClick={() => flip(d)}
                      >
                        <Ico n="mute" s />
                      </button>
                      <button
                        type="button"
                        class="ctl sm ghost icon"
                        aria-label={`Delete ${d.name}`}
                        title="Delete"
                        onClick={() => setGone(d)}
                      >
                        <Ico n="trash" s />
                      </button>
                    </>
                  )}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {gone && (
        <Ask
          title={`Delete “${gone.name}”?`}
          verb="Delete definition"
          danger
          onClose={() => setGone(null)}
          run={async () => {
            const remove = () => deleteDefinition(gone.id);
            await (owningMonitor(gone) ? withoutUnusedExports(remove) : remove());
            toast({ kind: 'ok', text: `Definition “${gone.name}” deleted` });
            setTurn((n) => n + 1);
          }}
        >
          <p class="dim">
            This also deletes its{' '}
            {plural(gone.alarms.OK + gone.alarms.ALARM + gone.alarms.UNDETERMINED, 'alarm')} and
            their history. This cannot be undone.
          </p>
        </Ask>
      )}
    </section>
  );
}
