// Traces from a file: OpenTelemetry's JSON as SDKs, collectors, Belfry, Jaeger and Tempo write it, what the pages of Jaeger
// and Zipkin save, and Belfry's saved pages. Pure.
import { quoteLargeIntegers } from '../large_integers.ts';
import { jaegerTraces } from './jaeger.ts';
import { traceIn } from './page.ts';
import { zipkinTraces } from './zipkin.ts';
import type { Attribute, Resource, Span, TraceData, Value } from './types.ts';

type Json = { readonly [key: string]: unknown };
const object = (v: unknown): Json =>
  v && typeof v === 'object' && !Array.isArray(v) ? (v as Json) : {};
const list = (v: unknown): Json[] => (Array.isArray(v) ? v.map(object) : []);
const text = (v: unknown): string =>
  typeof v === 'string' ? v : typeof v === 'number' ? String(v) : '';

const KINDS = ['unspecified', 'internal', 'server', 'client', 'producer', 'consumer'],
  STATUSES = ['unset', 'ok', 'error'];
/** A number or its name: `2`, `SPAN_KIND_SERVER`. */
function word(v: unknown, words: readonly string[]): string {
  if (typeof v === 'number') return words[v] ?? words[0]!;
  const said = text(v).toLowerCase();
  return words.find((w) => said.endsWith('_' + w) || said === w) ?? words[0]!;
}

/** Ids are hex, or base64 as Tempo writes them. */
function idOf(v: unknown, bytes: number): string {
  const t = text(v);
  if (t.length !== bytes * 2 && /^[A-Za-z0-9+/]+=*$/.test(t))
    try {
      const raw = atob(t);
      if (raw.length === bytes)
        return Array.from(raw, (c) => c.charCodeAt(0).toString(16).padStart(2, '0')).join('');
    } catch {
      /* not base64 */
    }
  return t.toLowerCase();
}

function anyValue(v: unknown): Value {
  const o = object(v);
  if (o['stringValue'] !== undefined) return text(o['stringValue']);
  if (o['boolValue'] !== undefined) return o['boolValue'] === true;
  if (o['doubleValue'] !== undefined) return Number(o['doubleValue']);
  if (o['bytesValue'] !== undefined) return text(o['bytesValue']);
  if (o['intValue'] !== undefined) {
    const n = Number(o['intValue']);
    return Number.isSafeInteger(n) ? n : text(o['intValue']);
  }
  if (o['arrayValue'] !== undefined) return list(object(o['arrayValue'])['values']).map(anyValue);
  if (o['kvlistValue'] !== undefined)
    return Object.fromEntries(attributesOf(object(o['kvlistValue'])['values']));
  return null;
}
const attributesOf = (v: unknown): Attribute[] =>
  list(v).map((a) => [text(a['key']), anyValue(a['value'])] as const);

const nsOf = (v: unknown): string => (/^\d+$/.test(text(v)) ? text(v) : '0');

function spanOf(s: Json, resource: number, library: string): Span {
  const start = nsOf(s['startTimeUnixNano']),
    end = nsOf(s['endTimeUnixNano']),
    status = object(s['status']);
  return {
    id: idOf(s['spanId'], 8),
    parent: idOf(s['parentSpanId'], 8).replace(/^0+$/, ''),
    resource,
    library,
    name: text(s['name']),
    kind: word(s['kind'], KINDS),
    status: word(status['code'], STATUSES),
    message: text(status['message']),
    start_ns: start,
    duration_ns: Math.max(0, Number(BigInt(end) - BigInt(start))),
    attributes: attributesOf(s['attributes']),
    events: list(s['events']).map((e) => ({
      time_ns: nsOf(e['timeUnixNano']),
      name: text(e['name']),
      attributes: attributesOf(e['attributes']),
    })),
    links: list(s['links']).map((l) => ({
      trace: idOf(l['traceId'], 16),
      span: idOf(l['spanId'], 8),
      attributes: attributesOf(l['attributes']),
    })),
  };
}

/** One document, or one on each line as the Collector's file exporter writes them. */
function documents(content: string): unknown[] {
  try {
    return [JSON.parse(content)];
  } catch (whole) {
    const lines = content.split('\n').filter((l) => l.trim());
    if (lines.length < 2) throw whole;
    return lines.map((l) => JSON.parse(l) as unknown);
  }
}

/** The traces of a file, the largest first. Throws a sentence when there are none. */
export function tracesOf(content: string): TraceData[] {
  let all: unknown[];
  try {
    all = documents(quoteLargeIntegers(traceIn(content) ?? content));
  } catch {
    throw new Error('The file is neither JSON nor an HTML page saved by Belfry.');
  }
  const traces = new Map<string, { id: string; resources: Resource[]; spans: Span[] }>(),
    others = all.flatMap((d) => [...jaegerTraces(d), ...zipkinTraces(d)]);
  for (const document of all) {
    const top = object(document),
      inner = ['result', 'trace', 'data']
        .map((k) => object(top[k]))
        .find((o) => o['resourceSpans']);
    for (const r of list((inner ?? top)['resourceSpans'] ?? top['batches'])) {
      const attributes = attributesOf(object(r['resource'])['attributes']),
        service = attributes.find(([k]) => k === 'service.name')?.[1],
        places = new Map<string, number>();
      for (const s of list(r['scopeSpans'] ?? r['instrumentationLibrarySpans'])) {
        const scope = object(s['scope'] ?? s['instrumentationLibrary']),
          library = [text(scope['name']), text(scope['version'])].filter(Boolean).join(' ');
        for (const span of list(s['spans'])) {
          const id = idOf(span['traceId'], 16);
          let t = traces.get(id);
          if (!t) {
            t = { id, resources: [], spans: [] };
            traces.set(id, t);
          }
          if (!places.has(id)) {
            places.set(id, t.resources.length);
            t.resources.push({ service: typeof service === 'string' ? service : '', attributes });
          }
          t.spans.push(spanOf(span, places.get(id)!, library));
        }
      }
    }
  }
  const found = [...traces.values(), ...others].filter((t) => t.spans.length);
  if (!found.length)
    throw new Error(
      'The file contains no spans. Use OpenTelemetry, Jaeger or Zipkin JSON, or an HTML page saved by Belfry.',
    );
  return found.sort((a, b) => b.spans.length - a.spans.length);
}
