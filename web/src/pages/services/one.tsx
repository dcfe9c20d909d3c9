// One service: count, duration and success over the range, its operations, and traces that stand for many.
import { useEffect } from 'preact/hooks';
import { listExamples, listOperations, type Example, type Operation } from '../../api/services.ts';
import { queryRange } from '../../api/prom.ts';
import { label, toGrid } from '../../lib/series.ts';
import { queryStep } from '../../lib/ticks.ts';
import { ago, clock, fullTime } from '../../lib/timespec.ts';
import { fmt, plural } from '../../lib/units.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { Mid } from '../../parts/mid.tsx';
import { Spark } from '../../parts/spark.tsx';
import { ServiceAlarms } from '../../parts/service_alarms.tsx';
import { later } from '../../parts/later.tsx';
import { useAsk, type Loaded } from '../../state/live.ts';
import { range, serverNow } from '../../state/time.ts';
import { pageTitle } from '../../state/title.ts';
import { href, param, setParams } from '../../state/url.ts';
import {
  coarseDurationQuery,
  countQuery,
  durationQuery,
  operationsQuery,
  selectorOf,
  successQuery,
  windowOf,
} from './queries.ts';
import { useDeploys } from '../../state/deploys.ts';
import { TrendChart } from './trend_chart.tsx';
import { Watch } from './watch.tsx';
import { Failed, lasting, rate, toLogs, toTrace, toTraces } from './words.tsx';

const DUE_MS = 10_000,
  POINTS = 60,
  ROWS_MOST = 200,
  EXAMPLES = 12;
const ANSWERING = ['server', 'consumer'];

const Heat = later(() => import('./heat.tsx')),
  OperationCalls = later(() => import('./calls.tsx')),
  NewestLines = later(() => import('../../parts/newest_lines.tsx'));

export function OneService({ name }: { name: string }) {
  useEffect(() => {
    pageTitle.value = name;
    return () => {
      pageTitle.value = 'Services';
    };
  }, [name]);
  const r = range.value,
    due = Math.floor(r.toMs / DUE_MS),
    operation = param('op'),
    l = useAsk((s) => listOperations(name, range.peek(), s), [name, due, r.toMs - r.fromMs]).value,
    answers = l.data?.some((o) => ANSWERING.includes(o.kind)) ?? true,
    selector = selectorOf(name, operation, answers),
    window = windowOf(r.toMs - r.fromMs),
    deploys = useDeploys(name);
  return (
    <div class="page service-one">
      <div class="head">
        <a
          class="ctl sm ghost icon"
          href={href('/services', { t: param('t') || undefined })}
          aria-label="All services"
          title="All services"
        >
          <Ico n="left" s />
        </a>
        <h1 class="cut" title={name}>
          <Mid text={name} />
        </h1>
        {operation && (
          <button
            type="button"
            class="chip on"
            title="Show all operations"
            onClick={() => setParams({ op: undefined })}
          >
            <Mid text={operation} />
            <Ico n="x" s />
          </button>
        )}
        <span class="sub hide-s" role="status">
          {l.data ? plural(l.data.length, 'operation') : ''}
        </span>
        <ServiceAlarms service={name} />
        <span class="grow" />
        <a class="ctl sm" href={toTraces(name, false)}>
          Traces
        </a>
        <a class="ctl sm" href={toTraces(name, true)}>
          Error traces
        </a>
        <a class="ctl sm" href={toLogs(name)}>
          Logs
        </a>
        <a class="ctl sm" href={href('/live', { 'arg.service': name })}>
          Live
        </a>
      </div>
      {!!deploys?.length && (
        <p class="small faint">
          Deployed:{' '}
          {deploys.map((d) => `${d.label} at ${clock(d.atMs, range.value.toMs)}`).join(', ')}
        </p>
      )}
      <div class="trends3">
        <TrendChart
          markers={deploys}
          title="Requests"
          unit="per_s"
          query={countQuery(selector, window)}
          colours={[1]}
        />
        <TrendChart
          markers={deploys}
          title="Latency"
          unit="seconds"
          query={durationQuery(selector, window)}
          coarse={coarseDurationQuery(selector, window)}
          name="quantile"
          colours={[3, 2, 4]}
        />
        <TrendChart
          markers={deploys}
          title="Success rate"
          unit="ratio"
          query={successQuery(selector, window)}
          colours={[3]}
          high={1}
        />
      </div>
      <Heat service={name} operation={operation} />
      <div class="service-b">
        <div class="stack">
          <Operations name={name} l={l} chosen={operation} />
          <Watch name={name} selector={selectorOf(name, '', answers)} />
        </div>
        <Examples selector={selector} due={due} />
      </div>
      <OperationCalls service={name} operation={operation} />
      <NewestLines field="service" values={[name]} />
    </div>
  );
}

/** The rates of all operations over the range, by name and kind. */
function useCurves(name: string): ReadonlyMap<string, (number | null)[]> {
  const r = range.value,
    stepMs = queryStep(r.toMs - r.fromMs, POINTS, DUE_MS),
    fromMs = Math.floor(r.fromMs / stepMs) * stepMs,
    toMs = Math.floor(r.toMs / stepMs) * stepMs;
  const l = useAsk(
    async (s) => {
      const window = `${Math.max(60, Math.ceil((stepMs * 2) / 1000))}s`,
        a = await queryRange(operationsQuery(name, window), fromMs, toMs, stepMs, s),
        grid = toGrid(
          a.data.result.map((x) => ({ metric: x.metric, values: x.values ?? [] })),
          fromMs,
          toMs,
          stepMs,
        );
      return new Map(
        grid.series.map((x) => [
          label(x.labels, 'span_name') +
            label(x.labels, 'span_kind').replace('SPAN_KIND_', ' ').toLowerCase(),
          x.values,
        ]),
      );
    },
    [name, fromMs, toMs, stepMs],
  ).value;
  return l.data ?? new Map();
}

function Operations({ name, l, chosen }: { name: string; l: Loaded<Operation[]>; chosen: string }) {
  const curves = useCurves(name);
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
  o,
  on,
  curve,
}: {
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
          onClick={() => setParams({ op: on ? undefined : o.name })}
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

function Examples({ selector, due }: { selector: string; due: number }) {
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
    <a class="two" href={toTrace(e.traceId)}>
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
