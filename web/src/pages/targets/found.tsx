// Exporters that seem to run on the server's machine. Only their ports are known; nothing is asked of them before a click.
import { useState } from 'preact/hooks';
import { messageOf } from '../../api/http.ts';
import { foundExporters, saveJob } from '../../api/targets.ts';
import { Ico } from '../../parts/icon.tsx';
import { usePoll } from '../../state/live.ts';
import { toast } from '../../state/toast.ts';
import { emptyJob, nameFor } from './jobs.ts';

const EVERY_MS = 10_000;

export function FoundHere({ taken, onAdded }: { taken: readonly string[]; onAdded: () => void }) {
  const [turn, setTurn] = useState(0),
    [busy, setBusy] = useState(''),
    list = usePoll(foundExporters, EVERY_MS, false, [turn]).value.data ?? [];
  if (!list.length) return null;
  return (
    <section class="panel feed" aria-labelledby="fx">
      <header>
        <h2 id="fx">Exporters on this host</h2>
        <span class="sub">detected on their default ports; not scraped until you add them</span>
      </header>
      <ul>
        {list.map((x) => (
          <li key={x.address}>
            <Ico n="link" />
            <span class="two">
              <span>{x.title}</span>
              <span class="faint mono">
                {x.address}
                {x.path}
              </span>
            </span>
            <button
              type="button"
              class="ctl sm"
              disabled={!!busy}
              aria-label={`Scrape ${x.title}`}
              onClick={() => {
                setBusy(x.address);
                const name = nameFor(x.job, taken);
                saveJob({ ...emptyJob(), name, targets: [x.address], path: x.path })
                  .then(
                    () => {
                      toast({ kind: 'ok', text: `Job “${name}” added` });
                      setTurn((n) => n + 1);
                      onAdded();
                    },
                    (e: unknown) =>
                      toast({ kind: 'error', text: 'Could not add the job', detail: messageOf(e) }),
                  )
                  .finally(() => setBusy(''));
              }}
            >
              Scrape
            </button>
          </li>
        ))}
      </ul>
    </section>
  );
}
