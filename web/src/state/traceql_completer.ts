// Completes TraceQL with the attribute names and values of the selected time range.
import { attributesSeen, servicesSeen, valuesSeen } from '../api/traces.ts';
import { completeTraceql, type Completer } from '../lib/complete.ts';
import { fieldOf } from '../lib/trace/chips.ts';
import { range } from './time.ts';

export const TRACEQL: Completer = {
  language: 'traceql',
  at: completeTraceql,
  load: async ({ valuesOf: name, names }, signal) => {
    const r = range.peek();
    if (!name)
      return (await attributesSeen(r, signal, names)).map((a) =>
        fieldOf(`${names === 'any' ? '' : names}.${a.name}`),
      );
    if (/service\.name$|^rootServiceName$/.test(name))
      return (await servicesSeen(r, signal)).map((s) => s.name);
    const attribute = /^(?:span|resource)?\.(.+)/.exec(name)?.[1];
    return attribute ? (await valuesSeen(attribute, r, signal)).map((v) => v.name) : [];
  },
};
