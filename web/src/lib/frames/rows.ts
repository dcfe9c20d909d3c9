// Transformations that filter, sort and aggregate rows. Pure.
import { num, obj, objects, str, type Json } from '../grafana/report.ts';
import {
  column,
  compareCells,
  distinct,
  eachFrame,
  findField,
  groups,
  labelColumns,
  namer,
  numbersOf,
  numeric,
  rowsOf,
  scalar,
  selectRows,
  timeOf,
  type Cell,
  type Step,
} from './frame.ts';
import { entries, lookUp, modeOf, patternOf, reducerOf, strings } from './options.ts';

export function sortBy(options: Json): Step {
  const first = obj(objects(options['sort'])[0]),
    name = str(first['field']),
    sign = first['desc'] === true ? -1 : 1;
  return eachFrame((frame, nameOf) => {
    const keys = frame.fields.find((f) => nameOf(f, frame) === name)?.values ?? [];
    return selectRows(
      frame,
      rowsOf(frame).sort((a, b) => sign * compareCells(keys[a], keys[b])),
    ).fields;
  });
}

/** A negative limit keeps the last rows. */
export function limit(options: Json): Step {
  const count = num(options['limitField'] ?? 10);
  if (count === null) throw new Error('the limit is not a number');
  return eachFrame(
    (frame) =>
      selectRows(frame, count < 0 ? rowsOf(frame).slice(count) : rowsOf(frame).slice(0, count))
        .fields,
  );
}

export function filterByRefId(options: Json): Step {
  const regex = patternOf(str(options['include']) || '.*');
  return (frames) => frames.filter((frame) => frame.ref.search(regex) >= 0);
}

type Condition = (options: Json) => (cell: Cell) => boolean;
const compares =
  (test: (a: number, b: number) => boolean): Condition =>
  ({ value }) =>
  (cell) =>
    test(numeric(cell) ?? NaN, Number(value));
const not =
  (condition: Condition): Condition =>
  (options) => {
    const test = condition(options);
    return (cell) => !test(cell);
  };
const isNull: Condition = () => (cell) => cell === null,
  equal: Condition =
    ({ value }) =>
    (cell) =>
      typeof cell === 'number' ? cell === num(value) : cell === String(value),
  substring: Condition =
    ({ value }) =>
    (cell) =>
      str(cell).toLowerCase().includes(str(value).toLowerCase());
const CONDITIONS: Record<string, Condition> = {
  isNull,
  isNotNull: not(isNull),
  equal,
  notEqual: not(equal),
  substring,
  notSubstring: not(substring),
  greater: compares((a, b) => a > b),
  greaterOrEqual: compares((a, b) => a >= b),
  lower: compares((a, b) => a < b),
  lowerOrEqual: compares((a, b) => a <= b),
  between:
    ({ from, to }) =>
    (cell) =>
      (numeric(cell) ?? NaN) > Number(from) && numeric(cell)! < Number(to),
  regex({ value }) {
    const regex = new RegExp(str(value));
    return (cell) => regex.test(String(scalar(cell)));
  },
};
export function filterByValue(options: Json): Step {
  const include = modeOf(options['type'], 'include', 'exclude') === 'include',
    quantifier = modeOf(options['match'], 'any', 'all') === 'any' ? 'some' : 'every',
    filters = objects(options['filters']).map(({ fieldName, config }) => ({
      name: str(fieldName),
      test: lookUp(CONDITIONS, str(obj(config)['id']), 'condition')(obj(obj(config)['options'])),
    }));
  return eachFrame((frame, nameOf) => {
    if (!filters.length) return frame.fields;
    const outcomes = filters.map(
      ({ name, test }) => findField(frame, name, nameOf)?.values.map(test) ?? [],
    );
    return selectRows(
      frame,
      rowsOf(frame).filter((i) => outcomes[quantifier]((passed) => passed[i]) === include),
    ).fields;
  });
}

