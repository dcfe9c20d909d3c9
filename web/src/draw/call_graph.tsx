// Who calls whom. A node's ring shows the share that failed, its size and the width of a line how much there was. A table beside it
// has the same.
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { around, layout, wayOf, type Arrow, type Spot } from '../lib/graph_layout.ts';
import { fmt, plural } from '../lib/units.ts';

/** Failures below this share are not news. */
export const TELLING_RATIO = 0.01;

export interface GraphNode {
  name: string;
  /** Displayed instead of the name, which must be unique. */
  title?: string;
  kind: 'service' | 'user' | 'outside' | 'database' | 'queue';
  /** Its size, and who stays when there are too many. */
  weight: number;
  failed: number | null;
  /** Too many outcomes are unknown to call it healthy. */
  isUncertain?: boolean;
  /** Below its name. */
  below: string;
  /** For a screen reader. */
  says: string;
}
export interface GraphEdge {
  from: string;
  to: string;
  type: string;
  weight: number;
  /** In pixels. */
  width: number;
  failed: number | null;
  /** On the line while one of its ends is chosen. */
  label: string;
  says: string;
}
export interface Calls {
  nodes: readonly GraphNode[];
  edges: readonly GraphEdge[];
}

const NODES_MOST = 100,
  HOPS = 2,
  MARGIN_PX = 56,
  NAME_MOST = 24,
  NODE_PX = 96,
  COLUMN_PX = 72,
  HEIGHT_MOST_PX = 6000,
  SCALE_LEAST = 0.7,
  RADIUS = { least: 16, most: 28 };

const radiusOf = (n: GraphNode, most: number): number =>
  RADIUS.least + (RADIUS.most - RADIUS.least) * Math.sqrt(most ? n.weight / most : 0);
const cut = (name: string): string =>
  name.length > NAME_MOST ? `${name.slice(0, NAME_MOST - 8)}…${name.slice(-7)}` : name;

/** A graph that is too large to be seen is shown around the chosen node, or by its busiest ones. */
function shownOf(g: Calls, arrows: readonly Arrow[], chosen: string): readonly GraphNode[] {
  if (g.nodes.length <= NODES_MOST) return g.nodes;
  const near = chosen ? around(chosen, arrows, HOPS) : null;
  return g.nodes
    .filter((n) => near?.has(n.name) ?? true)
    .sort((a, b) => Number(b.name === chosen) - Number(a.name === chosen) || b.weight - a.weight)
    .slice(0, NODES_MOST);
}

/** So that no two names of a row lie on each other. */
const widthFor = (spots: readonly Spot[]): number =>
  new Set(spots.map((s) => s.x)).size * COLUMN_PX + 2 * MARGIN_PX;
/** So that no two nodes of a column lie on each other. */
function roomFor(spots: readonly Spot[]): number {
  let gap = 1;
  const sorted = [...spots].sort((a, b) => a.x - b.x || a.y - b.y);
  for (let i = 1; i < sorted.length; i++)
    if (sorted[i]!.x === sorted[i - 1]!.x) gap = Math.min(gap, sorted[i]!.y - sorted[i - 1]!.y);
  return Math.min(HEIGHT_MOST_PX, NODE_PX / gap + 1.5 * MARGIN_PX);
}

