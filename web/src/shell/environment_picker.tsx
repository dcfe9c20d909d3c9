// The environment selector of the top bar. It appears once telemetry names an environment.
import { Ico } from '../parts/icon.tsx';
import { Pop } from '../parts/pop.tsx';
import { environments, refreshEnvironments } from '../state/environments.ts';
import { floating } from '../state/floating.ts';
import { environment, page, setParams } from '../state/url.ts';

const ALL = 'All environments';

export function EnvironmentPicker() {
  const selected = environment.value,
    names = [...new Set(['', ...environments.value, selected])],
    applies = !!page.value?.environment,
    open = floating.value === 'environment',
    close = (): void => {
      floating.value = null;
    };
  if (names.length < 2) return null;
  return (
    <span class="anchor env-picker">
      <button
        type="button"
        class={'ctl' + (selected && applies ? ' on' : '')}
        aria-label={`Environment: ${selected || ALL}`}
        aria-haspopup="dialog"
        aria-expanded={open}
        onClick={() => {
          floating.value = open ? null : 'environment';
          if (!open) void refreshEnvironments();
        }}
      >
        <Ico n="layers" s />
        <span class={selected ? 'cut' : 'cut wide'}>{selected || ALL}</span>
        <Ico n="down" c="wide" s />
      </button>
      {open && (
        <Pop label="Environment" onClose={close} right>
          {names.map((name) => (
            <button
              type="button"
              class="pi"
              key={name}
              aria-pressed={name === selected}
              onClick={() => {
                setParams({ env: name });
                close();
              }}
            >
              <span class="cut grow">{name || ALL}</span>
              {name === selected && <Ico n="check" s />}
            </button>
          ))}
          <p class="pop-p">
            {applies
              ? 'Hosts, metrics and logs without an environment are always shown.'
              : 'This page is the same in every environment. The selection is kept for other pages.'}
          </p>
        </Pop>
      )}
    </span>
  );
}
