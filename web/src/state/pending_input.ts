// Input that a field holds back until it is complete, such as a query. Saving or closing its form commits it first.
import { computed, signal } from '@preact/signals';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { toast } from './toast.ts';

/** Returns an error if the input is invalid. */
type Commit = () => Error | void;

const fields = signal<readonly { current: Commit }[]>([]);
export const hasPendingInput = computed(() => fields.value.length > 0);

export function usePendingInput(isPending: boolean, commit: Commit): void {
  const field = useRef(commit);
  field.current = commit;
  useLayoutEffect(() => {
    if (!isPending) return;
    fields.value = [...fields.peek(), field];
    return () => {
      fields.value = fields.peek().filter((other) => other !== field);
    };
  }, [isPending]);
}

/** False, with a message for the user, if some input is invalid. */
export function commitPendingInput(): boolean {
  for (const field of fields.peek()) {
    const error = field.current();
    if (!error) continue;
    toast({ kind: 'info', text: 'Correct the input first', detail: error.message });
    return false;
  }
  return true;
}
