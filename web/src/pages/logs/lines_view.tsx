// The lines that a search finds, and a field to look among those that are here without asking again.
import type { ComponentChildren } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { finder } from '../../lib/logs/line.ts';
import { markedTexts } from '../../lib/logs/logql.ts';
import type { Range } from '../../lib/timespec.ts';
import { fmt, plural, whole } from '../../lib/units.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { SearchProgress } from '../../parts/search_progress.tsx';
import { useKeys } from '../../state/keyboard.ts';
import { narrow } from '../../state/theme.ts';
import { param } from '../../state/url.ts';
import { ColumnsMenu } from './columns.tsx';
import { ROWS_MOST, useLines } from './lines.ts';
import { List } from './list.tsx';
import { Nothing } from './nothing.tsx';
import { filterBy } from './query.ts';
import { tailing } from './tail.ts';

export function LinesView({
  query,
  range: r,
  tabs,
}: {
  /** Null while it is not known yet. */
  query: string | null;
  range: Range;
  tabs: ComponentChildren;
}) {
  const reading = useLines(query, r, param('t')),
    { l, rows, held, newer } = reading,
    [find, setFind] = useState(''),
    wanted = find.trim(),
    shown = useMemo(() => (wanted ? rows.filter(finder(wanted)) : rows), [rows, wanted]),
    searchAll = (): void => {
      setFind('');
      filterBy('', wanted);
    };
  useKeys({
    pause: () => {
      if (!tailing.value) return false;
      if (held) reading.release();
      else reading.hold();
    },
  });
  return (
    <>
      <div class="tabs tr-tabs">
        {tabs}
        <span class="grow" />
        {!narrow.value && (
          <span class="faint small" role="status">
            {wanted
              ? `${whole(shown.length)} of ${plural(rows.length, 'line')} loaded; press Enter to search all logs`
              : l.data &&
                l.data.bytesRead > 0 &&
                `Scanned ${fmt(l.data.bytesRead, 'bytes')} in ${fmt(l.data.ms, 'milliseconds')}`}
          </span>
        )}
        <ColumnsMenu />
        <label class="field find">
          <Ico n="search" s />
          <input
            value={find}
            placeholder="Find in loaded lines"
            aria-label="Find in loaded lines"
            autocomplete="off"
            spellcheck={false}
            onInput={(e) => setFind(e.currentTarget.value)}
            onKeyDown={(e) => {
              if (e.key === 'Enter' && wanted) searchAll();
              else if (e.key === 'Escape') setFind('');
            }}
          />
        </label>
      </div>
      <SearchProgress search={l} />
      {l.data?.warnings.map((warning) => (
        <p class="stale-note" key={warning}>
          {warning}
        </p>
      ))}
      <div class={'lg-box' + (l.loading && l.data && l.data.query !== query ? ' stale' : '')}>
        {held && (newer > 0 || tailing.value) && (
          <button type="button" class="ctl sm primary lg-new" onClick={reading.release}>
            <Ico n={newer ? 'up' : 'play'} s />
            {newer
              ? plural(newer, 'new line') + (newer === l.data?.rows.length ? ' or more' : '')
              : 'Paused'}
          </button>
        )}
        {!l.idle && (
          <Panel l={l} what="logs" rows={12}>
            {(data) =>
              shown.length ? (
                <List
                  key={data.query}
                  rows={shown}
                  marks={[...markedTexts(data.query), ...(wanted ? [wanted] : [])]}
                  nearMs={r.toMs}
                  onHold={reading.hold}
                  // A list that a text has made short is at its top; its lines stay.
                  onTop={() => !wanted && reading.release()}
                  onEnd={reading.older}
                  onSeek={reading.seek}
                />
              ) : rows.length ? (
                <Empty
                  icon="search"
                  title={`No matches in the ${whole(rows.length)} loaded lines`}
                  actions={
                    <button type="button" class="ctl sm primary" onClick={searchAll}>
                      Search all logs
                    </button>
                  }
                />
              ) : l.partial ? (
                <Empty icon="search" title="No matches so far" />
              ) : (
                <Nothing q={data.query} range={r} />
              )
            }
          </Panel>
        )}
        {rows.length >= ROWS_MOST && (
          <p class="faint small">
            Showing the latest {whole(rows.length)} lines. Add a filter or narrow the time range to
            see others.
          </p>
        )}
      </div>
    </>
  );
}
