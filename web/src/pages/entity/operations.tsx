// The operations of a service, and its exemplar traces.
import { listExamples, type Example, type Operation } from '../../api/services.ts';
import { queryGrid } from '../../api/grid.ts';
import type { EntityRef } from '../../lib/entity.ts';
import { alignedGrid, label, rateWindow } from '../../lib/series.ts';
import { queryStep } from '../../lib/ticks.ts';
import { ago, fullTime } from '../../lib/timespec.ts';
import { fmt } from '../../lib/units.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { Mid } from '../../parts/mid.tsx';
import { Spark } from '../../parts/spark.tsx';
import { UnusualButton } from '../../parts/unusual_button.tsx';
import { ALARM_WINDOW_S } from '../../state/chart_actions.ts';
import { useAsk, type Loaded } from '../../state/live.ts';
import { range, serverNow } from '../../state/time.ts';
import { href, setParams } from '../../state/url.ts';
import { operationsQuery } from './queries.ts';
import { Failed, lasting, rate } from '../../widgets/request_figures.tsx';

const DUE_MS = 10_000,
  POINTS = 60,
  ROWS_MOST = 200,
  EXAMPLES = 8;

/** The rates of all operations over the range, by name and kind. */
function useCurves(entity: EntityRef): ReadonlyMap<string, (number | null)[]> {
  const r = range.value,
    grid = alignedGrid(r, queryStep(r.toMs - r.fromMs, POINTS, DUE_MS));
  const l = useAsk(
    async (s) => {
      const { series } = await queryGrid(operationsQuery(entity, rateWindow(grid.stepMs)), grid, s);
      return new Map(
        series.map((x) => [
          label(x.labels, 'span_name') +
            label(x.labels, 'span_kind').replace('SPAN_KIND_', ' ').toLowerCase(),
          x.values,
        ]),
      );
    },
    [grid.fromMs, grid.toMs, grid.stepMs],
  ).value;
  return l.data ?? new Map();
}

export function Operations({
  entity,
  l,
  chosen,
}: {
  entity: EntityRef;
  l: Loaded<Operation[]>;
  chosen: string;
}) {
  const curves = useCurves(entity);
  return (
    <section class="panel oh" aria-labelledby="so">
      <header>
        <h2 id="so">Operations</h2>
        <span class="sub">averaged over the time range; click an operation to chart it</span>
      </header>
      <Panel l={l} what="the operations" rows={6}>
        {(all) =>
          all.length ? (
            <div class="tx">
              <table class="tbl ops-t cards-s">
                <thead>
                  <tr>
                    <th scope="col">Operation</th>
                    <th scope="col" class="hide-s">
                      Kind
                    </th>
                    <th scope="col" class="num hc">
                      Requests
                    </th>
                    <th scope="col" class="num">
                      Error rate
                    </th>
                    <th scope="col" class="num">
                      p50
                    </th>
                    <th scope="col" class="num">
                      p95
                    </th>
                    <th scope="col" class="num">
                      p99
                    </th>
                  </tr>
                </thead>
                <tbody>
                  {[...all]
                    .sort((a, b) => b.calls - a.calls)
                    .slice(0, ROWS_MOST)
                    .map((o) => (
                      <Row
                        key={o.name + o.kind}
                        o={o}
                        entity={entity}
                        on={o.name !== '' && o.name === chosen}
                        curve={curves.get(`${o.name} ${o.kind}`)}
                      />
                    ))}
                </tbody>
              </table>
              {all.length > ROWS_MOST && (
                <p class="note">
                  Showing the top {ROWS_MOST} of {all.length}.
                </p>
              )}
            </div>
          ) : (
            <Empty icon="clock" title="No spans from this service in this time range">
              Select an earlier or longer time range.
            </Empty>
          )
        }
      </Panel>
    </section>
  );
}

const Row = ({
  entity,
  o,
  on,
  curve,
}: {
  entity: EntityRef;
  o: Operation;
  on: boolean;
  curve: (number | null)[] | undefined;
}) => (
  <tr class={on ? 'on' : ''}>
    <td class="cut">
      {o.name ? (
        <button
          type="button"
          class="row-b"
          aria-pressed={on}
          title={o.name}
          onClick={() => setParams({ tab: 'requests', op: on ? undefined : o.name })}
        >
          <Mid text={o.name} />
        </button>
      ) : (
        <span class="faint">
          {o.others ? 'other operations (over the cardinality limit)' : 'unnamed'}
        </span>
      )}
    </td>
    <td class="faint hide-s">{o.kind}</td>
    <td class="num hc" data-head="Requests">
      <span class="hc-i">
        {curve && <Spark v={curve} w={76} h={18} c="s1" />}
        <span class="hc-v">{rate(o)}</span>
      </span>
      {curve && o.name && (
        <UnusualButton
          title={`Requests of ${o.name}`}
          unit="per_s"
          queries={[{ query: operationsQuery(entity, `${ALARM_WINDOW_S}s`, o.name) }]}
        />
      )}
    </td>
    <Failed c={o} />
    <td class="num" data-head="p50">
      {lasting(o.p50_ms)}
    </td>
    <td class="num" data-head="p95">
      {lasting(o.p95_ms)}
    </td>
    <td class="num" data-head="p99">
      {lasting(o.p99_ms)}
    </td>
  </tr>
);

export function Examples({ selector, due }: { selector: string; due: number }) {
  const l = useAsk((s) => listExamples(selector, range.peek(), s), [selector, due]).value;
  return (
    <section class="panel feed" aria-labelledby="se">
      <header>
        <h2 id="se">Exemplar traces</h2>
        <span class="sub">slowest per minute</span>
      </header>
      <Panel l={l} what="exemplar traces">
        {(all) =>
          all.length ? (
            <ul>
              {all.slice(0, EXAMPLES).map((e) => (
                <ExampleRow key={e.traceId + e.operation + e.timeMs} e={e} />
              ))}
            </ul>
          ) : (
            <Empty icon="traces" title="No exemplars in this time range" />
          )
        }
      </Panel>
    </section>
  );
}

const ExampleRow = ({ e }: { e: Example }) => (
  <li>
    <Ico n={e.failed ? 'alert' : 'traces'} c={e.failed ? 'c-alarm' : 'faint'} s />
    <a class="two" href={href(`/traces/${e.traceId}`)}>
      <span class="cut">{e.operation}</span>
      <span class="faint">
        {fmt(e.seconds, 'seconds')}
        {e.failed ? ', failed' : ''}
      </span>
    </a>
    <span class="when" title={fullTime(e.timeMs)}>
      {ago(e.timeMs, serverNow())}
    </span>
  </li>
);
