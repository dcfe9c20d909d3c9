// The condition: in words, as Monasca's text, or as a query with its limit apart.
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import type { Draft, Part } from '../../api/definitions.ts';
import { newPart, OPS, partsText } from '../../lib/alarm_words.ts';
import { hasOpenBracket, joinCondition, splitCondition } from '../../lib/parse/condition.ts';
import { parseQuantity, quantityText, unreachableThreshold } from '../../lib/threshold.ts';
import { Choose } from '../../parts/choose.tsx';
import { Duration, NumberInput } from '../../parts/field.tsx';
import { Ico } from '../../parts/icon.tsx';
import { CompletingInput } from '../../parts/completing_input.tsx';
import { PromqlField } from '../../parts/promql_field.tsx';
import { logqlCompleter } from '../../state/logql_completer.ts';
import { Seg } from '../../parts/seg.tsx';
import { Glyph } from '../../parts/state.tsx';
import { Names } from './names.tsx';
import { PartRow } from './part_row.tsx';
import { MonascaText, NO_DATA } from './rings_when.tsx';
import { SOURCES, type SourceKind } from './sources.tsx';
import { chartUnit } from './value_chart.tsx';

export type Mode = 'indicator' | 'promql' | 'logql' | 'traceql' | 'words' | 'text';
const MODES = [
  ['indicator', 'Indicator', 'promql'],
  ['promql', 'PromQL', 'promql'],
  ['logql', 'LogQL', 'logql'],
  ['traceql', 'TraceQL', 'promql'],
  ['words', 'Monasca', 'monasca'],
] as const;

export function ConditionPanel({
  mode,
  onMode,
  savedLanguage,
  words,
  children,
}: {
  mode: Mode | SourceKind;
  onMode: (m: Mode | SourceKind) => void;
  /** The language of a saved definition cannot change. */
  savedLanguage: Draft['language'] | SourceKind | undefined;
  words: ComponentChildren;
  children: ComponentChildren;
}) {
  const modes = savedLanguage
    ? [
        ...MODES.filter((m) => m[2] === savedLanguage),
        ...SOURCES.filter(([kind]) => kind === savedLanguage),
      ]
    : [...MODES, ...SOURCES];
  return (
    <section class="panel alarm-condition" aria-labelledby="cd">
      <header class="wrap-h">
        <h2 id="cd">Condition</h2>
        <span class="r">
          <Seg
            label="Editor mode"
            value={mode === 'text' ? 'words' : mode}
            options={modes.map(([m, word]) => [m, word] as const)}
            onPick={onMode}
          />
        </span>
      </header>
      <div class="pbox">
        {children}
        {words && (
          <div class="in-words" role="status">
            <span class="label">Fires when</span>
            {words}
          </div>
        )}
      </div>
    </section>
  );
}

export function ConditionFields({
  d,
  set,
  mode,
  onMode,
  parts,
  onParts,
  refused,
  at,
  indicator,
  hasNoDataPolicy,
}: {
  d: Draft;
  set: (c: Partial<Draft>) => void;
  mode: Mode;
  onMode: (m: Mode) => void;
  parts: Part[];
  onParts: (p: Part[]) => void;
  refused: string;
  at: number | null;
  indicator: ComponentChildren;
  hasNoDataPolicy: boolean;
}) {
  const isQuery = d.language !== 'monasca',
    change = (i: number, p: Partial<Part>): void =>
      onParts(parts.map((x, j) => (j === i ? { ...x, ...p } : x)));
  return (
    <>
      {!isQuery && (
        <div>
          <Seg<Mode>
            label="Monasca editor"
            value={mode}
            options={[
              ['words', 'Builder'],
              ['text', 'Expression'],
            ]}
            onPick={onMode}
          />
        </div>
      )}
      {mode === 'words' && (
        <>
          {parts.map((p, i) => (
            <PartRow
              key={i}
              p={p}
              first={i === 0}
              onChange={(c) => change(i, c)}
              onRemove={
                parts.length > 1
                  ? () =>
                      onParts(
                        parts
                          .filter((_, j) => j !== i)
                          .map((x, j) => (j ? x : { ...x, join: null })),
                      )
                  : undefined
              }
            />
          ))}
          <div class="prow">
            <button
              type="button"
              class="ctl sm ghost"
              onClick={() => onParts([...parts, { ...newPart(), join: 'and' }])}
            >
              <Ico n="add" s />
              and / or
            </button>
          </div>
          {parts.some((p) => p.metric) && (
            <pre class="expr-p">
              <MonascaText text={partsText(parts)} />
            </pre>
          )}
        </>
      )}
      {mode === 'text' && (
        <textarea
          class="inp area mono"
          rows={3}
          aria-label="Alarm expression"
          aria-invalid={!!refused}
          placeholder="max(cpu.idle_perc{hostname=tower-1}, 60) < 10 times 3"
          spellcheck={false}
          value={d.expression}
          onInput={(e) => set({ expression: e.currentTarget.value })}
        />
      )}
      {indicator ||
        (isQuery && <QueryCondition key={mode} d={d} set={set} traces={mode === 'traceql'} />)}
      {refused && (
        <p class="stale-note bad" role="alert">
          <Glyph s="alarm" />
          <span class="break">
            {refused}
            {at != null && mode === 'text' && (
              <span class="mono">
                {' '}
                {d.expression.slice(Math.max(0, at - 12), at)}
                <mark>{d.expression.slice(at, at + 12) || ' '}</mark>
              </span>
            )}
          </span>
        </p>
      )}
      {!isQuery ? (
        <Names
          label="One alarm per"
          value={d.match_by}
          metrics={parts.map((p) => p.metric).filter(Boolean)}
          onChange={(match_by) => set({ match_by })}
        />
      ) : (
        <div class="fld-3">
          <Duration
            label="For"
            ms={d.for_ms}
            none="immediately"
            hint="pending period"
            onChange={(for_ms) => set({ for_ms })}
          />
          <Duration
            label="Keep firing for"
            ms={d.keep_firing_for_ms}
            none="0s"
            hint="after the condition clears"
            onChange={(keep_firing_for_ms) => set({ keep_firing_for_ms })}
          />
          <Duration
            label="Evaluation interval"
            ms={d.interval_ms}
            none=""
            onChange={(interval_ms) => set({ interval_ms })}
          />
        </div>
      )}
      {isQuery && hasNoDataPolicy && (
        <div class="prow small">
          <span class="dim">State on no data</span>
          <Choose
            label="State on no data"
            value={d.no_data}
            options={NO_DATA}
            onPick={(v) => set({ no_data: v as Draft['no_data'] })}
          />
          <span class="faint">one alarm per series</span>
        </div>
      )}
    </>
  );
}

