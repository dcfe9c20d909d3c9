// The Requests tab: rate, errors and latency, the operations, and captured requests.
import { listOperations, type Operation } from '../../api/services.ts';
import { quote } from '../../lib/parse/promql.ts';
import { newAlarmHref } from '../../parts/entity_alarms.tsx';
import { Chip } from '../../parts/state.tsx';
import { ALARM_WINDOW_S } from '../../state/chart_actions.ts';
import { useAsk, type Loaded } from '../../state/live.ts';
import { range } from '../../state/time.ts';
import { environment, param, setParams } from '../../state/url.ts';
import OperationCalls from './calls.tsx';
import Heat from './heat.tsx';
import { Examples, Operations } from './operations.tsx';
import {
  dependencyQueries,
  onlyP95,
  servesRequests,
  serviceQueries,
  spanMatchers,
  statusClassQuery,
  windowSeconds,
} from './queries.ts';
import { Captured, RecordValues, spanQuery, type TabProps } from './tab.ts';
import { TrendChart } from './trend_chart.tsx';

const REFRESH_MS = 10_000;

/** `due` changes when they are to be requested again. */
function useOperations({ entity }: TabProps, due: number): Loaded<Operation[]> {
  return useAsk(
    entity.type === 'service' ? (s) => listOperations(entity.name, range.peek(), s, entity) : null,
    [due, param('t')],
  ).value;
}
/** A service without inbound spans, such as a batch job, is judged by all of its spans. */
const hasInbound = ({ data }: Loaded<Operation[]>): boolean =>
  !data?.length || data.some((o) => o.kind === 'server' || o.kind === 'consumer');

export const RequestCharts = (p: TabProps) => (
  <Charts {...p} operation="" inboundOnly={hasInbound(useOperations(p, 0))} />
);

function Charts({
  entity,
  operation,
  inboundOnly,
}: TabProps & { operation: string; inboundOnly: boolean }) {
  const service = entity.type === 'service',
    queriesFor = (windowS: number) =>
      service
        ? serviceQueries(entity, { operation, inboundOnly, windowS })
        : dependencyQueries(
            { ...entity, environment: entity.environment || environment.value },
            windowS,
          ),
    queries = queriesFor(windowSeconds(range.value.toMs - range.value.fromMs)),
    fixed = queriesFor(ALARM_WINDOW_S),
    alarm = (indicator: 'request_rate' | 'error_rate' | 'latency') =>
      service && !operation ? newAlarmHref(entity, indicator) : undefined;
  return (
    <div class="trends3" key={inboundOnly}>
      <TrendChart
        title="Request rate"
        unit="per_s"
        queries={queries.rate}
        alarmQuery={fixed.rate[0]!}
        colours={[1]}
        alarm={alarm('request_rate')}
      />
      <TrendChart
        title="Error rate"
        unit="ratio"
        queries={queries.errors}
        alarmQuery={fixed.errors[0]!}
        colours={[4]}
        alarm={alarm('error_rate')}
      />
      <TrendChart
        title="Latency"
        unit="seconds"
        queries={queries.latency}
        alarmQuery={onlyP95(fixed.latency[0]!)}
        name="quantile"
        colours={[3, 2, 5]}
        alarm={alarm('latency')}
      />
    </div>
  );
}

export function Requests({ entity }: TabProps) {
  const due = Math.floor(range.value.toMs / REFRESH_MS),
    operations = useOperations({ entity }, due),
    inboundOnly = hasInbound(operations),
    operation = param('op'),
    captureOnly = entity.signals.includes('capture') && !entity.signals.includes('traces'),
    spans = operation
      ? ` && name = ${quote(operation)}`
      : inboundOnly && entity.type !== 'dependency'
        ? ' && kind != client && kind != producer && kind != internal'
        : '';
  return (
    <>
      {operation && (
        <div class="tags">
          <Chip
            k="operation="
            v={operation}
            on
            onRemove={() => setParams({ op: undefined, tab: 'requests' })}
          />
        </div>
      )}
      {servesRequests(entity) && (
        <Charts entity={entity} operation={operation} inboundOnly={inboundOnly} />
      )}
      {entity.type === 'service' && (
        <div class={captureOnly ? '' : 'service-b'}>
          <div class="stack">
            <Operations entity={entity} l={operations} chosen={operation} />
            {!captureOnly && <OperationCalls entity={entity} operation={operation} />}
          </div>
          {!captureOnly && (
            <Examples selector={spanMatchers(entity, operation, inboundOnly)} due={due} />
          )}
        </div>
      )}
      {entity.type === 'service' && captureOnly && (
        <TrendChart
          title="HTTP responses by status class"
          unit="per_s"
          queries={[
            statusClassQuery(
              entity,
              operation,
              windowSeconds(range.value.toMs - range.value.fromMs),
            ),
          ]}
          alarmQuery={statusClassQuery(entity, operation, ALARM_WINDOW_S)}
          name="status_class"
          colours={[1, 2, 5, 4]}
        />
      )}
      {servesRequests(entity) && entity.signals.includes('capture') && (
        <RecordValues entity={entity} />
      )}
      <Captured entity={entity} view="requests" />
      {!captureOnly && <Heat q={spanQuery(entity, spans)} />}
    </>
  );
}
