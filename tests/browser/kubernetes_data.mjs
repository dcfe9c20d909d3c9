// A mock Kubernetes API server that lists a fixed cluster with one failure of each kind.
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** @typedef {Record<string, any>} Json */

/** @param {number} minutes */
const ago = (minutes) => new Date(Date.now() - minutes * 60_000).toISOString().replace(/\.\d+/, '');

/** @type {(path: string, ownerKind?: string, owner?: string) => Json} */
function metadata(path, ownerKind, owner) {
  const [name, namespace] = path.split('/').reverse();
  return {
    name,
    namespace,
    uid: path,
    resourceVersion: '1',
    creationTimestamp: ago(190),
    ownerReferences: owner && [
      { kind: ownerKind, name: owner, uid: `${namespace}/${owner}`, controller: true },
    ],
  };
}

/** @type {(meta: Json, options: Json) => Json} */
function pod(
  meta,
  {
    image = 'example/app:1.4.0',
    phase = 'Running',
    node = 'node-1',
    limits = { cpu: '1', memory: '512Mi' },
    failure,
    status,
  },
) {
  const ready = !failure && phase === 'Running',
    requests = { cpu: '250m', memory: '256Mi' };
  return {
    metadata: meta,
    spec: { nodeName: node, containers: [{ name: 'app', image, resources: { requests, limits } }] },
    status: {
      phase,
      ...(status ?? {
        conditions: [{ type: 'Ready', status: ready ? 'True' : 'False' }],
        containerStatuses: [
          {
            name: 'app',
            image,
            ready,
            restartCount: 0,
            state: { running: { startedAt: ago(189) } },
            ...failure,
          },
        ],
      }),
    },
  };
}

/** @type {(healthyPods: number) => Record<string, Json[]>} */
function cluster(healthyPods) {
  /** @type {Record<string, Json[]>} */
  const lists = { deployments: [], replicasets: [], pods: [] };
  /** @type {(path: string, pods: Json[]) => void} */
  const deploy = (path, pods) => {
    const name = path.split('/')[1],
      spec = { replicas: pods.length },
      readyReplicas = pods.filter((p) => !p.failure && !p.phase).length;
    lists.deployments.push({
      metadata: metadata(path),
      spec,
      status: { ...spec, updatedReplicas: pods.length, readyReplicas },
    });
    lists.replicasets.push({ metadata: metadata(`${path}-7d9f8`, 'Deployment', name), spec });
    lists.pods.push(
      ...pods.map((p, i) => pod(metadata(`${path}-7d9f8-${i}`, 'ReplicaSet', `${name}-7d9f8`), p)),
    );
  };
  deploy('apps/frontend', Array(healthyPods).fill({ node: 'node-2' }));
  deploy('shop/cart', [{}, { limits: {} }]);
  deploy('shop/checkout', [
    {},
    {
      image: 'example/app:1.5.0',
      failure: {
        restartCount: 7,
        state: { waiting: { reason: 'CrashLoopBackOff' } },
        lastState: { terminated: { reason: 'OOMKilled', exitCode: 137, finishedAt: ago(2) } },
      },
    },
  ]);
  deploy('shop/search', [
    { phase: 'Pending', failure: { state: { waiting: { reason: 'ImagePullBackOff' } } } },
  ]);
  const unschedulable = {
    type: 'PodScheduled',
    status: 'False',
    reason: 'Unschedulable',
    message: '0/3 nodes are available: 3 Insufficient memory.',
  };
  deploy('staging/checkout', [
    { phase: 'Pending', node: '', status: { conditions: [unschedulable] } },
  ]);
  return {
    ...lists,
    nodes: ['True', 'True', 'Unknown'].map((status, i) => ({
      metadata: metadata(`node-${i + 1}`),
      status: {
        conditions: [{ type: 'Ready', status }],
        allocatable: { cpu: '32', memory: '64Gi' },
        nodeInfo: { kubeletVersion: 'v1.34.3' },
      },
    })),
    cronjobs: [{ metadata: metadata('shop/report'), spec: { schedule: '0 3 * * *' } }],
    jobs: [
      {
        metadata: metadata('shop/report-291', 'CronJob', 'report'),
        status: {
          failed: 1,
          conditions: [{ type: 'Failed', status: 'True', reason: 'BackoffLimitExceeded' }],
        },
      },
    ],
    events: [
      ['Normal', 'Pulled', 'Container image "example/app:1.5.0" already present on machine'],
      ['Warning', 'BackOff', 'Back-off restarting failed container app'],
    ].map(([type, reason, message]) => ({
      metadata: metadata(`shop/checkout.${reason}`),
      involvedObject: { kind: 'Pod', namespace: 'shop', name: 'checkout-7d9f8-1' },
      type,
      reason,
      message,
      count: 7,
      lastTimestamp: ago(1),
    })),
  };
}

/** @param {number} healthyPods */
export async function startKubernetes(healthyPods) {
  const lists = cluster(healthyPods),
    /** @type {Map<string, import('node:http').ServerResponse>} */
    watches = new Map(),
    server = createServer((request, response) => {
      const url = new URL(request.url ?? '', 'http://localhost'),
        resource = url.pathname.replace(/.*\//, '');
      response.writeHead(200, { 'Content-Type': 'application/json' }).flushHeaders();
      if (url.searchParams.has('watch')) watches.set(resource, response);
      else
        response.end(
          JSON.stringify({ metadata: { resourceVersion: '1' }, items: lists[resource] ?? [] }),
        );
    });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address()),
    dir = mkdtempSync(join(tmpdir(), 'belfry-kubeconfig-')),
    kubeconfig = join(dir, 'config');
  writeFileSync(
    kubeconfig,
    JSON.stringify({
      'current-context': 'mock',
      contexts: [{ name: 'mock', context: { cluster: 'mock' } }],
      clusters: [{ name: 'mock', cluster: { server: `http://127.0.0.1:${port}` } }],
    }),
  );
  return {
    kubeconfig,
    /** @param {string} name */
    deletePod(name) {
      const object = lists.pods.find((p) => p.metadata.name === name);
      watches.get('pods')?.write(`${JSON.stringify({ type: 'DELETED', object })}\n`);
    },
    stop() {
      server.close();
      server.closeAllConnections();
      rmSync(dir, { recursive: true });
    },
  };
}

/** Five minutes of cAdvisor samples: each pod uses 0.1 cores and 300 MiB. */
export const usageSamples = () =>
  ['checkout-7d9f8-0', 'checkout-7d9f8-1', 'cart-7d9f8-0']
    .flatMap((name) =>
      Array.from({ length: 31 }, (_, i) => {
        const labels = `{namespace="shop",pod="${name}",container="app"}`,
          atMs = Date.now() - (30 - i) * 10_000;
        return `container_cpu_usage_seconds_total${labels} ${i} ${atMs}\ncontainer_memory_working_set_bytes${labels} ${300 << 20} ${atMs}\n`;
      }),
    )
    .join('');
