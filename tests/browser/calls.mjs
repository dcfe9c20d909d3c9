// Error tracking and the page of calls, over spans that the journey sends itself.
import assert from 'node:assert/strict';
import {
  needsRealServer,
  noSideways,
  picture,
  signIn,
  text,
  unspoken,
  until,
  watched,
} from './tools.mjs';

const ERRORS_TAB = '/services/till-of-journey?tab=errors&refresh=1s';
const HOSTILE = '<img src=x onerror=alert(1)>';
const attribute = (key, value) => ({ key, value: { stringValue: value } });

const span = (number, fields) => ({
  traceId: String(number).padStart(32, 'c'),
  spanId: String(number).padStart(16, 'd'),
  name: 'work',
  kind: 3,
  startTimeUnixNano: String((Date.now() - 5_000) * 1e6),
  endTimeUnixNano: String((Date.now() - 4_000) * 1e6),
  ...fields,
});
const exception = (type, message) => ({
  status: { code: 2 },
  events: [
    {
      name: 'exception',
      timeUnixNano: String((Date.now() - 4_500) * 1e6),
      attributes: [
        attribute('exception.type', type),
        attribute('exception.message', message),
        attribute('exception.stacktrace', `${type}: ${message}\n  at till.js:7`),
      ],
    },
  ],
});

export async function sendExceptions(base) {
  const spans = [
    span(1, exception('TypeError', `${HOSTILE} 1`)),
    span(2, exception('TypeError', `${HOSTILE} 2`)),
    span(3, {
      attributes: [
        attribute('db.system.name', 'postgresql'),
        attribute('db.query.text', 'SELECT name FROM tills'),
      ],
    }),
  ];
  const resource = { attributes: [attribute('service.name', 'till-of-journey')] };
  const answer = await fetch(base + '/v1/traces', {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ resourceSpans: [{ resource, scopeSpans: [{ spans }] }] }),
  });
  assert.equal(answer.status, 200);
}

export const journeys = [
  {
    name: 'Dependencies: exceptions and database queries of a service, with their trace',
    run: async ({ browser, server }) => {
      needsRealServer(server);
      await sendExceptions(server.base);
      const w = await watched(browser, server.base);
      await signIn(w.page, server);
      await w.page.goto(server.base + ERRORS_TAB);
      await w.page.getByText('2 exceptions in 1 group').waitFor({ timeout: 60_000 });
      await w.page.getByRole('button', { name: 'TypeError' }).click();
      await until('its stack', async () => /till\.js:7/.test(await text(w.page, 'pre')));
      assert.ok((await text(w.page, '.error-body')).includes(HOSTILE));
      assert.deepEqual(await unspoken(w.page), [], 'for a screen reader');
      await picture(w.page, 'errors-dark');
      assert.match(await w.page.getByText('Open trace').getAttribute('href'), /traces\/c+[12]/);
      await w.page.getByRole('button', { name: 'Resolve', exact: true }).click();
      await w.page.getByText('No unresolved exceptions').waitFor();
      await w.page.getByRole('button', { name: 'Reopen' }).click();
      await w.page.getByRole('radio', { name: 'Unresolved 1' }).waitFor();

      await w.page.goto(server.base + '/services/till-of-journey');
      const change = w.page.getByRole('link', { name: 'New exception: TypeError' }).first();
      await change.waitFor();
      await picture(w.page, 'changes-dark');
      await change.click();
      await w.page.getByText('Open trace').waitFor();

      await w.page.goto(server.base + '/calls?service=till-of-journey');
      await w.page.getByText('2 exceptions in 1 group').waitFor();
      assert.match(w.page.url(), /\/errors\?f=service:till-of-journey$/);
      await w.page.getByRole('link', { name: 'Outbound calls' }).click();
      await until('the query', async () => /postgresql/.test(await text(w.page, 'table')));
      await w.page.getByRole('radio', { name: 'Queues' }).click();
      await until('nothing', async () =>
        /No messages in this time range/.test(await text(w.page, 'main')),
      );
      await w.done();

      const narrow = await watched(browser, server.base, { narrow: true, light: true });
      await narrow.page.goto(server.base + ERRORS_TAB);
      await narrow.page.getByRole('button', { name: 'TypeError' }).click();
      await narrow.page.getByText('Open trace').waitFor();
      await noSideways(narrow.page);
      await picture(narrow.page, 'errors-390');
      await narrow.done();
    },
  },
];
