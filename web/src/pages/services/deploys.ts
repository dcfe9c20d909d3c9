// The deployments of a service in the time range, as markers for its charts.
import { traceCurves } from '../../api/traceql.ts';
import type { Marker } from '../../draw/paint.ts';
import { deploysOf } from '../../lib/deploys.ts';
import { quote } from '../../lib/parse/promql.ts';
import { queryStep } from '../../lib/ticks.ts';
import { useAsk } from '../../state/live.ts';
import { range } from '../../state/time.ts';

const POINTS = 240,
  LEAST_STEP_MS = 5000,
  LEAST_REFRESH_MS = 60_000,
  VERSION = 'resource.service.version';

export function useDeploys(service: string): readonly Marker[] | undefined {
  const { fromMs, toMs } = range.value,
    stepMs = queryStep(toMs - fromMs, POINTS, LEAST_STEP_MS),
    q = `{ resource.service.name = ${quote(service)} && ${VERSION} != nil } | count_over_time() by(${VERSION})`,
    refreshMs = Math.max(LEAST_REFRESH_MS, stepMs);
  return (
    useAsk(
      async (s) =>
        deploysOf((await traceCurves(q, fromMs, toMs, stepMs, s)).data.result, stepMs).map((d) => ({
          atMs: d.atMs,
          label: d.version,
        })),
      [q, stepMs, Math.floor(fromMs / refreshMs), Math.floor(toMs / refreshMs)],
      q,
    ).value.data ?? undefined
  );
}
