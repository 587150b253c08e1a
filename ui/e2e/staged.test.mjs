// Pipes after LogQL, rows by time, lines as a table, and the links of older tables.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { before, test } from 'node:test';
import { look } from './axe.mjs';
import { complete, find, nano, newPage, open, push, stepStart } from './browser.mjs';

const page = await newPage({ timezoneId: 'Asia/Kolkata' });
const day = 86400e3;
// A line is logged every ten seconds. The 101st is exactly at midnight in the browser's zone.
const midnight = stepStart(day) - 5.5 * 3600e3;
const range = { from: midnight - 1000e3, to: midnight + 2000e3 };
const printer = '{app="printer"} | pattern "<_> finished for <user> with <pages> pages"';

before(async () => {
  const stream = (app, line) =>
    push(
      { app },
      Array.from({ length: 300 }, (_, i) => [nano(range.from + i * 10e3), line(i)]),
    );
  const id = (i) => `abcdef${String(i).padStart(26, '0')}`;
  await stream(
    'printer',
    (i) => `${i % 6 ? 'INFO' : 'ERROR'} finished for ${i % 3 ? 'ann' : 'bob'} with ${i} pages request_id=${id(i)}`,
  );
  await stream('proxy', (i) => `10.0.0.1 - - [-] "GET /jobs/${i} HTTP/1.1" 200 15 "-" "curl" rt=0.250 ${id(i)}`);
  await stream('worker', (i) => `level=${i % 3 ? 'info' : 'error'} msg="job done" duration=${i % 3 ? 10 : 40}ms`);
  await stream('docker', (i) => JSON.stringify({ level: 'WARNING', duration: 7, log: `tray=t${i % 2}` }));
});

const button = (name) => page.getByRole('button', { name, exact: true });
const choose = (label, option) => page.getByLabel(label, { exact: true }).selectOption(option);
const typed = () => new URLSearchParams(page.url().split('?')[1]).get('q');
const begin = (query, params) => open(page, find(query, { ...range, ...params }));
const lists = (n) => page.locator('.summary', { hasText: RegExp(`(^|of )${n} lines`) }).waitFor();
const hasFocus = () => page.locator('.results:focus-within').waitFor();

// shows waits until the table begins with these rows.
async function shows(...want) {
  const read = async () =>
    (await page.locator('.groups tbody tr').allInnerTexts())
      .slice(0, want.length)
      .map((row) => row.trim().replace(/\s+/g, ' '));
  const deadline = Date.now() + Number(process.env.UI_TIMEOUT_MS ?? 60e3);
  while (String(await read()) !== String(want) && Date.now() < deadline) await page.waitForTimeout(50);
  assert.deepEqual(await read(), want, typed());
}