export function groupBy(options: Json): Step {
  const rules = new Map(
    [...entries(options['fields'])].map(([name, rule]) => {
      const { operation, aggregations } = obj(rule),
        ids = strings(aggregations);
      return [
        name,
        {
          key: operation === 'groupby',
          reducers: operation === 'aggregate' ? ids.map(reducerOf) : [],
        },
      ];
    }),
  );
  if (![...rules.values()].some((rule) => rule.key)) return (frames) => frames;
  return eachFrame((frame, nameOf) => {
    const named = frame.fields.map((field) => ({
        field,
        name: rules.has(nameOf(field, frame)) ? nameOf(field, frame) : field.alias || field.name,
      })),
      keys = named.filter(({ name }) => rules.get(name)?.key).map(({ field }) => field),
      sets = [
        ...groups(rowsOf(frame), (i) => JSON.stringify(keys.map((k) => k.values[i]))).values(),
      ];
    if (!keys.length) return [];
    return [
      ...keys.map((k) => ({
        ...k,
        labels: undefined,
        values: sets.map((rows) => k.values[rows[0]!]!),
      })),
      ...named.flatMap(({ field, name }) =>
        (rules.get(name)?.reducers ?? []).map(({ id, run }) =>
          column(
            `${name} (${id})`,
            sets.map((rows) => run(rows.map((i) => field.values[i]!))),
            /count/i.test(id) ? 'number' : field.type,
          ),
        ),
      ),
    ];
  });
}

/** A pivot table. */
export function groupingToMatrix(options: Json): Step {
  const names = [
      str(options['rowField']) || 'Time',
      str(options['columnField']) || 'Time',
      str(options['valueField']) || 'Value',
    ],
    missing = modeOf(options['emptyValue'], 'empty', 'null', 'zero') === 'zero' ? 0 : null,
    pivot = eachFrame((frame, nameOf) => {
      const [down, across, cells] = names.map((name) => findField(frame, name, nameOf));
      if (!down || !across || !cells) return frame.fields;
      const keys = distinct(down.values);
      return [
        column(`${names[0]}\\${names[1]}`, keys, down.type),
        ...[...groups(rowsOf(frame), (i) => String(across.values[i]))].map(([name, rows]) => {
          const byKey = new Map(rows.map((i) => [down.values[i], cells.values[i]]));
          return column(
            name,
            keys.map((key) => byKey.get(key) ?? missing),
            cells.type,
          );
        }),
      ];
    });
  return (frames) => (frames.length === 1 ? pivot(frames) : frames);
}

export function reduce(options: Json): Step {
  const reducers = strings(options['reducers'] ?? ['max']).map(reducerOf),
    withLabels = options['labelsToFields'] === true;
  if (!reducers.length) return (frames) => frames;
  if (modeOf(options['mode'], 'seriesToRows', 'reduceFields') === 'reduceFields') {
    const withTime = options['includeTimeField'] === true;
    return eachFrame((frame) =>
      frame.fields
        .filter((f) => withTime || f.type !== 'time')
        .flatMap((f) =>
          reducers.map(({ title, run }) => ({
            ...f,
            values: [run(f.values)],
            labels: reducers.length > 1 ? { ...f.labels, reducer: title } : f.labels,
          })),
        ),
    );
  }
  return (frames) => {
    const nameOf = namer(frames),
      series = frames.flatMap((frame) =>
        frame.fields
          .filter((f) => f.type !== 'time')
          .map((f) => ({ ...f, name: withLabels ? f.name : nameOf(f, frame) })),
      ),
      fields = [
        column(
          'Field',
          series.map((f) => f.name),
        ),
        ...(withLabels ? labelColumns(series.map((f) => f.labels ?? {})) : []),
        ...reducers.map(({ title, run }) =>
          column(
            title,
            series.map((f) => run(f.values)),
          ),
        ),
      ];
    return [{ ref: ['reduce', ...frames.map((f) => f.ref)].join('-'), fields }];
  };
}

/** One table per query, with one row and one sparkline per series. */
export function timeSeriesTable(options: Json): Step {
  const reducers = new Map(
    [...entries(options)].map(([ref, rule]) => [
      ref,
      reducerOf(str(obj(rule)['stat']) || 'lastNotNull'),
    ]),
  );
  return (frames) => {
    const kinds = groups(
        frames,
        (frame) => !!timeOf(frame) && frame.fields.every((f) => f.type !== 'string'),
      ),
      tables = [...groups(kinds.get(true) ?? [], (frame) => frame.ref)].map(([ref, members]) => {
        const series = members.flatMap(numbersOf),
          { run } = reducers.get(ref) ?? reducerOf('lastNotNull'),
          trends = series.map((f) => ({
            value: numeric(run(f.values)),
            points: f.values.map(numeric),
          }));
        return {
          ref,
          fields: [
            ...labelColumns(series.map((f) => f.labels ?? {})),
            column(`Trend #${ref}`, trends, 'trend'),
          ],
        };
      });
    return [...(kinds.get(false) ?? []), ...tables];
  };
}
