// What the editors share: CodeMirror in a shadow root, so that its styles need no exception in the CSP.
import {
  autocompletion,
  closeBrackets,
  closeCompletion,
  closeBracketsKeymap,
  completionKeymap,
} from '@codemirror/autocomplete';
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { bracketMatching } from '@codemirror/language';
import { lintKeymap } from '@codemirror/lint';
import { EditorState, Prec, type Extension } from '@codemirror/state';
import { EditorView, keymap, lineNumbers } from '@codemirror/view';
import type { Editor } from '../lib/editor_types.ts';

export interface EditorOptions {
  text: string;
  label: string;
  onChange: (text: string) => void;
  onRun: () => void;
}

const look = EditorView.theme({
  '&': {
    fontSize: '12.5px',
    color: 'var(--text)',
    backgroundColor: 'transparent',
    maxHeight: '220px',
  },
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': {
    fontFamily: 'var(--mono)',
    lineHeight: '20px',
    fontFeatureSettings: '"calt" 0',
    overflow: 'auto',
  },
  '.cm-content': { padding: '8px 0', caretColor: 'var(--bronze)' },
  '.cm-gutters': { background: 'none', border: '0', color: 'var(--text-3)', fontSize: '11px' },
  '.cm-lineNumbers .cm-gutterElement': { minWidth: '32px', padding: '0 12px 0 0' },
  '.cm-cursor': { borderLeft: '2px solid var(--bronze)' },
  '.cm-selectionBackground, &.cm-focused .cm-selectionBackground': {
    background: 'var(--bronze-bg) !important',
  },
  '.cm-matchingBracket': { background: 'var(--hover)', outline: '1px solid var(--line-2)' },
  '.cm-placeholder': { color: 'var(--text-3)' },
  '.cm-tooltip': {
    background: 'var(--raised)',
    border: '0',
    borderRadius: '6px',
    boxShadow: 'var(--pop)',
    color: 'var(--text)',
    fontSize: '12px',
    overflow: 'hidden',
  },
  '.cm-tooltip-autocomplete > ul': { fontFamily: 'var(--mono)', maxHeight: '260px' },
  '.cm-tooltip-autocomplete > ul > li': { padding: '3px 8px', lineHeight: '18px' },
  '.cm-tooltip-autocomplete > ul > li[aria-selected]': {
    background: 'var(--active)',
    color: 'var(--text)',
  },
  '.cm-completionDetail': { color: 'var(--text-3)', fontStyle: 'normal', marginLeft: '12px' },
  '.cm-completionMatchedText': { textDecoration: 'none', color: 'var(--bronze)' },
  '.cm-completionInfo': {
    padding: '6px 10px',
    maxWidth: '360px',
    lineHeight: '18px',
    fontFamily: 'var(--sans)',
  },
  '.cm-diagnostic': {
    padding: '4px 8px',
    borderLeft: '3px solid var(--alarm)',
    fontFamily: 'var(--sans)',
  },
});

// Replacing a coloured selection by typing would make the browser keep its colour in a style attribute, which the policy
// forbids; so the replacement is made here, through the same handlers as any input.
const replaceHere = EditorView.domEventHandlers({
  beforeinput(e, view) {
    // The browser reports a new selection asynchronously, so the editor may not know it yet.
    document.dispatchEvent(new Event('selectionchange'));
    const { from, to, empty } = view.state.selection.main,
      text = e.data;
    if (
      e.inputType !== 'insertText' ||
      e.isComposing ||
      empty ||
      text == null ||
      view.state.selection.ranges.length > 1
    )
      return false;
    e.preventDefault();
    const insert = (): ReturnType<typeof view.state.update> =>
      view.state.update(view.state.replaceSelection(text), {
        userEvent: 'input.type',
        scrollIntoView: true,
      });
    if (!view.state.facet(EditorView.inputHandler).some((h) => h(view, from, to, text, insert)))
      view.dispatch(insert());
    return true;
  },
});

export function createEditor(
  host: HTMLElement,
  o: EditorOptions,
  language: Extension,
): { view: EditorView; editor: Editor } {
  const root = host.shadowRoot ?? host.attachShadow({ mode: 'open' });
  root.replaceChildren();
  const go = (v: EditorView): boolean => {
    closeCompletion(v);
    o.onRun();
    return true;
  };
  const view = new EditorView({
    root,
    parent: root,
    state: EditorState.create({
      doc: o.text,
      extensions: [
        lineNumbers(),
        history(),
        bracketMatching(),
        closeBrackets(),
        autocompletion({ icons: false }),
        look,
        replaceHere,
        EditorView.contentAttributes.of({ 'aria-label': o.label, spellcheck: 'false' }),
        language,
        Prec.highest(
          keymap.of([
            { key: 'Ctrl-Enter', mac: 'Cmd-Enter', run: go },
            { key: 'Shift-Enter', run: go },
          ]),
        ),
        keymap.of([
          ...closeBracketsKeymap,
          ...completionKeymap,
          ...historyKeymap,
          ...lintKeymap,
          {
            key: 'Escape',
            run: (v) => {
              v.contentDOM.blur();
              return true;
            },
          },
          ...defaultKeymap,
        ]),
        EditorView.updateListener.of((u) => {
          if (u.docChanged) o.onChange(u.state.doc.toString());
        }),
      ],
    }),
  });
  const editor: Editor = {
    get: () => view.state.doc.toString(),
    set: (text) => {
      if (text !== view.state.doc.toString())
        view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: text } });
    },
    focus: (at) => {
      if (at !== undefined)
        view.dispatch({ selection: { anchor: Math.min(at, view.state.doc.length) } });
      view.focus();
    },
    destroy: () => view.destroy(),
  };
  return { view, editor };
}
