// A short list of names with completion.
import { useState } from 'preact/hooks';
import { labelNames } from '../../api/prom.ts';
import { selector } from '../../lib/parse/promql.ts';
import { Chip } from '../../parts/state.tsx';
import { useAsk } from '../../state/live.ts';

let ids = 0;
export function Names({
  label,
  value,
  metrics,
  onChange,
}: {
  label: string;
  value: readonly string[];
  metrics: readonly string[];
  onChange: (v: string[]) => void;
}) {
  const [uid] = useState(() => `nm${ids++}`),
    [text, setText] = useState(''),
    l =
      useAsk(
        metrics.length
          ? (s) =>
              labelNames(
                s,
                metrics.map((m) => selector(m)),
              )
          : null,
        [metrics.join()],
      ).value.data ?? [];
  const add = (): void => {
    const t = text.trim();
    if (t && !value.includes(t)) onChange([...value, t]);
    setText('');
  };
  return (
    <div class="expr">
      <span class="dim">{label}</span>
      {value.map((v) => (
        <Chip key={v} v={v} on onRemove={() => onChange(value.filter((x) => x !== v))} />
      ))}
      <input
        class="inp name-in"
        aria-label={label}
        list={uid}
        placeholder={value.length ? 'add a label' : 'label, e.g. hostname'}
        value={text}
        onInput={(e) => setText(e.currentTarget.value)}
        onBlur={add}
        onKeyDown={(e) => {
          if (e.key === 'Enter' || e.key === ',') {
            e.preventDefault();
            add();
          }
        }}
      />
      <datalist id={uid}>
        {l
          .filter((n) => n !== '__name__' && !value.includes(n))
          .map((n) => (
            <option key={n} value={n} />
          ))}
      </datalist>
      {!value.length && (
        <span class="faint small">without a label, one alarm covers all series</span>
      )}
    </div>
  );
}
