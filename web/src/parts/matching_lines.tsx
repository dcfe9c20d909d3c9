// The log lines that a LogQL metric query counts, below its chart.
import { newestOf } from '../api/logs.ts';
import { lineQueryOf } from '../lib/logs/logql.ts';
import { useAsk } from '../state/live.ts';
import { range } from '../state/time.ts';
import { href } from '../state/url.ts';
import { Empty, Panel } from './empty.tsx';
import { LineList } from './line_list.tsx';

const LINES = 50,
  REFRESH_MS = 15_000;

export default function MatchingLines({ query }: { query: string }) {
  const r = range.value,
    lines = lineQueryOf(query),
    l = useAsk(
      lines ? (s) => newestOf([lines], r, LINES, s) : null,
      [lines, Math.floor(r.fromMs / REFRESH_MS), Math.floor(r.toMs / REFRESH_MS)],
      lines,
    ).value;
  if (!lines) return null;
  return (
    <section class="panel lg-last" aria-labelledby="ml">
      <header>
        <h2 id="ml">Matching log lines</h2>
        <span class="sub">latest {LINES} in this time range</span>
        <span class="r">
          <a class="link small" href={href('/logs', { q: lines })}>
            Show all lines
          </a>
        </span>
      </header>
      <Panel l={l} what="the logs" rows={4}>
        {(found) =>
          found.length ? (
            <LineList lines={found} nearMs={r.toMs} />
          ) : (
            <Empty icon="logs" title="No matching logs in this time range" />
          )
        }
      </Panel>
    </section>
  );
}
