// The deployments of a service in the time range, as markers for its charts.
import { traceCurves } from '../api/traceql.ts';
import { deploysOf } from '../lib/deploys.ts';
import { quote } from '../lib/parse/promql.ts';
import { queryStep } from '../lib/ticks.ts';
import { useAsk } from './live.ts';
import { range } from './time.ts';
import { param } from './url.ts';

const POINTS = 240,
  LEAST_STEP_MS = 5000,
  LEAST_REFRESH_MS = 60_000,
  VERSION = 'resource.service.version';

type Markers = readonly { atMs: number; label: string }[];
/** The latest request for each service. All panels of a dashboard share it, so it is not canceled with any of them. */
const requests = new Map<string, { key: string; atMs: number; markers: Promise<Markers> }>();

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
    const q = `{ resource.service.name = ${quote(service)} && ${VERSION} != nil } | count_over_time() by(${VERSION})`,
      markers = traceCurves(q, fromMs, toMs, stepMs).then((r) =>
        deploysOf(r.data.result, stepMs).map((d) => ({ atMs: d.atMs, label: d.version })),
      );
    requests.set(service, { key, atMs: Date.now(), markers });
    return markers;
  };
  return useAsk(service ? load : null, [service, key], service).value.data ?? undefined;
}
