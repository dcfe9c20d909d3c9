// The editor for PxL scripts and their layouts. Loaded when the editor drawer opens.
import {
  acceptCompletion,
  type CompletionContext,
  type CompletionResult,
} from '@codemirror/autocomplete';
import { indentWithTab } from '@codemirror/commands';
import { indentService, indentUnit } from '@codemirror/language';
import { setDiagnostics } from '@codemirror/lint';
import { EditorState, Prec } from '@codemirror/state';
import { Decoration, EditorView, keymap } from '@codemirror/view';
import type { Editor } from '../lib/editor_types.ts';
import { complete, offsetOf, tokenize, type Schema } from '../lib/pxl/language.ts';
import { createEditor, type EditorOptions } from './setup.ts';

export interface ScriptEditor extends Editor {
  /** Underlines the word at a position, counted from 1. Null removes the mark. */
  showError(error: { message: string; line: number; column: number } | null): void;
}

const INDENT = '    ';

const theme = EditorView.theme({
  '&': { height: '100%', maxHeight: 'none' },
  '.cm-gutters': { background: 'var(--surface)', paddingLeft: '6px' },
  '.cm-completionInfo': { whiteSpace: 'pre-line' },
  '.cm-tooltip-autocomplete': { overflow: 'visible' },
  '.cm-lintRange-error': { backgroundImage: 'none', textDecoration: 'underline wavy var(--alarm)' },
  '.comment': { color: 'var(--text-3)', fontStyle: 'italic' },
  '.string': { color: 'var(--s3)' },
  '.number': { color: 'var(--s2)' },
  '.keyword': { color: 'var(--kw)' },
  '.function': { color: 'var(--s1)' },
});

const highlighting = EditorView.decorations.compute(['doc'], (state) =>
  Decoration.set(
    tokenize(state.doc.toString()).map((t) =>
      Decoration.mark({ class: t.kind }).range(t.from, t.to),
    ),
  ),
);

/** A line has the indentation of the one above it, and one more level after a colon or an opening bracket. */
const indentation = indentService.of((context, position) => {
  const { text } = context.lineAt(position, -1);
  return /^ */.exec(text)![0].length + (/[:([{]\s*$/.test(text) ? INDENT.length : 0);
});

function completions(context: CompletionContext, schema: Schema | null): CompletionResult | null {
  if (!schema || !(context.explicit || context.matchBefore(/[\w.'"]/))) return null;
  return complete(context.state.doc.toString(), context.pos, schema);
}

export function mountScript(
  host: HTMLElement,
  o: EditorOptions & { schema: () => Schema | null },
): ScriptEditor {
  const languageData = [{ autocomplete: (c: CompletionContext) => completions(c, o.schema()) }];
  const { view, editor } = createEditor(host, o, [
    Prec.high(theme),
    highlighting,
    indentation,
    indentUnit.of(INDENT),
    EditorState.languageData.of(() => languageData),
    keymap.of([{ key: 'Tab', run: acceptCompletion }, indentWithTab]),
  ]);
  const showError: ScriptEditor['showError'] = (error) => {
    if (!error) return view.dispatch(setDiagnostics(view.state, []));
    const text = editor.get(),
      from = offsetOf(text, error.line, error.column),
      to = from + /^(?:'[^'\n]*'|[\w.]+|.?)/.exec(text.slice(from))![0].length;
    view.dispatch(
      setDiagnostics(view.state, [{ from, to, severity: 'error', message: error.message }]),
      {
        effects: EditorView.scrollIntoView(from, { y: 'nearest' }),
      },
    );
  };
  return { ...editor, showError };
}
