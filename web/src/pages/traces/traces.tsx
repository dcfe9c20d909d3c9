// Traces: the search, one trace, two beside each other, and what was opened from a file.
import { useState } from 'preact/hooks';
import { Empty } from '../../parts/empty.tsx';
import { later } from '../../parts/later.tsx';
import { Choose } from '../../parts/choose.tsx';
import { plural } from '../../lib/units.ts';
import { place } from '../../state/url.ts';
import { TraceList } from './list.tsx';
import { OneTrace, TraceView } from './one.tsx';
import { opened, OpenFile } from './open_file.tsx';

const Compare = later(() => import('./compare.tsx'));

/** The rest of the address; a `%` that stands for nothing is itself. */
function idOf(path: string): string {
  const text = path.split('/')[2] ?? '';
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

export default function TracesPage() {
  const id = idOf(place.value.path);
  if (!id) return <TraceList />;
  if (id === 'compare') return <Compare />;
  if (id === 'file') return <FromFile />;
  return <OneTrace key={id} id={id} />;
}

function FromFile() {
  const [at, setAt] = useState(0),
    file = opened.value;
  if (!file)
    return (
      <div class="page">
        <div class="head">
          <h1>Trace from a file</h1>
        </div>
        <section class="panel" aria-label="File">
          <Empty icon="upload" title="No file is open" actions={<OpenFile />}>
            Open a trace file to view it in this browser. Nothing is uploaded or stored.
          </Empty>
        </section>
      </div>
    );
  const t = file.traces[Math.min(at, file.traces.length - 1)]!;
  return (
    <>
      {file.traces.length > 1 && (
        <div class="tr-warn">
          {file.name} has {plural(file.traces.length, 'trace')}:{' '}
          <Choose
            label="Trace to show"
            value={String(at)}
            options={file.traces.map((x, i) => [
              String(i),
              `${x.id}, ${plural(x.spans.length, 'span')}`,
            ])}
            onPick={(v) => setAt(Number(v))}
          />
        </div>
      )}
      <TraceView key={t.id} data={t} file={file.name} />
    </>
  );
}
