// Edits a panel's transformations as JSON. Only a valid list is applied.
import { useLayoutEffect, useState } from 'preact/hooks';
import { same } from '../../lib/dash/model.ts';
import { transform } from '../../lib/frames/transform.ts';
import { isObject, type Json } from '../../lib/grafana/report.ts';
import { usePendingInput } from '../../state/pending_input.ts';
import { Area } from './fields.tsx';

function parse(text: string): Json[] | Error {
  try {
    const json: unknown = JSON.parse(text.trim() || '[]');
    if (!Array.isArray(json) || !json.every(isObject))
      return new Error('Enter an array of objects.');
    const result = transform([], json);
    return result instanceof Error ? result : json;
  } catch (error) {
    return error as Error;
  }
}

export function Transformations({
  list,
  onChange,
}: {
  list: Json[];
  onChange: (list: Json[]) => void;
}) {
  const [text, setText] = useState(''),
    [isEdited, setIsEdited] = useState(false),
    parsed = parse(text);
  useLayoutEffect(() => {
    if (!same(parsed, list)) setText(list.length ? JSON.stringify(list, null, 2) : '');
  }, [list]);
  // Valid text is applied as it is typed.
  usePendingInput(
    isEdited && parsed instanceof Error,
    () => new Error(`Transformations: ${(parsed as Error).message}`),
  );
  return (
    <section class="drawer-s">
      <Area
        label="Transformations"
        mono
        rows={text ? 8 : 2}
        value={text}
        hint='In Grafana’s format, for example [{"id": "limit", "options": {"limitField": 5}}]'
        onInput={(next) => {
          setText(next);
          setIsEdited(true);
          const result = parse(next);
          if (!(result instanceof Error)) onChange(result);
        }}
      />
      {parsed instanceof Error && (
        <p class="c-alarm small" role="status">
          {parsed.message}
        </p>
      )}
    </section>
  );
}
