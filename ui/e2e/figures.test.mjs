// The law of figures, on seeded lines with odd ranges, zones and values: each number equals what was pushed and what
// its link lists, and the points of a count add up to its table. FIGURES_SEED draws other lines and ranges.
// The browser's clock stands at an odd time of yesterday, and some lines lie beyond it.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { click, find, nano, newPage, open, push, shot, stepStart, store } from './browser.mjs';
import { generator } from './random.mjs';

const { below, one } = generator(Number(process.env.FIGURES_SEED ?? 1));
const [minute, hour, day] = [60e3, 3600e3, 86400e3];
const now = stepStart(day) - day + 3 * hour + 2 * minute + 17_345;
// The clocks of this zone are 5:45 hours ahead, so its days begin within a step.
const zone = 'Asia/Katmandu';
const midnight = Math.floor(now / day) * day - 345 * minute;

// A third of the lines lie exactly on a minute, where steps end.
const lines = Array.from({ length: 4000 }, (_, id) => {
  const at = now + 10 * minute - below(one([hour, 16 * hour, 5 * day]));
  const [level, customer, took] = [one(['info', 'error']), one(['1.10', '1.1', 'a "b"', undefined]), one([5, 50, '?'])];
  return { at: id % 3 ? at : at - (at % minute), id, level, customer, took };
}).sort((a, b) => a.at - b.at);
await push(
  { service_name: 'shop' },
  lines.map(({ at, ...fields }) => [nano(at), JSON.stringify(fields)]),
);
const within = (from, to, keep = () => true) => lines.filter((l) => l.at >= from && l.at < to && keep(l)).length;
const isError = (line) => line.level === 'error';

const page = await newPage({ timezoneId: 'America/New_York', viewport: { width: 1280, height: 800 } });
await page.clock.install();
await page.clock.setFixedTime(now);
await page.addInitScript((zone) => {
  if (location.host) localStorage.setItem('logstore.settings', JSON.stringify({ zone }));
}, zone);

const numberIn = (text) => Number(/[\d,]+/.exec(text)[0].replaceAll(',', ''));
const row = (name) => page.locator('.overview tbody tr', { has: page.getByRole('link', { name, exact: true }) });
const services = (params) => open(page, `services?${new URLSearchParams(params)}`);

// listed waits until Explore says that it has found so many lines.
const listed = (n) =>
  page.locator('.summary', { hasText: new RegExp(`(^|of )${n.toLocaleString('en')} lines? in`) }).waitFor();

// points returns the values of all series of the chart.
async function points() {
  await page.locator('.values').waitFor();
  const [file] = await Promise.all([page.waitForEvent('download'), page.getByLabel('Download').selectOption('json')]);
  return JSON.parse(await readFile(await file.path())).flatMap((s) => s.values.map(([, value]) => Number(value)));
}

// shots takes a picture at two widths.
async function shots(name) {
  if (!process.env.SHOTS) return;
  for (const width of [390, 1280]) {
    await page.setViewportSize({ width, height: 800 });
    await shot(page, `figures-${name}-${width}`);
  }
}

const odd = (length) => {
  const to = now - below(length);
  return { from: to - length - below(length / 4), to };
};
// Each range comes with its times, and with how much earlier the comparison range is. A relative one chooses its start.
const ranges = [
  ...[odd(10 * minute), odd(3 * hour), odd(40 * hour)].map((r) => [r, r.from, r.to]),
  [{ from: 'now/d', to: 'now/d' }, midnight, now, day],
  [{ from: 'now-2d', to: 'now', vs: 'yesterday' }, now - 2 * day, now, 2 * day],
  [{ from: 'now-6h', to: 'now' }, now - 6 * hour - (now % (5 * minute)), now],
];

for (const [i, [range, from, to, shift = to - from]] of ranges.entries()) {
  // Explore lists the future of "Today", too.
  const until = range.to === 'now/d' ? midnight + day : to;

  test(`Services counts ${JSON.stringify(range)}`, async () => {
    await services(range);
    const cells = row('shop').locator('td');
    const titles = [2, 6].map(async (n) => numberIn(await cells.nth(n).getAttribute('title')));
    assert.deepEqual(await Promise.all(titles), [within(from, to), within(from - shift, to - shift, isError)]);
    assert.equal(numberIn(await cells.nth(5).textContent()), within(from, to, isError));
    await click(cells.nth(5).locator('a'));
    await listed(within(from, until, isError));
  });

  test(`a chart adds up to the lines of ${JSON.stringify(range)}`, async () => {
    const queries = [
      'service:shop | stats count() by customer',
      'sum(count_over_time({service_name="shop"}[$__step]))',
    ];
    await open(page, find(queries[i % 2], { ...range, tab: 'chart' }));
    const start = range.from === 'now-6h' ? now - 6 * hour : from;
    assert.equal(
      (await points()).reduce((a, b) => a + b),
      within(start, to),
    );
  });
}

