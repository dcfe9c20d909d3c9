// The key table: it feeds the handlers, the help and the hints beside buttons.
import { PAGES } from './routes.ts';
import type { Binding } from './lib/keymatch.ts';

export interface KeyRow extends Binding {
  does: string;
  group: 'Global' | 'Time' | 'Lists' | 'Charts and queries' | 'Trace view';
}

export const KEYS: readonly KeyRow[] = [
  { id: 'palette', keys: ['/', 'Ctrl+K'], does: 'Command palette', group: 'Global' },
  ...PAGES.filter((p) => p.keys).map((p): KeyRow => ({
    id: 'go:' + p.id,
    keys: [p.keys!],
    does: 'Go to ' + p.title,
    group: 'Global',
  })),
  { id: 'rail', keys: ['['], does: 'Collapse or expand the sidebar', group: 'Global' },
  { id: 'copy-link', keys: ['c'], does: 'Copy a link to this view', group: 'Global' },
  { id: 'theme', keys: ['Ctrl+Alt+T'], does: 'Toggle theme', group: 'Global' },
  { id: 'help', keys: ['?'], does: 'Show keyboard shortcuts', group: 'Global' },
  { id: 'time', keys: ['t'], does: 'Select time range', group: 'Time' },
  { id: 'earlier', keys: ['ArrowLeft'], does: 'Move time range back', group: 'Time' },
  { id: 'later', keys: ['ArrowRight'], does: 'Move time range forward', group: 'Time' },
  { id: 'zoom-out', keys: ['z'], does: 'Zoom out', group: 'Time' },
  { id: 'now', keys: ['.'], does: 'Jump to now', group: 'Time' },
  { id: 'pause', keys: ['Space'], does: 'Pause live updates', group: 'Time' },
  { id: 'down', keys: ['j', 'ArrowDown'], does: 'Next row', group: 'Lists' },
  { id: 'up', keys: ['k', 'ArrowUp'], does: 'Previous row', group: 'Lists' },
  { id: 'open', keys: ['Enter'], does: 'Open the focused row', group: 'Lists' },
  { id: 'close', keys: ['Escape'], does: 'Close and return to the list', group: 'Lists' },
  { id: 'editor', keys: ['e'], does: 'Focus the query editor', group: 'Charts and queries' },
  { id: 'run', keys: ['Ctrl+Enter'], does: 'Run the query', group: 'Charts and queries' },
  { id: 'save', keys: ['Ctrl+S'], does: 'Save the dashboard', group: 'Charts and queries' },
  {
    id: 'undo',
    keys: ['Ctrl+Z'],
    does: 'Undo a dashboard change; add Shift to redo',
    group: 'Charts and queries',
  },
  { id: 'table', keys: ['v'], does: 'Toggle table view', group: 'Charts and queries' },
  { id: 'next-span', keys: ['f'], does: 'Next span', group: 'Trace view' },
  { id: 'previous-span', keys: ['b'], does: 'Previous span', group: 'Trace view' },
  { id: 'trace-left', keys: ['a'], does: 'Pan left', group: 'Trace view' },
  { id: 'trace-right', keys: ['d'], does: 'Pan right', group: 'Trace view' },
  { id: 'trace-in', keys: ['w'], does: 'Zoom in', group: 'Trace view' },
  { id: 'trace-out', keys: ['s'], does: 'Zoom out', group: 'Trace view' },
  { id: 'find', keys: ['Ctrl+B'], does: 'Find in trace', group: 'Trace view' },
  { id: 'unfold', keys: [']'], does: 'Expand; [ collapses', group: 'Trace view' },
];
export const keysOf = (id: string): readonly string[] => KEYS.find((k) => k.id === id)?.keys ?? [];
