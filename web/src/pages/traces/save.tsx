// A trace as a file: a page that opens anywhere, or JSON for other programs.
import { useState } from 'preact/hooks';
import { messageOf } from '../../api/http.ts';
import type { TraceData } from '../../lib/trace/types.ts';
import { Ico } from '../../parts/icon.tsx';
import { Pop } from '../../parts/pop.tsx';
import { toast } from '../../state/toast.ts';
import type { Ending } from './save_as.ts';

const WAYS = [
  ['HTML page', 'A standalone file that opens without a server', 'html'],
  ['OpenTelemetry', 'OTLP JSON, accepted by any /v1/traces endpoint', 'json'],
  ['Jaeger', 'JSON in the Jaeger UI format', 'jaeger.json'],
] as const satisfies readonly (readonly [string, string, Ending])[];

export function Save({
  id,
  title,
  file,
}: {
  id: string;
  title: string;
  /** What was opened from a file; the server does not know it. */
  file?: TraceData;
}) {
  const [open, setOpen] = useState(false),
    [busy, setBusy] = useState(false);
  const save = async (ending: Ending): Promise<void> => {
    setOpen(false);
    setBusy(true);
    try {
      const { saveAs } = await import('./save_as.ts');
      await saveAs({ id, title, ending, file });
    } catch (e) {
      toast({ kind: 'error', text: 'The trace could not be saved', detail: messageOf(e) });
    }
    setBusy(false);
  };
  return (
    <span class="rel hide-s">
      <button
        type="button"
        class="ctl sm"
        aria-haspopup="dialog"
        aria-expanded={open}
        disabled={busy}
        onClick={() => setOpen(!open)}
      >
        <Ico n="download" s />
        Save
      </button>
      {open && (
        <Pop label="Save trace" right onClose={() => setOpen(false)}>
          <ul class="save-w">
            {WAYS.filter(([, , ending]) => !file || ending !== 'jaeger.json').map(
              ([name, words, ending]) => (
                <li key={ending}>
                  <button type="button" class="two" onClick={() => void save(ending)}>
                    <b>{name}</b>
                    <span class="faint small">{words}</span>
                  </button>
                </li>
              ),
            )}
          </ul>
        </Pop>
      )}
    </span>
  );
}
