// Fields for numbers and lengths of time. What a field cannot read is marked there, and the form that holds it is not
// saved: it would save another value than it shows.
import { createContext } from 'preact';
import { signal, type Signal } from '@preact/signals';
import { useContext, useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { plainNumber } from '../lib/alarm_words.ts';
import { durationText, parseDuration, parseNumber } from '../lib/timespec.ts';

type Wrong = Signal<ReadonlyMap<object, string>>;
const Form = createContext<Wrong | null>(null);
export const FormFields = Form.Provider;

/** For the component that saves: `fields` goes to <FormFields value=…>, `wrong` is the first reason not to save. */
export function useForm(): { fields: Wrong; wrong: string } {
  const held = useRef<Wrong>(undefined as never);
  held.current ??= signal<ReadonlyMap<object, string>>(new Map());
  return { fields: held.current, wrong: [...held.current.value.values()][0] ?? '' };
}

/** Tells the form around it what is wrong with a field; '' when it is well. */
export function useWrong(message: string): void {
  const form = useContext(Form),
    me = useRef({});
  useLayoutEffect(() => {
    if (!form) return;
    const put = (m: string): void => {
      if ((form.peek().get(me.current) ?? '') === m) return;
      const next = new Map(form.peek());
      next.delete(me.current);
      if (m) next.set(me.current, m);
      form.value = next;
    };
    put(message);
    return () => put('');
  }, [message]);
}

export function NumberInput({
  label,
  value,
  onChange,
  least,
  whole,
  class: cls = 'num-in',
  placeholder,
  format,
}: {
  label: string;
  /** null: empty, which only fields with a placeholder may be. */
  value: number | null;
  onChange: (v: number | null) => void;
  least?: number;
  whole?: boolean;
  class?: string;
  placeholder?: string;
  /** For values with a unit. `id` changes when the unit does. */
  format?: { id: string; read: (text: string) => number | null; write: (v: number) => string };
}) {
  const written = value == null ? '' : (format?.write ?? plainNumber)(value),
    [text, setText] = useState(written);
  const read = (t: string): { n: number | null; wrong: string } => {
    if (!t.trim()) return { n: null, wrong: placeholder ? '' : `${label}: enter a number.` };
    const n = (format?.read ?? parseNumber)(t);
    return {
      n,
      wrong:
        n === null
          ? `${label}: “${t.trim()}” is not a number${format ? ' in the unit of the query' : ''}.`
          : whole && !Number.isInteger(n)
            ? `${label}: must be an integer.`
            : least !== undefined && n < least
              ? `${label}: must be at least ${least}.`
              : '',
    };
  };
  const { wrong } = read(text);
  useWrong(wrong);
  useLayoutEffect(() => {
    if (read(text).n !== value) setText(written);
  }, [value, format?.id]);
  return (
    <input
      class={'inp ' + cls}
      inputMode={format ? 'text' : 'decimal'}
      autocomplete="off"
      aria-label={label}
      aria-invalid={!!wrong}
      title={wrong || undefined}
      placeholder={placeholder}
      value={text}
      onInput={(e) => {
        const t = e.currentTarget.value,
          r = read(t);
        setText(t);
        if (!r.wrong) onChange(r.n);
      }}
    />
  );
}

/** A length of time; empty is 0 where `none` says what that means. */
export function Duration({
  label,
  ms,
  none,
  hint,
  onChange,
}: {
  label: string;
  ms: number;
  none: string;
  hint?: string;
  onChange: (ms: number) => void;
}) {
  const uid = useId(),
    [text, setText] = useState(ms ? durationText(ms) : '');
  const read = (t: string): number | null => (t.trim() ? parseDuration(t) : none ? 0 : null);
  const wrong =
    read(text) !== null
      ? ''
      : text.trim()
        ? `${label}: enter a number and a unit, such as 90s, 5m or 1h30m.`
        : `${label}: enter a duration.`;
  useWrong(wrong);
  useLayoutEffect(() => {
    if (read(text) !== ms) setText(ms ? durationText(ms) : '');
  }, [ms]);
  return (
    <div class="fld">
      <label class="fld">
        <span class="label">{label}</span>
        <input
          class="inp"
          autocomplete="off"
          value={text}
          placeholder={none || '60s'}
          aria-invalid={!!wrong}
          aria-describedby={wrong || hint ? uid : undefined}
          onInput={(e) => {
            const t = e.currentTarget.value,
              v = read(t);
            setText(t);
            if (v !== null) onChange(v);
          }}
        />
      </label>
      {wrong ? (
        <span class="small c-warn" id={uid}>
          {wrong.slice(label.length + 2)}
        </span>
      ) : (
        hint && (
          <span class="faint small" id={uid}>
            {hint}
          </span>
        )
      )}
    </div>
  );
}
