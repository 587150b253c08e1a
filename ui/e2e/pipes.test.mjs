// Everyday questions by clicks, which write a search with pipes. Each task has its number of clicks; the choice from a
// list counts as two. All expected figures are computed here from the lines.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { look } from './axe.mjs';
import { complete, find, nano, newPage, open, push, stepStart } from './browser.mjs';
import { source } from './source.mjs';

const { count, seconds } = await source('units.ts');
const page = await newPage({ permissions: ['clipboard-read', 'clipboard-write'] });
const to = stepStart(60e3);
const from = to - 3600e3;

const requests = Array.from({ length: 2370 }, (_, i) => ({
  id: `${(0x10000000 + i * 7919).toString(16)}-0000-4000-8000-${String(i).padStart(12, '0')}`,
  customer: ['acme', 'acme', 'globex', '=initech'][i % 4],
  route: i % 3 ? '/products/<_>' : '/pay',
  path: i % 3 ? `/products/${i}` : '/pay',
  failed: i % 4 === 2 && i < 1216,
  took: (((i * 7919) % 2370) + 1) / 1000,
}));
const failed = requests.filter((r) => r.failed);

before(async () => {
  const stream = (service_name, line) =>
    push(
      { service_name },
      requests.map((r, i) => [nano(from + i * 1500), line(r, i)]),
    );
  await stream('api', ({ id, customer, failed }, i) =>
    JSON.stringify({ level: failed ? 'error' : 'info', msg: 'handled', customer, req: { id }, user: `u${i % 700}` }),
  );
  // The proxy has the ID without a name.
  await stream(
    'proxy',
    (r) => `10.0.0.1 - - [-] "GET ${r.path} HTTP/1.1" 200 15 "-" "curl" rt=${r.took.toFixed(3)} ${r.id}`,
  );
  await push({ service_name: 'night' }, [
    [nano(from), '{"level":"error","tags":["a","b"]}'],
    [nano(from + 1), '{"tags":"b"}'],
  ]);
  await push({ job: 'backup' }, [[nano(to - 30 * 3600e3), 'job finished']]);
  await push({ job: 'report' }, [[nano(to - 5 * 3600e3), 'job finished']]);
});
await page.addInitScript(() => location.protocol === 'http:' && localStorage.clear());
const longAddresses = [];
page.on('request', (request) => request.url().length > 8000 && longAddresses.push(request.url().slice(0, 100)));

let clicks = 0;
const form = page.locator('.sidepanel');
const button = (name) => page.getByRole('button', { name, exact: true });
const input = (label) => page.getByLabel(label, { exact: true });
const typed = () => new URLSearchParams(page.url().split('?')[1]).get('q');
const summary = (n) => page.locator('.summary', { hasText: RegExp(`(^|of )${count(n)} lines?`) }).waitFor();
const rows = () =>
  page.locator('.groups tbody tr').evaluateAll((all) =>
    all.map((tr) =>
      [...tr.cells]
        .map((td) => td.textContent)
        .join(' ')
        .trim(),
    ),
  );

async function begin(search, params) {
  await open(page, find(search, { from, to, ...params }));
  await page.locator('.lvl, .empty, .metric').first().waitFor();
  clicks = 0;
}
async function click(locator) {
  clicks++;
  await locator.click();
}
async function choose(label, option) {
  clicks += 2;
  await input(label).selectOption(option);
}
async function fill(label, text) {
  clicks++;
  await input(label).fill(text);
}

// becomes waits until a function returns a value.
async function becomes(read, want) {
  const deadline = Date.now() + Number(process.env.UI_TIMEOUT_MS ?? 60e3);
  while (JSON.stringify(await read()) !== JSON.stringify(want) && Date.now() < deadline) await sleep(50);
  assert.deepEqual(await read(), want);
}

async function downloaded() {
  const [file] = await Promise.all([page.waitForEvent('download'), button('CSV').click()]);
  return readFileSync(await file.path(), 'utf8')
    .slice(1)
    .trim()
    .split('\n');
}

