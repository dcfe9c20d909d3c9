// The page of logs, by mouse and by keys, with the lines of a made-up shop.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { sendLines, shopLines } from '../../web/dev/shop_logs.mjs';
import {
  drawn,
  needsRealServer,
  noSideways,
  path,
  picture,
  text,
  unspoken,
  until,
  watched,
} from './tools.mjs';

const journey = (name, run) => ({ name: 'Logs: ' + name, run });
const HOUR_MS = 3_600_000,
  COUNT = 3000,
  MANY = 50_000,
  /** What changes a terminal, or the direction of a text. */
  ACTS = /[^\P{Cc}\t\r\n]|\p{Bidi_Control}/u;
let sent;
/** The shop's lines of the last hour, sent once; the development server has its own. */
const filled = (server) =>
  (sent ??= server.real
    ? sendLines(
        server.base,
        shopLines({
          count: COUNT,
          fromMs: Date.now() - HOUR_MS + 90_000,
          toMs: Date.now() - 5000,
        }),
      )
    : Promise.resolve());
const rows = (page) => page.locator('.lg-list button.lg-r');
const opened = async (browser, server, to, o) => {
  await filled(server);
  const w = await watched(browser, server.base, o);
  await w.page.goto(server.base + to);
  await until('lines', () => rows(w.page).count());
  return w;
};

