// The first page: services against the time before, new kinds of lines, saved queries.
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { look } from '../axe.mjs';
import { newPage, nano, open, push } from '../browser.mjs';
import { source } from '../source.mjs';

const { changeText } = await source('home/services.ts');
const { spanText } = await source('span.ts');
const page = await newPage(), hour = 3600e3, now = Date.now();

// Between eight and ten hours ago, where no other test has lines: an hour, and the hour before.
const end = Math.floor((now - 8 * hour) / 60e3) * 60e3, place = `services?from=${end - hour}&to=${end}`;

before(async () => {
  const line = (level, n, from) => Array.from({ length: n }, (_, i) => [nano(from + i * 60e3 + 1e3), `level=${level} msg="line ${i}"`]);
  await push({ service_name: 'risen' }, line('error', 20, end - 25 * hour));
  await push({ service_name: 'steady' }, [...line('error', 20, end - 2 * hour), ...line('error', 21, end - hour)]);
  await push({ service_name: 'risen' }, [...line('info', 30, end - 2 * hour), ...line('error', 2, end - 1.5 * hour), ...line('error', 40, end - hour)]);
  await push({ service_name: 'calm' }, [...line('info', 60, end - 2 * hour), ...line('info', 60, end - hour)]);
});

test('a change is said in few characters', () => {
  assert.deepEqual([[0, 0], [3, 0], [28, 2], [5, 2], [21, 20], [20, 20], [10, 20]].map(([a, b]) => changeText(a, b)), ['–', 'new', '14×', '2.5×', '+5 %', '±0 %', '−50 %']);
  assert.deepEqual([hour, 6 * hour, 90 * 60e3, 24 * hour, 60e3, 6 * hour + 30].map(spanText), ['hour', '6 hours', '90 minutes', 'day', 'minute', '6 hours']);
});

test('the service whose errors rose most is on top, and a click finds them', async () => {
  await open(page, place);
  const rows = page.locator('.overview tbody tr');
  await rows.filter({ hasText: '20×' }).waitFor();
  const seen = (await rows.evaluateAll((all) => all.map((r) => [r.querySelector('.svc'), r.cells[5], r.cells[6]].map((c) => c.textContent)))).filter(([name]) => ['risen', 'steady', 'calm'].includes(name));
  assert.deepEqual(seen, [['risen', '40', '20×'], ['steady', '21', '+5 %'], ['calm', '0', '–']]);
  assert.deepEqual(await look(page, 'services'), []);
  await page.getByRole('button', { name: 'Service', exact: true }).click();
  assert.deepEqual((await rows.locator('.svc').allTextContents()).filter((n) => ['risen', 'steady', 'calm'].includes(n)), ['calm', 'risen', 'steady']);
  await rows.filter({ hasText: 'risen' }).getByRole('link', { name: '40' }).click();
  await page.waitForURL(/explore/);
  const asked = new URLSearchParams(new URL(page.url()).hash.split('?')[1]);
  assert.equal(asked.get('q'), 'service_name:risen level>=error');
  await page.locator('.summary', { hasText: /^40 lines in/ }).waitFor();
  assert.equal(asked.get('from'), String(end - hour));
});

test('what failed stands above what was there', async () => {
  await open(page, place);
  await page.locator('.overview tbody tr').filter({ hasText: '20×' }).waitFor();
  await page.route('**/v1/services*', (r) => r.fulfill({ status: 503, body: 'too busy' }));
  await page.evaluate(() => { location.hash = location.hash.replace('&to=', '&to=0'); }); // the same time, written anew
  await page.getByRole('alert').getByText('too busy').waitFor();
  await page.getByLabel('Compare with').selectOption({ label: 'the same time a week ago' });
  await page.getByRole('alert').getByText(/too busy Showing data from \d\d:\d\d/).waitFor();
  assert.ok(await page.locator('.overview tbody tr').count() > 0, 'another time that fails takes nothing away');
  const failed = page.waitForResponse((r) => r.url().includes('/v1/services') && r.status() === 503);
  await page.getByLabel('Compare with').selectOption({ label: 'the hour before' });
  await failed; // else the store may answer, and nothing is left to try again
  await page.unroute('**/v1/services*');
  await page.getByRole('button', { name: 'Retry' }).click();
  await page.getByRole('alert').waitFor({ state: 'detached' });
  await page.locator('.overview tbody tr').filter({ hasText: '20×' }).waitFor();
});

test('without logs the page says how they come here', async () => {
  await open(page, `services?from=${now - 900 * 24 * hour}&to=${now - 899 * 24 * hour}`);
  await page.getByRole('heading', { name: 'No logs in this time' }).waitFor();
  await page.getByText('/loki/api/v1/push').waitFor();
  await page.getByRole('button', { name: 'Show later lines' }).waitFor();
  assert.deepEqual(await look(page, 'no-logs'), []);
});

test('words in the bar find lines', async () => {
  await open(page, place);
  await page.locator('nav [aria-current=page]', { hasText: 'Services' }).waitFor();
  await page.keyboard.press('/');
  await page.keyboard.insertText('line 7');
  await page.keyboard.press('Enter');
  await page.waitForURL(/explore/);
  await page.locator('.row', { hasText: 'line 7' }).first().waitFor();
  assert.equal(new URLSearchParams(new URL(page.url()).hash.split('?')[1]).get('q'), 'line 7');
});

test('the same time yesterday is another time to compare with', async () => {
  await open(page, place);
  await page.getByLabel('Compare with').selectOption({ label: 'the same time yesterday' });
  const row = page.locator('.overview tbody tr').filter({ hasText: 'risen' });
  await row.getByText('2×', { exact: true }).last().waitFor();
  assert.match(page.url(), /vs=yesterday/);
});
