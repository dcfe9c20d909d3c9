import { signal } from '@preact/signals';
/** What floats above the page; one thing at a time. */
export const floating = signal<
  'palette' | 'help' | 'environment' | 'time' | 'refresh' | 'user' | 'more' | 'login' | null
>(null);
