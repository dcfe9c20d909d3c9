// The queries of a panel in its drawer.
import { useLayoutEffect, useState } from 'preact/hooks';
import { languageOf, type Language, type Panel, type Query } from '../../lib/dash/model.ts';
import { refOf } from '../../lib/frames/results.ts';
import { CompletingInput } from '../../parts/completing_input.tsx';
import { Ico } from '../../parts/icon.tsx';
import { PromqlField } from '../../parts/promql_field.tsx';
import { Seg } from '../../parts/seg.tsx';
import { logqlCompleter } from '../../state/logql_completer.ts';
import { usePendingInput } from '../../state/pending_input.ts';
import { TRACEQL } from '../../state/traceql_completer.ts';
import { Check } from './fields.tsx';

const FORMATS = [
  ['', 'Automatic'],
  ['series', 'Series'],
  ['table', 'Rows'],
] as const;
const QUERIES_MOST = 26,
  NAMES: Record<Language, string> = { promql: 'PromQL', traceql: 'TraceQL', logql: 'LogQL' },
  LANGUAGES = Object.entries(NAMES) as [Language, string][],
  COMPLETERS = { logql: logqlCompleter(), traceql: TRACEQL },
  EXAMPLES: Record<Language, string> = {
    promql: '',
    traceql: '{ status = error } | rate() by (resource.service.name)',
    logql: 'sum by (service_name) (rate({} |= "timeout" [5m]))',
  };
type Set = (change: Partial<Panel>, group?: string) => void;

export function Queries({ p, set }: { p: Panel; set: Set }) {
  const put = (i: number, change: object, group = ''): void =>
    set(
      { queries: p.queries.map((q, k) => (k === i ? { ...q, ...change } : q)) },
      group && `${group}${i}`,
    );
  // Transformations refer to queries by name, so removing one must not rename the others.
  const named =
      p.transformations.length || p.queries.some((q) => q.ref)
        ? p.queries.map((q, i) => ({ ...q, ref: refOf(q, i) }))
        : p.queries,
    unused = [...'ABCDEFGHIJKLMNOPQRSTUVWXYZ'].find(
      (letter) => !p.queries.map(refOf).includes(letter),
    );
  return (
    <section class="drawer-s" aria-label="Queries">
      <h3 class="h2">Queries</h3>
      {p.queries.map((q, i) => (
        <QueryRow
          key={i}
          letter={refOf(q, i)}
          result={q}
          onResult={(change) => put(i, change)}
          expr={q.expr}
          language={languageOf(q)}
          lines={p.type === 'logs'}
          legend={q.legend}
          hidden={q.hidden}
          only={p.queries.length === 1}
          onRun={(expr) => put(i, { expr })}
          onLanguage={(l) =>
            put(i, { traces: l === 'traceql' || undefined, logs: l === 'logql' || undefined })
          }
          onLegend={(legend) => put(i, { legend }, 'legend')}
          onHide={() => put(i, { hidden: !q.hidden })}
          onRemove={() => set({ queries: named.filter((_, k) => k !== i) })}
        />
      ))}
      {p.queries.length < QUERIES_MOST && (
        <button
          type="button"
          class="ctl sm"
          onClick={() =>
            set({
              queries: [
                ...p.queries,
                {
                  expr: '',
                  legend: '',
                  hidden: false,
                  ...(p.queries.some((q) => q.ref) ? { ref: unused } : {}),
                  ...(p.type === 'logs' ? { logs: true } : {}),
                },
              ],
            })
          }
        >
          <Ico n="add" s />
          Add query
        </button>
      )}
    </section>
  );
}
function QueryRow({
  letter,
  result,
  onResult,
  expr,
  language,
  lines,
  legend,
  hidden,
  only,
  onRun,
  onLanguage,
  onLegend,
  onHide,
  onRemove,
}: {
  letter: string;
  result: Pick<Query, 'format' | 'instant'>;
  onResult: (change: Partial<Query>) => void;
  expr: string;
  language: Language;
  /** Only LogQL finds lines. */
  lines: boolean;
  legend: string;
  hidden: boolean;
  only: boolean;
  onRun: (expr: string) => void;
  onLanguage: (l: Language) => void;
  onLegend: (v: string) => void;
  onHide: () => void;
  onRemove: () => void;
}) {
  const [text, setText] = useState(expr),
    run = (): void => {
      if (text.trim() !== expr) onRun(text.trim());
    };
  // After an undo or the removal of a row, stale text must not overwrite the query.
  useLayoutEffect(() => setText(expr), [expr]);
  usePendingInput(text.trim() !== expr.trim(), run);
  return (
    <div class={'qrow' + (hidden ? ' off' : '')} role="group" aria-label={`Query ${letter}`}>
      <div class="qrow-h">
        <span class="label">Query {letter}</span>
        {!lines && (
          <Seg
            label={`Language of query ${letter}`}
            value={language}
            options={LANGUAGES}
            onPick={onLanguage}
          />
        )}
        <span class="grow" />
        <button type="button" class="ctl sm ghost" aria-pressed={hidden} onClick={onHide}>
          {hidden ? 'Show' : 'Hide'}
        </button>
        {!only && (
          <button
            type="button"
            class="ctl sm ghost icon"
            aria-label={`Remove query ${letter}`}
            onClick={onRemove}
          >
            <Ico n="trash" s />
          </button>
        )}
        <button
          type="button"
          class={'ctl sm' + (text.trim() !== expr ? ' primary' : '')}
          onClick={run}
        >
          Run
        </button>
      </div>
      <div
        class="qb"
        onFocusOut={(e) => {
          if (!e.currentTarget.contains(e.relatedTarget as Node | null)) run();
        }}
      >
        {language !== 'promql' ? (
          <CompletingInput
            multiline
            text={text}
            label={`${NAMES[language]} query ${letter}`}
            placeholder={lines ? '{service_name="cart"} |= "timeout"' : EXAMPLES[language]}
            completer={COMPLETERS[language]}
            onInput={setText}
            onRun={run}
          />
        ) : (
          <PromqlField text={expr} label={`PromQL query ${letter}`} onInput={setText} onRun={run} />
        )}
      </div>
      <input
        class="inp"
        value={legend}
        aria-label={`Legend of query ${letter}`}
        placeholder="Legend, for example {{instance}}"
        spellcheck={false}
        autocomplete="off"
        onInput={(e) => onLegend(e.currentTarget.value)}
      />
      {!lines && (
        <div class="prow wrap">
          <span class="label">Format</span>
          <Seg
            label={`Result format ${letter}`}
            value={result.format ?? ''}
            options={FORMATS}
            onPick={(format) => onResult({ format: format || undefined })}
          />
          {result.format && (
            <Check
              label="instant"
              on={!!result.instant}
              onPick={(instant) => onResult({ instant })}
            />
          )}
        </div>
      )}
    </div>
  );
}
