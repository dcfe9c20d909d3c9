// Transformations that select, rename, convert and add columns. Pure.
import { isObject, num, obj, objects, str, type Json } from '../grafana/report.ts';
import {
  column,
  distinct,
  eachFrame,
  findField,
  namer,
  numbersOf,
  numeric,
  rowsOf,
  scalar,
  timeOf,
  type Cell,
  type Field,
  type Frame,
  type Namer,
  type Step,
} from './frame.ts';
import { joinByField } from './joins.ts';
import { entries, lookUp, modeOf, patternOf, reducerOf, strings } from './options.ts';

type Selector = (field: Field, name: string) => boolean;
function selector(names: readonly string[], pattern = ''): Selector | null {
  const regex = pattern ? patternOf(pattern) : null;
  if (!names.length && !regex) return null;
  return (field, name) =>
    names.includes(name) || names.includes(field.name) || (!!regex && name.search(regex) >= 0);
}
const selected =
  (include: Selector | null, exclude: Selector | null): Selector =>
  (field, name) =>
    !exclude?.(field, name) && (include?.(field, name) ?? true);

export function filterFieldsByName(options: Json): Step {
  const read = (side: Json): Selector | null =>
      selector(strings(side['names']), str(side['pattern'])),
    keep = selected(read(obj(options['include'])), read(obj(options['exclude'])));
  return eachFrame((frame, nameOf) => frame.fields.filter((f) => keep(f, nameOf(f, frame))));
}

export function organize(options: Json): Step {
  const read = (flags: unknown): Selector | null =>
      selector([...entries(flags)].filter(([, on]) => on).map(([name]) => name)),
    keep = selected(read(options['includeByName']), read(options['excludeByName'])),
    order = entries(options['indexByName']),
    renames = entries(options['renameByName']),
    position = (name: string): number => num(order.get(name)) ?? Number.MAX_SAFE_INTEGER;
  return eachFrame((frame, nameOf) =>
    frame.fields
      .map((field) => ({ field, name: nameOf(field, frame) }))
      .filter(({ field, name }) => keep(field, name))
      .sort((a, b) => position(a.name) - position(b.name))
      .map(({ field, name }) => ({ ...field, alias: str(renames.get(name)) || field.alias })),
  );
}

export function renameByRegex(options: Json): Step {
  const regex = patternOf(str(options['regex']) || '(.*)'),
    replacement = str(options['renamePattern'] ?? '$1');
  return eachFrame((frame) => {
    const nameOf = namer([frame]);
    return frame.fields.map((f) => {
      const name = nameOf(f, frame);
      return name.search(regex) < 0 ? f : { ...f, alias: name.replace(regex, replacement) };
    });
  });
}

export function labelsToFields(options: Json): Step {
  const kept = strings(options['keepLabels']),
    valueLabel = str(options['valueLabel']),
    pairsOf = (f: Field): [string, string][] =>
      Object.entries(f.labels ?? {}).filter(([name]) => !kept.length || kept.includes(name));
  if (modeOf(options['mode'], 'columns', 'rows') === 'rows')
    return (frames) =>
      frames.flatMap(({ ref, fields }) =>
        fields
          .map(pairsOf)
          .filter((pairs) => pairs.length)
          .map((pairs) => ({
            ref,
            fields: ['label', 'value'].map((name, i) =>
              column(
                name,
                pairs.map((pair) => pair[i]!),
              ),
            ),
          })),
      );
  return eachFrame((frame) => {
    const pairs = new Map(
      frame.fields.flatMap(pairsOf).map((pair) => [JSON.stringify(pair), pair]),
    );
    return [
      ...frame.fields.map((f) =>
        f.labels ? column(new Map(pairsOf(f)).get(valueLabel) ?? f.name, f.values, f.type) : f,
      ),
      ...[...pairs.values()]
        .filter(([name]) => name !== valueLabel)
        .map(([name, value]) =>
          column(
            name,
            rowsOf(frame).map(() => value),
          ),
        ),
    ];
  });
}

const CONVERSIONS: Record<string, (cell: Cell) => Cell> = {
  number: (cell) => numeric(typeof cell === 'string' ? cell.replaceAll(',', '') : cell),
  string: (cell) => (cell === null ? null : String(scalar(cell))),
  time: (cell) => numeric(cell) ?? (Date.parse(String(cell)) || null),
};
export function convertFieldType(options: Json): Step {
  const rules = objects(options['conversions']).map((rule) => {
    const type = str(rule['destinationType']) as Field['type'];
    return {
      name: str(rule['targetField']),
      type,
      convert: lookUp(CONVERSIONS, type, 'field type'),
    };
  });
  return eachFrame((frame, nameOf) =>
    frame.fields.map((f) => {
      const rule = rules.findLast(({ name }) => name === f.name || name === nameOf(f, frame));
      return rule ? { ...f, type: rule.type, values: f.values.map(rule.convert) } : f;
    }),
  );
}

