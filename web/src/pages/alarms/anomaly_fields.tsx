// The fields of an anomaly monitor, for the alarm form and the list of monitors.
import type { Monitor } from '../../api/definitions.ts';
import { Choose } from '../../parts/choose.tsx';
import { Duration, NumberInput } from '../../parts/field.tsx';
import { PromqlField } from '../../parts/promql_field.tsx';
import { Bands } from './bands.tsx';
import { useLate } from './late.ts';

const DETECTORS: readonly (readonly [string, string])[] = [
  ['auto', 'automatic: best fit for the stored data'],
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
const TAILS = [
  ['two', 'above or below'],
  ['right', 'above'],
  ['left', 'below'],
] as const;

export const anomalyDraft = (query: string) => ({
  query,
  detector: 'auto',
  tail: 'two',
  step_ms: 60_000,
  training_ms: 0,
  limit: null as number | null,
  direction: 'up',
});
type AnomalyDraft = ReturnType<typeof anomalyDraft>;

export const monitorOf = (
  name: string,
  { limit, direction, training_ms, ...d }: AnomalyDraft,
): Monitor => ({
  ...d,
  name: name.trim(),
  query: d.query.trim(),
  ...(training_ms ? { training_ms } : {}),
  ...(limit === null ? {} : { forecast: { limit, rising: direction === 'up' } }),
});

export function AnomalyPreview({ d }: { d: AnomalyDraft }) {
  const monitor = monitorOf('preview', { ...d, limit: null }),
    late = useLate(monitor, JSON.stringify(monitor));
  return late.query ? (
    <Bands monitor={late} />
  ) : (
    <p class="small dim">Enter a query to see the anomalies of the last day.</p>
  );
}

export function AnomalyFields({
  d,
  onChange,
}: {
  d: AnomalyDraft;
  onChange: (update: (old: AnomalyDraft) => AnomalyDraft) => void;
}) {
  const set = (change: Partial<AnomalyDraft>): void => onChange((old) => ({ ...old, ...change }));
  return (
    <>
      <div class="fld">
        <span class="label">Query</span>
        <div class="qb-in">
          <PromqlField
            text={d.query}
            label="Query"
            onInput={(query) => set({ query })}
            onRun={() => undefined}
          />
        </div>
      </div>
      <div class="prow small">
        <span class="dim">Detector</span>
        <Choose
          label="Detector"
          value={d.detector}
          options={DETECTORS}
          onPick={(detector) => set({ detector })}
        />
        <span class="dim">flag values</span>
        <Choose
          label="Anomaly direction"
          value={d.tail}
          options={TAILS}
          onPick={(tail) => set({ tail })}
        />
        <span class="dim">the expected range</span>
      </div>
      <div class="fld-3">
        <Duration
          label="Evaluation interval"
          ms={d.step_ms}
          none=""
          onChange={(step_ms) => set({ step_ms })}
        />
        <Duration
          label="Training window"
          ms={d.training_ms}
          none="automatic"
          onChange={(training_ms) => set({ training_ms })}
        />
        <div class="fld">
          <span class="label">Forecast time to threshold</span>
          <span class="join">
            <NumberInput
              label="Forecast threshold"
              placeholder="none"
              value={d.limit}
              onChange={(limit) => set({ limit })}
            />
            <Choose
              label="Direction"
              value={d.direction}
              options={[
                ['up', 'rising'],
                ['down', 'falling'],
              ]}
              onPick={(direction) => set({ direction })}
            />
          </span>
        </div>
      </div>
    </>
  );
}
