// The fields of an anomaly alarm, for the alarm form and for "Alert when unusual".
import { useState } from 'preact/hooks';
import { saveMonitor, type Monitor } from '../../api/definitions.ts';
import { getRouting, listMethods } from '../../api/notify.ts';
import { SEVERITIES, severityWord } from '../../lib/alarm_words.ts';
import { preselectedReceivers } from '../../lib/default_route.ts';
import { Fld } from '../../parts/ask.tsx';
import { Check } from '../../parts/check.tsx';
import { Choose } from '../../parts/choose.tsx';
import { Duration, NumberInput } from '../../parts/field.tsx';
import { PromqlField } from '../../parts/promql_field.tsx';
import { Seg } from '../../parts/seg.tsx';
import { useAsk } from '../../state/live.ts';
import { href } from '../../state/url.ts';
import { hasDefaultDetector, SIDES } from './anomaly_settings.ts';

const DETECTORS: readonly (readonly [string, string])[] = [
  ['auto', 'default: daily and weekly seasonality'],
  ['constant', 'constant thresholds'],
  ['ewma', 'EWMA: slow drift'],
  ['pewma', 'PEWMA: drift that ignores spikes'],
  ['holt_winters', 'Holt-Winters: trend and season'],
  ['seasonal_naive', 'seasonal naive: the value one season ago'],
  ['sma', 'simple moving average'],
  ['naive', 'naive: the last value'],
  ['cusum', 'CUSUM: small sustained shifts'],
  ['individuals', 'individuals control chart'],
  ['breakout', 'breakout: level shift'],
];
const SENSITIVITIES = [
  ['low', 'Low'],
  ['medium', 'Medium'],
  ['high', 'High'],
] as const;
const LANGUAGES = [
  ['promql', 'PromQL or TraceQL'],
  ['logql', 'LogQL'],
] as const;

async function loadDelivery(signal: AbortSignal) {
  // Not every role may read the routing configuration.
  const [receivers, routing] = await Promise.all([
    listMethods(signal),
    getRouting(signal).catch(() => null),
  ]);
  return { receivers, routing: routing?.yaml ?? '' };
}

export function useAnomalyEditor(initial: Monitor, isShown = true) {
  const [changes, setChanges] = useState<Partial<Monitor>>({}),
    { data: delivery, error } = useAsk(isShown ? loadDelivery : null, [isShown]).value,
    m: Monitor = { ...initial, ...changes };
  if (!m.alarm) m.receivers = undefined;
  else if (delivery) {
    const ids = delivery.receivers.map((r) => r.id);
    m.receivers =
      m.receivers?.filter((id) => ids.includes(id)) ??
      (m.id ? [] : preselectedReceivers(ids, delivery.routing));
  }
  const missing = (): string => {
    if (!m.query.trim()) return 'A query is required.';
    if (!m.name.trim()) return 'A name is required.';
    return delivery || error ? '' : 'Loading the receivers.';
  };
  return {
    m,
    delivery,
    deliveryError: error,
    missing: missing(),
    isEdited: Object.keys(changes).length > 0,
    set: (change: Partial<Monitor>): void => setChanges((old) => ({ ...old, ...change })),
    save: () => saveMonitor({ ...m, name: m.name.trim(), query: m.query.trim() }),
  };
}
type Editor = ReturnType<typeof useAnomalyEditor>;

/** With `hidesQuery`, the query is under "More options", because a chart has supplied it. */
export function AnomalyFields({ editor, hidesQuery }: { editor: Editor; hidesQuery?: boolean }) {
  const { m, set } = editor;
  return (
    <>
      {!hidesQuery && <QueryField {...editor} />}
      <div class="anomaly-main">
        <Fld label="Name">
          <input
            class="inp"
            value={m.name}
            placeholder="required"
            onInput={(e) => set({ name: e.currentTarget.value })}
          />
        </Fld>
        {hasDefaultDetector(m) && (
          <div class="fld">
            <span class="label">Sensitivity</span>
            <Seg
              label="Sensitivity"
              value={m.sensitivity ?? 'medium'}
              options={SENSITIVITIES}
              onPick={(sensitivity) => set({ sensitivity })}
            />
          </div>
        )}
      </div>
      {m.alarm && <Receivers {...editor} />}
      <details class="more-opts">
        <summary class="small">More options</summary>
        <div class="stack">
          {hidesQuery && <QueryField {...editor} />}
          <AlarmOptions {...editor} />
          <DetectorOptions {...editor} />
        </div>
      </details>
    </>
  );
}

