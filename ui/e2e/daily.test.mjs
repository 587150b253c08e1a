// The daily moves with fields: percentiles, the slowest requests, tables and the field list. All expected values are
// computed here from the lines.
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { look } from './axe.mjs';
import { find, nano, newPage, open, push, stepStart } from './browser.mjs';
import { source } from './source.mjs';

const { bytes, count, seconds } = await source('units.ts');
const page = await newPage();
const to = stepStart(3600e3);
const from = to - 3600e3;
const times = (n, make) => Array.from({ length: n }, (_, i) => make(i));

// The slowest orders are the oldest ones, far behind the lines that the page loads. Many take exactly two seconds.
const orders = times(2400, (i) => ({
  n: i,
  ms: i < 40 ? 2500 + ((i * 37) % 40) * 25 : i % 4 === 0 ? 2000 : ((i * 7919) % 1999) + 0.5,
  size: 1000 + ((i * 613) % 2400),
  zone: `zone-${i % 3}`,
  route: ['/cart', '/pay'][i % 2],
  tags: [['gift', 'sale', 'gift'], ['sale'], []][i % 3],
  skus: [`TEA-${i % 7}`, `CUP-${i % 401}`],
}));
const requests = times(1500, (i) => ({
  client: i % 5 ? `10.0.${i % 3}.${i % 199}` : '203.0.113.7',
  status: i % 50 ? 200 : 502,
  bytes: 200 + i,
  seconds: (((i * 7919) % 1500) + 1) / 1000,
}));

before(async () => {
  const stream = (name, lines, first) =>
    push(
      { service_name: name },
      lines.map((line, i) => [nano(from + first + i * 1000), line]),
    );
  const order = ({ n, ms, size, zone, route, tags, skus }) => {
    const took = ms >= 1000 ? `${ms / 1000}s` : `${ms}ms`;
    // One service writes both formats.
    if (n % 10 === 9)
      return `level=info msg="order ${n}" took=${took} size=${size / 1000}kB zone=${zone} route=${route}`;
    const old = n === 0 && { err: { type: 'UpstreamError' } };
    const items = skus.map((sku) => ({ sku }));
    return JSON.stringify({
      level: 'info',
      msg: `order ${n}`,
      took,
      size: `${size}B`,
      zone,
      route,
      tags,
      items,
      ...old,
    });
  };
  const request = (r, i) =>
    `${r.client} - - [14/Mar/2025:08:15:01 +0000] "GET /p/${i} HTTP/1.1" ${r.status} ${r.bytes} ` +
    `"https://shop.example/" "curl/8.5.0" ${r.seconds.toFixed(3)}`;
  await stream('orders', orders.map(order), 0);
  await stream('worker', ['job finished with queue=mail'], 0);
  await stream('nginx', requests.map(request), 0);
  await stream(
    'dpkg',
    times(1100, (i) => `unpacked package ${i}`),
    2450e3,
  );
});

// Each test begins with the fields closed, and without columns.
await page.addInitScript(() => location.protocol === 'http:' && localStorage.clear());

const explore = async (service) => {
  await open(page, find(`{service_name=~"${service}"}`, { from, to }));
  await page.locator('.lvl').first().waitFor();
};
const typed = () => new URLSearchParams(page.url().split('?')[1]).get('q');
const field = (title) => page.locator('.fields li', { has: page.locator(`> .fh[title="${title}"]`) });
const unfold = async (title) => {
  const head = field(title).locator('.fh');
  if ((await head.getAttribute('aria-expanded')) === 'false') await head.click();
  return field(title);
};
const summary = (n) => page.locator('.summary', { hasText: RegExp(`(^|of )${count(n)} lines?`) }).waitFor();

// shows waits until the first elements of a selector have these texts. The cells of a row are joined by spaces.
async function shows(selector, want) {
  const read = () =>
    page
      .locator(selector)
      .evaluateAll((all) => all.map((el) => [...(el.cells ?? [el])].map((cell) => cell.textContent).join(' ')));
  const deadline = Date.now() + Number(process.env.UI_TIMEOUT_MS ?? 60e3);
  while (String((await read()).slice(0, want.length)) !== String(want) && Date.now() < deadline) {
    await page.waitForTimeout(50);
  }
  assert.deepEqual((await read()).slice(0, want.length), want);
}

function quantile(values, q) {
  const sorted = values.toSorted((a, b) => a - b);
  const rank = q * (sorted.length - 1);
  const weight = rank - Math.floor(rank);
  return sorted[Math.floor(rank)] * (1 - weight) + sorted[Math.ceil(rank)] * weight;
}
const sum = (values) => values.reduce((a, b) => a + b, 0);
const figures = (values) => [sum(values) / values.length, ...[0.5, 0.95, 0.99, 1].map((q) => quantile(values, q))];
const groups = (all, keyOf) => [
  ...all.reduce((map, x) => map.set(keyOf(x), [...(map.get(keyOf(x)) ?? []), x]), new Map()),
];

