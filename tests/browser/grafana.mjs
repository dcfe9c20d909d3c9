// Imported Grafana dashboards display the right values on the real server.
import assert from 'node:assert/strict';
import {
  needsRealServer,
  noSideways,
  path,
  picture,
  signIn,
  unspoken,
  until,
  watched,
} from './tools.mjs';

const LOKI = { type: 'loki' },
  STARTED_MS = Date.UTC(2026, 5, 15, 12);

/** @type {(value: string | number, labels: Record<string, string>) => string} */
const sample = (value, labels) =>
  Object.entries(labels).reduce(
    (expr, [name, text]) => `label_replace(${expr}, "${name}", "${text}", "", "")`,
    `vector(${value})`,
  );
/** @type {(name: string, properties: object) => object} */
const override = (name, properties) => ({
  matcher: { id: 'byName', options: name },
  properties: Object.entries(properties).map(([id, value]) => ({ id, value })),
});
/** @type {(title: string, variables: object[], panels: object[]) => object} */
const dashboard = (title, variables, panels) => ({
  title,
  uid: `imported-${title}`,
  schemaVersion: 39,
  time: { from: 'now-3h', to: 'now' },
  templating: { list: variables },
  panels: panels.map((p, i) => ({
    gridPos: { x: (i % 3) * 8, y: Math.floor(i / 3) * 6, w: 8, h: 6 },
    ...p,
  })),
});

const POD = dashboard(
  'pod',
  [{ name: 'pod', type: 'textbox' }],
  [
    {
      title: 'Name',
      type: 'stat',
      options: { textMode: 'name' },
      targets: [{ expr: sample(1, { pod: '$pod' }), legendFormat: '{{pod}}' }],
    },
  ],
);
const PODS = dashboard(
  'pods',
  [
    { name: 'cluster', query: 'label_values(imported_absent, cluster)' },
    { name: 'label', query: 'label_names()', datasource: LOKI, current: { value: 'imported' } },
    { name: 'value', query: 'label_values($label)', datasource: LOKI },
  ],
  [
    {
      title: 'Memory',
      type: 'table',
      targets: [
        `${sample(2 ** 29, { pod: 'web,1' })} or ${sample(1024, { pod: 'db' })}`,
        sample(2 ** 31, { pod: 'web,1', node: 'n1' }),
      ].map((expr) => ({ expr, format: 'table', instant: true })),
      transformations: [
        { id: 'merge' },
        { id: 'organize', options: { renameByName: { pod: 'Pod', 'Value #A': 'Used' } } },
        {
          id: 'calculateField',
          options: {
            mode: 'binary',
            alias: 'Full',
            binary: { left: 'Used', operator: '/', right: 'Value #B' },
          },
        },
        { id: 'filterFieldsByName', options: { include: { names: ['Pod', 'Used', 'Full'] } } },
      ],
      options: { sortBy: [{ displayName: 'Used', desc: true }] },
      fieldConfig: {
        defaults: { unit: 'bytes' },
        overrides: [
          override('Full', { unit: 'percentunit', 'custom.cellOptions': { type: 'gauge' } }),
          override('Pod', {
            links: [
              { url: '/d/imported-pod/pod?${datasource:queryparam}&var-pod=${__data.fields.Pod}' },
            ],
          }),
        ],
      },
    },
    {
      title: 'Routes',
      type: 'table',
      targets: [
        {
          refId: 'RPS',
          expr: sample('scalar(floor(vector(time() / 1200))) % 4', { route: '/cart' }),
        },
      ],
      transformations: [{ id: 'timeSeriesTable', options: { RPS: { stat: 'max' } } }],
    },
    {
      title: 'Logins',
      type: 'table',
      datasource: LOKI,
      targets: [{ expr: '{$label="$value"} | pattern `Accepted <user> from <ip>`' }],
      transformations: [
        { id: 'extractFields', options: { source: 'labels' } },
        { id: 'filterFieldsByName', options: { include: { names: ['ip', 'user'] } } },
      ],
    },
    {
      title: 'Started',
      type: 'singlestat',
      format: 'dateTimeAsIso',
      targets: [{ expr: `vector(${STARTED_MS})` }],
    },
    {
      title: 'Queue',
      type: 'timeseries',
      targets: [
        { expr: '10 ^ (floor(vector(time() / 1200)) % 5) - 1', legendFormat: '{{ waiting }}' },
      ],
      options: { legend: { calcs: ['max'] } },
      fieldConfig: {
        defaults: { custom: { axisLabel: 'jobs', scaleDistribution: { type: 'log', log: 10 } } },
      },
    },
    {
      title: 'Health',
      type: 'state-timeline',
      targets: [
        { expr: 'floor(vector(time() / 3000)) % 2', legendFormat: 'web' },
        { expr: 'vector(1)', legendFormat: 'db' },
      ],
      fieldConfig: {
        defaults: {
          mappings: [
            {
              type: 'value',
              options: { 0: { text: 'Down', color: 'red' }, 1: { text: 'Up', color: 'green' } },
            },
          ],
        },
      },
    },
    { title: 'Restarts', type: 'stat', targets: [{ expr: 'imported_absent{cluster="$cluster"}' }] },
    {
      title: 'Window',
      type: 'stat',
      timeFrom: '7m',
      interval: '5m',
      targets: [{ expr: '$__range_s', instant: true }],
    },
    ...['timeseries', 'stat', 'gauge'].map((type) => ({
      title: `Crowded ${type}`,
      type,
      targets: [
        {
          expr: Array.from({ length: 30 }, (_, i) => sample(i, { pod: `checkout-${i}` })).join(
            ' or ',
          ),
          legendFormat: '{{pod}}',
        },
      ],
    })),
  ],
);

