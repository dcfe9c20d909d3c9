// The service graph around one service, at the level of operations.
import { getOperationGraph, type OperationEdge } from '../../api/services.ts';
import type { EntityDetail } from '../../api/entities.ts';
import { clock } from '../../lib/timespec.ts';
import { fmt } from '../../lib/units.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { useAsk } from '../../state/live.ts';
import { range } from '../../state/time.ts';
import { href, param } from '../../state/url.ts';
import { lasting } from '../../widgets/request_figures.tsx';

/** Each refresh scans the stored traces. */
const REFRESH_MS = 60_000,
  ROWS_MOST = 50;

const End = ({ service, operation }: { service: string; operation: string }) => (
  <td class="cut" title={`${service}: ${operation}`}>
    <a
      class="link"
      href={href(`/services/${encodeURIComponent(service)}`, {
        op: operation || undefined,
        t: param('t') || undefined,
      })}
    >
      {service}: {operation || 'unnamed'}
    </a>
  </td>
);

const Row = ({ e }: { e: OperationEdge }) => (
  <tr>
    <End service={e.client} operation={e.client_operation} />
    <End service={e.server} operation={e.server_operation} />
    <td class="num" data-head="Calls">
      {fmt(e.calls, 'count')}
    </td>
    <td class="num" data-head="Error rate">
      {fmt(e.errors / e.calls, 'ratio')}
    </td>
    <td class="num" data-head="p95">
      <a class="link" href={href(`/traces/${e.trace}`)} title="Open the trace of the slowest call">
        {lasting(e.p95_ms)}
      </a>
    </td>
  </tr>
);

export default function OperationCalls({
  entity: { name: service, selectors },
  operation,
}: {
  entity: EntityDetail;
  operation: string;
}) {
  const r = range.value,
    l = useAsk(
      async (s) => {
        const asked = range.peek(),
          graph = await getOperationGraph(service, `{ ${selectors.traces} }`, asked, s);
        return { ...graph, partial: graph.complete_from_ms > asked.fromMs + 1 };
      },
      [service, param('t'), Math.floor(r.toMs / REFRESH_MS)],
    ).value,
    concerns = (e: OperationEdge): boolean =>
      !operation ||
      (e.client === service && e.client_operation === operation) ||
      (e.server === service && e.server_operation === operation);
  return (
    <section class="panel oh" aria-labelledby="sc">
      <header>
        <h2 id="sc">Calls by operation</h2>
        <span class="sub">
          from stored traces
          {l.data?.partial ? ` since ${clock(l.data.complete_from_ms, r.toMs, true)}` : ''}
        </span>
      </header>
      <Panel l={l} what="the calls by operation">
        {(graph) => {
          const edges = graph.edges.filter(concerns);
          return edges.length ? (
            <div class="tx">
              <table class="tbl cards-s">
                <thead>
                  <tr>
                    <th scope="col">Caller</th>
                    <th scope="col">Callee</th>
                    {['Calls', 'Error rate', 'p95'].map((title) => (
                      <th key={title} scope="col" class="num">
                        {title}
                      </th>
                    ))}
                  </tr>
                </thead>
                <tbody>
                  {edges.slice(0, ROWS_MOST).map((e, i) => (
                    <Row key={i} e={e} />
                  ))}
                </tbody>
              </table>
              {(graph.more || edges.length > ROWS_MOST) && (
                <p class="note">Showing only the most frequent calls.</p>
              )}
            </div>
          ) : (
            <Empty icon="traces" title="No traced calls in this time range" />
          );
        }}
      </Panel>
    </section>
  );
}
