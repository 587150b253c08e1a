// What stands around the lines of the page for queries: levels, fields, columns, charts, and its states.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { go, nano, push, shot } from '../browser.mjs';
import { source } from '../source.mjs';
import { end, fault, look, minute, page, params, row, shop, summary, written } from './shop.mjs';

const { allLevels, levelsIn, turned } = await source('explore/fields/levels.ts');
const { titleOf } = await source('explore/charts/title.ts');
const { rise } = await source('explore/charts/rise.ts');
const { change } = await source('explore/charts/compare.ts');

test('levels are read from the query and taken out', () => {
  assert.equal(allLevels('{a="b"} | detected_level=~"error|warn"'), '{a="b"}');
  assert.deepEqual(levelsIn('{a="b"} | detected_level=~"critical|fatal|warn"'), ['critical', 'warn']);
  const all = ['error', 'warn', 'info'];
  assert.deepEqual([turned(null, all, 'warn', false), turned(['warn'], all, 'warn', false), turned(['warn'], all, 'info', true), turned(null, all, 'info', true)], [['warn'], [], ['warn', 'info'], ['error', 'warn']]);
});

test('a chart says what it shows', () => {
  for (const [query, title] of [
    ['quantile_over_time(0.95, {a="b"} | json | unwrap duration_ms | __error__="" [5m]) by (service_name)', '95th percentile of duration_ms by service_name'],
    ['sum by (status, app) (count_over_time({a="b"} | json [5m]))', 'Lines by status and app'], ['sum(rate({a="b"} | detected_level="error" [5m]))', 'Errors per second'],
    ['topk(10, sum by (a) (count_over_time({a="b"} [$__step])))', 'Lines by a (top 10)'], ['avg_over_time({a="b"} | logfmt | unwrap bytes(size) [5m])', 'Average of size'], ['rate({a="b"}[1m]) / rate({a="c"}[1m])', ''],
  ]) assert.equal(titleOf(query), title, query);
});

test('a rise of errors is found, and noise is none', () => {
  const bars = (counts) => counts.map((error, i) => ({ start: i, end: i + 1, counts: { error } }));
  const found = rise(bars([...Array(30).fill(3), 5, 9, 20, 40, ...Array(20).fill(60)]));
  assert.ok(found.start >= 27 && found.start <= 32 && found.end >= 34 && found.end <= 38, JSON.stringify(found));
  assert.deepEqual(rise(bars([...Array(80).fill(0), ...Array(40).fill(1)])), { start: 73, end: 90, onset: 80 }, 'a steady one is no noise');
  for (const none of [Array(60).fill(40), [...Array(30).fill(40), ...Array(30).fill(60)], [...Array(30).fill(0), 90, ...Array(29).fill(0)], Array(60).fill(0)]) assert.equal(rise(bars(none)), null);
  assert.deepEqual([[5, 0], [0, 0], [70, 10], [104, 100], [39, 100]].map(([a, b]) => change(a, b).text), ['new', '–', '7×', '+4 %', '−61 %']);
});

test('the legend filters, and says what was there before', async () => {
  await look(shop, { vs: 'before' });
  await summary('1,201');
  const level = (name) => page.locator('.levels').getByRole('button', { name: new RegExp(`^${name}`) });
  await level('error').getByText('was 0').waitFor();
  await level('error').click();
  await summary(40);
  assert.equal(await written(), `${shop} level:error`);
  assert.match(await level('info').textContent(), /1,160/, 'the other levels still say how many they have');
  assert.deepEqual([await level('error').getAttribute('aria-pressed'), await level('info').getAttribute('aria-pressed')], ['true', 'false']);
  await level('warn').click({ modifiers: ['Control'] });
  await summary(41);
  await level('warn').click();
  await summary(1);
  await level('warn').click();
  await summary('1,201');
  assert.equal(await written(), shop);
});

test('a time that is drawn over, and the rise that the page marks, are compared', async () => {
  await look();
  await page.getByRole('button', { name: 'What changed?' }).click();
  await page.getByRole('region', { name: 'What changed?' }).waitFor();
  const [from, to] = params().get('changed').split('-').map(Number);
  assert.ok(from >= fault - 12 * minute && from <= fault && to > fault, `${new Date(from)} to ${new Date(to)}`);
  assert.ok(await page.locator('.chosen').count() === 2, 'both times are marked');
  await page.keyboard.press('Escape');
  await page.locator('.changed').waitFor({ state: 'detached' });
  const plot = page.getByRole('slider', { name: /histogram/ });
  await plot.focus();
  for (const key of ['Home', 'ArrowRight', 'Shift+ArrowRight', 'Shift+ArrowRight', 'Enter']) await page.keyboard.press(key);
  await page.getByRole('menuitem', { name: /What changed\?/ }).waitFor();
  await page.getByRole('menuitem', { name: /Zoom/ }).click();
  await page.waitForURL((u) => u.hash.includes(`to=`) && !u.hash.includes(`to=${end}`));
  // The bounds of inner bars are in nanoseconds.
  assert.equal(BigInt(params().get('to')) - BigInt(params().get('from')), BigInt(3 * minute) * 1000000n);
});