async function delivered(name) {
  const alerts = await (await fetch(`${process.env.ALERTMANAGER_URL}/api/v2/alerts`)).json();
  return alerts.filter((alert) => alert.labels.alertname === name);
}

test('the share of errors by customer, its file, its panel and its lines', async () => {
  await begin('service:api');
  await click(page.getByTitle('Group by customer in a table'));
  await choose('Function', 'Share of errors');
  await becomes(rows, ['acme 1,186 0 %', '=initech 592 0 %', 'globex 592 51.4 %']);
  assert.equal(typed(), 'service:api | stats count(), share(level>=error) by customer | sort count() desc');
  assert.equal(clicks, 3);

  await page
    .locator('.groups th')
    .getByRole('button', { name: /^share/ })
    .click();
  await becomes(async () => (await rows())[0], 'globex 592 51.4 %');
  assert.deepEqual(await downloaded(), [
    'customer,count(),share(level>=error)',
    `globex,592,${failed.length / 592}`,
    "'=initech,592,0",
    'acme,1186,0',
  ]);
  await button('Show LogQL').click();
  await becomes(() => page.locator('.logql code').count(), 2);
  assert.deepEqual(await look(page, 'pipes-share'), []);
  await button('Save or share').click();
  await button('Copy as Grafana panel').click();
  await page.getByText('Panel copied.').waitFor();
  const panel = JSON.parse(await page.evaluate(() => navigator.clipboard.readText()));
  assert.deepEqual(
    panel.targets.map(({ expr }) => expr.match(/\[\$__auto\]/g).length),
    [1, 3],
  );
  assert.equal(panel.fieldConfig.overrides[1].properties[0].value, 'percentunit');
  await page.keyboard.press('Escape');

  await page.locator('.groups').getByRole('button', { name: 'globex' }).press('Enter');
  await summary(592);
  assert.equal(typed(), 'service:api customer:globex');
});

test('p95 by route, as a table, as a chart, and on the first page', async () => {
  await begin('service:proxy');
  await click(page.getByRole('tab', { name: 'Table' }));
  await choose('Group by', 'route');
  await button('Remove the grouping by route').waitFor();
  await choose('Percentiles of', 'duration');
  const want = ['/products/<_>', '/pay'].map((route) => {
    const all = requests.flatMap((r) => (r.route === route ? r.took : [])).sort((a, b) => a - b);
    const at = (rank) => all[Math.floor(rank)] * (1 - (rank % 1)) + all[Math.ceil(rank)] * (rank % 1);
    return [route, count(all.length), ...[0.5, 0.95, 0.99].map((q) => seconds(at(q * (all.length - 1)), 4))].join(' ');
  });
  await becomes(rows, want);
  assert.equal(clicks, 5);

  await button('Chart').click();
  await choose('Column', 'p95(duration)');
  await page.getByRole('heading', { name: 'p95(duration) by route' }).waitFor();
  await choose('Function', 'Maximum');
  await page.getByRole('heading', { name: 'max(duration) by route' }).waitFor();
  assert.equal(await page.locator('.values td:nth-child(4)').first().textContent(), '2.37 s');
  assert.deepEqual(await look(page, 'pipes-chart'), []);
  await button('Save or share').click();
  await input('Save this query as').fill('Slowest');
  await button('Save for the team').click();
  await page.getByText('Saved for the team.').waitFor();
  await open(page, `services?from=${from}&to=${to}`);
  await page.locator('.panels .legend li', { hasText: /^\/pay[\d.]+ m?s$/ }).waitFor();
});