export const journeys = [
  {
    name: 'imported Grafana panels display the right values and link to each other',
    async run({ browser, server }) {
      needsRealServer(server);
      const w = await watched(browser, server.base, { expect: [/401/] }),
        { page } = w;
      await signIn(page, server);
      const { csrf } = await (
        await page.request.get(`${server.base}/api/v1/belfry/session`)
      ).json();
      /** @type {(url: string, data: object) => Promise<void>} */
      const post = async (url, data) => {
        const response = await page.request.post(server.base + url, {
          data,
          headers: { 'X-Belfry-Csrf': csrf },
        });
        assert.ok(response.ok(), await response.text());
      };
      /** @type {(title: string) => import('playwright-core').Locator} */
      const panel = (title) =>
        page
          .locator('.board')
          .getByRole('region', { name: title, exact: true })
          .locator('.dp-body');
      /** @type {(title: string, pattern: RegExp) => Promise<unknown>} */
      const shows = (title, pattern) =>
        until(`${title} shows ${pattern}`, async () =>
          pattern.test((await panel(title).innerText()).replace(/\s+/g, ' ').trim()),
        );

      await post('/loki/api/v1/push', {
        streams: [
          {
            stream: { imported: 'ssh' },
            values: [[`${Date.now() - 60_000}000000`, 'Accepted ada from 10.0.0.7']],
          },
        ],
      });
      await until('the log line is stored', async () =>
        /imported/.test(await (await page.request.get(`${server.base}/loki/api/v1/labels`)).text()),
      );
      await page.goto(`${server.base}/dash?view=import`);
      await page.getByLabel('JSON').fill(JSON.stringify(PODS));
      await page.getByRole('button', { name: 'Load', exact: true }).click();
      assert.match(
        await page.locator('.report').innerText(),
        /11 panels: 11 unchanged\. 3 variables: 3 unchanged\./,
      );
      await page.getByRole('button', { name: 'Save', exact: true }).click();

      await shows('Memory', /Pod Used ↓ Full web,1 512 MiB 25 % db 1 KiB –$/);
      await shows('Routes', /route Trend #RPS \/cart 3$/);
      await shows('Logins', /ip user 10\.0\.0\.7 ada$/);
      await shows('Started', /^2026-06-1[56] /);
      await shows('Queue', /Max waiting 9999$/);
      await shows('Health', /^web .*Down.* db Up /);
      await shows('Restarts', /^No data in this time range/);
      await shows('Window', /^420$/);
      for (const type of ['timeseries', 'stat', 'gauge']) {
        await page
          .getByRole('region', { name: `Crowded ${type}`, exact: true })
          .scrollIntoViewIfNeeded();
        await until(
          `all series of the ${type}`,
          async () =>
            new Set((await panel(`Crowded ${type}`).textContent())?.split('checkout-').slice(1))
              .size >= 30,
        );
      }
      assert.ok(
        await panel('Crowded stat')
          .locator('.stat')
          .evaluateAll((cells) =>
            cells.every((cell) => cell.scrollHeight <= cell.clientHeight + 1),
          ),
        'stats overlap',
      );
      assert.match(await panel('Queue').getByRole('img').getAttribute('aria-label'), /logarithmic/);
      assert.match(path(page), /^\/dash\/imported-pods\?/);
      assert.deepEqual(await unspoken(page), []);
      await picture(page, 'dash-grafana');
      await panel('Memory').hover();
      await page.getByRole('button', { name: 'More actions for panel Memory' }).click();
      await page.locator('.pi', { hasText: 'Alert when unusual' }).click();
      await page.getByRole('dialog', { name: 'Alert when unusual' }).waitFor();
      await page.keyboard.press('Escape');
      await page.setViewportSize({ width: 390, height: 844 });
      await noSideways(page, 'an imported dashboard');

      // The target is stored in Grafana's format, as a provisioned dashboard is.
      await post(`/api/v1/belfry/dashboards?id=${POD.uid}`, POD);
      await panel('Memory').getByRole('link', { name: 'web,1' }).click();
      await shows('Name', /^web,1$/);
      assert.doesNotMatch(path(page), /datasource/);

      await page.goto(
        new URL(`/d/${POD.uid}/pod?orgId=1&from=now-3h&to=now&var-pod=db,2`, page.url()).href,
      );
      await shows('Name', /^db,2$/);
      assert.match(path(page), /^\/dash\/.*t=now-3h\.\.now/);
      await w.done();
    },
  },
];
