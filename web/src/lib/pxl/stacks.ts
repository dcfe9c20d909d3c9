// Turns folded stack traces into the call tree of a flame graph. Pure.
import { inert } from '../logs/line.ts';
import type { Call } from '../trace/operations.ts';
import { labelAt, optionalColumn, requiredColumn } from './charts.ts';
import { columnIndex, type Table } from './table.ts';
import { textOf, type JsonObject } from './json.ts';

/** These columns become the frames above each stack, outermost first. */
const GROUPS = ['nodeColumn', 'namespaceColumn', 'podColumn', 'containerColumn', 'pidColumn'];

/** The profiler puts such frames before the root of a stack that lacks application frames. */
const HINT = /^\[missing frames: (.*)\]$/;

export interface Hint {
  service: string;
  /** Commands and flags are between backticks. */
  text: string;
  /** Of the service's samples. */
  share: number;
}
/** The samples of each call on both sides. */
export interface Comparison {
  current: number[];
  baseline: number[];
}
export interface Profile {
  /**
   * `total` and `self` are samples, and `service` is the pod. The first call is the root. In a comparison, `total` is
   * the sum of the call's shares of both sides, so that removed calls stay visible.
   */
  calls: Call[];
  /** For each call, the sum of the widget's difference column. Null without that column. */
  differences: number[] | null;
  /** Null without a baseline column. */
  comparison: Comparison | null;
  /** The largest share first. */
  hints: Hint[];
  /** The only service in the profile, if the widget groups by service. Otherwise empty. */
  service: string;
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
    baselineColumn = optionalColumn(t, spec['baselineColumn']),
    groups = GROUPS.map((key) => columnIndex(t, textOf(spec[key]))),
    pod = columnIndex(t, textOf(spec['podColumn'])),
    calls = [frame('', 'all', -1, 0)],
    differences = [0],
    comparison: Comparison = { current: [0], baseline: [0] },
    children = new Map<string, number>(),
    serviceSamples = new Map<string, number>(),
    hinted = new Map<string, { service: string; text: string; samples: number }>();
  for (const row of t.rows) {
    const samples = Number(row[count]) || 0,
      service = labelAt(t, row, pod),
      frames = inert(String(row[stack])).split(';');
    serviceSamples.set(service, (serviceSamples.get(service) ?? 0) + samples);
    while (HINT.test(frames[0] ?? '')) {
      const text = frames.shift()!.replace(HINT, '$1'),
        key = `${text};${service}`;
      hinted.set(key, { service, text, samples: (hinted.get(key)?.samples ?? 0) + samples });
    }
    const names = [...groups.map((c) => labelAt(t, row, c)), ...frames];
    let at = 0;
    for (const name of names.filter(Boolean)) {
      const key = `${at};${name}`;
      if (!children.has(key)) {
        children.set(key, calls.length);
        calls.push(frame(service, name, at, calls[at]!.depth + 1));
        for (const sums of [differences, comparison.current, comparison.baseline]) sums.push(0);
      }
      at = children.get(key)!;
    }
    calls[at]!.self += samples;
    for (; at >= 0; at = calls[at]!.parent) {
      calls[at]!.total += samples;
      differences[at]! += Number(row[difference]) || 0;
      comparison.current[at]! += samples;
      comparison.baseline[at]! += Number(row[baselineColumn]) || 0;
    }
  }
  if (baselineColumn >= 0)
    calls.forEach((call, i) => {
      call.total = shareOf(comparison.current, i) + shareOf(comparison.baseline, i);
    });
  return {
    calls,
    differences: difference < 0 ? null : differences,
    comparison: baselineColumn < 0 ? null : comparison,
    hints: [...hinted.values()]
      .filter((h) => h.samples > 0)
      .map(({ service, text, samples }) => ({
        service,
        text,
        share: samples / serviceSamples.get(service)!,
      }))
      .sort((a, b) => b.share - a.share),
    service:
      spec['podColumn'] === 'service' && serviceSamples.size === 1
        ? [...serviceSamples.keys()][0]!
        : '',
  };
}

/** A call's share of one side's samples. Unlike counts, shares do not depend on the duration or on the replicas. */
export const shareOf = (samples: readonly number[], call: number): number =>
  samples[call]! / (samples[0]! || 1);

/** How a call's share has changed, from -1 to 1. It is 0 if a side has no samples. */
export const changeOf = ({ current, baseline }: Comparison, call: number): number =>
  current[0] && baseline[0] ? shareOf(current, call) - shareOf(baseline, call) : 0;
