// The arguments of a script as a form, with suggestions for services, pods, namespaces and nodes.
import { useEffect, useId, useState } from 'preact/hooks';
import type { Schema } from '../lib/pxl/language.ts';
import type { Arguments, Variable } from '../lib/pxl/vis.ts';

type Entities = Schema['entities'];
const ENTITY_OF = new Map<string, keyof Entities>([
  ['PX_SERVICE', 'services'],
  ['PX_POD', 'pods'],
  ['PX_NAMESPACE', 'namespaces'],
  ['PX_NODE', 'nodes'],
]);

export const ArgumentForm = ({
  variables,
  args,
  entities,
  onChange,
  onFocus,
}: {
  variables: readonly Variable[];
  args: Arguments;
  entities: Entities;
  /** The value is undefined when it is the default. */
  onChange: (name: string, value: string | undefined) => void;
  onFocus?: () => void;
}) => (
  <div class="px-args" onFocusIn={onFocus}>
    {variables.map((v) => (
      <Argument
        key={v.name}
        variable={v}
        value={Object.hasOwn(args, v.name) ? args[v.name]! : (v.defaultValue ?? '')}
        suggestions={entities[ENTITY_OF.get(v.type)!] ?? []}
        onChange={(value) =>
          onChange(v.name, value && value !== v.defaultValue ? value : undefined)
        }
      />
    ))}
  </div>
);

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
  useEffect(() => setDraft(value), [value]);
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