test('today is compared with the same hours of yesterday, and a comparison that fails says so', async () => {
  await open(page, find('service:shop', { from: 'now/d', to: 'now/d', vs: 'yesterday' }));
  assert.equal(
    numberIn(await page.locator('.lvl.error .then').textContent()),
    within(midnight - day, now - day, isError),
  );
  await click(page.getByRole('tab', { name: 'What changed?' }));
  await page.waitForURL(/changed=/);
  const compared = ['changed', 'before'].flatMap((name) => new URLSearchParams(page.url()).get(name).split('-'));
  const [from, to, otherFrom, otherTo] = compared.map(Number);
  assert.ok(to <= now + minute && to - from === otherTo - otherFrom, page.url());
  await page.route(/v1\/query\?/, (route) => route.fulfill({ status: 503, body: 'too busy' }));
  await click(page.getByRole('tab', { name: 'Lines' }));
  await page.getByLabel('Compare', { exact: true }).selectOption('before');
  await page.getByText('Comparison: too busy').waitFor();
  await page.unrouteAll();
});

test('a dragged time has the lines that its menu names', async () => {
  await open(page, find('service:shop', odd(10 * hour)));
  await page.locator('.column').first().waitFor();
  const { x, y, width } = await page.getByRole('slider').boundingBox();
  await page.mouse.move(x + 0.313 * width, y + 20);
  await page.mouse.down();
  await page.mouse.move(x + 0.447 * width, y + 20, { steps: 2 });
  await page.mouse.up();
  const named = numberIn(/[\d,]+ lines/.exec(await page.locator('.menu', { hasText: 'Zoom' }).textContent())[0]);
  await page.getByRole('menuitem', { name: /Zoom/ }).click();
  await listed(named);
});

test('the lines of a series are those that it counted, and only a count has an average', async () => {
  const range = odd(hour);
  const samples = '{service_name="shop"} | json | unwrap took | __error__="" | level="error"';
  const query = `sum by (customer) (sum_over_time(${samples} [$__step]))`;
  for (const customer of ['1.10', undefined]) {
    await open(page, find(query, range));
    const labels = JSON.stringify({ customer });
    const series = page.locator('.values tr', { has: page.locator(`[title^='${labels}']`) });
    await series.waitFor();
    assert.equal(await series.locator('td.num').nth(1).textContent(), '–');
    await click(series.getByRole('button', { name: 'Lines' }));
    await listed(within(range.from, range.to, (l) => isError(l) && l.customer === customer && l.took !== '?'));
  }
});

test('a step that has not ended is no fall, and a typed window skips nothing unsaid', async () => {
  await push(
    { service_name: 'tick' },
    Array.from({ length: 1200 }, (_, i) => [nano(now - 20 * hour + i * minute), 'INFO tick']),
  );
  const count = (window) => `sum(count_over_time({service_name="tick"}[${window}]))`;
  for (const window of ['$__step', '5m']) {
    await open(page, find(count(window), { from: 'now-12h', to: 'now-1s', vs: 'before' }));
    await page.locator('.values th', { hasText: 'Change' }).waitFor();
    const [, min, , max, last] = await page.locator('.values td').allTextContents();
    assert.deepEqual([min, max, last], ['5', '5', '5'], window);
    if (window !== '5m') await shots('chart');
  }
  await open(page, find(count('1m'), { from: 'now-24h' }));
  assert.equal((await points()).filter(Boolean).length, 1200);
  assert.equal(await page.locator('.notice').count(), 0);
  await open(page, find(count('1m'), { from: 'now-2d' }));
  await page.getByText('The chart skips the lines of 60 s in every 2 min.').waitFor();

  const body = JSON.stringify({ name: 'Ticks', query: count('$__step') });
  assert.ok((await fetch(`${store}/logstore/api/v1/saved_queries`, { method: 'PUT', body })).ok);
  await services({});
  await page.locator('.legend', { hasText: 'Last5per 5 minutes' }).waitFor();
});

