// What is searched for: words for most questions, LogQL for all.
import { useRef, useState } from 'preact/hooks';
import { countOver } from '../../lib/logs/logql.ts';
import { Ico } from '../../parts/icon.tsx';
import { Pop } from '../../parts/pop.tsx';
import { Seg } from '../../parts/seg.tsx';
import { useKeys } from '../../state/keyboard.ts';
import { range } from '../../state/time.ts';
import { toast } from '../../state/toast.ts';
import { href, param } from '../../state/url.ts';
import { asksNumbers, isLogql, query, search, searchLogql } from './query.ts';
import { saveLines } from './save.ts';
import { switchTail, tailing } from './tail.ts';
import { Views } from './views.tsx';

export function QueryBar({ narrow }: { narrow: boolean }) {
  const box = useRef<HTMLInputElement>(null),
    [wanted, setWanted] = useState(false),
    asText = wanted || isLogql.value,
    text = asText ? param('q') || (query.value ?? '') : param('w'),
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
          const left = param('q');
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
          if (asText) searchLogql(now);
          else search(now);
        }}
      >
        <Ico n={asText ? 'code' : 'search'} />
        <input
          ref={box}
          key={`${asText} ${text}`}
          class={asText ? 'mono' : ''}
          defaultValue={text}
          aria-label={asText ? 'LogQL' : 'Search terms'}
          placeholder={
            asText
              ? '{service_name="cart"} |= "timeout" | json | took > 500ms'
              : 'error -debug service:cart "exact phrase" took:>500ms'
          }
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
        />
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
      {!narrow && (
        <>
          <Views />
          <AlarmOnThis />
          <Export />
        </>
      )}
    </div>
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
