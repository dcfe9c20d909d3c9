// What is searched for: words for most questions, LogQL for all.
import { useRef, useState } from 'preact/hooks';
import { countOver, logqlOf } from '../../lib/logs/logql.ts';
import { looksLikeLogql } from '../../lib/filter_syntax.ts';
import { fmt } from '../../lib/units.ts';
import { CompletingInput } from '../../parts/completing_input.tsx';
import { Ico } from '../../parts/icon.tsx';
import { Pop } from '../../parts/pop.tsx';
import { Seg } from '../../parts/seg.tsx';
import { useKeys } from '../../state/keyboard.ts';
import { logqlCompleter } from '../../state/logql_completer.ts';
import { range } from '../../state/time.ts';
import { toast } from '../../state/toast.ts';
import { href, param, setParams } from '../../state/url.ts';
import {
  asksNumbers,
  indexedQuery,
  isLogql,
  logqlText,
  places,
  query,
  unscopedQuery,
  rangeBytes,
  SCAN_BYTES_MOST,
  search,
  searchedWords,
  searchesEverywhere,
  searchLogql,
} from './query.ts';
import { saveLines } from './save.ts';
import { switchTail, tailing } from './tail.ts';
import { Views } from './views.tsx';

const LOGQL = logqlCompleter(() => places.peek());

export function QueryBar({ narrow }: { narrow: boolean }) {
  const box = useRef<HTMLInputElement>(null),
    [wanted, setWanted] = useState(false),
    asText = wanted || isLogql.value,
    text = asText ? logqlText.value || (unscopedQuery.value ?? '') : param('w'),
    tail = tailing.value;
  useKeys({ editor: () => box.current?.focus() });
  return (
    <div class="qbar">
      <Seg
        label="Query mode"
        value={asText ? 'logql' : 'words'}
        options={
          [
            ['words', 'Simple'],
            ['logql', 'LogQL'],
          ] as const
        }
        onPick={(v) => {
          setWanted(v === 'logql');
          if (v !== 'words' || !isLogql.value) return;
          const left = logqlText.value;
          search('');
          toast({
            kind: 'info',
            text: 'The LogQL query was cleared',
            action: { label: 'Undo', run: () => searchLogql(left) },
          });
        }}
      />
      <form
        class="omni tq"
        onSubmit={(e) => {
          e.preventDefault();
          const now = box.current!.value.trim();
          if (asText || looksLikeLogql(now)) searchLogql(now);
          else search(now);
        }}
      >
        <Ico n={asText ? 'code' : 'search'} />
        {asText ? (
          <CompletingInput
            key={text}
            box={box}
            text={text}
            label="LogQL"
            placeholder={'{service_name="cart"} |= "timeout" | json | took > 500ms'}
            completer={LOGQL}
          />
        ) : (
          <input
            ref={box}
            key={text}
            defaultValue={text}
            aria-label="Search terms"
            placeholder={'error -debug service=cart "exact phrase" took>500ms'}
            autocomplete="off"
            autocapitalize="off"
            spellcheck={false}
          />
        )}
        <button type="submit" class="ctl sm primary">
          {asText ? 'Run' : 'Search'}
        </button>
      </form>
      <button
        type="button"
        class={'ctl' + (tail ? ' on' : '')}
        aria-pressed={tail}
        title="Refresh every second; press Space to pause"
        onClick={switchTail}
      >
        <Ico n={tail ? 'pause' : 'play'} s />
        Live tail
      </button>
      <Views />
      {!narrow && (
        <>
          <AlarmOnThis />
          <Export />
        </>
      )}
    </div>
  );
}

/** Says when a large time range limits the search to messages, and offers the full scan. */
export function SearchScope() {
  const bytes = rangeBytes.value ?? 0,
    all = searchesEverywhere.value;
  if (
    isLogql.value ||
    bytes <= SCAN_BYTES_MOST ||
    logqlOf(searchedWords.value, places.value ?? new Map(), true) === indexedQuery.value
  )
    return null;
  return (
    <p class="small faint lg-scope" role="status">
      {all ? 'Searching messages and attributes.' : 'Text is searched in messages only.'}
      {Number.isFinite(bytes) && ` This time range has ${fmt(bytes, 'bytes')} of logs.`}
      <button
        type="button"
        class="ctl sm"
        onClick={() => setParams({ in: all ? undefined : 'all' })}
      >
        {all ? 'Search messages only' : 'Also search attributes (slower)'}
      </button>
    </p>
  );
}

/** An alarm on how many lines there are, or on the numbers that are asked for. */
function AlarmOnThis() {
  const q = query.value;
  if (q === null) return null;
  return (
    <a
      class="ctl"
      href={href('/alarms/new', {
        language: 'logql',
        q: asksNumbers(q) ? q : `sum(${countOver(q, '5m')})`,
        name: param('w') ? `Lines: ${param('w')}` : undefined,
      })}
    >
      <Ico n="alarms" s />
      Alarm on this
    </a>
  );
}

function Export() {
  const [open, setOpen] = useState(false),
    [saving, setSaving] = useState(false),
    q = query.value;
  const save = (kind: 'csv' | 'ndjson') => async (): Promise<void> => {
    setOpen(false);
    if (q === null) return;
    setSaving(true);
    await saveLines(kind, q, range.peek());
    setSaving(false);
  };
  return (
    <span class="rel">
      <button
        type="button"
        class="ctl"
        aria-expanded={open}
        disabled={saving || q === null || asksNumbers(q)}
        onClick={() => setOpen(!open)}
      >
        <Ico n="download" s />
        {saving ? 'Saving…' : 'Export'}
      </button>
      {open && (
        <Pop label="Export" onClose={() => setOpen(false)}>
          <button type="button" class="pi" onClick={save('csv')}>
            CSV, for spreadsheets
          </button>
          <button type="button" class="pi" onClick={save('ndjson')}>
            NDJSON, one object per line
          </button>
        </Pop>
      )}
    </span>
  );
}
