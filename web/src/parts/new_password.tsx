import { useState } from 'preact/hooks';
import { Fld } from './ask.tsx';

/** A password and its confirmation. `onChange` gets '' while they differ. */
export function NewPassword({
  label,
  onChange,
}: {
  label: string;
  onChange: (password: string) => void;
}) {
  const [typed, setTyped] = useState({ first: '', second: '' });
  const input = (part: keyof typeof typed) => (
    <input
      class="inp"
      type="password"
      autocomplete="new-password"
      value={typed[part]}
      onInput={(e) => {
        const next = { ...typed, [part]: e.currentTarget.value };
        setTyped(next);
        onChange(next.first === next.second ? next.first : '');
      }}
    />
  );
  return (
    <>
      <Fld label={label}>{input('first')}</Fld>
      <Fld
        label="Confirm password"
        hint={!typed.first.startsWith(typed.second) && 'The passwords do not match.'}
      >
        {input('second')}
      </Fld>
    </>
  );
}
