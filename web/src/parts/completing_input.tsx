// A one-line query field with completion. Tab accepts a suggestion; Enter does so only after the arrow keys chose one.
import { useId, useState } from 'preact/hooks';
import { matching, type Completion } from '../lib/complete.ts';
import { useAsk } from '../state/live.ts';

const SHOWN = 12;

export interface Completer {
  at: (before: string) => Completion | null;
  /** The names or values that a completion asks for. */
  load: (c: Completion, signal: AbortSignal) => Promise<readonly string[]>;
}

export function CompletingInput({
  box,
  text,
  label,
  placeholder,
  completer,
}: {
  box: { current: HTMLInputElement | null };
  text: string;
  label: string;
  placeholder: string;
  completer: Completer;
}) {
  const id = useId(),
    /** The text before the cursor; null while the list is closed. */
    [before, setBefore] = useState<string | null>(null),
    [at, setAt] = useState(-1),
    c = before === null ? null : completer.at(before),
    needs = c?.valuesOf ? `=${c.valuesOf}` : (c?.names ?? ''),
    loaded = useAsk(
      c && needs ? async (s) => ({ needs, choices: await completer.load(c, s) }) : null,
      [needs],
    ).value.data,
    typed = before?.slice(c?.from) ?? '',
    choices = c
      ? matching([...c.words, ...(loaded?.needs === needs ? loaded.choices : [])], typed)
          .filter((x) => c.valuesOf || x !== typed)
          .slice(0, SHOWN)
      : [];
  const follow = (): void => {
    const input = box.current!;
    setBefore(input.value.slice(0, input.selectionStart ?? input.value.length));
    setAt(-1);
  };
  const accept = (choice: string): void => {
    const input = box.current!,
      end = before!.length,
      closed = c!.valuesOf && input.value[end] === '"';
    input.setRangeText(
      c!.valuesOf ? JSON.stringify(choice).slice(1) : choice,
      c!.from,
      end + (closed ? 1 : 0),
      'end',
    );
    if (/[( ]$/.test(choice)) follow();
    else setBefore(null);
  };
  const onKey = (e: KeyboardEvent): void => {
    if (e.key === ' ' && e.ctrlKey) follow();
    else if (!choices.length) return;
    else if (e.key === 'ArrowDown') setAt((at + 1) % choices.length);
    else if (e.key === 'ArrowUp') setAt((at < 1 ? choices.length : at) - 1);
    else if ((e.key === 'Tab' && !e.shiftKey) || (e.key === 'Enter' && at >= 0))
      accept(choices[Math.max(0, at)] ?? choices[0]!);
    else if (e.key === 'Escape') setBefore(null);
    else {
      if (/^(Enter|Home|End|ArrowLeft|ArrowRight)$/.test(e.key)) setBefore(null);
      return;
    }
    e.preventDefault();
    e.stopPropagation();
  };
  return (
    <span class="completing">
      <input
        ref={box}
        class="mono"
        defaultValue={text}
        role="combobox"
        aria-label={label}
        aria-autocomplete="list"
        aria-expanded={choices.length > 0}
        aria-controls={choices.length ? id : undefined}
        aria-activedescendant={at >= 0 && choices.length ? `${id}-${at}` : undefined}
        placeholder={placeholder}
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
        onInput={follow}
        onKeyDown={onKey}
        onPointerDown={() => setBefore(null)}
        onBlur={() => setBefore(null)}
      />
      {choices.length > 0 && (
        <div class="pop" id={id} role="listbox" aria-label="Suggestions">
          {choices.map((choice, i) => (
            <div
              key={choice}
              id={`${id}-${i}`}
              class={'pi mono' + (i === at ? ' on' : '')}
              role="option"
              tabIndex={-1}
              aria-selected={i === at}
              onMouseDown={(e) => {
                e.preventDefault(); // the field keeps the focus
                accept(choice);
              }}
            >
              <span class="cut">{choice}</span>
            </div>
          ))}
        </div>
      )}
    </span>
  );
}
