// A click leads to just the lines that it names, and old or incomplete data say so.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { before, test } from 'node:test';
import { click, find, nano, newPage, open, push, shot, stepStart } from './browser.mjs';

// PHONE=1 is for screenshots.
const phone = process.env.PHONE ? { width: 390, height: 800 } : undefined;
const page = await newPage({ viewport: phone ?? { width: 1280, height: 800 } });
const at = stepStart(1e3) - 600e3;
const button = (name) => page.getByRole('button', { name, exact: true });
const rows = page.locator('.row code');
const typed = () => new URLSearchParams(page.url().split('?')[1]).get('q');
const lines = (n, line, ms = (i) => at + i) => Array.from({ length: n }, (_, i) => [nano(ms(i)), line(i)]);

before(async () => {
  await open(page, 'explore');
  await page.getByText('To send logs').waitFor();
  await shot(page, 'values-empty');

  const fields = (i) => ({
    n: 1000 + i,
    python: ['3.1', '3.10', '3.12'][i % 3],
    took: ['20ms', '1.5s', '9000'][i % 3],
    size: i % 11 < 2 ? String(i) : `x${i % 11}`,
  });
  const order = (i) => JSON.stringify(fields(i));
  await push({ app: 'shop' }, lines(150, order));
  const second = () => at;
  const item = (i) => `item ${1000 + i} done`;
  await push({ app: 'web' }, lines(120, item, second));
  await push({ app: 'web', track: 'canary' }, [[nano(at + 1), 'canary']]);
  const own = [
    'msg=first request_id=web01-req-11',
    'GET /?id%3Dweb01-req-11',
    '\x1b[31mweb01-req-11\x1b[0m',
    'end of web01-req-11.',
  ];
  const others = ['request_id=web01-req-110', 'a-web01-req-11', 'web01-req-11-2', 'xweb01-req-11', 'web01-req-11.2'];
  const ids = (i) => [...own, ...others][i];
  await push({ app: 'ids' }, lines(9, ids));
  const request = (i) => `route=/a status=${['503', '-', '200'][i]}`;
  await push({ app: 'api' }, lines(3, request));
});

test('the context has the chosen line, and only its stream', async () => {
  await open(page, find('service:web "item 1030 "'));
  await click(rows);
  await click(button('Context'));
  for (const again of [false, true]) {
    if (again) await page.reload();
    await page.getByLabel('Context scope').getByText('the same stream').waitFor({ state: 'attached' });
    await page.locator('.row.marked').waitFor();
    assert.deepEqual(await page.locator('.row.marked code').allTextContents(), ['item 1030 done']);
    await shot(page, `values-context-${again}`);
  }
  await page.locator('.virtual').evaluate((list) => list.scrollTo(0, 0));
  await page.locator('[data-row="0"]').getByText('item').waitFor();
  await page.getByLabel('Context scope').selectOption({ label: 'app web' });
  await page.locator('[data-row="0"]').getByText('canary').waitFor({ state: 'attached' });
});

test('a trace has only its own ID, also after an escape', async () => {
  await open(page, find('service:ids first'));
  await click(rows);
  await click(button('Trace'));
  await page.getByText('4 lines from 1 service').waitFor({ state: 'attached' });
  await shot(page, 'values-trace');
});

test('a field has its values and its statistics, and names what these leave out', async () => {
  await open(page, find('service:shop', { tab: 'fields' }));
  const field = async (name) => {
    const item = page.locator('.fields > ul > li').filter({ has: page.locator(`.fh[title="${name}"]`) });
    await item.locator('.fh').evaluate((head) => head.ariaExpanded === 'true' || head.click());
    return item;
  };
  await (await field('took')).getByText('Left out: 50 values').waitFor();
  await (await field('size')).getByText('x2', { exact: true }).waitFor();
  const python = await field('python');
  await python.getByText('3.10').waitFor();
  await shot(page, 'values-fields');
  const numbers = await field('n');
  await click(numbers.getByText('Top values'));
  await numbers.getByText('1000').waitFor();
  await click(python.getByText('3.10'));
  await page.locator('.summary', { hasText: /^50 lines/ }).waitFor({ state: 'attached' });
});

