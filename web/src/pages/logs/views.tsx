// Searches with a name: kept in this browser, beside the saved queries of Metrics.
import { useRef, useState } from 'preact/hooks';
import { Ico } from '../../parts/icon.tsx';
import { Pop } from '../../parts/pop.tsx';
import { savedPlace, savedQueries } from '../../state/theme.ts';
import { toast } from '../../state/toast.ts';
import { href, param } from '../../state/url.ts';

export function Views() {
  const [open, setOpen] = useState(false),
    name = useRef<HTMLInputElement>(null),
    all = savedQueries.value,
    views = all.filter((s) => s.logs),
    query = param('w') || param('q') || param('f').replaceAll(',', ' ');
  const save = (e: Event): void => {
    e.preventDefault();
    const wanted = name.current!.value.trim();
    if (!wanted) return;
    const logs = {
      w: param('w'),
      q: param('q'),
      f: param('f'),
      view: param('view'),
      cols: param('cols'),
      wrap: param('wrap'),
    };
    savedQueries.value = [
      ...all.filter((s) => !s.logs || s.name !== wanted),
      { name: wanted, query, logs },
    ];
    setOpen(false);
    toast({
      kind: 'ok',
      text: `Saved as “${wanted}”`,
      detail: 'stored in this browser and listed on the Search page',
    });
  };
  return (
    <span class="rel">
      <button type="button" class="ctl" aria-expanded={open} onClick={() => setOpen(!open)}>
        <Ico n="save" s />
        Views
      </button>
      {open && (
        <Pop label="Saved views" right onClose={() => setOpen(false)}>
          {views.map((s) => (
            <div key={s.name} class="lg-v">
              <a class="pi" href={href(...savedPlace(s))} onClick={() => setOpen(false)}>
                {s.name}
              </a>
              <button
                type="button"
                class="ctl sm ghost icon"
                aria-label={`Remove ${s.name}`}
                onClick={() => {
                  savedQueries.value = all.filter((x) => x !== s);
                }}
              >
                <Ico n="x" s />
              </button>
            </div>
          ))}
          <form class="name-form" onSubmit={save}>
            <label class="field">
              <input
                ref={name}
                data-first
                aria-label="View name"
                placeholder="View name"
                defaultValue={param('w')}
              />
            </label>
            <button type="submit" class="ctl sm primary">
              Save
            </button>
          </form>
        </Pop>
      )}
    </span>
  );
}
