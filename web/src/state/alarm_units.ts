// What the values of alarms count. An alarm says its unit only when its metric told one; else its definition's query does.
import { signal } from '@preact/signals';
import { listDefinitions } from '../api/definitions.ts';
import { getRules } from '../api/rules.ts';
import type { Alarm } from '../lib/alarm_types.ts';
import { unitWord, owningMonitor } from '../lib/alarm_words.ts';
import { splitCondition } from '../lib/parse/condition.ts';
import { unitFromQuery } from '../lib/query_unit.ts';
import { fmt, unitFromName, unitFromWord, type Unit } from '../lib/units.ts';
import { unitOf, wantMetrics } from './catalog.ts';

const FRESH_MS = 60_000;
const units = signal<ReadonlyMap<string, Unit>>(new Map());
let askedAt = 0;

const queryUnit = (expression: string): Unit =>
  unitFromQuery(splitCondition(expression)?.query ?? expression, unitOf);

/** Alarms of rule files name their rule as `file;group;name` in place of a definition. */
const unitsOfRules = async (): Promise<[string, Unit][]> =>
  (await getRules()).groups.flatMap((g) =>
    g.rules
      .filter((r) => r.type === 'alerting')
      .map((r): [string, Unit] => [`${g.file};${g.name};${r.name}`, queryUnit(r.expr)]),
  );

/** Safe to call often: asks for the definitions and rules once a minute. */
export function wantAlarmUnits(): void {
  if (Date.now() - askedAt < FRESH_MS) return;
  askedAt = Date.now();
  void Promise.all([listDefinitions(), wantMetrics()]).then(
    async ([all]) => {
      const ofDefinitions = all.map((d): [string, Unit] => [
        d.id,
        d.language === 'promql'
          ? queryUnit(d.expression)
          : d.parts?.length === 1 && d.parts[0]!.function.toLowerCase() !== 'count'
            ? unitFromName(d.parts[0]!.metric)
            : 'count',
      ]);
      units.value = new Map([...ofDefinitions, ...(await unitsOfRules().catch(() => []))]);
    },
    () => {
      askedAt = 0;
    },
  );
}

export const alarmValue = (a: Alarm): string =>
  a.value == null
    ? 'no data'
    : owningMonitor(a)
      ? a.value
        ? 'unusual'
        : 'normal'
      : fmt(a.value, unitFromWord(unitWord(a)) ?? units.value.get(a.definition_id) ?? 'count');