test('the values of a field come with the warnings of the store', async () => {
  await page.route('**/v1/query?*', async (route) => {
    const json = await (await route.fetch()).json();
    await route.fulfill({ json: { ...json, warnings: ['a member is missing'] } });
  });
  await open(page, find('service:api', { tab: 'fields' }));
  await page.locator('.fields').getByText('A member is missing').first().waitFor();
  await page.unrouteAll({ behavior: 'ignoreErrors' });
});

test('a term after a pipe is moved before it, and a sorted download has all lines', async () => {
  for (const [text, fixed] of [
    ['service:shop | stats count() python:3.12', 'service:shop python:3.12 | stats count()'],
    ['service:shop | json | top python "a|b" | limit 1', 'service:shop | json | where "a|b" | top python | limit 1'],
    ['service:shop | sort n desc python', 'service:shop python | sort n desc'],
  ]) {
    await open(page, find(text));
    await button('Apply fix').waitFor();
    await shot(page, 'values-fix');
    await click(button('Apply fix'));
    assert.equal(typed(), fixed);
  }
  await rows.first().waitFor();
  const [file] = await Promise.all([page.waitForEvent('download'), page.getByLabel('Download').selectOption('txt')]);
  const numbers = [...readFileSync(await file.path(), 'utf8').matchAll(/"n":(\d+)/g)].map(([, n]) => Number(n));
  assert.deepEqual([numbers.length, numbers[0], numbers.at(-1)], [150, 1149, 1000]);
});

test('the lines of a row lack those whose comparison failed', async () => {
  await open(page, find('service:api | logfmt | status>=500 | stats count() by route'));
  await page.getByText('so it is false for their lines').waitFor();
  await shot(page, 'values-comparison');
  await click(page.locator('.groups tbody tr').getByText('/a'));
  await rows.first().waitFor();
  assert.equal(await rows.count(), 1);
});

test('typing goes on at the end of the query, and the rail keeps the time range', async () => {
  await open(page, 'explore?from=now-3h&to=now');
  await page.locator('.cm-content').waitFor();
  await click(button('shop'));
  await rows.first().waitFor();
  await page.keyboard.type('/ x');
  assert.match(await page.locator('.cm-content').textContent(), /:shop x$/);
  await click(page.getByRole('link', { name: 'Services' }));
  await page.waitForURL(/services\?from=now-3h&to=now/);
});

test('a query of the team is replaced only after a question', async () => {
  await open(page, find('service:api'));
  await click(button('Save or share'));
  await page.getByLabel('Save this query as').fill('Requests');
  await page.keyboard.press('Enter');
  await page.getByText('Saved for the team.').waitFor();
  page.once('dialog', (dialog) => dialog.dismiss());
  await click(button('Replace for the team'));
  await page.getByText('Not saved.').waitFor();
  await shot(page, 'values-replace');
  page.once('dialog', (dialog) => dialog.accept());
  await click(button('Replace for the team'));
  await page.getByText('Saved for the team.').waitFor();
});

test('a late poll says so, and takes its answer when it comes', async () => {
  await page.clock.install();
  await open(page, 'operate');
  const state = page.locator('.sum a', { hasText: 'Members' });
  await state.getByText('1 healthy').waitFor();
  const held = Promise.withResolvers();
  await page.route('**/ring', held.resolve);
  await page.clock.fastForward(5000);
  const route = await held.promise;
  await page.clock.fastForward(11000);
  await page.getByText(/Still waiting for members.*Showing data from/).waitFor();
  await state.getByText('unknown').waitFor();
  await shot(page, 'values-late');
  await route.continue();
  await state.getByText('1 healthy').waitFor();
});