export function CallGraph({
  g,
  found = '',
  chosen,
  thicker,
  onOpen,
}: {
  g: Calls;
  /** Others are dimmed. */
  found?: string;
  chosen: string;
  /** What a thicker line means. */
  thicker: string;
  onOpen: (n: GraphNode) => void;
}) {
  const box = useRef<HTMLDivElement>(null),
    [size, setSize] = useState({ w: 800, h: 500 });
  useEffect(() => {
    const seen = new ResizeObserver(() => {
      const b = box.current;
      if (b) setSize({ w: Math.max(320, b.clientWidth), h: Math.max(320, b.clientHeight) });
    });
    seen.observe(box.current!);
    return () => seen.disconnect();
  }, []);
  const arrows = g.edges.map((e) => ({ from: e.from, to: e.to, weight: e.weight })),
    nodes = shownOf(g, arrows, chosen),
    // Numbers change with every answer; places only when somebody comes or goes.
    shape = JSON.stringify([
      nodes.map((n) => n.name).sort(),
      arrows.map((a) => [a.from, a.to]).sort(),
    ]),
    placed = useMemo(
      () =>
        layout(
          nodes.map((n) => n.name),
          arrows,
        ),
      [shape],
    );
  const spots = [...placed.spots.values()],
    height = Math.max(size.h, roomFor(spots)),
    // A map that is slightly too tall is scaled down to fit. A larger one scrolls.
    scale = size.h / height >= SCALE_LEAST ? size.h / height : 1,
    width = Math.max(size.w / scale, widthFor(spots)),
    most = Math.max(...nodes.map((n) => n.weight)),
    point = (s: Spot): Point => ({
      x: MARGIN_PX + s.x * (width - 2 * MARGIN_PX),
      y: MARGIN_PX / 2 + s.y * (height - 1.5 * MARGIN_PX),
    }),
    at = new Map(
      nodes.map((n) => [n.name, { ...point(placed.spots.get(n.name)!), r: radiusOf(n, most) }]),
    ),
    wayAlong = (e: GraphEdge): Point[] => [
      at.get(e.from)!,
      ...(placed.ways.get(wayOf(e.from, e.to)) ?? []).map(point),
      at.get(e.to)!,
    ],
    edges = g.edges.filter((e) => at.has(e.from) && at.has(e.to) && e.from !== e.to);
  const move = (e: KeyboardEvent): void => {
    const step = { ArrowRight: [1, 0], ArrowLeft: [-1, 0], ArrowDown: [0, 1], ArrowUp: [0, -1] }[
        e.key
      ],
      here = at.get((e.target as Element).getAttribute('data-node') ?? '');
    if (!step || !here) return;
    e.preventDefault();
    e.stopPropagation();
    const [dx, dy] = step as [number, number];
    // the nearest one in that direction; what lies aside counts double
    const next = [...at]
      .map(([name, p]) => {
        const along = (p.x - here.x) * dx + (p.y - here.y) * dy,
          aside = Math.abs((p.x - here.x) * dy) + Math.abs((p.y - here.y) * dx);
        return { name, along, far: along + 2 * aside };
      })
      .filter((n) => n.along > 1)
      .sort((a, b) => a.far - b.far)[0];
    if (next)
      box.current?.querySelector<SVGElement>(`[data-node="${CSS.escape(next.name)}"]`)?.focus();
  };
  return (
    <>
      <div class="graph-box" ref={box}>
        <svg
          class="graph"
          viewBox={`0 0 ${width} ${height}`}
          style={{ width: `${width * scale}px`, height: `${height * scale}px` }}
          role="group"
          aria-label="Service map; the table shows the same data"
          data-arrows
          onKeyDown={move}
        >
          {edges.map((e) => (
            <Line
              key={`${e.from}\u0001${e.to}\u0001${e.type}`}
              e={e}
              way={wayAlong(e)}
              on={chosen === e.from || chosen === e.to}
            />
          ))}
          {edges
            .filter((e) => chosen === e.from || chosen === e.to)
            .map((e) => (
              <EdgeLabel key={`${e.from}\u0001${e.to}\u0001${e.type}`} e={e} way={wayAlong(e)} />
            ))}
          {nodes.map((n) => (
            <Disc
              key={n.name}
              n={n}
              p={at.get(n.name)!}
              chosen={n.name === chosen}
              onOpen={onOpen}
              dim={found !== '' && !(n.title ?? n.name).toLowerCase().includes(found)}
            />
          ))}
        </svg>
      </div>
      <div class="legend graph-l">
        <span>
          <span class="sw round c-ok" />
          successful
        </span>
        <span>
          <span class="sw round c-alarm" />
          failed
        </span>
        <span class="hide-s">thicker lines mean {thicker}</span>
        {nodes.length < g.nodes.length && (
          <span>
            {nodes.length} of {plural(g.nodes.length, 'node')},{' '}
            {chosen ? 'nearest shown' : 'busiest shown'}
          </span>
        )}
        <span class="grow" />
        <span class="faint hide-s">Arrow keys to navigate, Enter to open</span>
      </div>
    </>
  );
}