test('a chart by time has the cells of its table, also when it is saved or copied', async () => {
  await begin('service:api level:error | stats count() by _time:10m');
  await page.locator('.groups tbody tr').first().waitFor();
  const cells = (await rows()).map((row) => Number(row.split(' ').at(-1)));
  assert.equal(
    cells.reduce((a, b) => a + b),
    failed.length,
  );
  await button('Chart').click();
  await page.getByRole('heading', { name: 'count() per 10 minutes' }).waitFor();
  const figures = await page.locator('.values td').allTextContents();
  assert.deepEqual([figures[1], figures[3]], ['0', `${Math.max(...cells)}`]);
  await choose('Group by', 'customer');
  await page.getByRole('heading', { name: 'count() by customer per 10 minutes' }).waitFor();
  await button('Panel').click();
  await button('Copied').waitFor();
  const [target] = JSON.parse(await page.evaluate(() => navigator.clipboard.readText())).targets;
  assert.deepEqual([target.step, target.expr.includes('[10m]')], ['10m', true]);
  await button('Save or share').click();
  await input('Save this query as').fill('Failures');
  await button('Save for the team').click();
  await page.getByText('Saved for the team.').waitFor();
  await open(page, `services?from=${from}&to=${to}`);
  await page.locator('.panels > li', { hasText: 'Failures' }).getByText('per 10 minutes').waitFor();
});

test('a chart leads to its lines on a phone', async (t) => {
  const size = page.viewportSize();
  t.after(() => page.setViewportSize(size));
  await page.setViewportSize({ width: 390, height: 844 });
  await begin('service:api level:error | stats count() by customer', { tab: 'chart' });
  await page.locator('.values').getByRole('button', { name: 'Lines' }).click();
  await page.locator('.stacked .row').first().waitFor();
});

test('a percentile of a field and a split write a short search', async () => {
  await begin('service:proxy');
  await page.locator('.fh[title="duration"]').click();
  await page.getByRole('button', { name: /^p99/ }).click();
  await choose('Group by', 'route');
  await page.getByRole('heading', { name: 'p99(duration) by route' }).waitFor();
  assert.equal(typed(), 'service:proxy | stats p99(duration) by route');
  await page.locator('.values tr', { hasText: '/pay' }).getByRole('button', { name: 'Lines' }).click();
  await summary(790);
});

test('a histogram of latency, and the lines of a bar', async () => {
  await begin('service:proxy');
  await click(page.locator('.fh[title="duration"]'));
  await click(button('Histogram'));
  await becomes(async () => (await rows()).slice(0, 2), ['0 s 100 ms 99', '100 ms 200 ms 100']);
  assert.deepEqual([typed(), clicks], ['service:proxy | histogram duration', 2]);
  assert.deepEqual(await look(page, 'pipes-histogram'), []);
  await page.locator('.bucket i').last().click();
  await summary(71);
  assert.equal(typed(), 'service:proxy duration:[2.3s TO 2.4s}');
});

test('the ten slowest requests', async () => {
  await begin('service:proxy');
  await choose('Sort by', 'duration');
  const slowest = requests.map((r) => r.took.toFixed(3)).sort((a, b) => b - a);
  await becomes(async () => (await page.locator('.row .cell').allTextContents()).slice(0, 10), slowest.slice(0, 10));
  assert.deepEqual([typed(), clicks], ['service:proxy | sort duration desc', 2]);
  await choose('Sort by', 'Time');
  assert.equal(typed(), 'service:proxy');
});

test('all lines of the failed requests, which neither a tail nor an alert takes', async () => {
  await begin('service:api level>=error');
  await click(button('Whole requests'));
  await summary(2 * failed.length);
  assert.deepEqual([typed(), clicks], ['*:in(service:api level>=error | fields req_id)', 1]);
  await page.getByTitle(`Filter for service_name="proxy": ${failed.length} lines`).waitFor();
  assert.deepEqual(longAddresses, []);
  assert.deepEqual(await look(page, 'pipes-requests'), []);
  await button('Live').click();
  await page.getByText('takes its values from one time range').waitFor();
  await button('Alert').click();
  await form.getByText('takes its values from one time range').waitFor();
  assert.ok(await button('Save rule').isDisabled());
});

