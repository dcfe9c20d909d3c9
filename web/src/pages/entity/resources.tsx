// The Resources tab: CPU, memory and network usage, processes, and every metric of the entity.
import { labelValues } from '../../api/prom.ts';
import { escapeRegex, quote } from '../../lib/parse/promql.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { ALARM_WINDOW_S } from '../../state/chart_actions.ts';
import { useAsk, type Loaded } from '../../state/live.ts';
import { range } from '../../state/time.ts';
import { href, param } from '../../state/url.ts';
import { HostCharts, Processes } from './host.tsx';
import { windowSeconds } from './queries.ts';
import { Captured, type TabProps } from './tab.ts';
import { TrendChart } from './trend_chart.tsx';
import { narrowed, usageCharts, withAllocation } from './usage.ts';

const NAMES_MAX = 2000,
  REFRESH_MS = 60_000,
  /** SDKs export metrics once a minute, and a rate needs two samples. */
  WINDOW_MIN_S = 180,
  ALLOCATION_COLOURS = new Map([
    ['Request', 3],
    ['Limit', 2],
  ]);

const useMetricNames = (selectors: string[]): Loaded<string[]> =>
  useAsk(
    async (s) =>
      selectors.length
        ? labelValues('__name__', selectors, NAMES_MAX, s, {
            startMs: range.peek().fromMs,
            endMs: range.peek().toMs,
          })
        : [],
    [selectors.join(), param('t'), Math.floor(range.value.toMs / REFRESH_MS)],
  ).value;

/** cAdvisor knows no services, so their usage is that of their pods. */
function usageSelectors({ entity }: TabProps): string[] {
  const pods = entity.relations
    .map((r) => r.entity)
    .filter((e) => e.type === 'pod' && entity.type === 'service');
  return [
    ...entity.selectors.metrics,
    ...[...new Set(pods.map((p) => p.namespace))].map(
      (namespace) =>
        `{namespace=${quote(namespace)}, pod=~${quote(
          pods
            .filter((p) => p.namespace === namespace)
            .map((p) => escapeRegex(p.name))
            .join('|'),
        )}}`,
    ),
  ];
}

export const UsageCharts = (p: TabProps) =>
  p.entity.type === 'host' ? <HostCharts {...p} /> : <ProcessCharts {...p} />;

function ProcessCharts({ entity }: TabProps) {
  const selectors = usageSelectors({ entity }),
    l = useMetricNames(selectors),
    allocated =
      entity.type !== 'service' &&
      l.data?.some((name) => name.startsWith('kube_pod_container_resource_')),
    fixed = usageCharts(l.data ?? [], selectors, ALARM_WINDOW_S),
    charts = usageCharts(
      l.data ?? [],
      selectors,
      Math.max(WINDOW_MIN_S, windowSeconds(range.value.toMs - range.value.fromMs)),
    );
  return charts.length ? (
    <div class="entity-columns">
      {charts.map((c, i) => (
        <TrendChart
          key={c.title}
          title={c.title}
          unit={c.unit}
          queries={[
            allocated && c.resource ? withAllocation(c.query, c.resource, selectors[0]!) : c.query,
          ]}
          name="line"
          references={ALLOCATION_COLOURS}
          alarmQuery={fixed[i]!.query}
          colours={[c.colour]}
        />
      ))}
    </div>
  ) : (
    <section class="panel" aria-label="Resource usage">
      <Panel l={l} what="resource usage">
        {() => (
          <Empty icon="memory" title="No CPU or memory metrics in this time range">
            Scrape cAdvisor, or enable process metrics in the OpenTelemetry SDK or Prometheus
            client.
          </Empty>
        )}
      </Panel>
    </section>
  );
}

export function Resources({ entity }: TabProps) {
  const selectors = entity.selectors.metrics,
    l = useMetricNames(selectors);
  return (
    <>
      <UsageCharts entity={entity} />
      {entity.type === 'host' ? (
        <Processes entity={entity} />
      ) : (
        <Captured entity={entity} view="processes" />
      )}
      <section class="panel" aria-labelledby="entity-metrics">
        <header>
          <h2 id="entity-metrics">All metrics</h2>
          <span class="sub">{l.data?.length === NAMES_MAX && `first ${NAMES_MAX}`}</span>
        </header>
        <Panel l={l} what="the metrics">
          {(names) =>
            names.length ? (
              <ul class="metric-names mono">
                {names.map((name) => (
                  <li key={name}>
                    <a
                      class="cut"
                      title={name}
                      href={href('/metrics', {
                        q: selectors.map((s) => narrowed(name, s)).join(' or '),
                      })}
                    >
                      {name}
                    </a>
                  </li>
                ))}
              </ul>
            ) : (
              <Empty icon="metrics" title="No metrics in this time range" />
            )
          }
        </Panel>
      </section>
    </>
  );
}
