// Numbers of calls as every part of these pages writes them.
import type { Calls } from '../api/services.ts';
import { TELLING_RATIO } from '../draw/call_graph.tsx';
import { fmt } from '../lib/units.ts';

export const rate = (c: Calls): string => fmt(c.per_s, 'per_s');
export const failed = (c: Calls): string =>
  c.failed_ratio == null ? '–' : fmt(c.failed_ratio, 'ratio');
export const lasting = (ms: number | null): string =>
  ms == null ? '–' : fmt(ms / 1000, 'seconds');

export const Failed = ({ c }: { c: Calls }) => (
  <td
    class={'num' + ((c.failed_ratio ?? 0) >= TELLING_RATIO ? ' c-alarm' : '')}
    data-head="Error rate"
  >
    {failed(c)}
    {!!c.unknown_ratio && (
      <span class="faint" title="Capture missed these outcomes, so the error rate excludes them">
        {` (${fmt(c.unknown_ratio, 'ratio')} unknown)`}
      </span>
    )}
  </td>
);
