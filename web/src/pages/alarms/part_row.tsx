// One condition as a sentence whose words can be exchanged.
import { useMemo, useState } from 'preact/hooks';
import type { Part } from '../../api/definitions.ts';
import { labelNames, labelValues } from '../../api/prom.ts';
import { FUNCTIONS, opOf, OPS } from '../../lib/alarm_words.ts';
import { selector } from '../../lib/parse/promql.ts';
import { best } from '../../lib/rank.ts';
import { Choose } from '../../parts/choose.tsx';
import { NumberInput } from '../../parts/field.tsx';
import { Ico } from '../../parts/icon.tsx';
import { Chip } from '../../parts/state.tsx';
import { metrics } from '../../state/catalog.ts';
import { useAsk } from '../../state/live.ts';

const PERIODS = [60, 120, 300, 600, 900, 1800, 3600, 7200, 21_600, 86_400],
  OFFERED = 60,
  VALUES = 200;
let ids = 0;

export function PartRow({
  p,
  first,
  onChange,
  onRemove,
}: {
  p: Part;
  first: boolean;
  onChange: (c: Partial<Part>) => void;
  onRemove?: () => void;
}) {
  const [uid] = useState(() => `pr${ids++}`),
    [key, setKey] = useState(''),
    [value, setValue] = useState('');
  const names = useMemo(
    () =>
      p.metric
        ? best(metrics.value?.metrics ?? [], p.metric, (m) => m.name, OFFERED)
        : (metrics.value?.metrics ?? []).slice(0, OFFERED),
    [p.metric, metrics.value],
  );
  const known = metrics.value?.metrics.some((m) => m.name === p.metric) ?? false,
    match = known ? [selector(p.metric)] : [];
  const keys =
      useAsk(known ? (s) => labelNames(s, match) : null, [p.metric, known]).value.data ?? [],
    values =
      useAsk(
        known && key && keys.includes(key) ? (s) => labelValues(key, match, VALUES, s) : null,
        [p.metric, key, keys.length],
      ).value.data ?? [];
  const add = (k = key, v = value): void => {
    if (!k.trim() || !v.trim()) return;
    onChange({ dimensions: { ...p.dimensions, [k.trim()]: v.trim() } });
    setKey('');
    setValue('');
  };
  const without = (k: string): void => {
    const { [k]: _gone, ...rest } = p.dimensions;
    onChange({ dimensions: rest });
  };
  return (
    <div class="expr part" role="group" aria-label={first ? 'Condition' : 'Additional condition'}>
      {!first && (
        <Choose
          label="Logical operator"
          value={p.join ?? 'and'}
          options={[
            ['and', 'and'],
            ['or', 'or'],
          ]}
          onPick={(v) => onChange({ join: v as 'and' | 'or' })}
        />
      )}
      the{' '}
      <Choose
        label="Function"
        value={p.function.toLowerCase()}
        options={FUNCTIONS}
        onPick={(v) => onChange({ function: v })}
      />{' '}
      of
      <input
        class="inp mono metric-in"
        aria-label="Metric"
        list={uid + 'm'}
        value={p.metric}
        placeholder="metric name"
        spellcheck={false}
        autocomplete="off"
        onInput={(e) => onChange({ metric: e.currentTarget.value })}
      />
      <datalist id={uid + 'm'}>
        {names.map((m) => (
          <option key={m.name} value={m.name} />
        ))}
      </datalist>
      where{' '}
      {Object.entries(p.dimensions).map(([k, v]) => (
        <Chip key={k} k={k + '='} v={v} on onRemove={() => without(k)} />
      ))}
      <span class="join dim-in">
        <input
          class="inp"
          aria-label="Label name"
          list={uid + 'k'}
          placeholder="label"
          value={key}
          onInput={(e) => setKey(e.currentTarget.value)}
        />
        <input
          class="inp"
          aria-label="Label value"
          list={uid + 'v'}
          placeholder="value"
          value={value}
          onInput={(e) => {
            const v = e.currentTarget.value;
            setValue(v);
            if (values.includes(v) && (e as InputEvent).inputType === 'insertReplacementText')
              add(key, v);
          }}
          onBlur={() => add()}
          onKeyDown={(e) => {
            if (e.key === 'Enter') {
              e.preventDefault();
              add();
            }
          }}
        />
      </span>
      <datalist id={uid + 'k'}>
        {keys
          .filter((k) => k !== '__name__')
          .map((k) => (
            <option key={k} value={k} />
          ))}
      </datalist>
      <datalist id={uid + 'v'}>
        {values.map((v) => (
          <option key={v} value={v} />
        ))}
      </datalist>
      is{' '}
      <Choose
        label="Comparison"
        value={opOf(p.op)}
        options={OPS}
        onPick={(op) => onChange({ op })}
      />
      <NumberInput
        label="Threshold"
        value={p.threshold}
        onChange={(threshold) => threshold !== null && onChange({ threshold })}
      />
      {p.function.toLowerCase() !== 'last' && (
        <>
          for{' '}
          <NumberInput
            label="Number of periods"
            class="times-in"
            least={1}
            whole
            value={p.times}
            onChange={(times) => times !== null && onChange({ times })}
          />{' '}
          {p.times === 1 ? 'period' : 'periods'} of{' '}
          <Choose
            label="Period"
            value={String(p.period_s || 60)}
            options={PERIODS.map((s) => [String(s), `${s} s`] as const)}
            onPick={(v) => onChange({ period_s: Number(v) })}
          />
        </>
      )}
      <label class="chk">
        <input
          type="checkbox"
          checked={p.deterministic}
          onChange={(e) => onChange({ deterministic: e.currentTarget.checked })}
        />
        treat no data as OK
      </label>
      {onRemove && (
        <button
          type="button"
          class="ctl sm ghost icon"
          aria-label="Remove this condition"
          onClick={onRemove}
        >
          <Ico n="x" s />
        </button>
      )}
    </div>
  );
}
