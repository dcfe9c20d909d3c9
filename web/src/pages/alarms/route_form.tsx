// A route and its child routes as a form.
import { useState } from 'preact/hooks';
import type { Route } from '../../lib/route_yaml.ts';
import { Fld } from '../../parts/ask.tsx';
import { Choose } from '../../parts/choose.tsx';
import { Ico } from '../../parts/icon.tsx';

const TIMES = [
  ['group_wait', 'Group wait', '30s'],
  ['group_interval', 'Group interval', '5m'],
  ['repeat_interval', 'Repeat interval', '4h'],
] as const;
const SHOWN = ['receiver', 'matchers', 'group_by', 'continue', 'routes', ...TIMES.map(([k]) => k)];

/** Shows what was typed while it has the focus, and the stored value otherwise. */
function Text({
  label,
  value,
  placeholder,
  onInput,
}: {
  label: string;
  value: string;
  placeholder: string;
  onInput: (text: string) => void;
}) {
  const [typed, setTyped] = useState<string | null>(null);
  return (
    <Fld label={label}>
      <input
        class="inp"
        value={typed ?? value}
        placeholder={placeholder}
        autocomplete="off"
        spellcheck={false}
        onBlur={() => setTyped(null)}
        onInput={(e) => {
          setTyped(e.currentTarget.value);
          onInput(e.currentTarget.value.trim());
        }}
      />
    </Fld>
  );
}

/** Replaces the other labels, which would split an incident, and restores them when it is cleared. */
function IncidentGrouping({
  groupBy,
  onChange,
}: {
  groupBy: string[];
  onChange: (labels: string[]) => void;
}) {
  const [previous, setPrevious] = useState(['alertname']),
    checked = groupBy.join() === 'incident';
  const toggle = (): void => {
    if (!checked) setPrevious(groupBy);
    onChange(checked ? previous : ['incident']);
  };
  return (
    <label class="chk">
      <input type="checkbox" checked={checked} onChange={toggle} />
      One notification per incident
    </label>
  );
}

export function RouteForm({
  route,
  number = '',
  inheritedGroupBy = [],
  receivers,
  onChange,
  onRemove,
  onRaise,
}: {
  route: Route;
  /** "2.1"; empty for the root. */
  number?: string;
  inheritedGroupBy?: string[];
  receivers: readonly string[];
  onChange: (r: Route) => void;
  onRemove?: () => void;
  onRaise?: () => void;
}) {
  const set = (c: Route): void => onChange({ ...route, ...c }),
    groupBy = route.group_by ?? inheritedGroupBy,
    children = route.routes ?? [],
    splice = (at: number, count: number, ...put: Route[]): void =>
      set({ routes: [...children.slice(0, at), ...put, ...children.slice(at + count)] }),
    hidden = Object.keys(route).filter((k) => !SHOWN.includes(k)),
    title = number ? `Route ${number}` : 'Default route';
  return (
    <div class="route">
      <fieldset aria-label={title}>
        <div class="prow">
          <b>{title}</b>
          <span class="dim small">sends to</span>
          <Choose
            label="Receiver"
            value={route.receiver ?? ''}
            options={[
              ...(number ? [['', 'the parent’s receiver'] as const] : []),
              ...receivers.map((name) => [name, name] as const),
            ]}
            onPick={(name) => set({ receiver: name || undefined })}
          />
          {number && (
            <label class="chk">
              <input
                type="checkbox"
                checked={!!route.continue}
                onChange={(e) => set({ continue: e.currentTarget.checked || undefined })}
              />
              continue with the next routes
            </label>
          )}
          <span class="grow" />
          {onRaise && (
            <button type="button" class="ctl sm ghost" onClick={onRaise}>
              Move up
            </button>
          )}
          {onRemove && (
            <button type="button" class="ctl sm ghost" onClick={onRemove}>
              Remove
            </button>
          )}
          <button
            type="button"
            class={number ? 'ctl sm ghost' : 'ctl sm'}
            onClick={() => splice(children.length, 0, { matchers: ['severity="critical"'] })}
          >
            <Ico n="add" s />
            {number ? 'Add child route' : 'Add route'}
          </button>
        </div>
        {number && (
          <Text
            label="Matchers"
            value={[route.matchers ?? []]
              .flat()
              .map((m) => m.replace(/^\{(.*)\}$/, '$1'))
              .join(', ')}
            placeholder={'none; for example service="checkout", environment="production"'}
            onInput={(text) => set({ matchers: text ? [text] : undefined })}
          />
        )}
        <div class="route-fields">
          <Text
            label="Group by"
            value={route.group_by?.join(', ') ?? ''}
            placeholder={number && !route.group_by ? 'inherited' : 'one group'}
            onInput={(text) => set({ group_by: text.match(/[^\s,;]+/g) ?? undefined })}
          />
          {TIMES.map(([key, label, usual]) => (
            <Text
              key={key}
              label={label}
              value={route[key] ?? ''}
              placeholder={number ? 'inherited' : usual}
              onInput={(text) => set({ [key]: text || undefined })}
            />
          ))}
        </div>
        <IncidentGrouping groupBy={groupBy} onChange={(group_by) => set({ group_by })} />
        {hidden.map((k) => (
          <p key={k} class="small dim break">
            Preserved; edit it in YAML:{' '}
            <code>
              {k}: {JSON.stringify(route[k])}
            </code>
          </p>
        ))}
      </fieldset>
      {children.map((child, i) => (
        <RouteForm
          key={i}
          route={child}
          number={`${number}${number && '.'}${i + 1}`}
          inheritedGroupBy={groupBy}
          receivers={receivers}
          onChange={(next) => splice(i, 1, next)}
          onRemove={() => splice(i, 1)}
          onRaise={i ? () => splice(i - 1, 2, child, children[i - 1]!) : undefined}
        />
      ))}
    </div>
  );
}