test('more groups than a query returns are ranked, drawn and downloaded', async () => {
  await begin('service:api | stats count() by user');
  await page.getByText('200 of 700 groups').waitFor();
  assert.equal((await downloaded()).length, 701);
  await page.locator('.groups th').getByRole('button', { name: /^user/ }).click();
  await page.locator('.groups th[aria-sort=ascending] button:first-child').click();
  await becomes(async () => (await rows())[0], 'u99 4');
  await button('Chart').click();
  await page.getByText('The chart shows only the first 50 groups.').waitFor();
  await begin('{service_name="api"} | top 1 customer', { tab: 'chart' });
  assert.deepEqual(await page.locator('.values .series').allTextContents(), ['acme']);
});

test('a table asks only for itself, takes clicks while it loads, and outlasts tabs and a tail', async () => {
  await begin('service:api | stats count()');
  await page.getByTitle('Group by customer in a table').waitFor();
  let release;
  const held = new Promise((done) => {
    release = done;
  });
  await page.route('**/search/table?*', (route) => held.then(() => route.continue()).catch(() => undefined));
  const again = [];
  const note = (request) => /detected_fields|\/labels/.test(request.url()) && again.push(request.url());
  page.on('request', note);
  await choose('Group by', 'customer');
  await input('Group by').locator('[value=customer]').waitFor({ state: 'detached' });
  await choose('Function', 'Share of errors');
  release();
  const first = async () => (await rows())[0];
  await becomes(first, 'acme 1,186 0 %');
  await page.unroute('**/search/table?*');

  await page.getByRole('tab', { name: 'Lines' }).click();
  await summary(requests.length);
  await page.getByRole('tab', { name: 'Table' }).click();
  await becomes(first, 'acme 1,186 0 %');
  page.off('request', note);
  assert.deepEqual(again, []);
  await button('Live').click();
  await button('Stop').waitFor();
  assert.match(typed(), /by customer/);
});

test('a row leads to its own lines where a term would find more', async () => {
  await begin('service:night | top tags');
  await button('b').click();
  await summary(1);
  assert.match(typed(), /\| tags="b" \| where \*$/);
});

test('the keyboard alone completes pipes, functions, fields and columns', async () => {
  await begin('service:api');
  await page.locator('.cm-content').focus();
  await page.keyboard.press('End');
  for (const [keys, option] of [
    [' | st', 'stats'],
    ['count_', 'count_uniq'],
    ['us', 'user'],
    [') by cus', 'customer'],
    [' | so', 'sort'],
    ['coun', 'count_uniq(user)'],
  ]) {
    await complete(page, keys, option);
  }
  await page.keyboard.press('Enter');
  await becomes(typed, 'service:api | stats count_uniq(user) by customer | sort count_uniq(user)');
  await becomes(rows, ['=initech 175', 'globex 175', 'acme 350']);
});

test('a ratio becomes an alert for each service with enough lines, and opens again', async () => {
  await begin('* | stats count(), share(level>=error) by service');
  await click(button('Alert'));
  await fill('Threshold (% over 5m)', '5%');
  await fill('Window', '150m');
  await fill('Minimum number of lines in the window', '20');
  await fill('Labels', 'team=shop');
  await form.getByText(/^It would have fired once above 5 % for api,/).waitFor();
  assert.deepEqual(await look(page, 'pipes-ratio'), []);
  await click(button('Save rule'));
  assert.equal(clicks, 6);
  const alerts = async () =>
    (await delivered('ErrorShareHigh')).map((a) => [
      a.labels.team,
      a.annotations.summary,
      /"error"/.test(a.annotations.lines),
    ]);
  await becomes(alerts, [['shop', 'ErrorShareHigh in api: expected at most 5 % over 150m, found 12.8 %', true]]);

  const search = '* | stats share(level>=error) by service';
  await page.goto((await delivered('ErrorShareHigh'))[0].generatorURL);
  await page.getByRole('heading', { name: 'share(level>=error) by service' }).waitFor();
  await page.getByText('Alert condition: above 5 % over 150m').waitFor();
  await becomes(() => page.locator('.values .series').allTextContents(), ['api']);
  await open(page, 'alerts');
  await becomes(() => page.locator('.watched code').textContent(), search);
  await button('Edit ErrorShareHigh').click();
  await button('Do not group by service').waitFor();
  const values = await form
    .locator('textarea, input:not([type=checkbox])')
    .evaluateAll((all) => all.map((el) => el.value));
  assert.deepEqual(values.slice(0, -1), ['ErrorShareHigh', search, '5%', '150m', '20', 'team=shop']);
});

