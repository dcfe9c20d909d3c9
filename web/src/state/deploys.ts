// The deployments of a service in the time range, as markers for its charts.
import { traceCurves } from '../api/traceql.ts';
import type { VersionCounts } from '../lib/deploys.ts';
import { quote } from '../lib/parse/promql.ts';
import { queryStep } from '../lib/ticks.ts';
import { useAsk } from './live.ts';
import { range } from './time.ts';
import { param } from './url.ts';

const POINTS = 240,
  LEAST_STEP_MS = 5000,
  LEAST_REFRESH_MS = 60_000,
  HISTORY_MS = 86_400_000,
  HISTORY_STEP_MS = 300_000,
  VERSION = 'resource.service.version';

type Markers = readonly { atMs: number; label: string }[];
/** The latest request for each service. All panels of a dashboard share it, so it is not canceled with any of them. */
const requests = new Map<string, { key: string; atMs: number; markers: Promise<Markers> }>();

/** The latest history of each service. It covers a day, so it is not requested at every refresh. */
const histories = new Map<string, { key: string; counts: VersionCounts }>();

async function countVersions(service: string, fromMs: number, toMs: number, stepMs: number) {
  const q = `{ resource.service.name = ${quote(service)} && ${VERSION} != nil } | count_over_time() by(${VERSION})`;
  return { stepMs, series: (await traceCurves(q, fromMs, toMs, stepMs)).data.result };
}

async function historyOf(service: string, toMs: number): Promise<VersionCounts> {
  const key = [param('tenant'), toMs].join(),
    last = histories.get(service);
  if (last?.key === key) return last.counts;
  const counts = await countVersions(service, toMs - HISTORY_MS, toMs, HISTORY_STEP_MS);
  histories.set(service, { key, counts });
  return counts;
}

async function loadMarkers(service: string, fromMs: number, toMs: number, stepMs: number) {
  const { deploysOf, needsHistory } = await import('../lib/deploys.ts'),
    startMs = (Math.floor(fromMs / HISTORY_STEP_MS) - 1) * HISTORY_STEP_MS,
    counts = await countVersions(service, startMs, toMs, stepMs),
    // A busy service can exceed the query limits. Markers then rely on the time range alone.
    history = needsHistory(counts, fromMs)
      ? await historyOf(service, startMs).catch(() => undefined)
      : undefined;
  return deploysOf(counts, fromMs, history).map((d) => ({ atMs: d.atMs, label: d.version }));
}

/** Nothing is requested for the service ''. */
export function useDeploys(service: string): Markers | undefined {
  const { fromMs, toMs } = range.value,
    stepMs = queryStep(toMs - fromMs, POINTS, LEAST_STEP_MS),
    refreshMs = Math.max(LEAST_REFRESH_MS, stepMs),
    key = [
      param('tenant'),
      stepMs,
      Math.floor(fromMs / refreshMs),
      Math.floor(toMs / refreshMs),
    ].join();
  const load = (): Promise<Markers> => {
    const last = requests.get(service);
    if (last?.key === key && Date.now() - last.atMs < LEAST_STEP_MS) return last.markers;
    const markers = loadMarkers(service, fromMs, toMs, stepMs);
    requests.set(service, { key, atMs: Date.now(), markers });
    return markers;
  };
  return useAsk(service ? load : null, [service, key], service).value.data ?? undefined;
}
