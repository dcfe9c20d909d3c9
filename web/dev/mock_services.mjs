// Services of the development server: the shop of the pictures, and what each was asked.
const NODES = [
  ['user', 'user', 0, 0, 0],
  ['web', 'service', 412, 0.004, 61],
  ['gateway', 'service', 412, 0.005, 58],
  ['search', 'service', 188, 0.002, 44],
  ['recommend', 'service', 96, 0, 21],
  ['cart', 'service', 335, 0.001, 18],
  ['checkout', 'service', 131, 0.014, 1900],
  ['inventory', 'service', 118, 0.001, 31],
  ['payment', 'service', 131, 0.031, 1600],
  ['mail', 'service', 42, 0, 12],
  ['postgres', 'database', 660, 0, 9],
  ['redis', 'database', 600, 0, 1.2],
  ['orders', 'queue', 130, 0, 4],
  ['eu.cardnet.example', 'outside', 118, 0.098, 1500],
];
const EDGES = [
  ['user', 'web', 412],
  ['web', 'gateway', 412],
  ['gateway', 'search', 188],
  ['gateway', 'cart', 204],
  ['gateway', 'checkout', 131],
  ['search', 'recommend', 96],
  ['search', 'redis', 180],
  ['cart', 'redis', 420],
  ['cart', 'postgres', 160],
  ['checkout', 'inventory', 118],
  ['checkout', 'payment', 131],
  ['checkout', 'mail', 42],
  ['inventory', 'postgres', 300],
  ['payment', 'postgres', 200],
  ['payment', 'eu.cardnet.example', 118],
  ['payment', 'orders', 90],
];
const OPERATIONS = {
  payment: [
    ['Authorise', 'server', 100, 0.04, 1600],
    ['Capture', 'server', 25, 0, 612],
    ['Refund', 'server', 6, 0, 488],
    ['POST /authorise', 'client', 118, 0.098, 1500],
  ],
};

const calls = (perSecond, failed, p95) => ({
  calls: perSecond * 900,
  per_s: perSecond,
  failed_ratio: perSecond ? failed : null,
  p50_ms: perSecond ? p95 / 3 : null,
  p95_ms: perSecond ? p95 : null,
  p99_ms: perSecond ? p95 * 1.6 : null,
});

/** Traces that stand for many, as exemplars of latency. */
export const mockExamples = (hostile) => [
  {
    seriesLabels: {
      service: 'payment',
      span_name: hostile('Authorise', 5),
      status_code: 'STATUS_CODE_ERROR',
    },
    exemplars: [1, 2, 3].map((i) => ({
      labels: { trace_id: `${i}`.repeat(32) },
      value: String(i / 2),
      timestamp: Date.now() / 1000 - i * 60,
    })),
  },
];

export const mockOperationGraph = (o, hostile) => ({
  complete_from_ms: 0,
  more: false,
  edges: (o.empty ? [] : OPERATIONS.payment.slice(0, 2)).map(([operation], i) => ({
    client: hostile('checkout', 1),
    client_operation: hostile('PlaceOrder', 2),
    server: 'payment',
    server_operation: operation,
    calls: 900 - 100 * i,
    errors: 9,
    p95_ms: 120,
    trace: '1'.repeat(32),
  })),
});

/** The curves that a service's page asks for. */
export function mockTrends(q, start, end, step) {
  const sets = /histogram_quantiles/.test(q)
      ? ['0.5', '0.95', '0.99'].map((quantile) => ({ quantile }))
      : /by \(span_name/.test(q)
        ? OPERATIONS.payment.map(([n, kind]) => ({
            span_name: n,
            span_kind: `SPAN_KIND_${kind.toUpperCase()}`,
          }))
        : [{}],
    share = /error|failed/.test(q);
  return sets.map((metric, i) => {
    const values = [];
    for (let t = start; t <= end + 1e-6; t += step)
      values.push([
        t,
        String(share ? 0.03 + Math.sin(t / 90) / 50 : (i + 1) * (1 + Math.sin(t / 200 + i) / 4)),
      ]);
    return { metric, values };
  });
}

/** The answer for what stands below /api/v1/belfry/services. */
export function mockServices(o, hostile) {
  const name = (n) => hostile(n, NODES.findIndex(([m]) => m === n) + 3),
    nodes = o.empty
      ? []
      : NODES.map(([n, kind, ...c]) => ({
          id: n,
          name: name(n),
          namespace: '',
          environment: '',
          kind,
          ...calls(...c),
        })),
    edges = o.empty
      ? []
      : EDGES.map(([client, server, perSecond]) => {
          const [, kind, , failed, p95] = NODES.find(([n]) => n === server),
            type = { database: 'database', queue: 'message' }[kind] ?? 'call';
          return {
            client: name(client),
            server: name(server),
            client_id: client,
            server_id: server,
            type,
            ...calls(perSecond, failed, p95),
          };
        });
  return (path) => {
    if (path === '') return { services: nodes.filter((n) => n.kind === 'service') };
    if (path === '/graph') return { nodes, edges };
    const service = decodeURIComponent(path.split('/')[1] ?? '');
    const list = o.empty ? [] : (OPERATIONS[service] ?? [['GET /', 'server', 42, 0.002, 18]]);
    return {
      service,
      operations: list.map(([n, kind, ...c]) => ({
        name: hostile(n, 5),
        kind,
        others: false,
        ...calls(...c),
      })),
    };
  };
}
