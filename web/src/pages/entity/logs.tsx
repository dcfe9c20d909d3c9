// The logs of an entity: the latest lines on its overview, and the Logs tab.
import type { ComponentChildren } from 'preact';
import { newestOf, volumeOf } from '../../api/logs.ts';
import { VolumeChart } from '../../draw/volume.tsx';
import { logqlIn } from '../../lib/environment.ts';
import { escapeRegex, quote } from '../../lib/parse/promql.ts';
import { queryStep } from '../../lib/ticks.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { LineList } from '../../parts/line_list.tsx';
import { Seg } from '../../parts/seg.tsx';
import { useAsk } from '../../state/live.ts';
import { range, setAbsolute } from '../../state/time.ts';
import { environment, href, param, setParams } from '../../state/url.ts';
import type { TabProps } from './tab.ts';

const OVERVIEW_LINES = 10,
  TAB_LINES = 200,
  COLUMNS = 120,
  VOLUME_PX = 96;

/** A host can run services of several environments. */
const logQuery = ({ entity }: TabProps): string =>
  logqlIn(entity.selectors.logs, entity.environment ? '' : environment.value);

export const LatestLogs = (p: TabProps) => <Lines query={logQuery(p)} limit={OVERVIEW_LINES} />;

export function LogsTab(p: TabProps) {
  const errors = param('show') === 'errors',
    text = param('w'),
    unit = param('unit'),
    all = logQuery(p),
    query =
      all &&
      all +
        (unit && ` | unit=${quote(unit)}`) +
        (text && ` |~ ${quote('(?i)' + escapeRegex(text))}`) +
        (errors ? ' | detected_level=~"error|fatal"' : ''),
    r = range.value,
    stepMs = queryStep(r.toMs - r.fromMs, COLUMNS, 1000),
    fromMs = Math.floor(r.fromMs / stepMs) * stepMs,
    toMs = Math.ceil(r.toMs / stepMs) * stepMs,
    volume = useAsk(
      query ? (s) => volumeOf(query, { fromMs, toMs }, stepMs, s) : null,
      [query, fromMs, toMs],
      query,
    ).value.data;
  return (
    <>
      <div class="head">
        <Seg
          label="Log level"
          value={errors ? 'errors' : ''}
          options={[
            ['', 'All levels'],
            ['errors', 'Errors'],
          ]}
          onPick={(show) => setParams({ show })}
        />
        {unit && (
          <button
            type="button"
            class="chip on"
            title="Show the logs of all units"
            onClick={() => setParams({ unit: undefined })}
          >
            <span class="cut">unit={unit}</span> <Ico n="x" s />
          </button>
        )}
        <label class="field dash-q">
          <Ico n="search" s />
          <input
            value={text}
            placeholder="Find text"
            aria-label="Find text in these logs"
            autocomplete="off"
            spellcheck={false}
            onInput={(e) => setParams({ w: e.currentTarget.value }, true)}
          />
        </label>
      </div>
      <Lines query={query} limit={TAB_LINES}>
        {!!volume?.total && (
          <div class="tr-pic">
            <VolumeChart v={volume} query={query} height={VOLUME_PX} onBrush={setAbsolute} />
          </div>
        )}
      </Lines>
    </>
  );
}

function Lines({
  query,
  limit,
  children,
}: {
  query: string;
  limit: number;
  children?: ComponentChildren;
}) {
  const r = range.value,
    l = useAsk(
      (s) => newestOf(query ? [query] : [], r, limit, s),
      [query, r.fromMs, r.toMs],
      query,
    ).value;
  return (
    <section class="panel lg-last" aria-labelledby="entity-logs">
      <header>
        <h2 id="entity-logs">Logs</h2>
        <span class="sub">{l.data?.length === limit && `latest ${limit} lines`}</span>
        <span class="r">
          <a class="link small" href={href('/logs', { q: query })}>
            Open in Logs
          </a>
        </span>
      </header>
      {children}
      <Panel l={l} what="the logs" rows={4}>
        {(lines) =>
          lines.length ? (
            <LineList lines={lines} nearMs={r.toMs} />
          ) : (
            <Empty icon="logs" title="No matching logs in this time range" />
          )
        }
      </Panel>
    </section>
  );
}
