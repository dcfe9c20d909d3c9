// The rest of a definition: its name, who is told in which state, labels and texts.
import type { Draft } from '../../api/definitions.ts';
import { getRouting, listMethods } from '../../api/notify.ts';
import { useEffect } from 'preact/hooks';
import { SEVERITIES, severityWord, shortOf, STATES, WORD } from '../../lib/alarm_words.ts';
import { preselectedReceivers } from '../../lib/default_route.ts';
import { Fld } from '../../parts/ask.tsx';
import { Empty, Fault } from '../../parts/empty.tsx';
import { Seg } from '../../parts/seg.tsx';
import { Sev } from '../../parts/sev.tsx';
import { Glyph } from '../../parts/state.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { useAsk } from '../../state/live.ts';
import { href } from '../../state/url.ts';
import { PairsField } from '../../parts/pairs.tsx';

interface P {
  d: Draft;
  set: (c: Partial<Draft>) => void;
}
const FIELD = {
  ALARM: 'alarm_actions',
  OK: 'ok_actions',
  UNDETERMINED: 'undetermined_actions',
} as const;

export const AboutPanel = ({ d, set, suggested }: P & { suggested: string }) => (
  <section class="panel" aria-labelledby="ab">
    <header>
      <h2 id="ab">Name and severity</h2>
    </header>
    <div class="pbox">
      <Fld label="Name">
        <input
          class="inp"
          value={d.name}
          maxLength={255}
          placeholder={suggested || 'Checkout slow'}
          onInput={(e) => set({ name: e.currentTarget.value })}
        />
      </Fld>
      <Fld label="Description">
        <input
          class="inp"
          value={d.description}
          maxLength={255}
          placeholder="what it means and how to respond"
          onInput={(e) => set({ description: e.currentTarget.value })}
        />
      </Fld>
      <div class="fld">
        <span class="label">Severity</span>
        <Seg
          label="Severity"
          value={d.severity}
          options={SEVERITIES.map(
            (s) =>
              [
                s,
                <>
                  <Sev s={s} />
                  {severityWord(s)}
                </>,
              ] as const,
          )}
          onPick={(severity) => set({ severity })}
        />
      </div>
    </div>
  </section>
);

export function TellPanel({
  d,
  set,
  fresh,
  onBegin,
  onTold,
}: P & {
  /** A new definition: the only method there is is chosen for it. */
  fresh: boolean;
  onBegin: (c: Partial<Draft>) => void;
  onTold: (somebody: boolean) => void;
}) {
  const l = useAsk((s) => listMethods(s), []).value,
    m = l.data,
    // An editor may read routes; who may not is not told more than the table says.
    routing = useAsk((s) => getRouting(s), []).value,
    routed = routing.data?.yaml.trim() ?? '',
    loaded = !!(routing.data || routing.error),
    chosen = STATES.some((s) => d[FIELD[s]].length > 0),
    told = d.actions_enabled && (d.alarm_actions.length > 0 || !!routed);
  useEffect(() => {
    const ids = preselectedReceivers(m?.map((x) => x.id) ?? [], routing.data?.yaml ?? '');
    if (fresh && loaded && !chosen && ids.length) onBegin({ alarm_actions: ids, ok_actions: ids });
  }, [m?.length, loaded]);
  useEffect(() => {
    // A deleted receiver has no row to uncheck, so saving the definition removes it.
    if (!m) return;
    for (const f of Object.values(FIELD)) {
      const existing = d[f].filter((id) => m.some((x) => x.id === id));
      if (existing.length < d[f].length) set({ [f]: existing });
    }
  }, [m]);
  useEffect(() => onTold(told), [told]);
  const flip = (state: keyof typeof FIELD, id: string): void => {
    const f = FIELD[state],
      had = d[f];
    set({ [f]: had.includes(id) ? had.filter((x) => x !== id) : [...had, id] });
  };
  return (
    <section class="panel oh" aria-labelledby="tl">
      <header>
        <h2 id="tl">Notifications</h2>
        <span class="sub">
          {d.actions_enabled
            ? 'sent when the alarm enters a selected state'
            : 'disabled; state and history are still recorded'}
        </span>
        <span class="r">
          <label class="chk">
            <input
              type="checkbox"
              checked={d.actions_enabled}
              onChange={(e) => set({ actions_enabled: e.currentTarget.checked })}
            />
            enabled
          </label>
        </span>
      </header>
      {!m ? (
        l.error ? (
          <Fault l={l} what="the notification receivers" />
        ) : (
          <Waiting rows={2} what="the receivers" sinceMs={l.sinceMs} />
        )
      ) : !m.length ? (
        <Empty
          icon="share"
          title="This alarm sends no notifications"
          actions={
            <a class="ctl sm" href={href('/alarms/notifications', { new: 'method' })}>
              Add a receiver
            </a>
          }
        >
          There are no notification receivers yet. The alarm still works and appears on the Alarms
          page.
        </Empty>
      ) : (
        <table class="tbl fixed tell">
          <thead>
            <tr>
              <th scope="col">Receiver</th>
              {STATES.map((s) => (
                <th scope="col" class="tc" key={s}>
                  <span class="prow mid0">
                    <Glyph s={shortOf(s)} />
                    {WORD[s]}
                  </span>
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {m.map((x) => (
              <tr key={x.id}>
                <td class="cut" title={x.address}>
                  <span class="name">{x.name}</span>{' '}
                  <span class="faint">{x.type.toLowerCase()}</span>
                </td>
                {STATES.map((s) => (
                  <td class="tc" key={s}>
                    <input
                      type="checkbox"
                      aria-label={`Notify ${x.name} on ${WORD[s]}`}
                      checked={d[FIELD[s]].includes(x.id)}
                      onChange={() => flip(s, x.id)}
                    />
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {!!m?.length && !told && (
        <p class="note-row" role="status">
          <Glyph s="undet" />
          <span>
            <b>This alarm sends no notifications.</b>{' '}
            <span class="dim">
              {d.actions_enabled
                ? 'Select a receiver in the FIRING column, or watch the Alarms page.'
                : 'Notifications are disabled above.'}
            </span>
          </span>
        </p>
      )}
      {!!m?.length && told && !d.alarm_actions.length && (
        <p class="note-row small dim">
          No receiver is selected, so the routing configuration decides who is notified.
        </p>
      )}
    </section>
  );
}

export const TextsPanel = ({ d, set }: P) => (
  <section class="panel" aria-labelledby="tx">
    <header>
      <h2 id="tx">Labels and annotations</h2>
    </header>
    <div class="pbox">
      <PairsField
        label="Labels"
        hint="used by routes and silences"
        value={d.labels}
        known={['team', 'service', 'env']}
        onChange={(labels) => set({ labels })}
      />
      <PairsField
        label="Annotations"
        hint="included in notifications; supports {{ $value }} and {{ $labels.name }}"
        value={d.annotations}
        known={['summary', 'description', 'runbook_url']}
        onChange={(annotations) => set({ annotations })}
      />
    </div>
  </section>
);