test('fields have their top values, and show what a click writes', async () => {
  await look();
  const field = page.locator('li', { has: page.locator('> .fh', { hasText: 'status' }) });
  // A status with few values is open from the start.
  const value = field.locator('[data-adds*="504"]').first();
  await value.hover();
  assert.equal(await page.locator('.ghost').getAttribute('data-text'), 'status:504');
  assert.equal(await written(), shop, 'it is no part of the query yet');
  assert.match(await value.textContent(), /504.*40/);
  await shot(page, 'fields');
  await value.click();
  await summary(40);
  assert.equal(await written(), `${shop} status:504`);
  await page.getByLabel('Find a field or value').fill('orders');
  await page.locator('.fields').getByText('gateway').waitFor({ state: 'detached' });
});

test('columns have an order and a width, and stay', async () => {
  await look();
  for (const name of ['status', 'duration_ms']) await page.getByLabel('Add a column').selectOption(name);
  const heads = () => page.locator('.heads button[aria-haspopup]').allTextContents();
  assert.deepEqual(await heads(), ['status', 'duration_ms']);
  await page.locator('.heads').getByRole('button', { name: 'duration_ms' }).click();
  await page.getByRole('menuitem', { name: 'Move left' }).click();
  assert.deepEqual(await heads(), ['duration_ms', 'status']);
  const edge = page.getByRole('separator', { name: 'Width of status' }), width = async () => Number(await edge.getAttribute('aria-valuenow'));
  const before = await width(), box = await edge.boundingBox();
  await page.mouse.move(box.x + 3, box.y + 5);
  await page.mouse.down();
  await page.mouse.move(box.x + 53, box.y + 5, { steps: 3 });
  await page.mouse.up();
  assert.equal(await width(), before + 50);
  await edge.focus();
  await page.keyboard.press('ArrowLeft');
  assert.equal(await width(), before + 40);
  const cells = await page.locator('.row').first().locator('.cell').evaluateAll((all) => all.map((c) => [c.title, Math.round(c.getBoundingClientRect().width)]));
  assert.deepEqual(cells[1], ['status', before + 40]);
  await page.reload();
  await row('proxied').first().waitFor();
  assert.deepEqual([await heads(), await width()], [['duration_ms', 'status'], before + 40]);
  await page.evaluate(() => localStorage.clear());
  await page.reload();
});

test('series have names, units and a way to their lines', async () => {
  await look('max_over_time({env="shop"} | json | unwrap duration_ms | __error__="" [5m]) by (service_name)', { vs: 'before' });
  const series = page.locator('.values tbody tr');
  await series.locator('.up').first().waitFor();
  assert.match(await series.first().textContent(), /^gateway.*1 s.*new/);
  assert.deepEqual(await page.locator('.values .series').allTextContents(), ['gateway', 'orders']);
  await page.locator('th').getByRole('button', { name: 'service_name' }).click();
  await page.locator('.values .series').first().click();
  assert.deepEqual(await page.locator('.values .series').evaluateAll((all) => all.map((b) => b.getAttribute('aria-pressed'))), ['true', 'false']);
  await shot(page, 'series');
  await series.filter({ hasText: 'orders' }).getByRole('button', { name: 'Lines' }).click();
  await row('served').first().waitFor();
  assert.equal(await row('deadline').count(), 0, 'the series has not counted lines without a duration');
  assert.match(await written(), /^\{env="shop", service_name="orders"\} \| json/);
});

test('what fails leaves the lines where they are, with a way out', async () => {
  await look();
  await summary('1,201');
  await page.locator('.cm-content').click();
  await page.keyboard.press('Control+End');
  await page.keyboard.insertText(' | jsn');
  await page.keyboard.press('Enter');
  await page.getByRole('alert').getByText('did you mean json?').waitFor();
  await page.getByText('Results of the previous query').waitFor();
  assert.ok(await page.locator('.row').count() > 10);
  await page.getByRole('button', { name: 'Apply fix' }).click();
  await summary('1,201');
  assert.equal(await written(), `${shop} | json`);
  await look(`${shop} |= "nowhere"`);
  await page.locator('.empty li', { hasText: 'Without |= "nowhere"' }).getByText('1,201 lines').waitFor();
  await page.getByRole('button', { name: 'Remove filter' }).click();
  await summary('1,201');
});

test('words are searched for behind a selector', async () => {
  await look('{service_name="auth"}');
  await page.locator('.cm-content').click();
  await page.keyboard.press('Control+End');
  await page.keyboard.type(' disabled cache');
  await page.keyboard.press('Enter');
  await summary(1);
  assert.equal(await written(), '{service_name="auth"} disabled cache');
});

test('the page refreshes by itself, and live ends when one goes elsewhere', async () => {
  const now = () => push({ env: 'beat' }, [[nano(Date.now()), `beat ${Date.now()}`]]);
  await now();
  await go(page, `explore?${new URLSearchParams({ q: '{env="beat"}', from: 'now-5m', to: 'now' })}`);
  await summary(1);
  await page.getByLabel('Auto refresh: off').selectOption('5');
  await now();
  await summary(2);
  await page.getByLabel(/^Refresh every/).selectOption('0');
  await page.getByRole('button', { name: 'Live' }).click();
  await page.locator('.pulse.live').waitFor();
  await page.getByRole('link', { name: 'Explore' }).click();
  await page.locator('.welcome').waitFor();
  assert.equal(await page.locator('.pulse').count(), 0);
  assert.match(await page.getByTitle('Time range and time zone').textContent(), /Last 5 minutes/, 'the time stays');
});
