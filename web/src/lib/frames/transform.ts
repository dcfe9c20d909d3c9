// Runs a panel's transformations in order. Pure.
import { obj, str, type Json } from '../grafana/report.ts';
import * as columns from './columns.ts';
import type { Frame, Step } from './frame.ts';
import * as joins from './joins.ts';
import { lookUp, modeOf } from './options.ts';
import * as rows from './rows.ts';

/**
 * By Grafana's ID. Each must read its options before it returns the step: the import report
 * lists every option that was not read.
 */
const TRANSFORMATIONS: Record<string, (options: Json) => Step> = {
  ...columns,
  ...joins,
  ...rows,
  seriesToColumns: joins.joinByField,
};

/** Throws if the transformation or the value of an option is not supported. */
export function compile({ id, options, filter, disabled }: Json): Step {
  if (disabled === true) return (frames) => frames;
  const step = lookUp(TRANSFORMATIONS, str(id), 'transformation')(obj(options));
  if (!filter) return step;
  modeOf(obj(filter)['id'], 'byRefId');
  const select = rows.filterByRefId({ include: obj(filter)['options'] });
  return (frames) => {
    const chosen = new Set(select(frames)),
      [first] = chosen;
    return frames.flatMap((frame) =>
      frame === first ? step([...chosen]) : chosen.has(frame) ? [] : [frame],
    );
  };
}

export function transform(frames: Frame[], transformations: readonly Json[]): Frame[] | Error {
  let current = frames;
  for (const [i, transformation] of transformations.entries())
    try {
      current = compile(transformation)(current);
    } catch (error) {
      return new Error(`Transformation ${i + 1}: ${(error as Error).message}.`);
    }
  // Panels number only the repeated names that remain.
  return current.map((frame) => ({
    ...frame,
    fields: frame.fields.map((f) => ({ ...f, ordinal: 0 })),
  }));
}