// listed returns a part of the first 100 rows of the list of lines, which has only the rows in sight in the document.
const listed = (part) =>
  page.locator('.virtual').evaluate(async (list, part) => {
    const rows = [];
    while (rows.length < 100) {
      for (const row of list.querySelectorAll('[data-row]')) {
        if (Number(row.dataset.row) === rows.length) rows.push(row.querySelector(part).textContent);
      }
      list.scrollTop += list.clientHeight;
      await new Promise(requestAnimationFrame);
    }
    return rows;
  }, part);

test('the field list has the fields of the whole range, although plain lines are the newest', async () => {
  await explore('.+');
  for (const title of ['client', 'user_agent', 'referrer', 'bytes', 'took', 'queue']) await field(title).waitFor();
  assert.equal(await field('path').locator('.num').textContent(), '', 'a closed field has no count');
  await (await unfold('path')).locator('.fh .num', { hasText: count(requests.length) }).waitFor();
  await (await unfold('err.type')).getByTitle('Filter for err.type="UpstreamError": 1 line').waitFor();
  const inJSON = orders.filter(({ n }) => n % 10 !== 9);
  const teas = groups(inJSON, ({ skus }) => skus[0]).map(([sku, all]) => sku + all.length);
  const skus = (await unfold('items.sku')).locator('li > button:first-child');
  await skus.first().waitFor();
  assert.ok(
    (await skus.allTextContents()).every((text) => teas.includes(text)),
    'too many arrays to count them all',
  );
  const gifts = inJSON.filter(({ tags }) => tags.includes('gift')).length;
  await (await unfold('tags')).getByTitle(`Filter for tags="gift": ${count(gifts)} lines`).click();
  await summary(gifts);
});

test('a number has its percentiles, and its chart any function', async () => {
  await explore('orders');
  const values = orders.map(({ ms }) => ms / 1000);
  const took = await unfold('took');
  const [average, ...others] = figures(values).map((s) => seconds(s));
  const names = ['p50', 'p95', 'p99', 'Maximum'];
  await shows('.numbers button', [
    `Minimum${seconds(Math.min(...values))}`,
    `Average${average}`,
    ...others.map((text, i) => names[i] + text),
  ]);
  await took.getByRole('button', { name: /^p95/ }).click();
  await page.getByRole('heading', { name: '95th percentile of took' }).waitFor();
  await page.getByLabel('Group by').selectOption('zone');
  await page.getByRole('heading', { name: '95th percentile of took by zone' }).waitFor();
  await page.getByLabel('Function').selectOption('Maximum');
  const highest = groups(orders, ({ zone }) => zone).map(([, all]) => Math.max(...all.map(({ ms }) => ms / 1000)));
  await shows(
    '.values td:nth-child(4)',
    highest.toSorted((a, b) => b - a).map((s) => seconds(s)),
  );
  await page.getByLabel('Function').selectOption('Sum');
  await page.getByRole('heading', { name: 'Sum of took by zone' }).waitFor();
});

test('the slowest lines are those of the whole range, and can be opened', async () => {
  await explore('orders');
  await (await unfold('took')).getByRole('button', { name: 'Slowest first' }).click();
  const highest = (key) => orders.toSorted((a, b) => b[key] - a[key] || b.n - a.n).slice(0, 100);
  const numbers = async () => (await listed('code')).map((text) => Number(/order (\d+)/.exec(text)[1]));
  await page.getByText('The 100 lines with the highest took').waitFor();
  const slowest = highest('ms').map(({ n }) => n);
  assert.deepEqual(await numbers(), slowest);
  await page.reload();
  await page.getByText('The 100 lines with the highest took').waitFor();
  await page.locator('.row .mark').first().click();
  const line = page.getByRole('complementary', { name: 'Line' });
  await line
    .getByText(RegExp(`order ${slowest[0]}\\b`))
    .first()
    .waitFor();
  await line.getByRole('button', { name: 'Next line' }).click();
  await line
    .getByText(RegExp(`order ${slowest[1]}\\b`))
    .first()
    .waitFor();
  assert.doesNotMatch(await line.textContent(), /sorted_by/);
  await page.keyboard.press('Escape');
  await page.getByLabel('Add a column').selectOption('size');
  await page.locator('.heads').getByRole('button', { name: 'size' }).click();
  await page.getByRole('menuitem', { name: 'Sort by highest value' }).click();
  await page.getByText('The 100 lines with the highest size').waitFor();
  assert.deepEqual(
    await numbers(),
    highest('size').map(({ n }) => n),
  );
  assert.deepEqual(await look(page, 'daily-sorted'), []);

  await explore('.+');
  await page.getByLabel('Sort by').selectOption('duration');
  await page.getByText('The 100 lines with the highest duration').waitFor();
  assert.deepEqual(await numbers(), slowest);
  // In an older link, the name meant only the field of access logs.
  await open(page, find('{service_name=~".+"}', { from, to, top: 'duration' }));
  await page.getByText('The 100 lines with the highest').waitFor();
  const durations = requests.map((request) => request.seconds).sort((a, b) => b - a);
  assert.deepEqual(
    await listed('.cell'),
    durations.slice(0, 100).map((value) => value.toFixed(3)),
  );
});

