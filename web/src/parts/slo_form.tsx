// The dialog that creates or edits an SLO.
import { useState } from 'preact/hooks';
import { saveSlo, type Slo, type SloSettings } from '../api/slos.ts';
import { fmt } from '../lib/units.ts';
import { Ask, Fld } from './ask.tsx';
import { Check } from './check.tsx';
import { Duration, FormFields, NumberInput, useForm } from './field.tsx';
import { ResourceSource } from './resource_source.tsx';
import { Seg } from './seg.tsx';

export type SloTarget = Pick<SloSettings, 'service' | 'namespace' | 'environment' | 'monitor'>;

function budgetHint({ monitor, objective, period_days, latency_ms }: SloSettings): string {
  const share = 1 - objective / 100;
  if (share <= 0) return 'The objective must be below 100 %.';
  if (!monitor)
    return `Error budget: ${fmt(share, 'ratio')} of requests may ${latency_ms ? 'be slower' : 'fail'}.`;
  const caveat = objective > 99.95 ? ' One check per minute cannot measure so little.' : '';
  return `Error budget: ${fmt(share * period_days * 86_400, 'seconds')} of downtime.${caveat}`;
}

function unusedName(s: SloSettings, taken: readonly string[]): string {
  const indicator = s.monitor ? 'uptime' : s.latency_ms ? 'latency' : 'availability',
    stem = [s.monitor, s.namespace, s.service, s.environment, indicator].filter(Boolean).join(' ');
  let name = stem;
  for (let n = 2; taken.includes(name); n++) name = `${stem} ${n}`;
  return name;
}

export function SloForm({
  target,
  before,
  taken,
  onClose,
  onSaved,
}: {
  target: SloTarget;
  before: Slo | null;
  taken: readonly string[];
  onClose: () => void;
  onSaved: () => void;
}) {
  const [s, setSettings] = useState<SloSettings>(
      before?.settings ?? {
        ...target,
        objective: target.monitor ? 99.5 : 99.9,
        period_days: 30,
        alarms: true,
      },
    ),
    set = (change: Partial<SloSettings>): void => setSettings((old) => ({ ...old, ...change })),
    [typed, setTyped] = useState(''),
    name = before?.name ?? (typed.trim() || unusedName(s, taken)),
    isTaken = !before && taken.includes(name),
    form = useForm();
  return (
    <FormFields value={form.fields}>
      <Ask
        title={before ? 'Edit SLO' : 'New SLO'}
        verb={before ? 'Save' : 'Create'}
        ready={!form.wrong && !isTaken}
        onClose={onClose}
        run={() => saveSlo(name, s, before?.revision ?? 0).then(onSaved)}
      >
        {!s.monitor && (
          <div class="prow">
            <Seg
              label="Indicator"
              value={s.latency_ms === undefined ? 'availability' : 'latency'}
              options={[
                ['availability', 'Availability'],
                ['latency', 'Latency'],
              ]}
              onPick={(id) =>
                set({ latency_ms: id === 'latency' ? (s.latency_ms ?? 500) : undefined })
              }
            />
          </div>
        )}
        <div class="fld-3">
          <Fld label="Objective in %">
            <NumberInput
              label="Objective in %"
              class=""
              value={s.objective}
              least={1}
              onChange={(objective) => set({ objective: objective ?? 0 })}
            />
          </Fld>
          <Fld label="Period in days">
            <NumberInput
              label="Period in days"
              class=""
              value={s.period_days}
              least={7}
              whole
              onChange={(days) => set({ period_days: days ?? 0 })}
            />
          </Fld>
          {s.latency_ms !== undefined && (
            <Duration
              label="Threshold"
              ms={s.latency_ms}
              none=""
              onChange={(latency_ms) => set({ latency_ms })}
            />
          )}
        </div>
        <p class="small dim">{form.wrong || budgetHint(s)}</p>
        {!before && (
          <Fld label="Name" hint={isTaken && 'Another SLO has this name.'}>
            <input
              class="inp"
              value={typed}
              placeholder={name}
              autocomplete="off"
              onInput={(e) => setTyped(e.currentTarget.value)}
            />
          </Fld>
        )}
        <Check checked={s.alarms} onChange={(alarms) => set({ alarms })}>
          Create burn-rate alarms
        </Check>
        {before && <ResourceSource kind="slo" name={before.name} version={before.revision} />}
      </Ask>
    </FormFields>
  );
}