function parseRecord(text: string, format: 'auto' | 'json' | 'kvp'): Map<string, unknown> {
  try {
    if (format !== 'kvp') return entries(JSON.parse(text));
  } catch {
    if (format === 'json') return new Map();
  }
  const pairs = text.matchAll(/(?<![\w.-])([\w.-]+)"?[=:] ?(?:"((?:\\.|[^"\\])*)"|([^\s,;}]*))/g);
  return new Map([...pairs].map((m) => [m[1]!, m[2] ?? m[3]]));
}
export function extractFields(options: Json): Step {
  const source = str(options['source']),
    format = modeOf(options['format'], 'auto', 'json', 'kvp'),
    replace = options['replace'] === true,
    keepTime = options['keepTime'] === true,
    cellOf = (v: unknown): Cell =>
      v == null ? null : typeof v === 'string' || typeof v === 'number' ? v : JSON.stringify(v);
  return eachFrame((frame, nameOf) => {
    const records = findField(frame, source, nameOf)?.values.map((v) =>
      parseRecord(str(v), format),
    );
    if (!records) return frame.fields;
    return [
      ...frame.fields.filter((f) => !replace || (keepTime && f === timeOf(frame))),
      ...distinct(records.flatMap((r) => [...r.keys()])).map((name) =>
        column(
          name,
          records.map((r) => cellOf(r.get(name))),
        ),
      ),
    ];
  });
}

interface Formula {
  title: string;
  /** Undefined if the frame lacks an operand. */
  run: (frame: Frame, nameOf: Namer) => Cell[] | undefined;
}
/** A field name or a constant: a string before Grafana 11.3, an object since. */
function operand(given: unknown): Formula {
  const matcher = obj(obj(given)['matcher']),
    title = isObject(given) ? str(given['fixed']) || str(matcher['options']) : String(given ?? ''),
    constant = num(title);
  modeOf(matcher['id'], 'byName');
  return {
    title,
    run: (frame, nameOf) =>
      findField(frame, title, nameOf)?.values ??
      (constant === null ? undefined : rowsOf(frame).map(() => constant)),
  };
}
const BINARY: Record<string, (a: number, b: number) => number> = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '/': (a, b) => a / b,
};
const UNARY = {
  abs: Math.abs,
  exp: Math.exp,
  ln: Math.log,
  round: Math.round,
  floor: Math.floor,
  ceil: Math.ceil,
};
const FORMULAS: Record<string, (options: Json) => Formula> = {
  reduceRow(options) {
    const reducer = reducerOf(str(obj(options['reduce'])['reducer']) || 'sum'),
      include = selector(strings(obj(options['reduce'])['include']));
    return {
      title: reducer.title,
      run(frame, nameOf) {
        const fields = include
          ? frame.fields.filter((f) => include(f, nameOf(f, frame)))
          : numbersOf(frame);
        return rowsOf(frame).map((i) => reducer.run(fields.map((f) => f.values[i]!)));
      },
    };
  },
  binary(options) {
    const given = obj(options['binary']),
      sign = str(given['operator']) || '+',
      apply = lookUp(BINARY, sign, 'operator'),
      [left, right] = [operand(given['left']), operand(given['right'])];
    return {
      title: `${left.title} ${sign} ${right.title}`,
      run(frame, nameOf) {
        const others = right.run(frame, nameOf);
        return (
          others &&
          left.run(frame, nameOf)?.map((cell, i) => {
            const [a, b] = [numeric(cell), numeric(others[i])];
            return a === null || b === null ? null : apply(a, b);
          })
        );
      },
    };
  },
  unary(options) {
    const name = str(obj(options['unary'])['operator']) || 'abs',
      apply = lookUp(UNARY, name, 'operator'),
      input = operand(obj(options['unary'])['fieldName']);
    return {
      title: `${name}(${input.title})`,
      run: (frame, nameOf) =>
        input
          .run(frame, nameOf)
          ?.map(numeric)
          .map((v) => (v === null ? null : apply(v))),
    };
  },
  index: () => ({ title: 'Row', run: rowsOf }),
};
export function calculateField(options: Json): Step {
  const formula = lookUp(FORMULAS, str(options['mode']) || 'reduceRow', 'mode')(options),
    alias = str(options['alias']),
    replace = options['replaceFields'] === true,
    joinByTime = options['timeSeries'] !== false,
    add = eachFrame((frame, nameOf) => {
      const values = formula.run(frame, nameOf),
        kept = frame.fields.filter((f) => !replace || (joinByTime && f === timeOf(frame)));
      return values ? [...kept, { ...column(alias || formula.title, values), alias }] : kept;
    });
  return (frames) => add(joinByTime && frames.every(timeOf) ? joinByField({})(frames) : frames);
}
