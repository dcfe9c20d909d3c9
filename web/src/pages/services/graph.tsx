// The graph of calls between services: sizes and lines by their rate.
import type { Edge, Graph, Node } from '../../api/services.ts';
import {
  CallGraph,
  TELLING_RATIO,
  type GraphEdge,
  type GraphNode,
} from '../../draw/call_graph.tsx';
import { displayName, type EntityRef } from '../../lib/entity.ts';
import { fmt } from '../../lib/units.ts';
import { scopeText } from '../../parts/entity_table.tsx';
import { entityRoute } from '../../state/entity_links.ts';
import { go, setParams } from '../../state/url.ts';
import { failed, lasting, rate } from '../../widgets/request_figures.tsx';

export const entityOf = ({ kind, name, namespace, environment }: Node): EntityRef => ({
  type: kind === 'service' ? 'service' : 'dependency',
  name,
  namespace,
  environment,
});

const isUncertain = (n: Node): boolean => (n.unknown_ratio ?? 0) >= TELLING_RATIO;
const caption = (n: Node, isCalled: boolean): string =>
  isUncertain(n)
    ? `${fmt(n.unknown_ratio, 'ratio')} unknown`
    : n.calls || n.kind === 'service'
      ? rate(n)
      : isCalled
        ? 'no request data'
        : '';

const nodeOf = (n: Node, ambiguous: boolean, isCalled: boolean): GraphNode => ({
  name: n.id,
  title: n.name,
  kind: n.kind,
  weight: n.per_s,
  failed: n.failed_ratio,
  isUncertain: isUncertain(n),
  below:
    n.kind === 'user'
      ? ''
      : [ambiguous && scopeText(n), caption(n, isCalled)].filter(Boolean).join(' · '),
  says:
    n.kind === 'user'
      ? 'Users'
      : `${displayName(entityOf(n))}: ${rate(n)}, ${failed(n)} errors, p95 ${lasting(n.p95_ms)}`,
});
/** An edge counts only known failures, so it has no error rate if its server's outcomes are unknown. */
const withoutUnknownRate = (e: Edge, uncertain: ReadonlySet<string>): Edge =>
  uncertain.has(e.server_id) && !e.failed_ratio ? { ...e, failed_ratio: null } : e;
const edgeOf = (e: Edge): GraphEdge => ({
  from: e.client_id,
  to: e.server_id,
  type: e.type,
  weight: e.calls,
  width: Math.min(8, 1 + Math.sqrt(e.per_s) / 8),
  failed: e.failed_ratio,
  label: !e.calls
    ? 'no request data'
    : (e.failed_ratio ?? 0) >= TELLING_RATIO
      ? `${failed(e)} errors`
      : `${rate(e)} · ${lasting(e.p95_ms)}`,
  says: !e.calls
    ? `${e.client} connects to ${e.server}: no request data`
    : `${e.client} calls ${e.server}: ${rate(e)}, ${failed(e)} errors, p95 ${lasting(e.p95_ms)}`,
});

export function GraphView({ g, found, chosen }: { g: Graph; found: string; chosen: string }) {
  const named = new Map<string, number>(),
    called = new Set(g.edges.map((e) => e.server_id)),
    uncertain = new Set(g.nodes.filter(isUncertain).map((n) => n.id));
  for (const { name } of g.nodes) named.set(name, (named.get(name) ?? 0) + 1);
  return (
    <CallGraph
      g={{
        nodes: g.nodes.map((n) => nodeOf(n, named.get(n.name)! > 1, called.has(n.id))),
        edges: g.edges.map((e) => edgeOf(withoutUnknownRate(e, uncertain))),
      }}
      found={found}
      chosen={chosen}
      thicker="more requests"
      onOpen={({ name: id, kind }) => {
        if (id === chosen && kind !== 'user')
          go(...entityRoute(entityOf(g.nodes.find((n) => n.id === id)!)));
        else setParams({ sel: id });
      }}
    />
  );
}
