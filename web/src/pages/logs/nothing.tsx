// Why there are no lines: filtered out, none in this time, or none ever.
import { useState } from 'preact/hooks';
import { linesIn, logBytes } from '../../api/logs.ts';
import type { LogRow } from '../../lib/logs/line.ts';
import { describeWords } from '../../lib/logs/logql.ts';
import { writeWords } from '../../lib/filter_syntax.ts';
import { ago, clock, fullTime, type Range } from '../../lib/timespec.ts';
import { Empty } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { dropFilters } from '../../state/filter.ts';
import { useAsk } from '../../state/live.ts';
import { briefly } from '../../state/search.ts';
import { serverNow, setAbsolute } from '../../state/time.ts';
import { href, param } from '../../state/url.ts';
import {
  indexedQuery,
  places,
  SCAN_BYTES_MOST,
  search,
  searchedWords,
  searchesEverywhere,
} from './query.ts';

const ALL = '{}';

export function Nothing({ q, range: r }: { q: string; range: Range }) {
  const [now] = useState(serverNow),
    newest = useAsk(
      briefly(async (s) => {
        const last = async (query: string): Promise<LogRow | undefined> =>
            (await linesIn({ query, range: { fromMs: 0, toMs: now }, limit: 1 }, s)).rows[0],
          indexed = indexedQuery.peek() ?? q,
          // All stored logs may be too much for a full scan.
          partly = indexed !== q && (await logBytes({ fromMs: 0, toMs: now }, s)) > SCAN_BYTES_MOST,
          match = await last(partly ? indexed : q);
        return { match, partly, any: !!match || (q !== ALL && !!(await last(ALL))) };
      }),
      [q],
      q,
    ).value,
    t = newest.data?.match;
  if (!newest.data && !newest.error) return <div class="empty" />;
  const jump = t && (
    <button
      type="button"
      class="ctl sm primary"
      onClick={() => {
        const half = (r.toMs - r.fromMs) / 2;
        setAbsolute(t.timeMs - half, t.timeMs + half);
      }}
    >
      Go to {clock(t.timeMs, now)}
    </button>
  );
  const words = searchedWords.value;
  if (q !== ALL && newest.data?.any !== false)
    return (
      <Empty
        icon="filter"
        title="No matching logs"
        actions={
          <>
            {jump}
            {words.some((w) => w.field || w.not) && param('w') && (
              <button
                type="button"
                class="ctl sm"
                onClick={() =>
                  search(writeWords([{ not: false, field: '', op: '', any: [param('w')] }]))
                }
              >
                Search as text
              </button>
            )}
            <button
              type="button"
              class="ctl sm"
              onClick={() => {
                search('');
                dropFilters();
              }}
            >
              Clear filters
            </button>
          </>
        }
      >
        {words.length > 0 &&
          `Searched for ${describeWords(words, places.value ?? new Map(), searchesEverywhere.value)}. `}
        {t
          ? `The latest match was logged ${ago(t.timeMs, now)}, ${fullTime(t.timeMs)}.`
          : newest.error
            ? `Could not check for older matches: ${newest.error}`
            : newest.data?.partly || !searchesEverywhere.value
              ? 'No message outside this time range matches either.'
              : 'There are no matches outside this time range either.'}
      </Empty>
    );
  if (newest.error) return <Empty icon="clock" title="No logs in this time range" />;
  if (t)
    return (
      <Empty icon="clock" title="No logs in this time range" actions={jump}>
        The latest line was logged {ago(t.timeMs, now)}, {fullTime(t.timeMs)}.
      </Empty>
    );
  return (
    <Empty
      icon="logs"
      title="No logs yet"
      actions={
        <a class="ctl sm primary" href={href('/add', { tab: 'logs' })}>
          <Ico n="add" s />
          Send logs
        </a>
      }
    >
      Send logs from applications, files, syslog, containers or collectors such as Fluent Bit.
    </Empty>
  );
}
