// Numbers of calls as every part of these pages writes them.
import type { Calls } from '../../api/services.ts';
import { TELLING_RATIO } from '../../draw/call_graph.tsx';
import { writeWords } from '../../lib/filter_syntax.ts';
import { quote } from '../../lib/parse/promql.ts';
import { fmt } from '../../lib/units.ts';
import { param, href } from '../../state/url.ts';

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
  </td>
);

/** The time that was chosen stays. */
export const toService = (name: string): string =>
  href(`/services/${encodeURIComponent(name)}`, { t: param('t') || undefined });
/** Its traces, or only those with an error in it. */
export const toTraces = (service: string, failed: boolean): string =>
  href('/traces', {
    q: `{ resource.service.name = ${quote(service)}${failed ? ' && status = error' : ''} }`,
    t: param('t') || undefined,
  });
export const toLogs = (service: string): string =>
  href('/logs', {
    w: writeWords([{ not: false, field: 'service', op: '', any: [service] }]),
    t: param('t') || undefined,
  });
export const toTrace = (id: string): string => href(`/traces/${id}`);