function QueryField({ m, set }: Editor) {
  const onInput = (query: string): void => {
    if (query !== m.query) set({ query, unit: undefined });
  };
  return (
    <div class="stack">
      <div class="prow">
        <span class="label grow">Query</span>
        <Choose
          label="Language"
          value={m.language ?? 'promql'}
          options={LANGUAGES}
          onPick={(language) => set({ language: language as Monitor['language'] })}
        />
      </div>
      {m.language === 'logql' ? (
        <input
          class="inp mono"
          aria-label="Query"
          value={m.query}
          placeholder={'sum(count_over_time({app="cart"}[5m]))'}
          spellcheck={false}
          onInput={(e) => onInput(e.currentTarget.value)}
        />
      ) : (
        <div class="qb-in">
          <PromqlField text={m.query} label="Query" onInput={onInput} onRun={() => undefined} />
        </div>
      )}
    </div>
  );
}

function Receivers({ m, set, delivery, deliveryError }: Editor) {
  const chosen = m.receivers ?? [],
    toggle = (id: string, on: boolean): void =>
      set({ receivers: on ? [...chosen, id] : chosen.filter((c) => c !== id) });
  const note = (): string => {
    if (!delivery) return deliveryError && `Could not load the receivers: ${deliveryError}`;
    if (delivery.routing.trim()) return 'Your routes apply to this alarm.';
    return chosen.length ? '' : 'This alarm sends no notifications.';
  };
  return (
    <div class="prow small" role="group" aria-label="Notify">
      <span class="label">Notify</span>
      {delivery?.receivers.map(({ id, name }) => (
        <Check key={id} checked={chosen.includes(id)} onChange={(on) => toggle(id, on)}>
          {name}
        </Check>
      ))}
      <span class="dim">{note()}</span>
      {delivery?.receivers.length === 0 && (
        <a class="link" href={href('/alarms/notifications', { new: 'method' })}>
          Add a receiver
        </a>
      )}
    </div>
  );
}

const AlarmOptions = ({ m, set }: Editor) => (
  <div class="prow small">
    <Check checked={!!m.alarm} onChange={(on) => set({ alarm: on ? {} : null })}>
      Raise an alarm
    </Check>
    {m.alarm && (
      <>
        <span class="dim">with severity</span>
        <Seg
          label="Severity"
          value={m.alarm.severity ?? 'MEDIUM'}
          options={SEVERITIES.map((s) => [s, severityWord(s)] as const)}
          onPick={(severity) => set({ alarm: { ...m.alarm, severity } })}
        />
      </>
    )}
  </div>
);

function DetectorOptions({ m, set }: Editor) {
  const forecast = m.forecast as { limit: number; rising?: boolean } | null | undefined,
    duration = (label: string, field: 'step_ms' | 'training_ms') => (
      <Duration
        label={label}
        ms={Number(m[field] ?? 0)}
        none="automatic"
        onChange={(ms) => set({ [field]: ms || undefined })}
      />
    );
  return (
    <>
      <div class="prow small">
        <span class="dim">Flag values</span>
        <Choose
          label="Anomaly direction"
          value={m.tail ?? 'two'}
          options={Object.entries(SIDES)}
          onPick={(tail) => set({ tail: tail as Monitor['tail'] })}
        />
        <span class="dim">the range of the detector</span>
        <Choose
          label="Detector"
          value={m.detector ?? 'auto'}
          options={DETECTORS}
          onPick={(detector) => set({ detector, parameters: undefined, sensitivity: undefined })}
        />
      </div>
      <div class="fld-3">
        {duration('Evaluation interval', 'step_ms')}
        {duration('Training window', 'training_ms')}
        <div class="fld">
          <span class="label">Forecast time to threshold</span>
          <span class="join">
            <NumberInput
              label="Forecast threshold"
              placeholder="none"
              value={forecast?.limit ?? null}
              onChange={(limit) =>
                set({ forecast: limit === null ? null : { ...forecast, limit } })
              }
            />
            <Choose
              label="Direction"
              value={forecast?.rising === false ? 'down' : 'up'}
              options={[
                ['up', 'rising'],
                ['down', 'falling'],
              ]}
              disabled={!forecast}
              onPick={(direction) => set({ forecast: { ...forecast, rising: direction === 'up' } })}
            />
          </span>
        </div>
      </div>
    </>
  );
}
