// What is known of the chosen node of the graph: its numbers, who calls it, whom it calls, its slowest operations.
import { listOperations, type Calls, type Graph, type Node } from '../../api/services.ts';
import { show, type Unit } from '../../lib/units.ts';
import { Panel } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { Mid } from '../../parts/mid.tsx';
import { scopeText } from '../../parts/entity_table.tsx';
import { entityHref } from '../../state/entity_links.ts';
import { entityOf } from './graph.tsx';
import { useAsk } from '../../state/live.ts';
import { range } from '../../state/time.ts';
import { param, setParams } from '../../state/url.ts';
import { Failed, lasting, rate } from '../../widgets/request_figures.tsx';

const SLOWEST = 6;

const Number3 = ({ name, v, unit }: { name: string; v: number | null; unit: Unit }) => {
  const s = show(v, unit);
  return (
    <div>
      <div class="label">{name}</div>
      <b>{s.text}</b> <small class="faint">{s.unit}</small>
    </div>
  );
};

const Others = ({
  title,
  rows,
}: {
  title: string;
  rows: readonly { id: string; name: string; c: Calls; type: string }[];
}) =>
  rows.length ? (
    <section aria-label={title}>
      <h3>{title}</h3>
      <table class="tbl fixed">
        <thead>
          <tr>
            <th scope="col">Name</th>
            <th scope="col" class="num">
              Rate
            </th>
            <th scope="col" class="num">
              Error rate
            </th>
            <th scope="col" class="num">
              p95
            </th>
          </tr>
        </thead>
        <tbody>
          {rows.map((r) => (
            <tr key={r.id + r.type}>
              <td class="cut">
                <button type="button" class="row-b" onClick={() => setParams({ sel: r.id })}>
                  <Mid text={r.name} />
                </button>
              </td>
              <td class="num">{rate(r.c)}</td>
              <Failed c={r.c} />
              <td class="num">{lasting(r.c.p95_ms)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  ) : null;

export function ServiceDrawer({ node, g }: { node: Node; g: Graph }) {
  const busiest = (a: { c: Calls }, b: { c: Calls }): number => b.c.calls - a.c.calls;
  return (
    <aside class="drawer services-d" aria-label={`Details for ${node.name}`}>
      <div class="prow drawer-h">
        <h2 class="h2 cut grow">
          <Mid text={node.name} />
        </h2>
        <span class="faint small cut">{scopeText(node)}</span>
        <button
          type="button"
          class="ctl sm ghost icon"
          aria-label="Close"
          onClick={() => setParams({ sel: undefined })}
        >
          <Ico n="x" s />
        </button>
      </div>
      <div class="drawer-b">
        {node.kind !== 'user' && (
          <div class="three">
            <Number3 name="Requests" v={node.per_s} unit="per_s" />
            <Number3 name="Error rate" v={node.failed_ratio} unit="ratio" />
            <Number3
              name="p95"
              v={node.p95_ms == null ? null : node.p95_ms / 1000}
              unit="seconds"
            />
          </div>
        )}
        {node.kind !== 'user' && (
          <div class="prow">
            <a class="ctl sm primary" href={entityHref(entityOf(node))}>
              Open {entityOf(node).type}
            </a>
            <a class="ctl sm" href={entityHref(entityOf(node), { tab: 'traces', show: 'errors' })}>
              Error traces
            </a>
          </div>
        )}
        <Others
          title="Inbound calls"
          rows={g.edges
            .filter((e) => e.server_id === node.id)
            .map((e) => ({ id: e.client_id, name: e.client, c: e, type: e.type }))
            .sort(busiest)}
        />
        <Others
          title="Outbound calls"
          rows={g.edges
            .filter((e) => e.client_id === node.id)
            .map((e) => ({ id: e.server_id, name: e.server, c: e, type: e.type }))
            .sort(busiest)}
        />
        {node.kind === 'service' && <Slowest key={node.id} node={node} />}
      </div>
    </aside>
  );
}

function Slowest({ node }: { node: Node }) {
  const l = useAsk((s) => listOperations(node.name, range.peek(), s, node), [param('t')]).value;
  return (
    <section aria-label="Slowest operations">
      <h3>Slowest operations</h3>
      <Panel l={l} what="the operations">
        {(all) => (
          <table class="tbl fixed">
            <tbody>
              {[...all]
                .sort((a, b) => (b.p95_ms ?? 0) - (a.p95_ms ?? 0))
                .slice(0, SLOWEST)
                .map((o) => (
                  <tr key={o.name + o.kind}>
                    <td class="cut" title={o.name}>
                      {o.name || 'other operations'}
                    </td>
                    <td class="num">{lasting(o.p95_ms)}</td>
                  </tr>
                ))}
            </tbody>
          </table>
        )}
      </Panel>
    </section>
  );
}
