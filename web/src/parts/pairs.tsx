// Pairs of a name and a value, as labels and annotations are.
import { useState } from 'preact/hooks';
import { Ico } from './icon.tsx';

type Pairs = Record<string, string>;
let ids = 0;
export function PairsField({
  label,
  hint,
  value,
  onChange,
  known = [],
}: {
  label: string;
  hint: string;
  value: Pairs;
  onChange: (v: Pairs) => void;
  known?: readonly string[];
}) {
  const [rows, setRows] = useState<[string, string][]>(Object.entries(value)),
    [uid] = useState(() => `pf${ids++}`);
  const put = (next: [string, string][]): void => {
    setRows(next);
    onChange(
      Object.fromEntries(next.filter(([k, v]) => k.trim() && v).map(([k, v]) => [k.trim(), v])),
    );
  };
  return (
    <div class="fld" role="group" aria-label={label}>
      <span class="label">{label}</span>
      {rows.map(([k, v], i) => (
        <div class="pair" key={i}>
          <input
            class="inp"
            aria-label={`${label}: name ${i + 1}`}
            list={uid}
            value={k}
            placeholder="name"
            onInput={(e) => put(rows.map((r, j) => (j === i ? [e.currentTarget.value, r[1]] : r)))}
          />
          <input
            class="inp"
            aria-label={`${label}: value ${i + 1}`}
            value={v}
            placeholder="value"
            onInput={(e) => put(rows.map((r, j) => (j === i ? [r[0], e.currentTarget.value] : r)))}
          />
          <button
            type="button"
            class="ctl sm ghost icon"
            aria-label={`Remove ${k || 'this pair'}`}
            onClick={() => put(rows.filter((_, j) => j !== i))}
          >
            <Ico n="x" s />
          </button>
        </div>
      ))}
      <datalist id={uid}>
        {known.map((k) => (
          <option key={k} value={k} />
        ))}
      </datalist>
      <div class="prow">
        <button type="button" class="ctl sm ghost" onClick={() => setRows([...rows, ['', '']])}>
          <Ico n="add" s />
          {rows.length ? 'Add another' : 'Add'}
        </button>
        <span class="faint small">{hint}</span>
      </div>
    </div>
  );
}
