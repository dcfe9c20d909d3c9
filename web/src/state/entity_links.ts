// Links to the page of an entity.
import { entityField, type EntityRef, type EntityType } from '../lib/entity.ts';
import { environment, href, page, param, place } from './url.ts';

export const ENTITY_PATHS = {
  service: '/services',
  dependency: '/dependencies',
  host: '/hosts',
  container: '/containers',
  pod: '/pods',
  workload: '/workloads',
} as const;

type Target = Pick<EntityRef, 'type' | 'name'> & Partial<EntityRef>;
type Params = Record<string, string | undefined>;

/** The arguments of `href` and `go`. Shared infrastructure keeps the selected environment. */
export const entityRoute = (e: Target, params: Params = {}): [string, Params] => [
  `${ENTITY_PATHS[e.type]}/${encodeURIComponent(e.name)}`,
  {
    ...((e.environment || (e.type === 'service' && e.environment === '')) && {
      env: e.environment,
    }),
    ns: e.namespace,
    ...params,
  },
];

export const entityHref = (e: Target, params?: Params): string => href(...entityRoute(e, params));

/** The page of a service, in the namespace and environment that its labels or resource attributes name. */
export const serviceHref = (name: string, labels: Readonly<Record<string, unknown>>): string =>
  entityHref({
    type: 'service',
    name,
    namespace: entityField('service_namespace', labels) || entityField('k8s_namespace', labels),
    environment: entityField('environment', labels) || undefined,
  });

export const entityTypeInUrl = (): EntityType | undefined =>
  (Object.keys(ENTITY_PATHS) as EntityType[]).find((t) => ENTITY_PATHS[t] === page.value?.path);

/** The entity whose page is open. The server completes an empty namespace or environment. */
export function entityInUrl(): EntityRef | null {
  const type = entityTypeInUrl();
  let name = place.value.path.split('/')[2];
  if (!type || !name) return null;
  try {
    name = decodeURIComponent(name);
  } catch {
    // A typed URL can contain a bare percent sign.
  }
  return entityWithUrlScope(type, name);
}

/** Adds the namespace and the environment of the URL. */
export function entityWithUrlScope(type: EntityType, name: string): EntityRef {
  const scoped = type === 'service' || type === 'dependency';
  return { type, name, namespace: param('ns'), environment: scoped ? environment.value : '' };
}
