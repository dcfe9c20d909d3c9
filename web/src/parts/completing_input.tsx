// A LogQL or TraceQL field with completion and highlighting. Tab accepts a suggestion; Enter does so only after the arrow
// keys chose one. The field's own text is transparent, and a highlighted copy is drawn behind it.
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { matching, quotedValue, type Completer } from '../lib/complete.ts';
import { highlight } from '../lib/highlight.ts';
import { useAsk } from '../state/live.ts';

const SHOWN = 12;

type Field = HTMLInputElement | HTMLTextAreaElement;

export function CompletingInput({
  box: outerBox,
  text,
  label,
  placeholder,
  completer,
  multiline,
  onInput,
  onRun,
}: {
  box?: { current: Field | null };
  /** Replaces the draft whenever it changes. */
  text: string;
  label: string;
  placeholder: string;
  completer: Completer;
  multiline?: boolean;
  onInput?: (text: string) => void;
  /** Called on Ctrl+Enter. */
  onRun?: () => void;
}) {
  const id = useId(),
    ownBox = useRef<Field>(null),
    box = outerBox ?? ownBox,
    paint = useRef<HTMLPreElement>(null),
    [draft, setDraft] = useState(text),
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
  const scroll = (): void => {
    if (paint.current && box.current) paint.current.scrollLeft = box.current.scrollLeft;
  };
  useLayoutEffect(scroll);
  // A parent that trims the text must not take away the space that was just typed.
  useLayoutEffect(() => {
    if (text.trim() !== draft.trim()) setDraft(text);
  }, [text]);
  const changed = (): void => {
    setDraft(box.current!.value);
    onInput?.(box.current!.value);
  };
  const follow = (): void => {
    const input = box.current!;
    setBefore(input.value.slice(0, input.selectionStart ?? input.value.length));
    setAt(-1);
  };
  const accept = (choice: string): void => {
    const input = box.current!,
      end = before!.length,
      closed = c!.valuesOf && input.value[end] === before![c!.from - 1];
    input.setRangeText(
      c!.valuesOf ? quotedValue(before!.slice(0, c!.from), choice) : choice,
      c!.from,
      end + (closed ? 1 : 0),
      'end',
    );
    changed();
    if (/[( ]$/.test(choice)) follow();
    else setBefore(null);
  };
  const onKey = (e: KeyboardEvent): void => {
    if (e.key === ' ' && e.ctrlKey) follow();
    else if (onRun && e.key === 'Enter' && (e.ctrlKey || e.metaKey)) {
      setBefore(null);
      onRun();
    } else if (!choices.length) return;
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
  const field = {
    ref: (node: Field | null) => {
      box.current = node;
    },
    value: draft,
    'aria-label': label,
    'aria-autocomplete': 'list',
    'aria-controls': choices.length ? id : undefined,
    'aria-activedescendant': at >= 0 && choices.length ? `${id}-${at}` : undefined,
    placeholder,
    autocomplete: 'off',
    autocapitalize: 'off',
    spellcheck: false,
    onInput: () => {
      changed();
      follow();
    },
    onScroll: scroll,
    onKeyDown: onKey,
    onPointerDown: () => setBefore(null),
    onBlur: () => setBefore(null),
  } as const;
  return (
    <div class={'completing mono' + (multiline ? ' multiline' : '')}>
      <pre ref={paint} class="ed-paint" aria-hidden="true">
        {highlight(draft, completer.language).map((t, i) => (
          <span key={i} class={t.style}>
            {t.text}
          </span>
        ))}
        {multiline ? '\n' : ' '}
      </pre>
      {multiline ? (
        <textarea {...field} />
      ) : (
        <input {...field} role="combobox" aria-expanded={choices.length > 0} />
      )}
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
    </div>
  );
}
