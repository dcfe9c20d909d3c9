// Which agents need attention, and in what order. Pure.
import type { Agent } from '../../api/agents.ts';
import { plural, whole } from '../../lib/units.ts';

/** Higher is more urgent; 0 needs no attention. Inactive probes do not count, because some are optional. */
export const urgency = (a: Agent): number =>
  a.state === 'silent' ? 4 : a.problem ? 3 : a.state === 'unknown' ? 2 : a.outdated ? 1 : 0;

const names = new Intl.Collator('en', { numeric: true });
export const byUrgency = (agents: readonly Agent[]): Agent[] =>
  [...agents].sort((a, b) => urgency(b) - urgency(a) || names.compare(a.name, b.name));

export function summary(agents: readonly Agent[]): string {
  const count = (word: string, has: (a: Agent) => unknown): string => {
    const n = agents.filter(has).length;
    return n ? `, ${whole(n)} ${word}` : '';
  };
  return (
    plural(agents.length, 'agent') +
    count('silent', (a) => a.state === 'silent') +
    count('failing', (a) => a.state === 'healthy' && a.problem) +
    count('outdated', (a) => a.outdated)
  );
}

export const probeSummary = ({ probes }: Agent): string =>
  probes.length ? `${probes.filter((p) => p.active).length} of ${probes.length} active` : '';
