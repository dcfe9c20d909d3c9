// What is typed into the dashboard editor is saved, or rejected with a reason.
import assert from 'node:assert/strict';
import { startMock } from '../../web/dev/mock.mjs';
import { picture, signIn, until, watched } from './tools.mjs';

const BOX = { y: 0, w: 12, h: 6 };
const DASHBOARD = {
  format: 1,
  title: 'Tanks',
  variables: [{ name: 'job', type: 'query', query: 'label_values(up, job)' }],
  panels: [
    { ...BOX, x: 0, id: 1, type: 'stat', title: 'Level', queries: [{ expr: 'vector(1)' }] },
    { ...BOX, x: 12, id: 2, type: 'text', title: 'Note', text: 'Fill on Mondays' },
  ],
};

/** Runs in the page. On a loaded machine, a toast could expire between two steps. */
function keepToasts() {
  const { setTimeout } = globalThis;
  const TOAST_MS = 6000;
  globalThis.setTimeout = (run, delay, ...rest) =>
    delay === TOAST_MS ? 0 : setTimeout(run, delay, ...rest);
}

/** Opens DASHBOARD for editing. */
const journey = (name, run) => ({
  name: `Dashboard edits: ${name}`,
  mock: true,
  async run({ browser }) {
    const mock = await startMock();
    try {
      const { page, done } = await watched(browser, mock.base, { expect: [/401/] }),
        api = mock.base + '/api/v1/belfry',
        get = async (path) => (await page.request.get(api + path)).json(),
        button = (name) => page.getByRole('button', { name, exact: true });
      await page.addInitScript(keepToasts);
      await signIn(page, mock);
      const headers = { 'X-Belfry-Csrf': (await get('/session')).csrf },
        created = await page.request.post(api + '/dashboards', { headers, data: DASHBOARD }),
        { id } = await created.json(),
        stored = async () => (await get(`/dashboards/${id}`)).dashboard,
        /** Waits for the end of edit mode, enters it again, and returns what the server has. */
        saved = async () => {
          await button('Edit').click();
          return stored();
        },
        rejected = (reason) => page.locator('.toasts').getByText(reason).first().waitFor();
      await page.goto(`${mock.base}/dash/${id}`);
      await button('Edit').click();
      await run({ page, button, stored, saved, rejected });
      await done();
    } finally {
      await mock.stop();
    }
  },
});

async function typeQuery(page, text) {
  await page.locator('.qrow :is(textarea, .cm-content)').first().click();
  await page.locator('.qrow .cm-content').focus();
  await page.keyboard.press('Control+A');
  await page.keyboard.insertText(text);
}

export const journeys = [
  journey('the field with the focus is saved', async ({ page, button, saved, rejected }) => {
    await button('Edit panel Level').click();
    await typeQuery(page, 'vector(2)');
    await page.keyboard.press('Control+S');
    assert.equal((await saved()).panels[0].queries[0].expr, 'vector(2)');

    await button('Variables').click();
    await page.getByLabel(/^Query/).fill('label_values(up, instance)');
    await button('Save').click();
    assert.equal((await saved()).variables[0].query, 'label_values(up, instance)');

    await button('Variables').click();
    await page.getByLabel(/^Name/).fill('a host');
    await page.keyboard.press('Control+S');
    await rejected('Variable name');
    await page.getByLabel(/^Name/).fill('host');
    await page.keyboard.press('Control+S');
    assert.equal((await saved()).variables[0].name, 'host');

    await button('Edit panel Level').click();
    await page.getByLabel('Decimals').fill('two');
    await button('Save').click();
    await rejected('Decimals: enter a number');
    await page.getByLabel('Decimals').fill('2');
    await button('Save').click();
    assert.equal((await saved()).panels[0].decimals, 2);
  }),

  journey('edited JSON is saved', async ({ page, button, saved, rejected }) => {
    const json = page.locator('textarea.json'),
      edit = async (from, to) => json.fill((await json.inputValue()).replace(from, to));
    await button('JSON').click();
    await edit('Tanks', 'Silos');
    await button('Save').click();
    assert.equal((await saved()).title, 'Silos');

    await button('JSON').click();
    await edit('Silos', 'Barns');
    await button('Done').click();
    await page.getByRole('heading', { name: 'Barns' }).waitFor();

    await button('JSON').click();
    await edit('"Barns"', 'Sheds');
    await button('Done').click();
    await rejected('is not valid JSON');
    assert.match(await json.inputValue(), /Sheds/);
    await picture(page, 'dash-json-invalid');
    await button('Revert').click();
    await button('Save').click();
    assert.equal((await saved()).title, 'Barns');
  }),

  journey('a change during a save stays unsaved', async ({ page, button, stored, saved }) => {
    const title = page.getByLabel('Title', { exact: true }),
      { promise: isTyped, resolve } = Promise.withResolvers();
    await page.route('**/dashboards/*', (route) => isTyped.then(() => route.continue()));
    await button('Settings').click();
    await title.fill('Silos');
    await button('Save').click();
    await title.fill('Barns');
    resolve();
    await page.locator('.toasts').getByText('Saved').waitFor();
    assert.equal((await stored()).title, 'Silos');
    await button('Save').click();
    assert.equal((await saved()).title, 'Barns');
  }),

  journey('undoing a removal keeps later changes', async ({ page, button, saved }) => {
    await button('More actions for panel Note').click();
    await button('Remove').click();
    const undo = page.locator('.toasts').getByRole('button', { name: 'Undo' });
    await page.getByRole('button', { name: /^Move Level/ }).press('Shift+ArrowDown');
    await undo.click();
    await until('two panels', async () => (await page.locator('.board .cell').count()) === 2);
    await button('Save').click();
    assert.deepEqual(
      (await saved()).panels.map((p) => [p.title, p.x, p.h]),
      [
        ['Level', 0, 7],
        ['Note', 12, 6],
      ],
    );
  }),
];
