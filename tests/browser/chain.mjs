// From a point of a chart to its trace, the lines of that trace, their host and its alarm, and back: a click each.
import assert from 'node:assert/strict';
import { attributes, ns } from '../../web/dev/shop_traces.mjs';
import { needsRealServer, path, signIn, text, until, watched } from './tools.mjs';

const TRACE = 'c0ffee00000000000000000000000001',
  SPAN = 'c0ffee0000000001',
  RING_MS = 150_000;

const post = async (base, to, body) => {
  const r = await fetch(base + to, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify(body),
  });
  assert.ok(r.ok, `${to}: ${r.status}`);
};

/** The page shows that moment, and not much more than an hour around it. */
const shows = (page, atMs) => {
  const [, from, to] = /[?&]t=(\d+)\.\.(\d+)/.exec(path(page)) ?? [];
  assert.ok(Number(from) <= atMs && atMs <= Number(to), `${path(page)} shows ${atMs}`);
  assert.ok(to - from <= 3_600_000, `${path(page)} is near it`);
};

/** A trace, two lines that it wrote, and a metric with the trace as its example. When it was. */
async function happened(base) {
  const now = Date.now(),
    resource = {
      attributes: attributes({
        'service.name': 'chain',
        'host.name': 'link-1',
      }),
    };
  await post(base, '/v1/traces', {
    resourceSpans: [
      {
        resource,
        scopeSpans: [
          {
            spans: [
              {
                traceId: TRACE,
                spanId: SPAN,
                name: 'GET /chain',
                kind: 2,
                startTimeUnixNano: ns(now - 2000),
                endTimeUnixNano: ns(now - 1000),
              },
            ],
          },
        ],
      },
    ],
  });
  await post(base, '/loki/api/v1/push', {
    streams: [
      {
        stream: { service_name: 'chain', host: 'link-1' },
        values: ['first', 'second'].map((word, i) => [
          ns(now - 1500 + i),
          `the ${word} line of the chain`,
          { trace_id: TRACE, span_id: SPAN },
        ]),
      },
    ],
  });
  for (const back of [30_000, 15_000, 0])
    await post(base, '/v1/metrics', {
      resourceMetrics: [
        {
          resource,
          scopeMetrics: [
            {
              metrics: [
                {
                  name: 'chain_seconds',
                  sum: {
                    aggregationTemporality: 2,
                    isMonotonic: true,
                    dataPoints: [
                      {
                        timeUnixNano: ns(now - back),
                        startTimeUnixNano: ns(now - 60_000),
                        asDouble: 100 - back / 1000,
                        exemplars: [
                          {
                            timeUnixNano: ns(now - back - 100),
                            asDouble: 1,
                            traceId: TRACE,
                            spanId: SPAN,
                          },
                        ],
                      },
                    ],
                  },
                },
              ],
            },
          ],
        },
      ],
    });
  return now;
}

export const journeys = [
  {
    name: 'Chain: chart, trace, logs, host, alarm, and back',
    run: async ({ browser, server }) => {
      needsRealServer(server); // the development server connects nothing
      const atMs = await happened(server.base);
      const w = await watched(browser, server.base),
        p = w.page;
      await signIn(p, server);

      // An alarm on the lines, from the page that shows them.
      await p.goto(server.base + '/logs?w=' + encodeURIComponent('service:chain line'));
      await until('its lines', async () => (await p.locator('.lg-list button.lg-r').count()) === 2);
      await p.getByRole('link', { name: 'Alarm on this' }).click();
      await until('the editor in LogQL', async () =>
        /count_over_time/.test(await p.getByLabel('Query', { exact: true }).inputValue()),
      );
      const query = 'sum by (host) (count_over_time({service_name="chain"} |= "line" [1h]))';
      await p.getByLabel('Query', { exact: true }).fill(query);
      await p.getByLabel('Threshold', { exact: true }).fill('1');
      await p.getByLabel('Name', { exact: true }).fill('Chain rattles');
      await p.getByLabel('Evaluation interval').fill('1s');
      await until('what matches now', async () =>
        /link-1[\s\S]*FIRING/.test(await p.locator('section[aria-labelledby=mt]').innerText()),
      );
      await p.getByRole('button', { name: 'Create alarm' }).click();
      await until('the list', () => path(p).startsWith('/alarms?'));

      // The chart names an example.
      await p.goto(server.base + '/metrics?q=chain_seconds_total&t=now-5m');
      await until('an example', () => p.locator('.note a[href*="/traces/"]').count(), RING_MS);
      await p.locator('.note a[href*="/traces/"]').first().click();
      await until('its trace', () => path(p).startsWith('/traces/' + TRACE));
      await p.getByRole('tab', { name: 'Logs' }).click();
      await until('what it wrote', async () => /the first line/.test(await text(p, '.tl-l')));
      await p.getByRole('link', { name: 'Open in Logs' }).click();
      const row = p.locator('.lg-list button.lg-r', {
        hasText: 'the second line',
      });
      await until('the same lines', () => row.count());
      shows(p, atMs);
      await row.click();
      await p.getByRole('link', { name: /^Host at/ }).click();
      await until('the host at that second', () => path(p).startsWith('/hosts/link-1?'));
      await until('its values then', async () =>
        /values at \d/.test(await text(p, 'section[aria-labelledby=hm]')),
      );
      shows(p, atMs);
      await p.goBack();
      await until('the line, still open', () =>
        p.locator('.lg-r.open', { hasText: 'second' }).count(),
      );
      await p.goForward();
      const alarm = p
        .locator('.incident li', { hasText: /rattles/i })
        .getByRole('link', { name: 'Open alarm' });
      await until('its alarm', () => alarm.count(), RING_MS);
      await alarm.click();
      await until('why it rings', async () => /FIRING/.test(await text(p, '.adetail')));
      await until('its value', () => p.locator('.adetail .uplot canvas').count(), RING_MS);
      const alarms = (
        await (await p.request.get(server.base + '/api/v1/belfry/alarms?q=Chain+rattles')).json()
      ).alarms;
      const firedMs = alarms[0].since_ms;

      // And back.
      await p.getByRole('link', { name: /^Logs for chain/ }).click();
      await until('the lines of the service', () => /^\/services\/chain.*tab=logs/.test(path(p)));
      shows(p, firedMs);
      await p.goBack();
      await p.getByRole('link', { name: /^link-1/ }).click();
      await until('the host', () => path(p).startsWith('/hosts/link-1'));
      shows(p, firedMs);
      await w.done();
    },
  },
];