async function addColumn(label, option, name) {
  await page.getByLabel(label).selectOption(option);
  await page.getByRole('button', { name: `Remove the column ${name}` }).waitFor();
}

test('a table has counts and percentiles of its groups, and a row filters', async () => {
  await explore('orders');
  await page.getByRole('tab', { name: 'Table' }).click();
  await page.getByLabel('Group by').selectOption('zone');
  await page.getByRole('button', { name: 'Remove the grouping by zone' }).waitFor();
  await page.getByLabel('Group by').selectOption('route');
  await page.getByRole('button', { name: 'Remove the grouping by route' }).waitFor();
  await addColumn('Percentiles of', 'took', 'p99(took)');
  await addColumn('Function', 'Maximum of took', 'max(took)');
  await addColumn('Function', 'Sum of took', 'sum(took)');
  await addColumn('Function', 'Average of took', 'avg(took)');
  await page.locator('.groups th').getByRole('button', { name: /^max/ }).click();
  const rows = groups(orders, ({ zone, route }) => `${zone} ${route}`)
    .map(([name, all]) => ({ name, values: all.map(({ ms }) => ms / 1000) }))
    .sort((a, b) => Math.max(...b.values) - Math.max(...a.values));
  const want = rows.map(({ name, values }) =>
    [
      name,
      values.length,
      ...[...figures(values).slice(1), sum(values), figures(values)[0]].map((s) => seconds(s, 4)),
    ].join(' '),
  );
  await shows('.groups tbody tr', want);
  await page.reload();
  await shows('.groups tbody tr', want);
  assert.deepEqual(await look(page, 'daily-table'), []);
  await page.locator('.groups tbody tr').first().click();
  await page.locator('.row').first().waitFor();
  await summary(rows[0].values.length);
  await page.getByRole('tab', { name: 'Table' }).click();
  await shows('.groups tbody tr', want.slice(0, 1));
});

test('the table in a link of 0.11.0 shows which address sends most, and ranks all groups if it is cut', async () => {
  await open(page, find('service:nginx', { from, to, tab: 'table', by: 'client' }));
  const good = requests.filter(({ status }) => status < 500).length;
  await shows('.lvl', [`error${requests.length - good}`, `1xx–4xx${count(good)}`]);
  const clients = groups(requests, ({ client }) => client);
  await page.getByText(`200 of ${clients.length} groups`).waitFor();
  await shows('.groups tbody tr', ['203.0.113.7 300']);
  await open(page, find('service:nginx', { from, to, tab: 'table', by: 'client', of: 'bytes', sort: '-max' }));
  const rows = clients
    .map(([name, all]) => ({ name, values: all.map((request) => request.bytes) }))
    .sort((a, b) => b.values.at(-1) - a.values.at(-1));
  const text = ({ name, values }) =>
    [name, values.length, ...[...figures(values), sum(values)].map((n) => bytes(n, 4))].join(' ');
  await shows('.groups tbody tr', rows.slice(0, 200).map(text));
  await page.locator('.groups th').getByRole('button', { name: /^max/ }).click();
  await shows('.groups tbody tr', rows.toReversed().slice(0, 200).map(text));
  await page.locator('.groups tbody tr').first().click();
  await summary(rows.at(-1).values.length);
  assert.equal(typed(), `service:nginx client:${rows.at(-1).name}`);
});

test('a link of 0.11.0 sorts the lines of a search, and a table adds pipes', async () => {
  const search = 'tags:gift took>1s ORDER';
  const found = orders.filter(({ n, tags, ms }) => n % 10 !== 9 && tags.includes('gift') && ms > 1000);
  await open(page, find(search, { from, to, top: 'size' }));
  await page.getByText('The 100 lines with the highest size').waitFor();
  const sizes = found.map(({ size }) => size).sort((a, b) => b - a);
  assert.deepEqual((await listed('.cell')).map(parseFloat), sizes.slice(0, 100));
  await page.getByRole('tab', { name: 'Table' }).click();
  await page.getByLabel('Group by').selectOption('err.type');
  await page.getByRole('button', { name: 'Remove the grouping by err.type' }).waitFor();
  await page.getByLabel('Group by').selectOption('zone');
  await shows('.groups tbody tr', [`(none) zone-0 ${found.length - 1}`, 'UpstreamError zone-0 1']);
  assert.equal(typed(), `${search} | stats count() by err.type, zone | sort count() desc`);
  await page.locator('.groups tbody tr').first().click();
  await summary(found.length - 1);
  assert.ok(typed().startsWith(`${search} `), typed());
});
