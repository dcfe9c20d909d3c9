// Inputs for values that can be replaced, but never read back.
import { Ico } from './icon.tsx';

/** The API returns this in place of a secret, and keeps the secret if it is sent back. */
const MASK = '***';

export function SecretInput({
  label,
  value,
  placeholder,
  onChange,
}: {
  label: string;
  value: string;
  placeholder?: string;
  onChange: (value: string) => void;
}) {
  return (
    <input
      class="inp"
      type="password"
      aria-label={label}
      placeholder={value === MASK ? 'unchanged' : placeholder}
      autocomplete="new-password"
      value={value === MASK ? '' : value}
      onInput={(e) => onChange(e.currentTarget.value)}
    />
  );
}

export type Header = readonly [name: string, value: string];

export function SecretHeaders({
  label,
  headers,
  onChange,
}: {
  label: string;
  headers: readonly Header[];
  onChange: (headers: Header[]) => void;
}) {
  const set = (i: number, header: Header): void =>
    onChange(headers.map((old, j) => (j === i ? header : old)));
  return (
    <div class="fld" role="group" aria-label={label}>
      <span class="label">{label}</span>
      {headers.map(([name, value], i) => (
        <div class="pair" key={i}>
          <input
            class="inp"
            aria-label={`Header ${i + 1} name`}
            placeholder="Authorization"
            autocomplete="off"
            value={name}
            onInput={(e) => set(i, [e.currentTarget.value.trim(), value])}
          />
          <SecretInput
            label={`Header ${i + 1} value`}
            placeholder="value"
            value={value}
            onChange={(secret) => set(i, [name, secret])}
          />
          <button
            type="button"
            class="ctl sm ghost icon"
            aria-label={`Remove header ${i + 1}`}
            onClick={() => onChange(headers.filter((_, j) => j !== i))}
          >
            <Ico n="x" s />
          </button>
        </div>
      ))}
      <div class="prow">
        <button type="button" class="ctl sm ghost" onClick={() => onChange([...headers, ['', '']])}>
          <Ico n="add" s />
          Add header
        </button>
        <span class="faint small">Values cannot be read after you save.</span>
      </div>
    </div>
  );
}
