// The page of a captured service: its blind spots, and the recording of values.
import assert from 'node:assert/strict';
import { startBinary } from './server.mjs';
import { noSideways, picture, signIn, text, until, watched } from './tools.mjs';

const SHOP = 'service="shop",operation="GET /"',
  SERIES = {
    [`belfry_service_requests_total{${SHOP},outcome="success"`]: 30,
    [`belfry_service_requests_total{${SHOP},outcome="unknown"`]: 10,
    [`belfry_service_http_responses_total{${SHOP},status_class="4xx"`]: 30,
    'belfry_service_unparsed_bytes_total{client="shop",server="vault",reason="encrypted"': 900,
    'belfry_service_capture_gaps_total{service="shop"': 2,
  };

async function run({ browser }) {
  const server = await startBinary();
  try {
    const { page, done } = await watched(browser, server.base),
      shows = (pattern) =>
        until(String(pattern), async () => pattern.test(await text(page, 'main')));
    await signIn(page, server);
    const { csrf } = await (await page.request.get(`${server.base}/api/v1/belfry/session`)).json(),
      now = Date.now();
    await page.request.post(`${server.base}/api/v1/import/prometheus`, {
      headers: { 'X-Belfry-Csrf': csrf },
      data: Object.entries(SERIES)
        .map(([start, value]) => [`${start},capture_node="a"}`, value])
        .map(
          ([series, value]) => `${series} 0 ${now - 40_000}\n${series} ${value} ${now - 20_000}\n`,
        )
        .join(''),
    });
    // This server does not capture.
    const changes = [];
    await page.route('**/api/v1/capture/recordings/shop', (route) => {
      if (route.request().method() !== 'GET') changes.push(route.request().method());
      return route.fulfill({
        json: { nodes: 1, remaining_ms: changes.at(-1) === 'PUT' ? 900_000 : 0, warnings: [] },
      });
    });
    await until('the service is known', async () =>
      (
        await (await page.request.get(`${server.base}/api/v1/belfry/entities?type=service`)).text()
      ).includes('"shop"'),
    );

    await page.goto(`${server.base}/services/shop`);
    await shows(
      /25\s?% of requests have an unknown outcome[^]*to vault are missing: the traffic is encrypted[^]*2 gaps/,
    );
    await noSideways(page, 'blind spots');
    await picture(page, 'service-blind-spots');
    await page.goto(`${server.base}/services/shop?tab=requests`);
    await shows(/HTTP responses by status class/);
    await page.getByRole('button', { name: 'Record values for 15 minutes' }).click();
    await shows(/No captured requests in this time range/); // the scripts of all protocols compile
    await shows(/for 15 more minutes/);
    await picture(page, 'service-recording');
    await page.getByRole('button', { name: 'Stop recording' }).click();
    await shows(/Capture stores only metadata/);
    assert.deepEqual(changes, ['PUT', 'DELETE']);
    await page.goto(`${server.base}/services`);
    await shows(/no request data/);
    await done();
  } finally {
    await server.stop();
  }
}

export const journeys = [
  { name: 'a captured service shows its blind spots and records values', run },
];
