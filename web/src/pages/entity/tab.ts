// What the tabs of an entity share.
import type { EntityDetail } from '../../api/entities.ts';
import { later } from '../../parts/later.tsx';
import { href, param, place } from '../../state/url.ts';

export interface TabProps {
  entity: EntityDetail;
}

export const tabHref = (tab: string, params: Record<string, string> = {}): string =>
  href(place.value.path, {
    ns: param('ns'),
    at: param('at'),
    tab: tab === 'overview' ? '' : tab,
    ...params,
  });

export const Captured = later(() => import('./captured.tsx'));