const LOGQL = logqlCompleter();

function QueryCondition({
  d,
  set,
  traces,
}: {
  d: Draft;
  traces: boolean;
  set: (c: Partial<Draft>) => void;
}) {
  const c = splitCondition(d.expression),
    [whole, setWhole] = useState(!!d.expression && !c),
    [held, setHeld] = useState(c ?? { query: d.expression, op: '>', threshold: 0 }),
    typing = d.expression === joinCondition(held) && hasOpenBracket(held.query),
    apart = !whole && (c || typing || !d.expression.trim());
  // A deferred effect could run after the next edit, and undo it.
  useLayoutEffect(() => {
    if (c) setHeld(c);
    else if (d.expression.trim() && !whole && !typing) setWhole(true);
  }, [d.expression]);
  const put = (x: Partial<typeof held>): void => {
    const next = { ...held, ...x };
    setHeld(next);
    set({ expression: next.query.trim() ? joinCondition(next) : '' });
  };
  const unit = chartUnit(held.query),
    warning = c ? unreachableThreshold(c.query, chartUnit(c.query), c) : '';
  const typed = (t: string): void => (apart ? put({ query: t }) : set({ expression: t }));
  return (
    <>
      <div class="qb-in">
        {traces ? (
          <textarea
            class="inp area mono"
            rows={2}
            aria-label={apart ? 'Query' : 'TraceQL condition'}
            placeholder="{ status = error } | rate() by (resource.service.name)"
            spellcheck={false}
            value={apart ? held.query : d.expression}
            onInput={(e) => typed(e.currentTarget.value)}
          />
        ) : d.language === 'logql' ? (
          <CompletingInput
            multiline
            text={apart ? held.query : d.expression}
            label={apart ? 'Query' : 'LogQL condition'}
            placeholder={'sum by (service_name) (count_over_time({} |= "timeout" [5m]))'}
            completer={LOGQL}
            onInput={typed}
          />
        ) : (
          <PromqlField
            text={apart ? held.query : d.expression}
            label={apart ? 'Query' : 'PromQL condition'}
            onInput={typed}
            onRun={() => undefined}
          />
        )}
      </div>
      <div class="expr">
        {apart ? (
          <>
            is{' '}
            <Choose
              label="Comparison"
              value={held.op}
              options={[...OPS, ['==', 'equal to'], ['!=', 'not equal to']]}
              onPick={(op) => put({ op })}
            />
            <NumberInput
              label="Threshold"
              value={held.threshold}
              format={{
                id: unit,
                read: (text) => parseQuantity(text, unit),
                write: (v) => quantityText(v, unit),
              }}
              onChange={(threshold) => threshold !== null && put({ threshold })}
            />
          </>
        ) : (
          <span class="faint small">
            The query includes the threshold: each returned series is an alarm.
          </span>
        )}
        <label class="chk">
          <input
            type="checkbox"
            checked={!apart}
            disabled={!c && !!d.expression.trim()}
            onChange={(e) => setWhole(e.currentTarget.checked)}
          />
          threshold is part of the query
        </label>
      </div>
      {warning && (
        <p class="small c-warn" role="status">
          {warning}
        </p>
      )}
    </>
  );
}
