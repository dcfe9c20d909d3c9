// A notification method: its type says what it wants. Secrets are written, never shown again.
import { useState } from 'preact/hooks';
import { messageOf } from '../../api/http.ts';
import {
  changeDefaultReceivers,
  methodTypes,
  saveMethod,
  type Method,
  type MethodType,
} from '../../api/notify.ts';
import { Fld } from '../../parts/ask.tsx';
import { Choose } from '../../parts/choose.tsx';
import { Fault } from '../../parts/empty.tsx';
import { Duration, FormFields, useForm } from '../../parts/field.tsx';
import { Glyph } from '../../parts/state.tsx';
import { ResourceSource } from '../../parts/resource_source.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { useAsk } from '../../state/live.ts';
import { toast } from '../../state/toast.ts';
import { isFlag, isNeeded, optionTitle, typeTitle } from './method_words.ts';

const MASK = '***';

export function MethodForm({
  before,
  onDone,
}: {
  before: Method | null;
  onDone: (saved: boolean) => void;
}) {
  const l = useAsk((s) => methodTypes(s), []).value;
  if (!l.data)
    return l.error ? (
      <Fault l={l} what="the receiver types" />
    ) : (
      <Waiting rows={3} what="the receiver types" sinceMs={l.sinceMs} />
    );
  return <Fields types={l.data} before={before} onDone={onDone} />;
}

function Fields({
  types,
  before,
  onDone,
}: {
  types: MethodType[];
  before: Method | null;
  onDone: (saved: boolean) => void;
}) {
  const [name, setName] = useState(before?.name ?? ''),
    [type, setType] = useState(
      before?.type ??
        (types.some((t) => t.type === 'WEBHOOK') ? 'WEBHOOK' : (types[0]?.type ?? '')),
    ),
    [address, setAddress] = useState(before?.address ?? '');
  const [period, setPeriod] = useState((before?.period_s ?? 0) * 1000),
    form = useForm(),
    [options, setOptions] = useState(before?.options ?? {}),
    [busy, setBusy] = useState(false),
    [error, setError] = useState('');
  const t = types.find((x) => x.type === type),
    needed = t?.options.filter((o) => isNeeded(type, o)) ?? [],
    more = t?.options.filter((o) => !isNeeded(type, o)) ?? [];
  const field = (o: MethodType['options'][number]) => {
    const value = options[o.name] ?? '',
      put = (v: string): void => setOptions({ ...options, [o.name]: v });
    if (isFlag(o))
      return (
        <label class="chk" key={o.name}>
          <input
            type="checkbox"
            checked={value !== 'false'}
            onChange={(e) => put(e.currentTarget.checked ? '' : 'false')}
          />
          {optionTitle(o)}
        </label>
      );
    return (
      <Fld
        key={o.name}
        label={optionTitle(o)}
        hint={o.secret && value === MASK ? 'saved; type to replace' : o.hint}
      >
        {o.multiline ? (
          <textarea
            class="inp area mono"
            rows={3}
            value={value}
            spellcheck={false}
            onInput={(e) => put(e.currentTarget.value)}
          />
        ) : o.secret ? (
          <input
            class="inp"
            type="password"
            value={value}
            autocomplete="new-password"
            onFocus={(e) => {
              if (value === MASK) e.currentTarget.select();
            }}
            onInput={(e) => put(e.currentTarget.value)}
          />
        ) : (
          <input
            class="inp"
            value={value}
            autocomplete="off"
            spellcheck={false}
            onInput={(e) => put(e.currentTarget.value)}
          />
        )}
      </Fld>
    );
  };
  const save = (e: Event): void => {
    e.preventDefault();
    if (form.wrong) return;
    setBusy(true);
    setError('');
    const kept = Object.fromEntries(
      Object.entries(options).filter(([k, v]) => v !== '' && t?.options.some((o) => o.name === k)),
    );
    saveMethod(
      {
        name: name.trim(),
        type,
        address: address.trim(),
        period_s: Math.round(period / 1000),
        options: kept,
      },
      before?.id,
    )
      // Routes refer to receivers by name.
      .then(() =>
        before && before.name !== name.trim()
          ? changeDefaultReceivers((names) =>
              names.map((n) => (n === before.name ? name.trim() : n)),
            )
          : undefined,
      )
      .then(
        () => {
          toast({
            kind: 'ok',
            text: `Receiver “${name.trim()}” saved`,
            detail: 'Use “Test” to send a test notification.',
          });
          onDone(true);
        },
        (x: unknown) => {
          setError(messageOf(x));
          setBusy(false);
        },
      );
  };
  return (
    <FormFields value={form.fields}>
      <form
        class="pbox inset"
        onSubmit={save}
        aria-label={before ? `Edit ${before.name}` : 'New receiver'}
      >
        {before && <ResourceSource kind="receiver" name={before.id} version={before.updated_ms} />}
        <div class="fld-3">
          <Fld label="Name">
            <input
              class="inp"
              data-first
              value={name}
              maxLength={250}
              placeholder="on-call webhook"
              onInput={(e) => setName(e.currentTarget.value)}
            />
          </Fld>
          <div class="fld">
            <span class="label">Type</span>
            <Choose
              label="Type"
              value={type}
              options={types.map((x) => [x.type, typeTitle(x.type)] as const)}
              onPick={setType}
            />
          </div>
          <Duration
            label="Repeat interval"
            ms={period}
            none="no repeat"
            hint="while the alarm is firing"
            onChange={setPeriod}
          />
        </div>
        <Fld label="Address" hint={address === MASK ? 'saved; type to replace' : ''}>
          <input
            class="inp mono"
            value={address}
            maxLength={512}
            placeholder={t?.address_hint}
            spellcheck={false}
            autocomplete="off"
            onFocus={(e) => {
              if (address === MASK) e.currentTarget.select();
            }}
            onInput={(e) => setAddress(e.currentTarget.value)}
          />
        </Fld>
        {t && needed.length > 0 && <div class="opts">{needed.map(field)}</div>}
        {t && more.length > 0 && (
          <details class="more-opts" open={more.some((o) => !!before?.options[o.name])}>
            <summary class="small">Optional settings ({more.length})</summary>
            <div class="opts">{more.map(field)}</div>
          </details>
        )}
        {error && (
          <p class="stale-note bad" role="alert">
            <Glyph s="alarm" />
            {error}
          </p>
        )}
        <div class="prow">
          <button
            type="submit"
            class="ctl sm primary"
            disabled={busy || !name.trim() || !address.trim() || !!form.wrong}
          >
            Save
          </button>
          <button type="button" class="ctl sm ghost" onClick={() => onDone(false)}>
            Cancel
          </button>
        </div>
      </form>
    </FormFields>
  );
}
