// The page of exceptions and calls, over spans that the journey sends itself.
import assert from 'node:assert/strict';
import { noSideways, picture, text, unspoken, until, watched } from './tools.mjs';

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

async function send(base) {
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
      if (!server.real) return;
      await send(server.base);
      const w = await watched(browser, server.base);
      await w.page.goto(server.base + '/calls?service=till-of-journey');
      await until('the exception', async () => /TypeError/.test(await text(w.page, 'table')));
      assert.match(await text(w.page, '.head'), /2 exceptions of 1 type/);
      await w.page.getByRole('button', { name: 'TypeError' }).click();
      await until('its stack', async () => /till\.js:7/.test(await text(w.page, 'pre')));
      assert.deepEqual(await unspoken(w.page), [], 'for a screen reader');
      await picture(w.page, 'calls-dark');
      assert.match(await w.page.getByText('Open trace').getAttribute('href'), /traces\/c+[12]/);
      await w.page.getByRole('radio', { name: 'Databases' }).click();
      await until('the query', async () => /postgresql/.test(await text(w.page, 'table')));
      await w.page.getByRole('radio', { name: 'Queues' }).click();
      await until('nothing', async () =>
        /No messages in this time range/.test(await text(w.page, 'main')),
      );
      await w.done();

      const narrow = await watched(browser, server.base, { narrow: true, light: true });
      await narrow.page.goto(server.base + '/calls?service=till-of-journey');
      await until('the exception', async () => /TypeError/.test(await text(narrow.page, 'table')));
      await noSideways(narrow.page);
      await picture(narrow.page, 'calls-390');
      await narrow.done();
    },
  },
];