test('LogQL has the table and the buttons of a search, and the focus stays in the results', async () => {
  await begin(printer);
  await page.getByRole('tab', { name: 'Table' }).click();
  await choose('Group by', 'user');
  await shows('ann 200', 'bob 100');
  await choose('Function', 'Share of errors');
  await shows('ann 200 0 %', 'bob 100 50 %');
  assert.equal(typed(), `${printer} | stats count(), share(level>=error) by user | sort count() desc`);
  assert.deepEqual(await look(page, 'staged-table'), []);
  await button('Remove the column share(level>=error)').click();
  await shows('ann 200', 'bob 100');
  await button('Chart').press('Enter');
  await page.getByRole('heading', { name: 'count() by user' }).waitFor();
  await hasFocus();
  await button('Table').click();
  await page.locator('.lvl', { hasText: 'error' }).click();
  await shows('bob 50');
  await page.locator('.lvl', { hasText: 'info' }).waitFor();
  await button('bob').press('Enter');
  await lists(50);
  await hasFocus();
  assert.match(typed(), /pages" \| where level:error user:bob$/);
  await button('Whole requests').click();
  await lists(100);
});

test('LogQL keeps its colours when pipes follow, and the words of a search have none', async () => {
  const isColoured = async (query) => {
    await begin(`${query} | stats count()`);
    await shows('300');
    const colourOf = (selector) =>
      page
        .locator(selector)
        .first()
        .evaluate((element) => getComputedStyle(element).color);
    return (await colourOf('.tok-string')) !== (await colourOf('.cm-line'));
  };
  assert.equal(await isColoured(printer), true);
  assert.equal(await isColoured('{app="printer"} finished'), false);
});

test('charts, histograms and sorted lists follow stages', async () => {
  await begin(`${printer} | stats quantile(0.9, pages) n by user | sort n | limit 1`, { tab: 'chart' });
  await page.locator('.series').first().waitFor();
  assert.deepEqual(await page.locator('.series').allTextContents(), ['bob']);
  await choose('Function', 'Sum');
  assert.match(typed(), /stats sum\(pages\) as n by/);
  await begin(`${printer} | histogram pages | fields count`);
  await page.getByText(/buckets in the whole time range\.$/).waitFor();
  await begin(`${printer} # all jobs`);
  await choose('Sort by', 'pages');
  await page.locator('.row .cell', { hasText: '299' }).waitFor();
  await page.getByRole('tab', { name: 'Table' }).click();
  await choose('Histogram of', 'pages');
  const row = page.locator('tr:has(.bucket)').first();
  const lines = await row.locator('td').nth(2).textContent();
  await row.click();
  await lists(lines);
});

test('a day begins in the zone of the page, and a row lists exactly its lines', async () => {
  const [first, second] = [midnight, midnight + day].map((at) => `${new Date(at).toISOString().slice(0, 10)} 00:00:00`);
  await begin('{app="proxy"} |= "GET" | stats count()');
  await choose('Group by', 'Time: day');
  await shows(`${first} 100`, `${second} 200`);
  await choose('Group by', 'route');
  await shows(`${first} /jobs/<_> 100`, `${second} /jobs/<_> 200`);
  assert.deepEqual(await look(page, 'staged-days'), []);
  for (const [start, lines] of [
    [first, 100],
    [second, 200],
  ]) {
    await button(start).click();
    await lists(lines);
    await page.goBack();
  }
  await button('_time').click();
  await page.locator('[aria-sort=ascending] button').first().click();
  await shows(`${second} /jobs/<_> 200`);
  await page.getByTitle('Time range and time zone').click();
  await page.getByLabel('Time zone').last().selectOption('UTC');
  await shows(`${first} /jobs/<_> 300`);
  await page.evaluate(() => localStorage.clear());
});

test('fields lists lines as a table, says that it is cut, and chooses columns', async () => {
  await begin(`${printer} | fields user, pages, _time, _msg`);
  await page.getByText('Showing only the first 200 lines.').waitFor();
  assert.deepEqual(await look(page, 'staged-fields'), []);
  // Only the export has more rows than max_entries_limit_per_query.
  await page.route('**/search/table?*', (route) => route.abort());
  const [file] = await Promise.all([page.waitForEvent('download'), button('CSV').click()]);
  await page.unroute('**/search/table?*');
  const lines = readFileSync(await file.path(), 'utf8')
    .trim()
    .split('\n');
  assert.deepEqual([file.suggestedFilename(), lines[0], lines.length], ['table.csv', 'user,pages,_time,_msg', 301]);
  assert.match(lines[1], /^ann,299,/);

  await begin(`${printer} | stats count() as n, max(pages) as most by user | fields most, user`);
  await button('most').click();
  await page.locator('[aria-sort=descending] button').click();
  await shows('297 bob', '299 ann');
  await button('bob').click();
  await lists(100);
});

test('the table in an older link has the same values', async () => {
  const old = (query, params) => begin(query, { tab: 'table', ...params });
  await old(printer, { by: 'user', of: 'pages', sort: '-0' });
  await shows('bob 100 148.5 148.5 282.2 294 297 14,850');
  await old('{app="docker"} | json | line_format "{{.log}}"', { by: 'tray', sort: '0' });
  await shows('t0 150', 't1 150');
  await old('{app="worker"} | logfmt | line_format "{{.msg}}"', { by: 'level', of: 'duration' });
  await shows(`info 200 ${'10 ms '.repeat(5)}2 s`, `error 100 ${'40 ms '.repeat(5)}4 s`);
  await old('{app="worker"} | logfmt | label_format level="{{upper .level}}"', { by: 'level' });
  await shows('INFO 200', 'ERROR 100');
  await old('{app="docker"}', { by: 'level' });
  await shows('WARNING 300');
  await old('{app=~"docker|proxy"}', { of: 'duration' });
  await shows('600 7 7 7 7 7 2,100');
  await old('{app=~"docker|proxy"}', { of: 'duration (access log)' });
  await shows(`600 ${'250 ms '.repeat(5)}75 s`);
  await begin('{app="docker"}', { top: 'duration' });
  await page.getByText('The 100 lines with the highest').waitFor();
  await page.locator('.row .cell', { hasText: '7' }).first().waitFor();
});

test('pipes and extracted fields are completed after stages', async () => {
  await begin(printer);
  await page.locator('.cm-content').focus();
  await page.keyboard.press('Control+End');
  for (const [keys, option] of [
    [' | sta', 'stats'],
    ['ma', 'max'],
    ['pag', 'pages'],
    [') by _t', '_time:1d'],
    [' | fie', 'fields'],
    ['ma', 'max(pages)'],
  ]) {
    await complete(page, keys, option);
  }
  await page.keyboard.press('Enter');
  await shows('99', '299');
  await page.locator('.cm-lintRange-error').waitFor({ state: 'detached' });
});

test('a search continues with stages, and clicks filter by their labels', async () => {
  const search = 'app:printer finished | regexp `for (?P<user>\\w+)`';
  await begin(`${search} | top user`);
  await shows('ann 200', 'bob 100');
  await button('bob').press('Enter');
  await lists(100);
  assert.equal(typed(), `${search} | where user:bob`);
  await page.locator('.lvl', { hasText: 'error' }).click();
  await lists(50);
  assert.equal(typed(), `${search} | where user:bob level:error`);
  await button('Remove user:bob').click();
  await button('Remove user:bob').waitFor({ state: 'detached' });
  await page.locator('.cm-content').focus();
  await page.keyboard.press('Control+End');
  for (const [keys, option] of [
    [' | to', 'top'],
    ['use', 'user'],
  ]) {
    await complete(page, keys, option);
  }
  await page.keyboard.press('Enter');
  await shows('bob 50');
});

test('a field of a line that the stages of a search have rewritten gets its parser', async () => {
  const search = 'app:docker | json | line_format "{{.log}}"';
  await begin(search);
  await page.getByRole('tab', { name: 'Table' }).click();
  await choose('Group by', 'tray');
  await shows('t0 150', 't1 150');
  await button('t1').press('Enter');
  await lists(150);
  assert.equal(typed(), `${search} | logfmt | where tray:t1`);
});

test('a chart has no values in the future', async () => {
  const future = Math.round(Date.now() / 1e3) + 6 * 3600;
  await begin(`vector(time()) > ${future}`, { from: 'now-1h', to: Date.now() + day });
  await page.getByRole('heading', { name: 'No data' }).waitFor();
});
