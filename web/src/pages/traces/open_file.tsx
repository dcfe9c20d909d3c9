// A trace from a file is shown in this browser; nothing is sent or stored.
import { signal } from '@preact/signals';
import { useRef } from 'preact/hooks';
import { fileText } from '../../lib/file_text.ts';
import type { TraceData } from '../../lib/trace/types.ts';
import { Ico } from '../../parts/icon.tsx';
import { toast } from '../../state/toast.ts';
import { go } from '../../state/url.ts';

/** What was opened last: the traces of the file, the largest first. */
export const opened = signal<{ name: string; traces: readonly TraceData[] } | null>(null);

export async function openFile(file: File): Promise<void> {
  try {
    const { tracesOf } = await import('../../lib/trace/otlp.ts');
    opened.value = { name: file.name, traces: tracesOf(await fileText(file)) };
    go('/traces/file');
  } catch (e) {
    toast({
      kind: 'error',
      text: `${file.name} is not a valid trace file`,
      detail: e instanceof Error ? e.message : String(e),
    });
  }
}

export function OpenFile() {
  const box = useRef<HTMLInputElement>(null);
  return (
    <>
      <button type="button" class="ctl sm" onClick={() => box.current?.click()}>
        <Ico n="upload" s />
        Open file
      </button>
      <input
        ref={box}
        type="file"
        hidden
        accept=".json,.jsonl,.html,application/json,text/html"
        aria-label="Trace file"
        onChange={(e) => {
          const file = e.currentTarget.files?.[0];
          e.currentTarget.value = '';
          if (file) void openFile(file);
        }}
      />
    </>
  );
}
