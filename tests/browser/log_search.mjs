// Search finds whatever a row displays. The page's own parser and row layout run here against a real server.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { random } from '../../web/dev/shop_traces.mjs';
import { needsRealServer, picture, text, unspoken, until, watched } from './tools.mjs';

const SEED = Number(process.env.SEED ?? 24),
  LINES = 48,
  WORDS =
    String.raw`timeout db-1:5432 Charge.java:42 std::bad_alloc List<String> retries>3 --force 1.50 C:\temp /a?b=1&c=2 café 日本 a*b (x) [7] "q" “q” it's k=v k="v" status=502 status:n/a a->b =x ~y >5 x!=y 00:1a:2b AND <b> 100% $1 a|b end. -1 -rw-r--r-- status:"502"`.split(
      ' ',
    ),
  KEYS = ['status', 'db', 'order', 'http.route', '@version', 'constructor', 'größe'],
  STACK = 'Traceback (most recent call last):\n  File "app.py", line 7, in stock\nKeyError: 9';

async function pageCode() {
  const web = new URL('../../web/', import.meta.url),
    { outputFiles } = await createRequire(new URL('package.json', web))('esbuild').build({
      stdin: {
        contents: ['line', 'logql', '../filter_syntax']
          .map((f) => `export * from './${f}.ts';`)
          .join(''),
        resolveDir: fileURLToPath(new URL('src/lib/logs', web)),
      },
      bundle: true,
      format: 'esm',
      write: false,
    });
  return import(
    `data:text/javascript;base64,${Buffer.from(outputFiles[0].text).toString('base64')}`
  );
}

async function push(server, service, values) {
  const r = await fetch(`${server.base}/loki/api/v1/push`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ streams: [{ stream: { service_name: service }, values }] }),
  });
  assert.ok(r.ok, await r.text());
}

