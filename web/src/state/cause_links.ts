// Links to the "What changed?" page, and from its results.
import type { EntityRef, EntityType } from '../lib/entity.ts';
import { parseQuery } from '../lib/query_string.ts';
import type { Range } from '../lib/timespec.ts';
import { pageOf } from '../routes.ts';
import { ENTITY_PATHS, entityInUrl, entityRoute, entityWithUrlScope } from './entity_links.ts';
import { href, param } from './url.ts';

const rangeParam = (period?: Range) =>
  period && { t: `${Math.round(period.fromMs)}..${Math.round(period.toMs)}` };

/** The arguments of `href` and `go`. The defaults are the range and the entity in the URL. */
export const whatChangedRoute = (
  period?: Range,
  entity: EntityRef | null = entityInUrl(),
): [string, Record<string, string | undefined>] => [
  '/causes',
  {
    ...rangeParam(period),
    ...(entity && { ...entityRoute(entity)[1], type: entity.type, entity: entity.name }),
  },
];

export const whatChangedHref = (period?: Range, entity?: EntityRef | null): string =>
  href(...whatChangedRoute(period, entity));

/** The entity that `whatChangedRoute` put into the URL. */
export function symptomInUrl(): EntityRef | null {
  const type = Object.hasOwn(ENTITY_PATHS, param('type'))
    ? (param('type') as EntityType)
    : 'service';
  return param('entity') ? entityWithUrlScope(type, param('entity')) : null;
}

/**
 * A link to a path from the server, at `period` unless it has its own range. It drops the current filters and environment,
 * which could hide the evidence. Undefined for anything but a page of this UI.
 */
export function serverPathHref(target: string, period?: Range): string | undefined {
  const path = target.split('?', 1)[0]!;
  if (!/^\/\w/.test(path) || !pageOf(path)) return undefined;
  return href(path, {
    f: undefined,
    env: undefined,
    ...rangeParam(period),
    ...parseQuery(target.slice(path.length)),
  });
}
