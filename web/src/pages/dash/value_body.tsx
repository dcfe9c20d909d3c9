// One value for each series: stat, gauge, bars.
import { useMemo } from 'preact/hooks';
import { BarRow, Gauge, toneClass } from '../../draw/gauge.tsx';
import { gaugeRange, onGrid, statsOf, type Column, type Stat } from '../../lib/dash/display.ts';
import { CALC_WORDS, toneWord } from '../../lib/dash/reduce.ts';
import type { Panel } from '../../lib/dash/model.ts';
import { statGrid } from '../../lib/dash/stat_grid.ts';
import type { Values } from '../../lib/dash/vars.ts';
import { compareCells, numeric, timeOf } from '../../lib/frames/frame.ts';
import { bigParts, raw } from '../../lib/units.ts';
import { Mid } from '../../parts/mid.tsx';
import { Empty } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { Spark } from '../../parts/spark.tsx';
import { anchor } from './link.ts';
import type { PanelData } from './panel_data.ts';
import { useSeriesLimit } from './series_limit.tsx';

const STATS_MOST = 24,
  BARS_MOST = 100,
  SPARK_LEAST_PX = 88;

export function ValueBody({
  p,
  columns,
  values,
  data,
  width,
  height,
}: {
  p: Panel;
  columns: readonly Column[];
  values: Values;
  data: PanelData;
  width: number;
  height: number;
}) {
  const items = useMemo(() => {
    const all = statsOf(p, columns),
      // With an explicit format, the queries and transformations decide the order.
      ranked =
        p.type === 'bargauge' && !p.transformations.length && !p.queries.some((q) => q.format);
    return ranked ? all.sort((a, b) => compareCells(b.value, a.value)) : all;
  }, [p, columns]);
  const { limit, footer } = useSeriesLimit(
    p,
    items.length,
    p.type === 'bargauge' ? BARS_MOST : STATS_MOST,
  );
  if (!items.length) return <Empty icon="metrics" title="No matching field in the result" />;
  const shown = items.slice(0, limit),
    numbers = items.map((i) => i.value),
    linksOf = (i: Stat) =>
      i.links.map((link, k) => (
        <a
          key={k}
          class="link dp-link"
          title={link.title}

          {...anchor(link, values)}
        >
          <Ico n="link" s />
          <span class="vh">{link.title || link.url}</span>
        </a>
      )),
    gaugeOf = (i: Stat) => ({
      value: i.value,
      shown: i.shown,
      tone: i.tone,
      unit: i.column.unit,
      thresholds: i.column.thresholds,
      links: linksOf(i),
      ...gaugeRange(i.column, numbers),
    });
  if (p.type === 'bargauge')
    return (
      <>
        <ul class="bars">
          {shown.map((i, key) => (
            <BarRow key={key} name={i.name} {...gaugeOf(i)} />
          ))}
        </ul>
        {footer}
      </>
    );
  const { columnCount, cellWidth, cellHeight, isList } = statGrid({
    count: shown.length,
    width,
    height,
    isGauge: p.type === 'gauge',
    hasCaptions: shown.some((i) => i.caption),
  });
  return (
    <>
      <div
        class={`values${p.type === 'gauge' ? ' gauges' : ''}${isList ? ' as-list' : ''}`}
        style={{
          gridTemplateColumns: `repeat(${columnCount}, minmax(0, 1fr))`,
          gridAutoRows: `minmax(${Math.min(cellHeight, SPARK_LEAST_PX)}px, 1fr)`,
        }}
      >
        {shown.map((i, key) => {
          if (p.type === 'gauge') return <Gauge key={key} name={i.caption} {...gaugeOf(i)} />;
          const [big, unit] = bigParts(i.shown),
            px = Math.max(
              13,
              Math.min(
                40,
                cellHeight * 0.45,
                cellWidth / Math.max(3, (big.length + unit.length / 2) * 0.62),
              ),
            ),
            curve =
              p.spark &&
              !p.rows &&
              i.column.field.type === 'number' &&
              (timeOf(i.column.frame)?.values.length ?? 0) > 1 &&
              cellHeight >= SPARK_LEAST_PX,
            calm = i.tone === 'ok' ? '' : toneClass(i.tone); // what is well needs no colour
          return (
            <div class={'stat' + (curve ? ' with-c' : '')} key={key}>
              {i.caption && (
                <span class="label">
                  <Mid text={i.name} />
                </span>
              )}
              <span
                class={'stat-v ' + calm}
                style={{ fontSize: `${px.toFixed(0)}px` }}
                title={
                  i.value === null || p.textMode === 'name'
                    ? i.text
                    : `${raw(i.value, i.column.unit)} (${CALC_WORDS[p.calc]})`
                }
              >
                {big}
                {unit && <small>{unit}</small>}
                {linksOf(i)}
                {toneWord(i.tone) && <span class="vh">, {toneWord(i.tone)}</span>}
              </span>
              {curve && (
                <span class="stat-c">
                  <Spark
                    v={onGrid(i.column, data.m).map(numeric)}
                    w={200}
                    h={36}
                    c={calm || 's1'}
                    fluid
                  />
                </span>
              )}
            </div>
          );
        })}
      </div>
      {footer}
    </>
  );
}
