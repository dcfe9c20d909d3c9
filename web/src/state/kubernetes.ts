// Kubernetes object state at the end of the time range, and the list filters in the URL.
import { query } from '../api/prom.ts';
import { promqlIn } from '../lib/environment.ts';
import { readCluster, type Sample } from '../lib/kubernetes/cluster.ts';
import { stateQuery, type Scope } from '../lib/kubernetes/query.ts';
import type { Cluster } from '../lib/kubernetes/types.ts';
import { quote } from '../lib/parse/promql.ts';
import type { Range } from '../lib/timespec.ts';
import { environmentLabels } from './environments.ts';
import { useAsk, type Loaded } from './live.ts';
import { range } from './time.ts';
import { environment, param } from './url.ts';

async function loadCluster(scope: Scope, atMs: number, signal: AbortSignal): Promise<Cluster> {
  const text = promqlIn(stateQuery(scope), environment.value, environmentLabels()),
    { data, notes } = await query(text, atMs, signal),
    cluster = readCluster(data.result as Sample[], atMs);
  return { ...cluster, warnings: [...cluster.warnings, ...notes] };
}

/** The time of a pod's last sample in the range; 0 if it has none. */
async function lastSeenMs(
  { namespace = '', pod = '' }: Scope,
  r: Range,
  signal: AbortSignal,
): Promise<number> {
  const series = `kube_pod_info{namespace=${quote(namespace)}, pod=${quote(pod)}}`,
    windowS = Math.ceil((r.toMs - r.fromMs) / 1000),
    { data } = await query(`max(ts_of_last_over_time(${series}[${windowS}s]))`, r.toMs, signal);
  return Number((data.result as Sample[])[0]?.value[1] ?? 0) * 1000;
}

/** Requests nothing without a scope. For a pod that is `gone`, it has the last state in the time range. */
export function useCluster(scope: Scope | null): Loaded<Cluster & { gone?: boolean }> {
  const r = range.value,
    about = JSON.stringify([scope, param('tenant'), environment.value]);
  return useAsk(
    scope &&
      (async (signal) => {
        const cluster = await loadCluster(scope, r.toMs, signal),
          lastMs = scope.pod && !cluster.pods.length && (await lastSeenMs(scope, r, signal));
        if (!lastMs) return cluster;
        return {
          ...(await loadCluster(scope, lastMs, signal)),
          warnings: cluster.warnings,
          gone: true,
        };
      }),
    [about, r.fromMs, r.toMs],
    about,
  ).value;
}

type Searchable = Record<'name' | 'health' | 'status', string> &
  Partial<Record<'namespace' | 'reason' | 'kind' | 'node', string>>;

/** Applies the namespace, the health filter and the search words. */
export function matching<T extends Searchable>(objects: readonly T[]): T[] {
  const namespace = param('ns'),
    unhealthy = param('show') === 'unhealthy',
    words = param('q').toLowerCase().split(/\s+/);
  return objects.filter((o) => {
    if ((unhealthy && o.health === 'ok') || (namespace && o.namespace && o.namespace !== namespace))
      return false;
    const text = [`${o.namespace ?? ''}/${o.name}`, o.status, o.reason, o.kind, o.node]
      .join(' ')
      .toLowerCase();
    return words.every((word) => text.includes(word));
  });
}
