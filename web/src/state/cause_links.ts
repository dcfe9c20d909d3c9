// Links to the "What changed?" page.
import type { EntityRef } from '../lib/entity.ts';
import type { Range } from '../lib/timespec.ts';
import { entityInUrl } from './entity_links.ts';
import { href } from './url.ts';

/** The arguments of `href` and `go`. The defaults are the range and the entity in the URL. */
export const whatChangedRoute = (
  period?: Range,
  entity: EntityRef | null = entityInUrl(),
): [string, Record<string, string | undefined>] => [
  '/causes',
  {
    ...(period && { t: `${Math.round(period.fromMs)}..${Math.round(period.toMs)}` }),
    ...(entity?.environment && { env: entity.environment }),
    type: entity?.type,
    entity: entity?.name,
    ns: entity?.namespace,
  },
];

export const whatChangedHref = (period?: Range, entity?: EntityRef | null): string =>
  href(...whatChangedRoute(period, entity));
