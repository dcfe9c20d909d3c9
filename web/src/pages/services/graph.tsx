// The graph of calls between services: sizes and lines by their rate.
import type { Edge, Graph, Node } from '../../api/services.ts';
import {
  CallGraph,
  TELLING_RATIO,
  type GraphEdge,
  type GraphNode,
} from '../../draw/call_graph.tsx';
import { go, param, setParams } from '../../state/url.ts';
import { failed, lasting, rate, toService } from './words.tsx';

const nodeOf = (n: Node): GraphNode => ({
  name: n.name,
  kind: n.kind,
  weight: n.per_s,
  failed: n.failed_ratio,
  below: n.kind === 'user' ? '' : rate(n),
  says:
    n.kind === 'user'
      ? 'Users'
      : `${n.name}: ${rate(n)}, ${failed(n)} errors, p95 ${lasting(n.p95_ms)}`,
});
const edgeOf = (e: Edge): GraphEdge => ({
  from: e.client,
  to: e.server,
  type: e.type,
  weight: e.calls,
  width: Math.min(8, 1 + Math.sqrt(e.per_s) / 8),
  failed: e.failed_ratio,
  label:
    (e.failed_ratio ?? 0) >= TELLING_RATIO
      ? `${failed(e)} errors`
      : `${rate(e)} · ${lasting(e.p95_ms)}`,
  says: `${e.client} calls ${e.server}: ${rate(e)}, ${failed(e)} errors, p95 ${lasting(e.p95_ms)}`,
});

export const GraphView = ({ g, found, chosen }: { g: Graph; found: string; chosen: string }) => (
  <CallGraph
    g={{ nodes: g.nodes.map(nodeOf), edges: g.edges.map(edgeOf) }}
    found={found}
    chosen={chosen}
    thicker="more requests"
    onOpen={(n) => {
      if (param('sel') === n.name && n.kind === 'service')
        go(toService(n.name).replace(/\?.*/, ''));
      else setParams({ sel: n.name });
    }}
  />
);