test('the first seconds of a step set no share, average or shortfall', async () => {
  // Every tenth request fails and is slow. One of those is the only line of the newest step.
  const end = now - (now % hour) + 2e3;
  const request = (i) => JSON.stringify(i % 10 ? { level: 'info', size: 20 } : { level: 'error', size: 920 });
  await push(
    { service_name: 'steady' },
    Array.from({ length: 4000 }, (_, i) => [nano(end - 1500 - i * 2e3), request(i)]).reverse(),
  );
  const range = { from: end - 2 * hour, to: end };
  const [steady, errors] = ['{service_name="steady"}', '{service_name="steady"} |= "error"'];
  const count = (lines) => `sum(count_over_time(${lines}[$__step]))`;
  const values = async (query) => {
    await open(page, find(query, range));
    return new Set(await points());
  };
  const most = Math.max(...(await values(`${count(steady)} # the rate`)));
  const [, min, , , last] = await page.locator('.values td').allTextContents();
  assert.deepEqual([min, last], [`${most}`, `${most}`]);
  assert.deepEqual(await values(`${count(steady)} < ${most} or vector(0)`), new Set([0]));
  // The steps have 15 or more lines, and so at most two errors in 15.
  assert.ok(Math.max(...(await values(`${count(errors)} / ${count(steady)}`))) < 0.14);
  assert.ok(
    Math.max(...(await values(`avg_over_time(${steady} | json | unwrap size [$__step]) by (service_name)`))) < 141,
  );
});

test('no field and no comment widens the bars of the histogram', async () => {
  const [from, to] = [now - 50 * hour, now];
  await open(page, find('{service_name="shop"} # the rate was [5m]\n| json | rate="" | id < 4000', { from, to }));
  await listed(within(from, to));
});

test('marks have their true times, and a service that has left comes last', async () => {
  const write = (service_name, from, to, line) =>
    push(
      { service_name },
      Array.from({ length: (to - from) / 20e3 }, (_, i) => [nano(from + i * 20e3), line(from + i * 20e3)]),
    );
  // It is 08:47 in the zone. One service stopped at 18:47, and another one has been slow since 06:47.
  await write('left', now - 15 * hour, now - 14 * hour, () => 'INFO sent');
  await write('search', now - 26 * hour, now - 4 * minute, (at) => `INFO took_ms=${at > now - 2 * hour ? 900 : 40}`);
  await services({});
  await row('left').getByText('no lines since ≈18:50').waitFor();
  assert.equal(await page.locator('.svc').last().textContent(), 'left');
  await row('search').getByText('slow since ≈06:45').waitFor();
  await page.getByText('From 02:45.').waitFor();
  assert.deepEqual(await page.locator('.overview .axis').first().locator('i').allTextContents(), [
    '04:00',
    '06:00',
    '08:00',
  ]);
  await page.locator('.legend b').waitFor();
  await shots('services');

  await services({ from: 'now-30m', vs: 'yesterday' });
  await row('search').getByText('slow since before 08:17').waitFor();
  await services({});
  await click(row('left').locator('.svc'));
  await page.locator('[data-row]', { hasText: '18:46:57' }).waitFor();
});

test('a late refresh says so until the store answers', async () => {
  await services({});
  await row('left').waitFor();
  await page.getByRole('progressbar').waitFor({ state: 'detached' });
  const { promise: answered, resolve: answer } = Promise.withResolvers();
  await page.route(/only=counts/, (route) => answered.then(() => route.continue()));
  const late = page.locator('.notice', { hasText: 'The refresh is late' });
  await Promise.all([page.waitForRequest(/only=counts/), page.clock.fastForward(30e3)]);
  await page.clock.fastForward(15e3);
  await late.waitFor();
  answer();
  await late.waitFor({ state: 'detached' });
  await page.unrouteAll();
});

test('new patterns of several days have dates, and an empty baseline gives nothing to compare', async () => {
  await services({ from: 'now-2d' });
  assert.match(await page.locator('.new time').first().textContent(), /^\d\d-\d\d \d\d:\d\d$/);
  await shots('days');
  await open(page, find('service:left', { from: 'now-16h', changed: `${now - 15 * hour}-${now - 14 * hour}` }));
  await page.getByRole('heading', { name: 'Nothing to compare' }).waitFor();
  await shots('changed');
  await open(page, find('*', { from: 'now-16h', changed: `${now - 15 * hour}-${now - 14 * hour}` }));
  await page.locator('.changed td', { hasText: 'sent' }).waitFor();
  await page.waitForLoadState('networkidle');
  assert.equal(await page.locator('.changed .empty').count(), 0, 'a new service among others is a change');
});

test('a range that starts after its end is refused for that cause', async () => {
  for (const place of ['services?', `${find('*')}&`]) {
    await open(page, `${place}from=now-1h&to=now-2h`);
    await page.getByRole('alert').getByText('must start before it ends').waitFor();
  }
});