/** Plain text, colored text, logfmt, JSON as Python writes it, and text with attributes. */
function randomLine(next, i) {
  const pick = (list) => list[Math.floor(next() * list.length)],
    words = (n) => Array.from({ length: n }, () => pick(WORDS)).join(' '),
    pairs = Object.fromEntries([1, 2].map((n) => [pick(KEYS), words(n)])),
    ascii = (s) =>
      s.replace(/[\u0080-\uffff]/g, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`);
  return [
    () => [words(4)],
    () => [`\u001b[32mINFO\u001b[0m: ${words(3)}`],
    () => [`status=${500 + i} msg=${JSON.stringify(words(2))}`],
    () => [
      ascii(
        JSON.stringify({ msg: words(2), ...pairs, n: i, to: { a: [1] } }, null, 1).replace(
          /\n */g,
          ' ',
        ),
      ),
    ],
    () => [JSON.stringify({ message: words(2), ...pairs })],
    () => [words(2), pairs],
  ][i % 6]();
}

async function everyWordFindsItsRow({ server }) {
  needsRealServer(server);
  const code = await pageCode(),
    next = random(SEED),
    fromMs = Date.now() - 50 * 3_600_000,
    ns = (i) => `${fromMs + i}000000`,
    ask = async (path, query) => {
      const params = new URLSearchParams({ query, start: ns(0), end: ns(LINES), limit: 500 }),
        r = await fetch(`${server.base}/loki/api/v1/${path}?${params}`, {
          headers: { 'X-Loki-Response-Encoding-Flags': 'categorize-labels' },
        });
      assert.ok(r.ok, `${query}: ${await r.clone().text()}`);
      return r.json();
    },
    find = async (query) =>
      (await ask('query_range', query)).data.result.flatMap(({ stream, values }) =>
        values.map(([timeNs, line, more]) => ({
          timeNs,
          text: line,
          stream,
          sent: more?.structuredMetadata ?? {},
          read: {},
        })),
      );
  await push(
    server,
    'searched',
    Array.from({ length: LINES }, (_, i) => [ns(i), ...randomLine(next, i)]),
  );
  const rows = await find('{}'),
    unsampled = new Map([['service_name', 'stream']]),
    sampled = new Map(unsampled),
    wanted = new Map();
  assert.equal(rows.length, LINES);
  for (const f of (await ask('detected_fields', '{}')).fields)
    sampled.set(f.label, (f.parsers ?? []).join(' | ') || 'sent');
  for (const r of rows) {
    const { message, fields } = code.shownOf(r),
      shown = [code.levelOf(r), code.serviceOf(r), message, ...fields.map(([k, v]) => `${k}=${v}`)];
    for (const word of shown.join(' ').split(/\s+/).filter(Boolean))
      for (const places of [sampled, unsampled]) {
        const query = code.logqlOf(code.readWords(word), places, true);
        wanted.set(query, [...(wanted.get(query) ?? []), { word, r }]);
      }
  }
  const missed = [];
  for (const [query, copies] of wanted) {
    const found = new Set((await find(query)).map((r) => r.timeNs));
    for (const { word, r } of copies)
      if (!found.has(r.timeNs))
        missed.push(`${word} in ${r.text} ${JSON.stringify(r.sent)}: ${query}`);
  }
  assert.ok(wanted.size > 100, 'the rows have many different words');
  assert.equal(missed.length, 0, `seed ${SEED}:\n${missed.join('\n')}`);
  for (const word of ['status=50', 'db-1:543', 'absent', 'status>999'])
    assert.deepEqual(await find(code.logqlOf(code.readWords(word), sampled, true)), [], word);
}

async function attributesColumnsAndCompletion({ browser, server }) {
  needsRealServer(server);
  await push(server, 'stock', [
    [
      `${Date.now() - 3000}000000`,
      `reservation failed ${'for a long reason '.repeat(20)}`,
      { exception_type: 'KeyError', exception_stacktrace: STACK, status: '502' },
    ],
  ]);
  const w = await watched(browser, server.base),
    p = w.page,
    rows = p.locator('.lg-list button.lg-r');
  await p.goto(`${server.base}/logs?w=KeyError+status=502+service=stock`);
  await until('the line', async () => (await rows.count()) === 1);
  await p.getByRole('button', { name: 'Columns' }).click();
  await p.getByRole('checkbox', { name: 'exception_type' }).check();
  await p.keyboard.press('Escape');
  assert.equal(await text(p, '.lg-c'), 'KeyError');
  await p.getByRole('button', { name: 'Wrap' }).click();
  await until('a wrapped row', async () => (await rows.boundingBox()).height > 30);
  await rows.click();
  await until(
    'a readable stack trace',
    async () => (await p.locator('.lg-f .v').first().boundingBox()).height > 50,
  );
  assert.deepEqual(await unspoken(p), []);
  await picture(p, 'logs-wrapped');
  await p.getByLabel('Search terms').fill('nowhere:1');
  await p.keyboard.press('Enter');
  await until('how it was parsed', async () =>
    /field nowhere = “1” \(also as text\)/.test(await text(p, '.lg-box')),
  );
  await p.getByRole('radio', { name: 'LogQL' }).click();
  const box = p.getByRole('combobox', { name: 'LogQL' });
  await box.fill('{service_name="sto');
  await p.getByRole('option', { name: 'stock' }).waitFor();
  await picture(p, 'logs-completion');
  await box.press('Tab');
  assert.equal(await box.inputValue(), '{service_name="stock"');
  await w.done();
}

async function everyAttributeFindsItsSpan({ browser, server }) {
  needsRealServer(server);
  const list = (pairs) =>
      Object.entries(pairs).map(([key, v]) => ({
        key,
        value: typeof v === 'string' ? { stringValue: v } : { kvlistValue: { values: list(v) } },
      })),
    timeNs = `${Date.now() - 3000}000000`,
    span = {
      traceId: 'c0'.repeat(16),
      spanId: 'c0'.repeat(8),
      name: 'copied from',
      startTimeUnixNano: timeNs,
      endTimeUnixNano: timeNs,
      attributes: list({
        'span.type': 'web',
        host: 'h9',
        name: 'bob',
        m: { k: 'v', in: { a: 'b' } },
      }),
      events: [
        {
          timeUnixNano: timeNs,
          name: 'exception',
          attributes: list({ 'exception.type': 'CopyError' }),
        },
      ],
    },
    sent = await fetch(`${server.base}/v1/traces`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify({ resourceSpans: [{ scopeSpans: [{ spans: [span] }] }] }),
    });
  assert.ok(sent.ok, await sent.text());
  await until(
    'the span',
    async () => (await fetch(`${server.base}/api/v1/belfry/traces/${span.traceId}`)).ok,
  );
  const w = await watched(browser, server.base),
    p = w.page,
    rows = p.locator('.tr-list tbody tr');
  for (const filter of [
    'span.type=web',
    'host=h9',
    'name=bob',
    'm.k=v',
    'm.in.a=b',
    'm={"k":"v","in":{"a":"b"}}',
    'exception.type=CopyError',
  ]) {
    await p.goto(`${server.base}/traces`);
    await p.locator('.tq input').fill(filter);
    const listed = p.waitForResponse((r) => /\/traces\?.*q=%7B/.test(r.url()));
    await p.locator('.tq input').press('Enter');
    assert.match(await (await listed).text(), /copied from/, filter);
    await until(filter, async () => (await rows.count()) === 1);
  }
  await w.done();
}

export const journeys = [
  {
    name: 'Trace search: any attribute of a span finds that span',
    run: everyAttributeFindsItsSpan,
  },
  { name: 'Log search: any word of a displayed row finds that row', run: everyWordFindsItsRow },
  {
    name: 'Log search: attributes, columns, wrapping and completion',
    run: attributesColumnsAndCompletion,
  },
];