interface Point {
  x: number;
  y: number;
}
interface Place extends Point {
  r: number;
}
/** Callers stand left; a line inside a column swings out to the right. */
const bend = (way: readonly Point[]): string =>
  `M${way[0]!.x} ${way[0]!.y}` +
  way
    .slice(1)
    .map((b, i) => {
      const a = way[i]!,
        dx = b.x - a.x,
        [c, d] = Math.abs(dx) < 40 ? [a.x + 60, b.x + 60] : [a.x + dx / 2, b.x - dx / 2];
      return `C${c} ${a.y} ${d} ${b.y} ${b.x} ${b.y}`;
    })
    .join('');
const bad = (e: GraphEdge): boolean => (e.failed ?? 0) >= TELLING_RATIO;

const Line = ({ e, way, on }: { e: GraphEdge; way: readonly Point[]; on: boolean }) => (
  <path
    class={'edge' + (bad(e) ? ' bad' : on ? ' on' : '')}
    d={bend(way)}
    stroke-width={e.width.toFixed(2)}
  >
    <title>{e.says}</title>
  </path>
);

function EdgeLabel({ e, way }: { e: GraphEdge; way: readonly Point[] }) {
  const a = way[way.length > 2 ? 1 : 0]!,
    b = way[way.length > 2 ? 1 : way.length - 1]!,
    x = Math.abs(way.at(-1)!.x - way[0]!.x) < 40 ? a.x + 45 : (a.x + b.x) / 2;
  return (
    <text class="elab" x={x} y={(a.y + b.y) / 2 - 6}>
      {e.label}
    </text>
  );
}

const Disc = ({
  n,
  p,
  chosen,
  dim,
  onOpen,
}: {
  n: GraphNode;
  p: Place;
  chosen: boolean;
  dim: boolean;
  onOpen: (n: GraphNode) => void;
}) => {
  const share = n.failed ?? 0,
    round = 2 * Math.PI * p.r,
    telling = share >= TELLING_RATIO / 4;
  return (
    // biome-ignore lint/a11y/useSemanticElements: SVG has no button
    <g
      class={'node' + (dim ? ' dim' : '')}
      role="button"
      tabindex={0}
      data-node={n.name}
      aria-pressed={chosen}
      onClick={() => onOpen(n)}
      onKeyDown={(e) => {
        if (e.key !== 'Enter' && e.key !== ' ') return;
        e.preventDefault();
        e.stopPropagation();
        onOpen(n);
      }}
    >
      <title>{n.says}</title>
      <circle class="halo" cx={p.x} cy={p.y} r={p.r + 7} />
      <circle class="disc" cx={p.x} cy={p.y} r={p.r + 2} />
      <circle class={'ring ' + (n.isUncertain ? 'uncertain' : n.kind)} cx={p.x} cy={p.y} r={p.r} />
      {telling && (
        <circle
          class="ringbad"
          cx={p.x}
          cy={p.y}
          r={p.r}
          stroke-dasharray={`${Math.max(3, round * share)} ${round}`}
          transform={`rotate(-90 ${p.x} ${p.y})`}
        />
      )}
      {telling ? (
        <text class="in" x={p.x} y={p.y + 4} style={{ fontSize: `${Math.min(11, p.r * 0.55)}px` }}>
          {fmt(Number(share.toFixed(share < 0.1 ? 3 : 2)), 'ratio')}
        </text>
      ) : n.isUncertain ? (
        <text class="sub" x={p.x} y={p.y + 4}>
          ?
        </text>
      ) : n.kind === 'service' ? (
        <path class="tick" d="M-5 .5 -1.5 4 5 -3.5" transform={`translate(${p.x} ${p.y})`} />
      ) : (
        <use
          class="kind"
          href={
            { user: '#i-user', outside: '#i-external', database: '#i-db', queue: '#i-menu' }[n.kind]
          }
          x={p.x - 8}
          y={p.y - 8}
          width="16"
          height="16"
        />
      )}
      <text class="nm" x={p.x} y={p.y + p.r + 18}>
        {cut(n.title ?? n.name)}
      </text>
      <text class="sub" x={p.x} y={p.y + p.r + 32}>
        {n.below}
      </text>
    </g>
  );
};