export const journeys = [
  journey(
    'the page opens on content; words, fields and LogQL say the same',
    async ({ browser, server }) => {
      const w = await opened(browser, server, '/logs'),
        p = w.page;
      await until('how many there are', async () =>
        /[\d,]+ lines, [\d,]+ errors/.test(await text(p, '.head')),
      );
      await until('the picture', () => p.locator('.dur canvas').count());
      await until('values of fields', () => p.locator('.fv').count());
      if (server.real) {
        // Some of the lines are JSON, others are not.
        await p.getByRole('button', { name: 'took', exact: true }).click();
        await until('values of a field of texts', () =>
          p.locator('.fg', { hasText: 'took' }).locator('.fv').count(),
        );
      }
      assert.deepEqual(await unspoken(p), [], 'for a screen reader');
      await picture(p, 'logs-dark');

      const box = p.getByLabel('Search terms');
      await box.fill('GATEWAY');
      await box.press('Enter');
      await until(
        'only those lines, marked',
        async () =>
          (await rows(p).allInnerTexts()).every((t) => /gateway/.test(t)) &&
          (await p.locator('.lg-list mark').count()) > 0,
      );
      await p
        .getByRole('button', { name: /^error/ })
        .first()
        .click();
      await until('its level, too', () => /level(%3A|:)error/.test(path(p)));
      await until(
        'errors alone',
        async () =>
          (await p.locator('.lg-list .lg-r:not(.error)').count()) === 0 &&
          (await rows(p).count()) > 0,
      );
      await p.getByRole('radio', { name: 'LogQL' }).click();
      assert.equal(
        await p.getByLabel('LogQL', { exact: true }).last().inputValue(),
        '{} | __any__=~"(?is).*GATEWAY.*" | detected_level="error"',
      );
      await picture(p, 'logs-filtered-dark');
      await w.done();
    },
  ),

  journey('a line opens in its place, by keys alone', async ({ browser, server }) => {
    const w = await opened(browser, server, '/logs?w=authorised'),
      p = w.page;
    for (const key of ['j', 'j', 'Enter']) await p.keyboard.press(key);
    await until('the whole line', () => p.locator('.lg-d').count());
    await p.keyboard.press('Tab');
    assert.match(await p.evaluate(() => document.activeElement.textContent), /Open trace/);
    assert.match(await text(p, '.lg-d dl'), /order\s+A-\d+/);
    assert.match(
      await p.getByRole('link', { name: 'Open trace' }).getAttribute('href'),
      /\/traces\/[\da-f]{32}/,
    );
    await p.getByRole('button', { name: 'Show context' }).click();
    await until('the lines around it', async () => (await p.locator('.lg-n li').count()) > 20);
    assert.equal(await p.locator('.lg-n li.at').count(), 1);
    assert.deepEqual(await unspoken(p), [], 'for a screen reader');
    await picture(p, 'logs-open-dark');
    await p.keyboard.press('Escape');
    await until('closed', async () => (await p.locator('.lg-d').count()) === 0);
    await w.done();
  }),

  journey('a key works as soon as the lines are rendered', async ({ browser, server }) => {
    await filled(server);
    const w = await watched(browser, server.base);
    await w.page.addInitScript(() =>
      new MutationObserver((_, observer) => {
        if (!document.querySelector('.lg-list button.lg-r')) return;
        observer.disconnect();
        dispatchEvent(new KeyboardEvent('keydown', { key: 'j' }));
      }).observe(document, { childList: true, subtree: true }),
    );
    await w.page.goto(server.base + '/logs?w=authorised');
    await until('a selected line', () => w.page.locator('.lg-r.at').count());
    await w.done();
  }),

  journey(
    'a brush chooses the time; older lines come when they are scrolled to',
    async ({ browser, server }) => {
      const w = await opened(browser, server, '/logs'),
        p = w.page;
      const list = p.locator('.lg-list'),
        tall = () => list.evaluate((n) => n.scrollHeight),
        before = await tall();
      await list.evaluate((n) => n.scrollTo(0, n.scrollHeight));
      await until('older lines', async () => (await tall()) > before);
      await until('the picture', () => p.locator('.dur canvas').count());
      const picture_ = await drawn(p, '.dur canvas'),
        b = await p.locator('.dur canvas').boundingBox();
      await p.mouse.move(b.x + b.width * 0.4, b.y + 40);
      await p.mouse.down();
      await p.mouse.move(b.x + b.width * 0.6, b.y + 60, { steps: 4 });
      await p.mouse.up();
      await until('the time in the address', () => /t=\d+/.test(path(p)));
      await until('another picture', async () => (await drawn(p, '.dur canvas')) !== picture_);
      await p.keyboard.press('v');
      await until('the same in numbers', () => p.locator('.tr-pic table').count());
      await p.keyboard.press('v');
      await w.done();
    },
  ),

  journey('patterns lead to their lines', async ({ browser, server }) => {
    const w = await opened(browser, server, '/logs'),
      p = w.page;
    await p.getByRole('radio', { name: 'Patterns' }).click();
    await until('patterns', () => p.locator('.lg-p tbody tr').count());
    assert.deepEqual(await unspoken(p), [], 'for a screen reader');
    await picture(p, 'logs-patterns-dark');
    await p.locator('.lg-p button').first().click();
    await until('a filter by it', () => new URL(p.url()).searchParams.get('q')?.includes('|> "'));
    if (server.real) await until('its lines', () => rows(p).count());
    await w.done();
  }),

  journey('a view is saved, and found again', async ({ browser, server }) => {
    const w = await opened(browser, server, '/logs?w=level:error'),
      p = w.page;
    await p.getByRole('radio', { name: 'Patterns' }).click();
    await p.getByRole('button', { name: 'Views' }).click();
    await p.getByLabel('View name').fill('What fails');
    await p.getByLabel('View name').press('Enter');
    await p.goto(server.base + '/logs');
    await p.getByRole('button', { name: 'Views' }).click();
    await p.getByRole('link', { name: 'What fails' }).click();
    await until(
      'the same page',
      () => /w=level(%3A|:)error/.test(path(p)) && path(p).includes('view=patterns'),
    );
    await p.goto(server.base + '/search');
    await until('it is a saved query', () => p.getByRole('link', { name: 'What fails' }).count());
    await w.done();
  }),

  journey('lines are saved as files', async ({ browser, server }) => {
    const w = await opened(browser, server, '/logs?w=level:error'),
      p = w.page;
    for (const [name, check] of [
      [
        'NDJSON, one object per line',
        (s) => assert.equal(JSON.parse(s.split('\n')[0]).detected_level, 'error'),
      ],
      [
        'CSV, for spreadsheets',
        (s) => assert.match(s, /^\ufefftime,level,service,line,labels\r\n/),
      ],
    ]) {
      await p.getByRole('button', { name: 'Export' }).click();
      const file = p.waitForEvent('download');
      await p.getByRole('button', { name }).click();
      check(readFileSync(await (await file).path(), 'utf8'));
    }
    await w.done();
  }),

  journey('on a phone, and live', async ({ browser, server }) => {
    const w = await opened(browser, server, '/logs', { narrow: true }),
      p = w.page;
    await noSideways(p, '/logs');
    await picture(p, 'logs-narrow');
    await p.getByRole('button', { name: 'Live tail' }).click();
    await until('each second', () => path(p).includes('refresh=1s'));
    if (server.real) {
      const now = Date.now();
      await sendLines(server.base, [
        {
          ms: now,
          text: 'fresh from the tail',
          stream: { service_name: 'web' },
          sent: { trace_id: '' },
        },
      ]);
      await until('the new line', async () =>
        /fresh from the tail/.test(await text(p, '.lg-list')),
      );
    }
    await w.done();
  }),

  journey('50,000 lines are looked through as one types', async ({ browser, server }) => {
    needsRealServer(server); // the development server has fewer
    const toMs = Date.now() - 30 * HOUR_MS,
      fromMs = toMs - HOUR_MS,
      lines = shopLines({
        count: MANY,
        fromMs: fromMs + 1000,
        toMs: toMs - 1000,
        seed: 5,
      });
    for (let i = 0; i < MANY; i += 10_000) await sendLines(server.base, lines.slice(i, i + 10_000));
    const w = await opened(browser, server, `/logs?t=${fromMs}..${toMs}`),
      p = w.page,
      list = p.locator('.lg-list'),
      find = p.getByLabel('Find in loaded lines');
    await until('all of them', async () => {
      await list.evaluate((n) => n.scrollTo(0, n.scrollHeight));
      return (await list.evaluate((n) => n.scrollHeight)) >= MANY * 24;
    });
    /** From the key to the picture. */
    const typed = (text) =>
      find.evaluate(async (n, value) => {
        const began = performance.now();
        n.value = value;
        n.dispatchEvent(new Event('input', { bubbles: true }));
        await new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
        return Math.round(performance.now() - began);
      }, text);
    const took = [];
    for (const t of ['g', 'ga', 'gat', 'gateway', 'gateway slow']) took.push(await typed(t));
    console.log(`      50,000 lines filtered in ${took.join(', ')} ms`);
    await until('only those', async () =>
      (await rows(p).allInnerTexts()).every((t) => /gateway slow/.test(t)),
    );
    await find.press('Enter');
    await until(
      'a search among all',
      () => /w=%22gateway/.test(path(p)) || /gateway/.test(path(p)),
    );
    await w.done();
  }),

  journey('what a line says does nothing, here and in files', async ({ browser, server }) => {
    needsRealServer(server);
    const now = Date.now(),
      trace = 'bad0'.repeat(8),
      texts = [
        '<img src=x onerror=alert(1)> \u202egnp.exe \u001b]0;title\u0007 \u009b31m',
        "=cmd|' /C calc'!A0",
        '00123',
      ];
    await sendLines(
      server.base,
      texts.map((text, i) => ({
        ms: now - 1000 - i,
        text,
        stream: { service_name: 'hostile' },
        sent: { trace_id: trace },
      })),
    );
    const w = await opened(browser, server, '/logs?w=service:hostile'),
      p = w.page;
    await until('the lines', async () => (await rows(p).count()) === texts.length);
    await rows(p).first().click();
    await until('the whole line', () => p.locator('.lg-d').count());
    assert.doesNotMatch(await p.locator('main').innerText(), ACTS);
    for (const [name, check] of [
      [
        'NDJSON, one object per line',
        (s) => assert.equal(JSON.parse(s.split('\n')[0]).line, texts[0]),
      ],
      [
        'CSV, for spreadsheets',
        (s) => {
          assert.match(s, /,"?'=cmd/);
          assert.match(s, /,'00123,/);
        },
      ],
    ]) {
      await p.getByRole('button', { name: 'Export' }).click();
      const file = p.waitForEvent('download');
      await p.getByRole('button', { name }).click();
      const saved = readFileSync(await (await file).path(), 'utf8');
      assert.doesNotMatch(saved.replace(/^\ufeff/, ''), ACTS, name);
      check(saved);
    }
    await w.done();
  }),

  journey('live tail stands still at a key, and tells what came', async ({ browser, server }) => {
    needsRealServer(server);
    const w = await opened(browser, server, '/logs?refresh=1s'),
      p = w.page,
      say = (text) =>
        sendLines(server.base, [
          {
            ms: Date.now(),
            text,
            stream: { service_name: 'web' },
            sent: { trace_id: '' },
          },
        ]);
    await p.locator('main').focus();
    await p.keyboard.press('Space');
    await until('it is held', () =>
      p.locator('main').getByRole('button', { name: 'Paused' }).count(),
    );
    await say('behind the scenes');
    await until('a count', () => p.getByRole('button', { name: /^1 new line/ }).count());
    assert.doesNotMatch(await text(p, '.lg-list'), /behind the scenes/);
    await p.keyboard.press('Space');
    await until('the line', async () => /behind the scenes/.test(await text(p, '.lg-list')));
    await w.done();
  }),

  journey('a field of JSON inside another one is a filter', async ({ browser, server }) => {
    needsRealServer(server);
    const now = Date.now();
    await sendLines(
      server.base,
      ['ann', 'bob'].map((name, i) => ({
        ms: now - 2000 - i,
        text: JSON.stringify({ msg: 'signed in', who: { name } }),
        stream: { service_name: 'door' },
        sent: { trace_id: '' },
      })),
    );
    const w = await opened(browser, server, '/logs?w=service:door'),
      p = w.page;
    await until('both', async () => (await rows(p).count()) === 2);
    await rows(p).first().click();
    await p.getByRole('button', { name: 'Include who_name=ann' }).click();
    await until('one', async () => (await rows(p).count()) === 1);
    await w.done();
  }),

  journey('a query with a mistake is told where it is', async ({ browser, server }) => {
    needsRealServer(server);
    await filled(server);
    const w = await watched(browser, server.base, { expect: [/400/] }),
      p = w.page;
    await p.goto(server.base + '/logs?q=' + encodeURIComponent('{service_name="web"} |= '));
    await until('what is wrong', async () =>
      /line 1, col \d+/.test(await text(p, '.lg-box [role=alert]')),
    );
    await w.done();
  }),

  journey('like lines, and those of a host and of a service', async ({ browser, server }) => {
    needsRealServer(server);
    const w = await opened(browser, server, '/logs?w=gateway slow'),
      p = w.page;
    await rows(p).first().click();
    await p.getByRole('button', { name: 'Similar lines' }).click();
    await until('its pattern', () =>
      /gateway slow, <_> ms/.test(decodeURIComponent(p.url()).replaceAll('+', ' ')),
    );
    for (const to of ['/hosts/tower-1', '/services/web']) {
      await p.goto(server.base + to);
      const line = p.locator('.lg-last a.lg-r');
      await until('its lines on ' + to, () => line.count());
      await line.first().click();
      await until('the same in Logs', () => path(p).startsWith('/logs?'));
    }
    await w.done();
  }),

  journey('the page asks at its own pace', async ({ browser, server }) => {
    const w = await opened(browser, server, '/logs'),
      asked = [];
    w.page.on('request', (r) => /query_range.*limit=/.test(r.url()) && asked.push(r.url()));
    await new Promise((done) => setTimeout(done, 5000));
    assert.ok(asked.length <= 1, `every 10 s: ${asked.join(' ')}`);
    await w.done();
  }),

  journey('between a phone and a desk nothing is cut', async ({ browser, server }) => {
    const w = await opened(browser, server, '/logs', {
        context: { viewport: { width: 800, height: 900 } },
      }),
      p = w.page;
    await noSideways(p, '/logs');
    for (const b of await p.locator('.top > *, .qbar > *').all()) {
      const at = await b.boundingBox();
      assert.ok(!at || at.x + at.width <= 800, await b.innerText());
    }
    await picture(p, 'logs-800');
    await w.done();
  }),
];
