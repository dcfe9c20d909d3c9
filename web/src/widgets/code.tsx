// A field for a script or its layout: CodeMirror, and a plain textarea until that has loaded.
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { ScriptEditor } from '../editor/pxl.ts';
import type { Schema } from '../lib/pxl/language.ts';
import { toast } from '../state/toast.ts';
import type { ScriptError } from './run.ts';

interface Props {
  label: string;
  text: string;
  hidden: boolean;
  /** Null for no completion. */
  schema: Schema | null;
  error: ScriptError | null;
  onInput: (text: string) => void;
  onRun: () => void;
}

export function Code(props: Props) {
  const host = useRef<HTMLDivElement>(null),
    latest = useRef(props),
    [editor, setEditor] = useState<ScriptEditor | null>(null);
  latest.current = props;
  useEffect(() => {
    import('../editor/pxl.ts').then(
      ({ mountScript }) =>
        host.current &&
        setEditor(
          mountScript(host.current, {
            text: latest.current.text,
            label: props.label,
            schema: () => latest.current.schema,
            onChange: (text) => text !== latest.current.text && latest.current.onInput(text),
            onRun: () => latest.current.onRun(),
          }),
        ),
      () =>
        toast({
          kind: 'info',
          text: 'The editor could not be loaded',
          detail: 'Using a plain text field without autocomplete.',
        }),
    );
  }, []);
  useEffect(() => () => editor?.destroy(), [editor]);
  // A deferred effect could run after the next keystroke, and would undo it.
  useLayoutEffect(() => editor?.set(props.text), [editor, props.text]);
  useEffect(() => editor?.showError(props.error), [editor, props.error]);
  return (
    <div class="px-code" hidden={props.hidden}>
      <div ref={host} />
      {!editor && (
        <textarea
          class="mono"
          aria-label={props.label}
          value={props.text}
          spellcheck={false}
          onInput={(e) => props.onInput(e.currentTarget.value)}
        />
      )}
    </div>
  );
}
