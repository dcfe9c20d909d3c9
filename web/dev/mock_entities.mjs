// Entities of the development server. Any name exists.
import { readFileSync } from 'node:fs';

const SOURCE = readFileSync(new URL('../../src/model/entity.cpp', import.meta.url), 'utf8');
/** The server's own table. */
const ALIASES = Object.fromEntries(
  [...SOURCE.matchAll(/\{"(\w+)",\s*\{([^}]+)\}\}/g)].map(([, field, names]) => [
    field,
    names.match(/\w+/g),
  ]),
);

const entity = (type, name) => ({
  type,
  name,
  namespace: '',
  environment: '',
  display_name: name,
  path: `/${type}s/${encodeURIComponent(name)}`,
  signals: ['metrics', 'logs', 'traces'],
  last_seen_ms: Date.now(),
});

function detail(type, name, related) {
  const quoted = JSON.stringify(name),
    service = type === 'service';
  return {
    ...entity(type, name),
    aliases: [],
    alternatives: [],
    relations: related
      .filter((e) => e.type !== type)
      .map((e) => ({ relation: service ? 'runs_on' : 'runs', entity: e })),
    selectors: {
      metrics: [`{${service ? 'service' : 'instance'}=${quoted}}`],
      service_metrics: service ? `{service=${quoted}}` : '',
      logs: `{${service ? 'service_name' : type}=${quoted}}`,
      traces: `resource.${type}.name = ${quoted}`,
      capture: {},
      alarms: { [type]: name },
    },
  };
}

const resolve = ({ labels }) =>
  [
    ['service', labels.service],
    ['host', labels.hostname ?? labels.instance?.replace(/:\d+$/, '')],
  ]
    .filter(([, name]) => name)
    .map(([type, name]) => entity(type, name));

/** The response for a path below /api/v1/belfry/, or undefined. */
export function mockEntities(o, hostile, path, params, body) {
  const all = o.empty
    ? []
    : [entity('service', hostile('payment', 11)), entity('host', hostile('tower-1', 0))];
  if (path === 'environments')
    return { environments: o.empty ? [] : [hostile('production', 1), 'staging'] };
  if (path === 'entities/aliases') return { aliases: ALIASES };
  if (path === 'entities/lookup') return detail(params.get('type'), params.get('name'), all);
  if (path === 'entities/resolve') return { results: JSON.parse(body).items.map(resolve) };
  if (path !== 'entities') return undefined;
  const entities = all.filter(
    (e) => e.type === (params.get('type') ?? e.type) && e.name.includes(params.get('search') ?? ''),
  );
  return { entities, total: entities.length };
}
