// The arguments of a script as a form, with suggestions for services, pods, namespaces and nodes.
import { useId, useLayoutEffect, useState } from 'preact/hooks';
import type { Schema } from '../lib/pxl/language.ts';
import type { Arguments, Variable } from '../lib/pxl/vis.ts';
import { useAsk } from '../state/live.ts';
import { usePendingInput } from '../state/pending_input.ts';
import { param } from '../state/url.ts';

type Entities = Schema['entities'];
const ENTITY_OF = new Map<string, keyof Entities>([
  ['PX_SERVICE', 'services'],
  ['PX_POD', 'pods'],
  ['PX_NAMESPACE', 'namespaces'],
  ['PX_NODE', 'nodes'],
]);

/** The script that lists entities runs on every node, so its result is reused for this long. */
const ENTITIES_CACHE_MS = 30_000;

export function ArgumentForm({
  variables,
  args,
  entities,
  onChange,
  onFocus,
}: {
  variables: readonly Variable[];
  args: Arguments;
  /** From the schema. Those of agents and other nodes are added when the form gets the focus. */
  entities: Entities;
  /** The value is undefined when it is the default. */
  onChange: (name: string, value: string | undefined) => void;
  onFocus?: () => void;
}) {
  const [focusedMs, setFocusedMs] = useState(0),
    tenant = param('tenant'),
    all = useAsk(
      focusedMs && variables.some((v) => ENTITY_OF.has(v.type))
        ? async (s) => (await import('./fleet.tsx')).loadEntities(entities, s)
        : null,
      [focusedMs, tenant],
      tenant,
    ).value.data;
  const focus = (): void => {
    if (Date.now() - focusedMs > ENTITIES_CACHE_MS) setFocusedMs(Date.now());
    onFocus?.();
  };
  return (
    <div class="px-args" onFocusIn={focus}>
      {variables.map((v) => (
        <Argument
          key={v.name}
          variable={v}
          value={Object.hasOwn(args, v.name) ? args[v.name]! : (v.defaultValue ?? '')}
          suggestions={(all ?? entities)[ENTITY_OF.get(v.type)!] ?? []}
          onChange={(value) =>
            onChange(v.name, value && value !== v.defaultValue ? value : undefined)
          }
        />
      ))}
    </div>
  );
}

function Argument({
  variable: v,
  value,
  suggestions,
  onChange,
}: {
  variable: Variable;
  value: string;
  suggestions: readonly string[];
  onChange: (value: string) => void;
}) {
  const id = useId(),
    // A refresh renders the form again, and must not reset what is being typed.
    [draft, setDraft] = useState(value);
  useLayoutEffect(() => setDraft(value), [value]);
  usePendingInput((draft.trim() || v.defaultValue || '') !== value.trim(), () =>
    onChange(draft.trim()),
  );
  return (
    <label class="field" for={id} title={v.description}>
      {v.name}
      {v.validValues.length ? (
        <select id={id} value={value} onChange={(e) => onChange(e.currentTarget.value)}>
          {[...new Set([...v.validValues, value])].map((option) => (
            <option key={option}>{option}</option>
          ))}
        </select>
      ) : (
        <input
          id={id}
          value={draft}
          list={suggestions.length ? `${id}-list` : undefined}
          size={Math.min(32, Math.max(ENTITY_OF.has(v.type) ? 14 : 6, draft.length + 3))}
          placeholder={v.defaultValue === null ? 'required' : v.defaultValue || 'all'}
          inputMode={/INT|FLOAT/.test(v.type) ? 'decimal' : undefined}
          autocomplete="off"
          spellcheck={false}
          onInput={(e) => setDraft(e.currentTarget.value)}
          onChange={(e) => onChange(e.currentTarget.value.trim())}
        />
      )}
      {suggestions.length > 0 && (
        <datalist id={`${id}-list`}>
          {suggestions.map((name) => (
            <option key={name} value={name} />
          ))}
        </datalist>
      )}
    </label>
  );
}
