// Transformations that combine several frames into one. Pure.
import { str, type Json } from '../grafana/report.ts';
import { label } from '../series.ts';
import {
  column,
  distinct,
  findField,
  groups,
  namer,
  numbersOf,
  rowsOf,
  timeOf,
  type Cell,
  type Field,
  type Frame,
  type Step,
} from './frame.ts';
import { modeOf, strings } from './options.ts';

const combined = (id: string, frames: readonly Frame[], fields: Field[]): Frame[] => [
  { ref: [id, ...frames.map((f) => f.ref)].join('-'), fields },
];

/** Rows that agree in every column they share become one row. */
export const merge = (): Step => (frames) => {
  const byName = groups(
      frames.flatMap((frame) => frame.fields),
      (f) => f.name,
    ),
    filled = frames.filter((frame) => rowsOf(frame).length),
    shared = [...byName.keys()].filter((name) =>
      filled.every((frame) => frame.fields.some((f) => f.name === name)),
    );
  if (frames.length < 2 || !shared.length) return frames;
  const rows: Map<string, Cell>[] = [],
    index = new Map<string, Map<string, Cell>[]>();
  for (const frame of filled)
    for (const i of rowsOf(frame)) {
      const cells = frame.fields.map((f) => [f.name, f.values[i] ?? null] as const),
        row = new Map(cells),
        key = JSON.stringify(shared.map((name) => row.get(name))),
        candidates = index.get(key) ?? [],
        matches = candidates.filter((other) =>
          cells.every(([name, v]) => other.get(name) == null || other.get(name) === v),
        );
      for (const other of matches) for (const [name, v] of cells) other.set(name, v);
      if (matches.length) continue;
      rows.push(row);
      index.set(key, [...candidates, row]);
    }
  return combined(
    'merge',
    frames,
    [...byName].map(([name, [first]]) => ({
      ...column(
        name,
        rows.map((row) => row.get(name) ?? null),
        first!.type,
      ),
      legend: first!.legend,
    })),
  );
};

type JoinMode = 'outer' | 'inner' | 'outerTabular';
const JOINED_ROWS_MAX = 200_000; // duplicate keys multiply

/** For each output row, its row in each input; -1 where an input has none. */
function pairRows(keys: readonly Field[], mode: JoinMode): number[][] {
  const first = keys[0]!.values,
    aligned = keys.every(
      (k) => k.values.length === first.length && k.values.every((v, i) => v === first[i]),
    );
  if (mode === 'outer' && aligned) return first.map((_, i) => keys.map(() => i));
  const indexes = keys.map((k) => groups([...k.values.keys()], (i) => k.values[i])),
    all = distinct(keys.flatMap((k) => k.values));
  if (mode === 'outer')
    return all
      .sort((a, b) => Number(a) - Number(b) || 0)
      .map((key) => indexes.map((index) => index.get(key)?.at(-1) ?? -1));
  let total = 0;
  return all.flatMap((key) => {
    const sides = indexes.map((index) => index.get(key) ?? (mode === 'inner' ? [] : [-1])),
      count = sides.reduce((n, side) => n * side.length, 1);
    total += count;
    if (total > JOINED_ROWS_MAX)
      throw new Error(
        `the join has more than ${JOINED_ROWS_MAX} rows; join on a field with unique values`,
      );
    return count
      ? sides.reduce<number[][]>(
          (rows, side) => rows.flatMap((row) => side.map((i) => [...row, i])),
          [[]],
        )
      : [];
  });
}

/** Joins on the time unless a field is named. Frames without that field are dropped. */
export function joinByField(options: Json): Step {
  const by = str(options['byField']),
    mode = modeOf<JoinMode>(options['mode'], 'outer', 'inner', 'outerTabular');
  return (frames) => {
    if (frames.length < 2) return frames;
    const nameOf = namer(frames),
      keyOf = (frame: Frame): Field | undefined =>
        by ? findField(frame, by, nameOf) : timeOf(frame),
      inputs = frames.filter(keyOf),
      keys = inputs.map((frame) => keyOf(frame)!);
    if (!inputs.length) return [];
    const rows = pairRows(keys, mode),
      keyValues = rows.map((row) => {
        const side = row.findIndex((i) => i >= 0);
        return keys[side]!.values[row[side]!]!;
      }),
      // Labels, even empty ones, get repeated time columns numbered: "Time 1", "Time 2".
      others = inputs.flatMap((frame, side) =>
        frame.fields
          .filter((f) => f !== keys[side])
          .map((f) => ({
            ...f,
            labels: f.labels ?? {},
            values: rows.map((row) => f.values[row[side]!] ?? null),
          })),
      );
    const fields: Field[] = [{ ...keys[0]!, values: keyValues }, ...others];
    for (const namesakes of groups(fields, (f) => f.name).values())
      for (const [i, f] of namesakes.entries()) f.ordinal = namesakes.length > 1 ? i + 1 : 0;
    return combined('joinByField', frames, fields);
  };
}

/** One column per value of a label, and one row per sample and combination of the other labels. */
export function joinByLabels(options: Json): Step {
  const pivot = str(options['value']),
    chosen = strings(options['join']);
  return (frames) => {
    const series = frames.flatMap(numbersOf).filter((f) => f.labels),
      names = (
        chosen.length ? chosen : distinct(series.flatMap((f) => Object.keys(f.labels!)))
      ).filter((name) => name !== pivot),
      titleOf = (f: Field): string => label(f.labels!, pivot),
      rows = [
        ...groups(series, (f) =>
          JSON.stringify(names.map((name) => label(f.labels!, name))),
        ).values(),
      ].flatMap((members) => {
        const cells = new Map(
            [...groups(members, titleOf)].map(([title, same]) => [
              title,
              same.flatMap((f) => f.values),
            ]),
          ),
          length = Math.max(...[...cells.values()].map((values) => values.length));
        return Array.from({ length }, (_, i) => ({ labels: members[0]!.labels!, cells, i }));
      });
    return combined('joinByLabels', frames, [
      ...names.map((name) =>
        column(
          name,
          rows.map((row) => label(row.labels, name)),
        ),
      ),
      ...distinct(series.map(titleOf)).map((title) =>
        column(
          title,
          rows.map((row) => row.cells.get(title)?.[row.i] ?? null),
        ),
      ),
    ]);
  };
}

/** One row per sample, newest first. */
export const seriesToRows = (): Step => (frames) => {
  if (!frames.every(timeOf)) return frames;
  const rows = frames
    .flatMap((frame) =>
      numbersOf(frame).flatMap((f) => {
        const name = namer([frame])(f, frame);
        return timeOf(frame)!.values.map((time, i) => ({
          time: Number(time),
          name,
          value: f.values[i]!,
        }));
      }),
    )
    .sort((a, b) => b.time - a.time);
  return combined('seriesToRows', frames, [
    column(
      'Time',
      rows.map((r) => r.time),
      'time',
    ),
    column(
      'Metric',
      rows.map((r) => r.name),
    ),
    column(
      'Value',
      rows.map((r) => r.value),
    ),
  ]);
};
