// Links to the page of an entity.
import { href } from './url.ts';

export const ENTITY_PATHS = {
  service: '/services',
  dependency: '/dependencies',
  host: '/hosts',
  container: '/containers',
  pod: '/pods',
  workload: '/workloads',
} as const;

interface Target {
  type: keyof typeof ENTITY_PATHS;
  name: string;
  namespace?: string;
  environment?: string;
}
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
