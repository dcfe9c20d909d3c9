// A large trace as columns of names and times. Its spans know no attributes, except for those that came with all they say. Pure.
import type { Attribute, Span, SpanEvent, SpanLink, TraceData } from './types.ts';
import type { TraceShape as Shape } from '../../api/types.ts';

export type { Shape };

const ID_DIGITS = 16,
  KINDS = ['unspecified', 'internal', 'server', 'client', 'producer', 'consumer'],
  STATUSES = ['unset', 'ok', 'error'],
  NONE: readonly never[] = [];

/** Reads its columns when it is asked: 100,000 of them are made in a moment. */
class LeanSpan implements Span {
  readonly lean = true;
  readonly library = '';
  readonly message = '';
  readonly attributes: readonly Attribute[] = NONE;
  readonly events: readonly SpanEvent[] = NONE;
  links: readonly SpanLink[] = NONE;
  readonly #of: Shape;
  readonly #i: number;
  constructor(of: Shape, i: number) {
    this.#of = of;
    this.#i = i;
  }
  get id(): string {
    return idAt(this.#of, this.#i);
  }
  get parent(): string {
    const p = this.#of.parents[this.#i]!;
    return p < 0 ? '' : idAt(this.#of, p);
  }
  get resource(): number {
    return this.#of.resource[this.#i]!;
  }
  get name(): string {
    return this.#of.names[this.#of.name[this.#i]!]!;
  }
  get kind(): string {
    return KINDS[Number(this.#of.kinds[this.#i])] ?? KINDS[0]!;
  }
  get status(): string {
    return STATUSES[Number(this.#of.statuses[this.#i])] ?? STATUSES[0]!;
  }
  get start_ns(): string {
    return String(BigInt(this.#of.start_ns) + BigInt(this.#of.after_ns[this.#i]!));
  }
  get duration_ns(): number {
    return this.#of.durations_ns[this.#i]!;
  }
}
const idAt = (s: Shape, i: number): string => s.ids.slice(i * ID_DIGITS, (i + 1) * ID_DIGITS);
// Both sides of a call may have one id.
const keyOf = (s: Span): string => s.id + s.kind;

/** `part`: what came before of the same trace, with attributes. */
export function ofShape(s: Shape, part: TraceData): TraceData {
  const known = new Map(part.spans.map((x) => [keyOf(x), x])),
    spans: Span[] = s.parents.map((_, i) => {
      const lean = new LeanSpan(s, i);
      return known.get(keyOf(lean)) ?? lean;
    });
  for (const [i, trace, span] of s.links) {
    const of = spans[i];
    if (of instanceof LeanSpan) of.links = [...of.links, { trace, span, attributes: [] }];
  }
  return { id: s.id, resources: part.resources, spans, columns: s };
}

/** How many spans there are where this part was cut out: in the whole trace, or below `root`. */
export function spansAltogether(part: TraceData, root = ''): number {
  if (!root) return part.all?.spans ?? part.spans.length;
  // Both sides of a call may have the id; the server's lies below the client's.
  return part.spans.reduce((n, s) => (s.id === root ? Math.max(n, (s.below ?? 0) + 1) : n), 0);
}
