// The pages with data from an application that is instrumented with OpenTelemetry's SDKs (sdk_shop.mjs).
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { needsRealServer, picture, signIn, text, unspoken, until, watched } from './tools.mjs';

const APP = fileURLToPath(new URL('sdk_shop.mjs', import.meta.url));

/** Waits until the application's 18 spans, 12 log lines and 2 series can be queried. */
async function runApp({ base }) {
  await promisify(execFile)(process.execPath, [APP, base]);
  const get = async (path, params) =>
    (await fetch(`${base}${path}?${new URLSearchParams(params)}`)).json();
  await until('the telemetry', async () => {
    const spans = await get('/api/search', {
        q: '{ resource.host.name = "depot-1" } | count() = 3',
      }),
      lines = await get('/loki/api/v1/query_range', { query: '{service_name=~"kiosk|shelf"}' }),
      series = await get('/api/v1/query', { query: 'depot_requests_total' });
    return (
      spans.traces.length === 6 &&
      lines.data.result.flatMap((s) => s.values).length === 12 &&
      series.data.result.length === 2
    );
  });
}

async function filtersAndLinks({ browser, server }) {
  needsRealServer(server);
  await runApp(server);
  const w = await watched(browser, server.base),
    p = w.page,
    lines = p.locator('.lg-list button.lg-r'),
    enter = async (label, typed) => {
      await p.getByLabel(label, { exact: true }).fill(typed);
      await p.keyboard.press('Enter');
    },
    heading = (pattern) => until(String(pattern), async () => pattern.test(await text(p, '.head'))),
    open = (page) => p.getByRole('link', { name: page, exact: true }).first().click(),
    filter = 'service:shelf http.response.status_code!=200';

  await p.goto(`${server.base}/traces`);
  await enter('Add a filter', filter);
  await heading(/\b2 traces, 2 with errors/);
  await open('Logs');
  await enter('Search terms', filter);
  await heading(/\b2 lines, 2 errors/);

  // The search bar's filters follow from page to page.
  await p.goto(`${server.base}/search`);
  await enter('Search everything', 'service=kio* http.response.status_code<500');
  await open('Traces');
  await heading(/\b4 traces, 0 with errors/);
  await open('Logs');
  await heading(/\b4 lines, 0 errors/);

  await p.goto(`${server.base}/logs?w=RangeError+host=depot-1`);
  await until('the two exceptions', async () => (await lines.count()) === 2);
  await lines.first().click();
  await p.locator('.lg-list a[href*="/traces/"]').first().click();
  await until('both services in the trace', async () =>
    /kiosk.*GET \/orders\/:id.*shelf.*GET \/items\/:id/s.test(await text(p, '.wf-box')),
  );
  await w.done();
}

async function sharedView({ browser, server }) {
  needsRealServer(server);
  const author = await watched(browser, server.base, { expect: [/status of 400/] }),
    reader = await watched(browser, server.base),
    [a, r] = [author.page, reader.page],
    query = '{service_name="shelf"} |= "failed"',
    views = (page) => page.getByRole('button', { name: 'Views' }).click();
  await signIn(a, server);
  await a.goto(`${server.base}/logs?${new URLSearchParams({ q: query, cols: 'url_path' })}`);
  await views(a);
  await a.getByLabel('Share with the team').waitFor();
  await a.getByLabel('View name').fill('Shelf failures');
  assert.deepEqual(await unspoken(a), []);
  await a.getByRole('button', { name: 'Save', exact: true }).click();
  await a.getByLabel('View name').waitFor({ state: 'detached' });

  await r.goto(`${server.base}/logs`);
  await views(r);
  await r.getByRole('link', { name: 'Shelf failures' }).click();
  await until(
    'the view',
    async () => (await r.getByRole('combobox', { name: 'LogQL' }).inputValue()) === query,
  );
  assert.equal(new URL(r.url()).searchParams.get('cols'), 'url_path');
  assert.deepEqual(await r.locator('.completing .st').allInnerTexts(), ['"shelf"', '"failed"']);
  await picture(r, 'logs-shared-view');
  await reader.done();

  await views(a);
  await a.getByRole('button', { name: 'Remove Shelf failures' }).click();
  await a.getByRole('link', { name: 'Shelf failures' }).waitFor({ state: 'detached' });

  // While a bracket is open, the alarm form must keep the threshold out of the query. The preview fails with 400.
  await a.keyboard.press('Escape');
  await a.getByRole('link', { name: 'Alarm on this' }).click();
  const condition = a.getByLabel('Query', { exact: true });
  await condition.evaluate(async (field) => {
    // Two edits within one frame
    for (const text of ['sum', 'sum(']) {
      field.value = text;
      field.dispatchEvent(new Event('input', { bubbles: true }));
      await Promise.resolve();
    }
  });
  await condition.fill('sum(count_ov');
  await a.getByRole('option', { name: 'count_over_time(' }).click();
  assert.equal(await condition.inputValue(), 'sum(count_over_time(');
  await author.done();
}

export const journeys = [
  {
    name: 'SDK app: one filter syntax on Traces, Logs and in the search bar',
    run: filtersAndLinks,
  },
  { name: 'A shared log view in another browser, and an alarm on it', run: sharedView },
];
