// The environment selector of the top bar. It appears once telemetry names an environment, on the pages that it filters.
import { Ico } from '../parts/icon.tsx';
import { Pop } from '../parts/pop.tsx';
import { environments, refreshEnvironments } from '../state/environments.ts';
import { floating } from '../state/floating.ts';
import { environment, page, place, setParams } from '../state/url.ts';

const ALL = 'All environments';

const followsEnvironment = (): boolean =>
  !!page.value?.environment && !page.value.withoutEnvironment?.test(place.value.path);

export function EnvironmentPicker() {
  const selected = environment.value,
    names = [...new Set(['', ...environments.value, selected])],
    open = floating.value === 'environment',
    close = (): void => {
      floating.value = null;
    };
  if (names.length < 2 || !followsEnvironment()) return null;
  return (
    <span class="anchor env-picker">
      <button
        type="button"
        class={'ctl' + (selected ? ' on' : '')}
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
          <p class="pop-p">Hosts, metrics and logs without an environment are always shown.</p>
        </Pop>
      )}
    </span>
  );
}
