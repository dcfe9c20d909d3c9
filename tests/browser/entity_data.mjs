// A shop on Kubernetes in two environments. In production, version 1.5.0 of checkout fails one request in six.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';

/** A double cannot represent it. */
export const FAILING_ORDER = '9223372036854775201';
const HISTORY_S = 1140,
  DEPLOYED_S = 600,
  SERVER = 2,
  CLIENT = 3,
  ERROR = 2;

export const attributes = (pairs) =>
  Object.entries(pairs).map(([key, stringValue]) => ({ key, value: { stringValue } }));
const resource = (service, environment, version) => ({
  attributes: attributes({
    'service.name': service,
    'service.version': version,
    'deployment.environment.name': environment,
    'k8s.namespace.name': 'shop',
    'k8s.node.name': 'node-1',
    'k8s.deployment.name': `${service}-${environment}`,
    'k8s.pod.name': `${service}-${environment}-0`,
    'k8s.container.name': `${service}-${environment}`,
  }),
});

function request(environment, agoS) {
  const deployed = environment === 'production' && agoS < DEPLOYED_S,
    traceId = randomBytes(16).toString('hex'),
    startMs = Date.now() - agoS * 1000,
    tookMs = 40 + ((agoS * 7) % 31) + (deployed ? 25 : 0),
    span = (name, kind, parent, ms, more) => ({
      traceId,
      spanId: randomBytes(8).toString('hex'),
      parentSpanId: parent?.spanId,
      name,
      kind,
      startTimeUnixNano: `${startMs}000000`,
      endTimeUnixNano: `${startMs + ms}000000`,
      ...more,
    }),
    failure = deployed &&
      agoS % 6 === 0 && {
        status: { code: ERROR },
        attributes: [{ key: 'order.id', value: { intValue: FAILING_ORDER } }],
        events: [
          {
            name: 'exception',
            timeUnixNano: `${startMs}000000`,
            attributes: attributes({
              'exception.type': 'KeyError',
              'exception.message': "'coupon'",
            }),
          },
        ],
      },
    root = span(`GET /${environment}`, SERVER, null, tookMs + 4),
    call = span('POST', CLIENT, root, tookMs + 2),
    order = span('POST /orders', SERVER, call, tookMs, failure),
    query = span('SELECT', CLIENT, order, 9, {
      attributes: attributes({
        'db.system': 'postgresql',
        'db.statement': `SELECT * FROM ${environment}`,
      }),
    });
  return [
    { resource: resource('web', environment, '2.0.0'), scopeSpans: [{ spans: [root, call] }] },
    {
      resource: resource('checkout', environment, deployed ? '1.5.0' : '1.4.2'),
      scopeSpans: [{ spans: [order, query] }],
    },
  ];
}

/** Twenty minutes of samples, which end `endMinutes` ago. */
const samples = (series, endMinutes, value) =>
  Array.from(
    { length: 60 },
    (_, i) => `${series} ${value(i)} ${Date.now() - endMinutes * 60_000 - (60 - i) * 20_000}\n`,
  ).join('');

/** Returns a function that sends requests with the session of `page`, which is signed in. */
export async function poster(page, base) {
  const { csrf } = await (await page.request.get(`${base}/api/v1/belfry/session`)).json();
  return async (path, data, method = 'POST') => {
    const r = await page.request.fetch(base + path, {
      method,
      data,
      headers: { 'X-Belfry-Csrf': csrf },
    });
    assert.ok(r.ok(), `${path}: ${await r.text()}`);
  };
}

export async function sendShop(page, base) {
  const post = await poster(page, base),
    timeUnixNano = `${Date.now() - 5000}000000`,
    pod = 'namespace="shop",pod="checkout-production-0"';
  for (const [environment, length] of [
    ['production', HISTORY_S],
    ['staging', 60],
  ]) {
    await post('/v1/traces', {
      resourceSpans: Array.from({ length }, (_, i) => request(environment, length - i)).flat(),
    });
    await post('/v1/logs', {
      resourceLogs: [
        {
          resource: resource(
            'checkout',
            environment,
            environment === 'production' ? '1.5.0' : '1.4.2',
          ),
          scopeLogs: [
            {
              logRecords: [
                {
                  timeUnixNano,
                  severityText: 'INFO',
                  body: { stringValue: `ready in ${environment}` },
                },
              ],
            },
          ],
        },
      ],
    });
    await post(
      '/api/v1/import/prometheus',
      samples(`queue_depth{env="${environment}"}`, 0, () => 3),
    );
  }
  await post('/loki/api/v1/push', {
    streams: [{ stream: { host: 'node-1' }, values: [[timeUnixNano, 'shared disk mounted']] }],
  });
  await post(
    '/api/v1/import/prometheus',
    [
      samples(`container_memory_working_set_bytes{${pod}}`, 0, () => 2 ** 28),
      samples(
        `container_memory_working_set_bytes{${pod},container="checkout-production"}`,
        0,
        () => 2 ** 28,
      ),
      samples(
        `container_cpu_usage_seconds_total{${pod},container="checkout-production"}`,
        0,
        (i) => i * 5,
      ),
      samples(
        'traces_spanmetrics_calls_total{service="checkout",span_kind="SPAN_KIND_SERVER"}',
        82,
        (i) => i * 140,
      ),
    ].join(''),
  );
  await post('/api/v1/belfry/alarm-definitions', {
    name: 'Checkout errors',
    indicator: 'error_rate',
    entity: { name: 'checkout', namespace: 'shop', environment: 'production' },
    threshold: 0.05,
    for_ms: 0,
    interval_ms: 1000,
  });
}
