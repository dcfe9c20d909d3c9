// Keys and values of records as people read them: the text, its JSON in lines, or the bytes in hexadecimal.
import type { QueueRecord } from '../../api/queue.ts';
import { indentJson } from '../../lib/indent_json.ts';

export type Form = 'text' | 'json' | 'hex';

const bytesOf = (text: string | null | undefined, base64: string | undefined): Uint8Array =>
  base64
    ? Uint8Array.from(atob(base64), (c) => c.charCodeAt(0))
    : new TextEncoder().encode(text ?? '');

/** Sixteen bytes a line, and what of them is text. */
export const hex = (bytes: Uint8Array): string => {
  const lines: string[] = [];
  for (let at = 0; at < bytes.length; at += 16) {
    const part = [...bytes.slice(at, at + 16)];
    lines.push(
      `${at.toString(16).padStart(4, '0')}  ${part
        .map((b) => b.toString(16).padStart(2, '0'))
        .join(' ')
        .padEnd(
          47,
        )}  ${part.map((b) => (b > 31 && b < 127 ? String.fromCharCode(b) : '.')).join('')}`,
    );
  }
  return lines.join('\n');
};

export const shownValue = (r: QueueRecord, form: Form): string => {
  if (r.value == null && r.value_base64 === undefined) return '(tombstone)';
  if (form === 'hex' || r.value_base64 !== undefined) return hex(bytesOf(r.value, r.value_base64));
  return form === 'text' ? r.value! : indentJson(r.value!);
};

export const shownKey = (r: QueueRecord): string =>
  r.key_base64 === undefined ? (r.key ?? '') : hex(bytesOf(null, r.key_base64)).slice(6, 53).trim();
