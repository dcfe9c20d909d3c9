// What is searched for: chips for most questions, TraceQL for all. The query in the address is TraceQL; chips are a view of it.
import { useRef, useState } from 'preact/hooks';
import { operationsSeen, servicesSeen, valuesSeen } from '../../api/traces.ts';
import { valueText } from '../../lib/filter_syntax.ts';
import {
  conditionsOf,
  isError,
  isTraceId,
  KNOWN_KEYS,
  traceqlOf,
  turned,
  type Condition,
} from '../../lib/trace/chips.ts';
import { filterText, withGroups } from '../../lib/trace/filters.ts';
import { CompletingInput } from '../../parts/completing_input.tsx';
import { Ico } from '../../parts/icon.tsx';
import { Seg } from '../../parts/seg.tsx';
import { Chip } from '../../parts/state.tsx';
import { useKeys } from '../../state/keyboard.ts';
import { useAsk } from '../../state/live.ts';
import { range } from '../../state/time.ts';
import { typedFilters } from '../../state/trace_filters.ts';
import { TRACEQL } from '../../state/traceql_completer.ts';
import { go, param, setParams } from '../../state/url.ts';

export const search = (q: string): void => setParams({ q: q || undefined, limit: undefined });
/** Adds conditions to the chips, or to a text that is more than chips. */
export const addCondition = (...more: readonly Condition[]): void =>
  search(
    withGroups(
      param('q'),
      more.map((c) => [c]),
    ),
  );

const VALUES_MOST = 100;
/** What may stand behind `key=`, for the list below the field. */
function useValues(text: string, conditions: readonly Condition[]): string[] {
  const key = /^-?([^\s=!<>~]+)[=!]/.exec(text)?.[1] ?? '',
    service = conditions.find((c) => c.key === 'service' && c.op === '=')?.value;
  const l = useAsk(
    key && !['duration', 'traceDuration'].includes(key)
      ? async (s) => {
          const r = range.peek();
          if (key === 'service' || key === 'rootServiceName') return servicesSeen(r, s);
          if (key === 'name' || key === 'operation' || key === 'rootName')
            return service ? operationsSeen(service, r, s) : [];
          return valuesSeen(key === 'host' ? 'host.name' : key, r, s);
        }
      : null,
    [key, service],
  ).value;
  if (key === 'status') return ['error', 'ok', 'unset'];
  if (key === 'kind') return ['server', 'client', 'producer', 'consumer', 'internal'];
  return (l.data ?? []).slice(0, VALUES_MOST).map((v) => v.name);
}

export function QueryBar({ services }: { services: readonly string[] }) {
  const q = param('q'),
    conditions = conditionsOf(q),
    [wanted, setWanted] = useState(false),
    [text, setText] = useState(''),
    box = useRef<HTMLInputElement>(null),
    asText = wanted || !conditions,
    values = useValues(asText ? '' : text, conditions ?? []);
  useKeys({ editor: () => box.current?.focus() });
  const add = (): void => {
    if (isTraceId(text)) {
      go('/traces/' + text.trim().toLowerCase());
      return;
    }
    setText('');
    void typedFilters(text, services).then((more) => search(withGroups(param('q'), more)));
  };
  const key = /^([^\s=!<>~]+(=~|!=|!~|=))/.exec(text)?.[1];
  return (
    <div class="qbar">
      <Seg
        label="Query mode"
        value={asText ? 'traceql' : 'chips'}
        options={
          [
            ['chips', 'Filters'],
            ['traceql', 'TraceQL'],
          ] as const
        }
        onPick={(v) => {
          if (v === 'chips' && !conditions) search('');
          setWanted(v === 'traceql');
        }}
      />
      {asText ? (
        <form
          class="omni tq"
          onSubmit={(e) => {
            e.preventDefault();
            search(box.current!.value.trim());
          }}
        >
          <Ico n="code" />
          <CompletingInput
            key={q}
            box={box}
            text={q}
            label="TraceQL"
            placeholder={'{ resource.service.name = "cart" && duration > 500ms }'}
            completer={TRACEQL}
          />
          <button type="submit" class="ctl sm primary">
            Run
          </button>
        </form>
      ) : (
        <div class="omni tq">
          <Ico n="search" />
          {conditions.map((c, i) => (
            <Chip
              key={i}
              k={isError(c) ? '' : c.key + c.op}
              v={isError(c) ? 'error' : c.value}
              on
              title="Click to edit, Alt-click to negate"
              onClick={(e) => {
                if (e.altKey) {
                  search(traceqlOf(conditions.map((x, j) => (j === i ? turned(x) : x))));
                  return;
                }
                search(traceqlOf(conditions.filter((_, j) => j !== i)));
                setText(filterText(c));
                box.current?.focus();
              }}
              onRemove={() => search(traceqlOf(conditions.filter((_, j) => j !== i)))}
            />
          ))}
          <input
            ref={box}
            value={text}
            list="trace-words"
            aria-label="Add a filter"
            placeholder={
              conditions.length
                ? 'Add a filter'
                : 'service=cart duration>500ms error, a span name or a trace ID'
            }
            autocomplete="off"
            spellcheck={false}
            onInput={(e) => setText(e.currentTarget.value)}
            onKeyDown={(e) => {
              if (e.key === 'Enter') {
                e.preventDefault();
                add();
              } else if (e.key === 'Backspace' && !text && conditions.length)
                search(traceqlOf(conditions.slice(0, -1)));
            }}
          />
          <datalist id="trace-words">
            {key
              ? values.map((v) => <option key={v} value={key + valueText(v)} />)
              : [
                  'error',
                  'duration>500ms',
                  ...services.map((s) => 'service=' + valueText(s)),
                  ...KNOWN_KEYS.map((k) => k + '='),
                ].map((v) => <option key={v} value={v} />)}
          </datalist>
        </div>
      )}
    </div>
  );
}
