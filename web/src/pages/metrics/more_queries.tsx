// Further queries on the chart, kept in the URL as q2 to q5.
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Ico } from '../../parts/icon.tsx';
import { PromqlField, type FieldHandle } from '../../parts/promql_field.tsx';
import { param, setParams } from '../../state/url.ts';

const PARAMS = ['q2', 'q3', 'q4', 'q5'],
  letterOf = (name: string): string => 'BCDE'[PARAMS.indexOf(name)]!;

/** One query that returns the series of all of them, told apart by the label `query`. */
export function withMoreQueries(first: string): string {
  const more = PARAMS.filter(param).map((name) => [letterOf(name), param(name)]);
  // The line break ends a comment in the query.
  return first && more.length
    ? [['A', first], ...more]
        .map(
          ([letter, q]) =>
            `label_replace(${q}${q!.includes('#') ? '\n' : ''}, "query", "${letter}", "", "")`,
        )
        .join(' or ')
    : first;
}

function MoreQuery({ name, onRemove }: { name: string; onRemove: () => void }) {
  const text = param(name),
    draft = useRef(text),
    field = useRef<FieldHandle | null>(null),
    letter = letterOf(name),
    run = (): void => setParams({ [name]: draft.current.trim(), sel: undefined });
  useLayoutEffect(() => {
    if (!text) field.current?.focus();
  }, []);
  return (
    <section class="panel qb" aria-label={`Query ${letter}`}>
      <PromqlField
        text={text}
        label={`PromQL ${letter}`}
        onInput={(t) => {
          draft.current = t;
        }}
        onRun={run}
        handle={field}
      />
      <div class="tools foot-tools">
        <span class="chip line">
          <span class="k">query</span>
          {letter}
        </span>
        <span class="grow" />
        <button
          type="button"
          class="ctl sm ghost"
          aria-label={`Remove query ${letter}`}
          onClick={onRemove}
        >
          Remove
        </button>
        <button type="button" class="ctl sm" aria-label={`Apply query ${letter}`} onClick={run}>
          Apply
        </button>
      </div>
    </section>
  );
}

export function MoreQueries() {
  const [added, setAdded] = useState<readonly string[]>([]),
    shown = PARAMS.filter((name) => param(name) || added.includes(name)),
    free = PARAMS.find((name) => !shown.includes(name));
  return (
    <>
      {shown.map((name) => (
        <MoreQuery
          key={name + param(name)}
          name={name}
          onRemove={() => {
            setAdded(added.filter((n) => n !== name));
            setParams({ [name]: undefined, sel: undefined });
          }}
        />
      ))}
      {free && (
        <div>
          <button type="button" class="ctl sm ghost" onClick={() => setAdded([...added, free])}>
            <Ico n="add" s />
            Add query
          </button>
        </div>
      )}
    </>
  );
}
