// Chooses a script from the library or from the saved ones.
import { useState } from 'preact/hooks';
import { listScripts } from '../../api/pxl.ts';
import { Panel } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { Pop } from '../../parts/pop.tsx';
import { useAsk } from '../../state/live.ts';
import { href } from '../../state/url.ts';
import { scriptPath } from '../../widgets/links.tsx';
import { SCRATCH } from './source.ts';

export function Picker({ name }: { name: string }) {
  const [open, setOpen] = useState(false);
  return (
    <span class="anchor px-picker">
      <button
        type="button"
        class="ctl"
        aria-haspopup="dialog"
        aria-expanded={open}
        onClick={() => setOpen(!open)}
      >
        <span class="faint">script</span> <b class="cut">{name}</b>
        <Ico n="down" s />
      </button>
      {open && (
        <Pop label="Scripts" wide onClose={() => setOpen(false)}>
          <Choices onPick={() => setOpen(false)} />
        </Pop>
      )}
    </span>
  );
}

function Choices({ onPick }: { onPick: () => void }) {
  const [text, setText] = useState(''),
    l = useAsk(listScripts, []).value,
    wanted = text.trim().toLowerCase(),
    rank = (name: string): number => (name === wanted ? 0 : name.includes(wanted) ? 1 : 2),
    found = (l.data ?? [])
      .filter((s) => `${s.name} ${s.title} ${s.description}`.toLowerCase().includes(wanted))
      .sort((a, b) => rank(a.name) - rank(b.name) || Number(b.saved) - Number(a.saved));
  return (
    <>
      <label class="field pop-find">
        <Ico n="search" s />
        <input
          value={text}
          aria-label="Find a script"
          placeholder="Find a script"
          autocomplete="off"
          onInput={(e) => setText(e.currentTarget.value)}
          onKeyDown={(e) => {
            if (e.key !== 'Enter') return;
            e.preventDefault();
            e.currentTarget.closest('.pop')?.querySelector<HTMLElement>('.pop-list a')?.click();
          }}
        />
      </label>
      <div class="pop-list">
        <Panel l={l} what="the scripts">
          {() =>
            found.length ? (
              found.map((s) => (
                <a
                  class="pi"
                  key={s.name}
                  href={href(scriptPath(s.name))}
                  title={s.description}
                  onClick={onPick}
                >
                  <b>{s.name}</b>
                  {s.saved && <span class="chip">saved</span>}
                  <span class="faint small cut">{s.description || s.title}</span>
                </a>
              ))
            ) : (
              <p class="pop-p">No script matches.</p>
            )
          }
        </Panel>
      </div>
      <a class="pi" href={href(scriptPath(SCRATCH.name), { edit: '1' })} onClick={onPick}>
        <Ico n="add" s />
        New script
      </a>
    </>
  );
}
