// What a host or a service logged last, on its own page.
import { newestOf, streamLabels, type FoundLine } from '../api/logs.ts';
import { labelsOf } from '../lib/logs/logql.ts';
import { writeWords, type Word } from '../lib/filter_syntax.ts';
import { useAsk } from '../state/live.ts';
import { range } from '../state/time.ts';
import { href, param } from '../state/url.ts';
import { Empty, Panel } from './empty.tsx';
import { LineList } from './line_list.tsx';

const LINES = 50;

export default function NewestLines({
  field,
  values,
}: {
  field: 'host' | 'service';
  values: string[];
}) {
  const r = range.value,
    words: Word[] = [{ not: false, field, op: '', any: values }],
    about = values.join(),
    l = useAsk(
      async (s): Promise<FoundLine[]> => {
        // A selector for each label: a filter behind `{}` would read the lines of all others, too.
        const queries = labelsOf(field, await streamLabels(r, s)).flatMap((name) =>
          values.map((value) => `{${name}=${JSON.stringify(value)}}`),
        );
        return newestOf(queries, r, LINES, s);
      },
      [field, about, r.fromMs, r.toMs],
      about,
    ).value;
  return (
    <section class="panel lg-last" aria-labelledby="nl">
      <header>
        <h2 id="nl">Logs</h2>
        <span class="sub">latest lines in this time range</span>
        <span class="r">
          <a
            class="link small"
            href={href('/logs', { w: writeWords(words), t: param('t') || undefined })}
          >
            Open in Logs
          </a>
        </span>
      </header>
      <Panel l={l} what="the logs" rows={4}>
        {(lines) =>
          lines.length ? (
            <LineList lines={lines} nearMs={r.toMs} />
          ) : (
            <Empty icon="logs" title={`No logs for this ${field} in this time range`} />
          )
        }
      </Panel>
    </section>
  );
}
