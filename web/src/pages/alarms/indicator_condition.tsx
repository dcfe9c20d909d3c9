// The condition as an entity, an indicator and a threshold. The server derives the query.
import type { Draft, Indicator } from '../../api/definitions.ts';
import { listEntities } from '../../api/entities.ts';
import { opWord } from '../../lib/alarm_words.ts';
import { parseQuantity, quantityText } from '../../lib/threshold.ts';
import { Choose } from '../../parts/choose.tsx';
import { NumberInput } from '../../parts/field.tsx';
import { useAsk } from '../../state/live.ts';
import { ANY_ENTITY, fromIndicator, scopeName, type Scope } from './draft.ts';
import { chartUnit } from './value_chart.tsx';

const keyOf = ({ name, namespace, environment }: Scope): string =>
  JSON.stringify({ name, namespace, environment });

export function IndicatorCondition({
  d,
  set,
  indicator,
  all,
}: {
  d: Draft;
  set: (c: Partial<Draft>) => void;
  indicator: Indicator;
  all: readonly Indicator[];
}) {
  const type = indicator.entity_type,
    scope = d.entity ?? ANY_ENTITY,
    unit = chartUnit('', indicator.unit),
    l = useAsk((s) => listEntities({ type }, s), [type]).value,
    known = (l.data?.entities ?? []).filter((e) => e.type === type),
    environments = known.map(({ environment }) => ({ ...ANY_ENTITY, environment })),
    scopes = new Map(
      [ANY_ENTITY, ...environments, ...known, scope].map((s) => [keyOf(s), scopeName(type, s)]),
    );
  return (
    <>
      <div class="expr">
        <Choose
          label="Entity type"
          value={type}
          options={[
            ['service', 'Service'],
            ['host', 'Host'],
          ]}
          onPick={(t) =>
            set(
              fromIndicator(
                all.find((i) => i.entity_type === t)!,
                ANY_ENTITY,
              ),
            )
          }
        />
        <Choose
          label="Entity"
          value={keyOf(scope)}
          options={[...scopes]}
          onPick={(key) => set({ entity: JSON.parse(key) as Scope })}
        />
        {l.error && (
          <span class="small c-warn">
            Could not list the {type}s: {l.error}
          </span>
        )}
        {l.data && l.data.total > l.data.entities.length && (
          <span class="small faint">For one that is not listed, start from its page.</span>
        )}
      </div>
      <div class="expr">
        <Choose
          label="Indicator"
          value={indicator.key}
          options={all.filter((i) => i.entity_type === type).map((i) => [i.key, i.title] as const)}
          onPick={(key) =>
            set(
              fromIndicator(
                all.find((i) => i.key === key)!,
                scope,
              ),
            )
          }
        />
        {indicator.unit !== 'none' && (
          <>
            {opWord(indicator.op)}
            <NumberInput
              label="Threshold"
              value={d.threshold ?? indicator.threshold}
              least={0}
              format={{
                id: unit,
                // The field shows percentages, so "5" means 5 %.
                read: (text) =>
                  parseQuantity(unit === 'ratio' ? text.replace(/%?\s*$/, '%') : text, unit),
                write: (v) => quantityText(v, unit),
              }}
              onChange={(threshold) => threshold !== null && set({ threshold })}
            />
          </>
        )}
      </div>
    </>
  );
}
