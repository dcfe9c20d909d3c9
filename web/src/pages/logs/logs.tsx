// Logs: what there is to filter by, how much was logged when, and the lines.
import { useEffect } from 'preact/hooks';
import { logBytes, placesOf, volumeOf, type Volume } from '../../api/logs.ts';
import { VolumeChart } from '../../draw/volume.tsx';
import { LEVELS } from '../../lib/logs/line.ts';
import { gridRange } from '../../lib/trace/grid.ts';
import { clock } from '../../lib/timespec.ts';
import { plural, whole } from '../../lib/units.ts';
import { later } from '../../parts/later.tsx';
import { Pin } from '../../parts/pin.tsx';
import { Seg } from '../../parts/seg.tsx';
import { asTables } from '../../state/keyboard.ts';
import { useAsk } from '../../state/live.ts';
import { FIELDS_PRIORITY, HISTOGRAM_PRIORITY, queued, useScan } from '../../state/search.ts';
import { narrow } from '../../state/theme.ts';
import { live, range, setAbsolute } from '../../state/time.ts';
import { param, setParams } from '../../state/url.ts';
import { Fields } from './fields.tsx';
import { LinesView } from './lines_view.tsx';
import { asksNumbers, learn, places, query, rangeBytes, unscopedQuery } from './query.ts';
import { QueryBar, SearchScope } from './query_bar.tsx';
import { OpenView } from './views.tsx';

const HEIGHT = 128,
  FIELDS_DUE_MS = 60_000;
const LateNumbers = later(() => import('./numbers.tsx')),
  LatePatterns = later(() => import('./patterns.tsx'));

export default function LogsPage() {
  return param('saved') ? <OpenView id={param('saved')} /> : <LogSearch />;
}

function LogSearch() {
  const r = range.value,
    q = query.value,
    numbers = q !== null && asksNumbers(q),
    lineQuery = numbers ? null : q,
    view = param('view') === 'patterns' ? 'patterns' : 'lines',
    grid = gridRange(r, innerWidth - (narrow.value ? 60 : 500), live.value),
    stepMs = (grid.range.toMs + 1 - grid.range.fromMs) / grid.columns;
  const volume = useScan(
    lineQuery === null
      ? null
      : queued(
          (s) =>
            volumeOf(
              lineQuery,
              { fromMs: grid.range.fromMs, toMs: grid.range.toMs + 1 },
              stepMs,
              s,
              grid.sinceMs,
            ),
          HISTOGRAM_PRIORITY,
        ),
    // The last column grows while lines come in.
    [lineQuery, grid.range.fromMs, grid.range.toMs, Math.floor(r.toMs / 10_000)],
    lineQuery ?? '',
  ).value;
  const due = Math.floor(r.toMs / FIELDS_DUE_MS),
    found = useScan(
      queued((s) => placesOf(lineQuery ?? '{}', r, s), FIELDS_PRIORITY),
      [lineQuery, due, r.toMs - r.fromMs],
    ).value;
  useEffect(() => {
    if (found.data) learn(found.data);
    else if (found.error) learn(new Map());
  }, [found]);
  const bytes = useAsk(
    (s) => logBytes(r, s),
    [due, Math.round((r.toMs - r.fromMs) / FIELDS_DUE_MS)],
  ).value;
  useEffect(() => {
    if (!bytes.loading && (bytes.data !== null || bytes.error))
      rangeBytes.value = bytes.data ?? Infinity;
  }, [bytes]);
  const v = volume.data,
    tabs = (
      <Seg
        label="Result view"
        value={view}
        options={
          [
            ['lines', 'Lines'],
            ['patterns', 'Patterns'],
          ] as const
        }
        onPick={(x) => setParams({ view: x === 'lines' ? undefined : x })}
      />
    );
  return (
    <div class="page split tr">
      {!narrow.value && !numbers && (
        <Fields
          places={found.data ?? places.value ?? new Map()}
          query={lineQuery}
          range={{ fromMs: grid.sinceMs, toMs: grid.range.toMs }}
        />
      )}
      <div class="col">
        <div class="thead">
          <div class="head">
            <h1>Logs</h1>
            <span class="sub" role="status">
              {v &&
                v.total > 0 &&
                `${plural(v.total, 'line')}, ${plural(
                  v.levels.error.reduce((a, b) => a + b, 0),
                  'error',
                )}`}
            </span>
            <span class="grow" />
            {!narrow.value && q !== null && (
              <Pin
                query={unscopedQuery.value ?? q}
                view={numbers ? 'logql' : 'logs'}
                title={param('w') || 'Logs'}
              />
            )}
          </div>
          <QueryBar narrow={narrow.value} />
          <SearchScope />
        </div>
        {numbers ? (
          <LateNumbers q={q} />
        ) : (
          <>
            <div class="tr-pic">
              {v && v.total > 0 ? (
                asTables.value ? (
                  <VolumeTable v={v} toMs={r.toMs} />
                ) : (
                  <VolumeChart
                    v={v}
                    query={lineQuery ?? '{}'}
                    height={HEIGHT}
                    onBrush={setAbsolute}
                  />
                )
              ) : (
                <div style={{ height: `${v || volume.error ? 0 : HEIGHT}px` }} />
              )}
            </div>
            {view === 'patterns' && lineQuery !== null ? (
              <>
                <div class="tabs tr-tabs">{tabs}</div>
                <LatePatterns
                  query={lineQuery}
                  range={{ fromMs: grid.range.fromMs, toMs: grid.range.toMs + 1 }}
                  stepMs={stepMs}
                />
              </>
            ) : (
              <LinesView query={lineQuery} range={r} tabs={tabs} />
            )}
          </>
        )}
      </div>
    </div>
  );
}

const VolumeTable = ({ v, toMs }: { v: Volume; toMs: number }) => (
  <div class="tx">
    <table class="tbl">
      <caption class="vh">Log volume</caption>
      <thead>
        <tr>
          <th scope="col">From</th>
          {LEVELS.map((x) => (
            <th key={x} scope="col" class="num">
              {x}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {v.timesMs.map(
          (t, i) =>
            LEVELS.some((x) => v.levels[x][i]) && (
              <tr key={t}>
                <td>{clock(t, toMs, true)}</td>
                {LEVELS.map((x) => (
                  <td key={x} class="num">
                    {whole(v.levels[x][i]!)}
                  </td>
                ))}
              </tr>
            ),
        )}
      </tbody>
    </table>
  </div>
);
