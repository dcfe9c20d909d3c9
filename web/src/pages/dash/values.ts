// What the variables of a dashboard can be and what they are: asked one after the other, because one may depend on another.
import { useMemo } from 'preact/hooks';
import { logLabelValues, streamLabels } from '../../api/logs.ts';
import { labelNames, labelValues, query } from '../../api/prom.ts';
import { fullName, type Labels } from '../../lib/series.ts';
import type { Dashboard } from '../../lib/dash/model.ts';
import {
  ALL,
  choose,
  fromParam,
  inOrder,
  interpolate,
  optionsFrom,
  optionsOfInterval,
  optionsOfList,
  parseAsk,
  scrapeOf,
  toParam,
  type Moment,
  type Option,
  type Value,
  type Values,
  type Variable,
} from '../../lib/dash/vars.ts';
import { useAsk, type Loaded } from '../../state/live.ts';
import { range, spec } from '../../state/time.ts';
import { param, place, setParams } from '../../state/url.ts';
import { rangeText } from '../../lib/timespec.ts';
import { isAbort, messageOf } from '../../api/http.ts';

export interface Resolved {
  values: Values;
  options: Readonly<Record<string, readonly Option[]>>;
  faults: Readonly<Record<string, string>>;
  cut: Readonly<Record<string, number>>;
}
const RAW_MOST = 5000;

export const wantedOf = (v: Variable): string[] => {
  const p = place.value.params[`var-${v.name}`];
  return p === undefined ? v.value : fromParam(p);
};
// A link to a pod that is gone must not show another one. Only the choice of another variable replaces a value in the URL.
let hasChosen = false;

export function setVariable(v: Variable, list: readonly string[]): void {
  const before = place.peek();
  setParams({
    [`var-${v.name}`]:
      JSON.stringify(list) === JSON.stringify(v.value) ? undefined : toParam(list) || undefined,
  });
  hasChosen ||= place.peek() !== before;
}

/** Writes the values that replaced those of the URL into it. */
function updateUrl(variables: readonly Variable[], values: Values): void {
  const change: Record<string, string | undefined> = {};
  for (const v of variables) {
    const value = values[v.name];
    if (value && param(`var-${v.name}`))
      change[`var-${v.name}`] = toParam(value.all ? [ALL] : value.values) || undefined;
  }
  setParams(change, true);
}

async function askFor(
  v: Variable,
  values: Values,
  moment: Moment,
  signal: AbortSignal,
): Promise<string[]> {
  const a = parseAsk(interpolate(v.query, values, moment)),
    w = { startMs: moment.fromMs, endMs: moment.toMs };
  if (!a) throw new Error('The variable query is invalid.');
  switch (a.kind) {
    case 'label_values':
      return labelValues(a.label, a.match ? [a.match] : [], RAW_MOST, signal, w);
    case 'log_label_values':
      return (await logLabelValues(a.label, a.match, moment, signal)).slice(0, RAW_MOST);
    case 'log_label_names':
      return [...(await streamLabels(moment, signal)).keys()];
    case 'label_names':
      return labelNames(signal, a.match ? [a.match] : [], w);
    case 'metrics': {
      const re = new RegExp(a.regex);
      return (await labelValues('__name__', [], RAW_MOST, signal, w)).filter((n) => re.test(n));
    }
    case 'query_result': {
      const r = await query(a.expr, moment.toMs, signal);
      if (r.data.resultType === 'scalar' || r.data.resultType === 'string')
        return [String((r.data.result as [number, string])[1])];
      return (r.data.result as { metric: Labels; value?: [number, string] }[])
        .slice(0, RAW_MOST)
        .map((x) =>
          `${fullName(x.metric)} ${x.value?.[1] ?? ''} ${x.value ? Math.round(x.value[0] * 1000) : ''}`.trim(),
        );
    }
  }
}

export async function resolve(
  variables: readonly Variable[],
  wanted: (v: Variable) => string[],
  moment: Moment,
  signal: AbortSignal,
  keepsUnknown: (v: Variable) => boolean = () => false,
): Promise<Resolved> {
  const values: Record<string, Value> = Object.create(null) as Record<string, Value>,
    options: Record<string, Option[]> = {},
    faults: Record<string, string> = {},
    cut: Record<string, number> = {};
  for (const v of inOrder(variables)) {
    let list: Option[] = [];
    if (v.type === 'custom') list = optionsOfList(v.query);
    if (v.type === 'interval') list = optionsOfInterval(v);
    if (v.type === 'query') {
      try {
        const made = optionsFrom(
          await askFor(v, values, moment, signal),
          interpolate(v.regex, values, moment),
          v.sort,
        );
        list = made.options;
        cut[v.name] = made.cut;
      } catch (e) {
        if (isAbort(e) || signal.aborted) throw e;
        faults[v.name] = messageOf(e);
      }
    }
    options[v.name] = list;
    values[v.name] = choose(v, list, wanted(v), keepsUnknown(v));
  }
  return { values, options, faults, cut };
}

/** Asked when the variables, what is chosen or the time as it was written changes; not every time the clock ticks. */
export function useValues(d: Dashboard): Loaded<Resolved> {
  const time = rangeText(spec.value),
    chosen = d.variables.map((v) => param(`var-${v.name}`)).join('\u0001'),
    tenant = param('tenant');
  const key = useMemo(() => JSON.stringify(d.variables), [d.variables]);
  return useAsk(
    async (s) => {
      const { fromMs, toMs } = range.peek(),
        replaces = hasChosen;
      const resolved = await resolve(
        d.variables,
        wantedOf,
        { fromMs, toMs, stepMs: 60_000, scrapeMs: scrapeOf(''), title: d.title },
        s,
        (v) => !replaces && `var-${v.name}` in place.peek().params,
      );
      if (replaces && !s.aborted) {
        hasChosen = false;
        updateUrl(d.variables, resolved.values);
      }
      return resolved;
    },
    [key, chosen, time, tenant],
  ).value;
}