test('a daily job that is silent', async () => {
  await begin('finished');
  await click(button('Alert'));
  await choose('Condition', 'Has not logged for');
  await button('Do not group by service_name').waitFor();
  await form.getByLabel('Watched groups').getByText('backup last logged 30 h ago').waitFor();
  await form.getByText(/^It would have fired once above 25 h for backup,/).waitFor();
  assert.deepEqual(await look(page, 'pipes-silent'), []);
  await click(button('Save rule'));
  assert.equal(clicks, 4);
  const alerts = async () =>
    (await delivered('FinishedSilent')).map((a) => [
      a.labels.service_name,
      a.annotations.summary.replace(/ \d+m \d+s/, ''),
    ]);
  await becomes(alerts, [['backup', 'FinishedSilent in backup: last logged 1d 6h ago']]);

  await open(page, 'alerts');
  await page.locator('.watched', { hasText: 'finishedsilent for over 25h, by service_name' }).waitFor();
  await button('Edit FinishedSilent').click();
  await becomes(() => Promise.all(['Silence', 'Window'].map((label) => input(label).inputValue())), ['25h', '7d']);
  await fill('Window', '8d');
  await form.locator('[aria-invalid=true]').waitFor();
});

test('an alert groups by a field, and a duration has its unit', async () => {
  await begin('service:proxy | stats max(duration)');
  await button('Alert').click();
  await form.getByLabel('Group by', { exact: true }).selectOption('method');
  await fill('Window', '3h');
  await fill('Threshold (seconds over 3h)', '2000ms');
  await fill('Name', 'Slow');
  await button('Save rule').click();
  const alerts = async () => (await delivered('Slow')).map((a) => a.annotations.summary);
  await becomes(alerts, ['Slow in GET: expected at most 2s over 3h, found 2.37s']);
});

test('where is the condition of an alert, and a limit is refused', async () => {
  const table = '* | stats count() as n, share(level>=error) as failed by service | where n>=20 failed>5%';
  await begin(`${table} | limit 1`);
  await button('Alert').click();
  await form.getByText('cannot use "top" or "limit"').waitFor();
  assert.ok(await button('Save rule').isDisabled());
  await form.locator('textarea').fill(table);
  await fill('Window', '150m');
  await fill('Name', 'Rows');
  await form.getByText(/^It would have fired once above 5 % for api,/).waitFor();
  await button('Save rule').click();
  await becomes(async () => (await delivered('Rows')).map((a) => a.labels.service_name), ['api']);
});

test('the panel of a ranking is its table', async () => {
  await begin('service:api | top 10 user');
  await page.evaluate(() => {
    navigator.clipboard.writeText = async (text) => {
      window.copied = JSON.parse(text);
    };
  });
  await button('Save or share').click();
  await button('Copy as Grafana panel').click();
  await page.getByText('Panel copied.').waitFor();
  const { type, targets } = await page.evaluate(() => window.copied);
  assert.deepEqual([type, targets[0].queryType], ['table', 'instant']);
  assert.match(targets[0].expr, /^topk\(10,.*\[\$__range\]/);
  await page.keyboard.press('Escape');
});
