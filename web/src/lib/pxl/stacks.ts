// Turns folded stack traces into the call tree of a flame graph. Pure.
import { inert } from '../logs/line.ts';
import type { Call } from '../trace/operations.ts';
import { labelAt, optionalColumn, requiredColumn } from './charts.ts';
import { columnIndex, type Table } from './table.ts';
import { textOf, type JsonObject } from './json.ts';

/** These columns become the frames above each stack, outermost first. */
const GROUPS = ['nodeColumn', 'namespaceColumn', 'podColumn', 'containerColumn', 'pidColumn'];

export interface Profile {
  /** `total` and `self` are samples, and `service` is the pod. The first call is the root. */
  calls: Call[];
  /** For each call, the sum of the widget's difference column. Null without that column. */
  differences: number[] | null;
}

const frame = (service: string, name: string, parent: number, depth: number): Call => ({
  service,
  name,
  parent,
  depth,
  count: 0,
  errors: 0,
  self: 0,
  total: 0,
  example: 0,
});

export function profileOf(t: Table, spec: JsonObject): Profile {
  const stack = requiredColumn(t, spec['stacktraceColumn']),
    count = requiredColumn(t, spec['countColumn']),
    difference = optionalColumn(t, spec['differenceColumn']),
    groups = GROUPS.map((key) => columnIndex(t, textOf(spec[key]))),
    pod = columnIndex(t, textOf(spec['podColumn'])),
    calls = [frame('', 'all', -1, 0)],
    differences = [0],
    children = new Map<string, number>();
  for (const row of t.rows) {
    const samples = Number(row[count]) || 0,
      service = labelAt(t, row, pod),
      names = [...groups.map((c) => labelAt(t, row, c)), ...inert(String(row[stack])).split(';')];
    let at = 0;
    for (const name of names.filter(Boolean)) {
      const key = `${at};${name}`;
      if (!children.has(key)) {
        children.set(key, calls.length);
        calls.push(frame(service, name, at, calls[at]!.depth + 1));
        differences.push(0);
      }
      at = children.get(key)!;
    }
    calls[at]!.self += samples;
    for (; at >= 0; at = calls[at]!.parent) {
      calls[at]!.total += samples;
      differences[at]! += Number(row[difference]) || 0;
    }
  }
  return { calls, differences: difference < 0 ? null : differences };
}
