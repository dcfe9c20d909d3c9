// What the tabs of an entity share.
import type { EntityDetail } from '../../api/entities.ts';
import { withBar } from '../../lib/trace/bar.ts';
import { later } from '../../parts/later.tsx';
import { environment, href, param, place } from '../../state/url.ts';

export interface TabProps {
  entity: EntityDetail;
}

export const isKubernetesObject = (e: EntityDetail): boolean =>
  e.type === 'pod' || e.type === 'workload' || e.kind === 'Node';

export const tabHref = (tab: string, params: Record<string, string> = {}): string =>
  href(place.value.path, {
    ns: param('ns'),
    at: param('at'),
    tab: tab === 'overview' ? '' : tab,
    ...params,
  });

/** TraceQL for the spans of an entity. A host or dependency can serve several environments. */
export const spanQuery = (e: EntityDetail, conditions = ''): string =>
  withBar(
    `{ ${e.selectors.traces}${conditions} }`,
    [],
    e.type === 'service' || e.environment ? '' : environment.value,
  );

export const Captured = later(() => import('./captured.tsx'));
export const BlindSpots = later(() => import('./blind_spots.tsx'));
export const RecordValues = later(() => import('./record_values.tsx'));
