// Which labels have which values, for a search by value: `checkout` finds service=checkout. Asked for when somebody
// begins to type, and kept for a minute.
import { signal } from '@preact/signals';
import { getLabels } from '../api/metrics.ts';
import { labelNames, labelValues } from '../api/prom.ts';
import { isEntityLabel } from '../lib/entity.ts';
import { serverNow } from './time.ts';
import { metrics } from './catalog.ts';

export interface LabelValue {
  label: string;
  value: string;
  /** null: not counted. */
  series: number | null;
}
const FRESH_MS = 60_000,
  HOUR_MS = 3_600_000,
  VALUES_MOST = 500,
  // Counting reads every series; beyond this many only the labels that name things are asked for their values.
  COUNTED_MOST = 200_000,
  GROUPING = ['cluster', 'region', 'team', 'device'];

export const labelValueIndex = signal<readonly LabelValue[]>([]);
let askedAt = 0;

export function wantValues(): void {
  if (Date.now() - askedAt < FRESH_MS) return;
  askedAt = Date.now();
  load().then(
    (all) => {
      labelValueIndex.value = all;
    },
    () => {
      askedAt = 0; // the next key asks again
    },
  );
}

async function load(): Promise<LabelValue[]> {
  const now = serverNow();
  if ((metrics.peek()?.total_series ?? 0) <= COUNTED_MOST)
    return (await getLabels(['{__name__!=""}'], now - HOUR_MS, now, VALUES_MOST)).labels.flatMap(
      (l) =>
        l.name === '__name__' || l.name === 'le'
          ? []
          : l.top.map((t) => ({ label: l.name, value: t.value, series: t.series })),
    );
  const names = await labelNames();
  return (
    await Promise.all(
      names
        .filter((n) => isEntityLabel(n) || GROUPING.includes(n))
        .map(async (label) =>
          (await labelValues(label, [], VALUES_MOST)).map((value) => ({
            label,
            value,
            series: null,
          })),
        ),
    )
  ).flat();
}
