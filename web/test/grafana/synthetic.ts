// Deterministic query results for any panel. Their labels are inferred from the query text.
import type { QueryResult } from '../../src/lib/frames/results.ts';

export const END_S = 1_790_000_000;
const STEPS = 6;
const hash = (text: string): number =>
  [...text].reduce((h, c) => (h * 31 + c.charCodeAt(0)) % 1_000_003, 7);
const captures = (text: string, pattern: RegExp): string[] =>
  [...text.matchAll(pattern)].flatMap((m) => m[1]!.match(/\w+/g) ?? []);

/** `hints` is the JSON of the panel's transformations, which names labels that the query does not. */
function labelNames(expr: string, legend: string, hints: string): string[] {
  const grouped = captures(expr, /\bby\s*\(([^)]*)\)/g),
    created = captures(expr, /,\s*"(\w+)"\s*,/g);
  if (grouped.length) return [...grouped, ...created];
  if (/^[\s(\d*-]*(sum|avg|min|max|count|scalar|vector)\s*\(/.test(expr)) return [];
  return [
    'instance',
    'job',
    ...created,
    ...captures(legend, /\{\{(.*?)\}\}/g),
    ...captures(expr, /[{,]\s*(\w+)\s*[=!]/g),
    ...captures(expr, /<([a-z]+)>/g),
    ...captures(hints, /"([a-z_]+)":(?:\d|\{"aggregations)/g),
  ];
}

export function synthesize(
  expr: string,
  legend: string,
  hints: string,
  request: 'instant' | 'range' | 'lines',
): Pick<QueryResult, 'series' | 'lines'> {
  const names = labelNames(expr, legend, hints).sort(),
    name = /^([\w:]+)\s*(\{.*\})?$/s.exec(expr)?.[1],
    seed = hash(expr),
    // Queries differ in their series and order, so that joins have unmatched rows.
    members = names.length
      ? [
          [0, 1, 2],
          [2, 0, 1],
          [0, 2],
        ][seed % 3]!
      : [0],
    times = Array.from(
      { length: request === 'instant' ? 1 : STEPS },
      (_, i) => END_S - i * 60,
    ).reverse(),
    series = members.map((member) => ({
      metric: {
        ...Object.fromEntries(
          names.map((n) => [n, n === 'instance' ? `host-${member}:9100` : `${n}-${member}`]),
        ),
        ...(name ? { __name__: name } : {}),
      },
      values: times.map((s): [number, string] => {
        const random = hash(`${s}${member}${expr}`);
        return [
          s,
          String(random % 7 < 2 ? random % 7 : ((random % 997) + 3) * 10 ** ((seed % 9) - 3)),
        ];
      }),
    }));
  if (request !== 'lines') return { series };
  return {
    series: [],
    lines: series.map(({ metric }, i) => ({
      timeNs: `${END_S - i - (seed % 500)}000000000`,
      text: `line ${seed} ${i}`,
      labels: metric,
    })),
  };
}
