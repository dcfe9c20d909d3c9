// Completes LogQL with the labels, fields and values of the selected time range.
import { logLabelValues, placesOf, valuesOf } from '../api/logs.ts';
import { completeLogql, type Completer } from '../lib/complete.ts';
import type { Places } from '../lib/logs/logql.ts';
import { pastRange, range } from './time.ts';

const VALUES_MOST = 100,
  /** Recent lines are enough for suggestions, and keep the scan short. */
  RECENT_MS = 900_000;

/** `loaded` returns the fields that the page already knows, which saves a request. */
export const logqlCompleter = (loaded?: () => Places | null): Completer => ({
  language: 'logql',
  at: completeLogql,
  load: async (c, signal) => {
    const known = loaded?.() ?? (await placesOf('{}', range.peek(), signal)),
      name = c.valuesOf;
    if (!name)
      return [...known].filter(([, p]) => c.names === 'fields' || p === 'stream').map(([n]) => n);
    const place = known.get(name) ?? 'stream';
    if (place === 'stream') return logLabelValues(name, '', range.peek(), signal);
    const lines = place === 'sent' ? '{}' : `{} | ${place}`,
      { toMs } = pastRange.peek(),
      found = await valuesOf(lines, name, { fromMs: toMs - RECENT_MS, toMs }, VALUES_MOST, signal);
    return found.map((v) => v.name);
  },
});
