// The page in a real browser against a real store. UI_URL is the store's address; it is empty when the test begins.
// CHROMIUM is the browser; SHOTS, if set, a folder for screenshots of each page.
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { store } from './browser.mjs';
import { page } from './lines.mjs';

const shots = process.env.SHOTS;

async function push(streams) {
  const res = await fetch(store + '/loki/api/v1/push', { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify({ streams }) });
  assert.equal(res.status, 204, await res.text());
}

const nano = (ms, i = 0) => `${Math.round(ms)}${String(i).padStart(6, '0')}`;

// lines makes n lines over the last span milliseconds, every tenth an error.
function lines(app, n, span) {
  const now = Date.now() - 2000;
  return {
    stream: { app, env: 'test' },
    values: Array.from({ length: n }, (_, i) => [nano(now - span + (span * i) / n, i % 1000), JSON.stringify({ level: i % 10 ? 'info' : 'error', msg: `line ${i} of ${app}`, user: `u${i % 7}`, took: i % 90 })]),
  };
}

const open = async (hash) => {
  await page.goto('about:blank');
  await page.goto(`${store}/ui/#/${hash}`);
};
const q = (query, rest = '') => `explore?q=${encodeURIComponent(query)}${rest}`;
const shot = async (name) => { if (shots) await page.screenshot({ path: `${shots}/${name}.png` }); };

before(async () => {
  await push([lines('shop', 400, 3000e3), lines('mail', 100, 3000e3)]);
  await push([{ stream: { app: 'big' }, values: lines('big', 5000, 1500e3).values }]);
});

test('search from the query bar', async () => {
  await open('explore');
  await page.locator('.welcome').waitFor();
  await shot('welcome');
  await page.locator('.cm-content').click();
  await page.keyboard.insertText('{app="shop"} | json | level="error"');
  await page.keyboard.press('Enter');
  await page.getByText('40 lines in').waitFor();
  assert.match(page.url(), /q=/);
  assert.match(await page.locator('.row code').first().textContent(), /^line \d+ of shop user u\d took \d+$/, 'the message comes first');
  assert.equal(await page.locator('.row').first().locator('.lv').textContent(), 'error');
  await shot('search');
});

test('a page without a query says what there is', async () => {
  await open('explore');
  await page.locator('.welcome').getByRole('button', { name: 'shop', exact: true }).click();
  await page.getByText('400 lines in').waitFor();
});

test('a plain word is a search', async () => {
  await open('explore');
  await page.locator('.cm-content').click();
  await page.keyboard.insertText('LINE mail');
  await page.locator('button.primary').click();
  await page.getByText('100 lines in').waitFor();
  assert.equal(await page.locator('.cm-content').textContent(), 'LINE mail');
});

test('completion offers labels, values and functions', async () => {
  await open('explore');
  await page.locator('.cm-content').click();
  await page.keyboard.type('{ap');
  await page.locator('.cm-tooltip-autocomplete').getByText('app', { exact: true }).first().waitFor();
  await page.keyboard.press('Tab');
  await page.waitForFunction(() => document.querySelector('.cm-content').textContent === '{app=""}');
  await page.keyboard.press('Control+Space');
  await page.locator('.cm-tooltip-autocomplete').getByText('shop').waitFor();
  await page.keyboard.type('sh');
  await page.keyboard.press('Tab');
  await page.waitForFunction(() => document.querySelector('.cm-content').textContent === '{app="shop"}');
  await open('explore?again=1');
  await page.locator('.cm-content').click();
  await page.keyboard.type('count_o');
  await page.locator('.cm-tooltip-autocomplete').getByText('count_over_time').waitFor();
});

test('a click on a label of a line filters', async () => {
  await open(q('{env="test"} | json'));
  await page.locator('.row').first().waitFor();
  await page.locator('.row .mark').first().click();
  await page.getByRole('complementary', { name: 'Line' }).getByText('Fields', { exact: true }).waitFor();
  await shot('details');
  await page.getByRole('button', { name: 'Filter app=', exact: false }).first().click();
  await page.waitForURL(/app%3A/);
  const text = await page.locator('.cm-content').textContent();
  assert.match(text, /^\{env="test"\} \| json \| where app:(shop|mail)$/);
});

test('the list of fields filters', async () => {
  await open('explore');
  await page.locator('.fh', { hasText: 'app' }).click();
  await page.locator('li', { has: page.locator('.fh', { hasText: 'app' }) }).locator('[data-adds]', { hasText: 'mail' }).click();
  await page.getByText('100 lines in').waitFor();
  assert.equal(await page.locator('.cm-content').textContent(), 'app:mail');
});

test('dragging over the histogram zooms', async () => {
  await open(q('{app="shop"}'));
  await page.getByText('400 lines in').waitFor();
  const plot = await page.locator('.histogram .plot').boundingBox();
  await page.mouse.move(plot.x + plot.width * 0.5, plot.y + 20);
  await page.mouse.down();
  await page.mouse.move(plot.x + plot.width * 0.75, plot.y + 20, { steps: 5 });
  await page.mouse.up();
  await page.getByRole('menuitem', { name: 'What changed?' }).waitFor();
  await shot('drawn-over');
  await page.keyboard.press('Enter'); // zooms
  await page.waitForURL(/from=\d+/);
  await page.waitForFunction(() => /^\d+ lines/.test(document.querySelector('.summary')?.textContent ?? '') && !document.querySelector('.summary').textContent.startsWith('400 '));
  const n = Number(/^(\d+)/.exec(await page.locator('.summary').textContent())[1]);
  assert.ok(n > 50 && n < 200, `a quarter of the hour has ${n} lines`);
});

test('an error shows where it is and what was meant', async () => {
  await open(q('{app="shop"} | jsn'));
  const text = await page.getByRole('alert').textContent();
  assert.match(text, /Invalid query/);
  assert.match(text, /json/);
  await page.locator('.cm-lintRange-error').waitFor();
  await shot('error');
  await page.getByRole('button', { name: 'Apply fix' }).click();
  await page.getByText('400 lines in').waitFor();
});

test('a reload shows the same', async () => {
  await open(q('sum by (app) (count_over_time({env="test"}[5m]))', '&from=now-3h'));
  const series = page.locator('.values .series');
  await series.nth(1).waitFor();
  await shot('metric');
  await page.reload();
  await series.nth(1).waitFor();
  assert.deepEqual((await series.allTextContents()).sort(), ['mail', 'shop']);
  assert.equal(await page.locator('.cm-content').textContent(), 'sum by (app) (count_over_time({env="test"}[5m]))');
  assert.match(await page.locator('.timerange button').first().textContent(), /3 hours/);
});

test('5,000 lines scroll with few rows in the document', async () => {
  await open(q('{app="big"}', '&limit=5000'));
  await page.getByText('5,000 lines in').waitFor();
  const rows = () => page.locator('.row').count();
  assert.ok(await rows() < 120, `${await rows()} rows are in the document`);
  await page.locator('.virtual').evaluate((el) => { el.scrollTop = el.scrollHeight; });
  await page.getByText('line 0 of big').waitFor();
  assert.ok(await rows() < 120);
});

test('the lines around a line', async () => {
  await open(q('{app="shop"} |= "line 200 of"'));
  await page.locator('.row .mark').first().click();
  await page.getByRole('button', { name: 'Context' }).click();
  await page.getByText('line 201 of shop').waitFor();
  await page.getByText('line 199 of shop').first().waitFor();
  assert.match(await page.locator('.row.marked code').first().textContent(), /line 200 of/);
});

test('live tail shows what comes in, and pauses', async () => {
  await open(q('{app="live"}'));
  await page.getByRole('button', { name: /Live/ }).click();
  await page.locator('.pulse.live').waitFor();
  await push([{ stream: { app: 'live' }, values: [[nano(Date.now()), 'the first']] }]);
  await page.getByText('the first').waitFor();
  await page.getByRole('button', { name: 'Pause' }).click();
  await push([{ stream: { app: 'live' }, values: [[nano(Date.now()), 'the second']] }]);
  await page.waitForTimeout(500);
  assert.equal(await page.getByText('the second').count(), 0);
  await page.getByRole('button', { name: 'Resume' }).click();
  await page.getByText('the second').waitFor();
  await shot('tail');
  await page.getByRole('button', { name: /Stop/ }).click();
});

test('addresses of before open what they showed', async () => {
  await open(q('{app="shop"}', '&tab=fields'));
  await page.locator('.fields').getByText('took').waitFor();
  await open(q('{app="shop"}', '&tab=patterns'));
  await page.locator('.pattern').first().waitFor();
  await open(q('{app="shop"}', '&tab=stats'));
  await page.getByText('Bytes read').waitFor();
  await open(q('{app="shop"}', '&tab=history'));
  await page.locator('.history').getByText('{app="shop"}', { exact: true }).waitFor();
});

test('a query says what answered it', async () => {
  await open(q('sum by (user) (count_over_time({app="shop"} | json [5m]))'));
  await page.getByRole('button', { name: /^7 series in/ }).click();
  const panel = page.getByRole('complementary', { name: 'Statistics' });
  await panel.getByText('{app="shop"} | json').waitFor();
  await panel.getByText(/^(Lines|Columns)/).first().waitFor();
  await panel.getByText(/from 1 stream/).waitFor();
});

test('a column of a parsed field', async () => {
  await open(q('{app="shop"} | json'));
  await page.getByLabel('Add a column').selectOption('user');
  assert.match(await page.locator('.cell').first().textContent(), /^u\d$/);
  await page.locator('.heads').getByRole('button', { name: 'user' }).click();
  await page.getByRole('menuitem', { name: 'Remove column' }).click();
  await page.locator('.cell').first().waitFor({ state: 'detached' });
});

test('the raw line is shown, and the link of a line leads back to it', async () => {
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  await open(q('{app="shop"} |= "line 300 of"'));
  await page.locator('.row .mark').first().click();
  await page.getByText('Raw line').click();
  assert.match(await page.locator('.sent pre').textContent(), /^\{"level":"error",/);
  await page.getByRole('button', { name: 'Copy line' }).click();
  assert.match(await page.evaluate(() => navigator.clipboard.readText()), /"msg":"line 300 of shop"/);
  await page.getByRole('button', { name: 'Copy link' }).click();
  await page.getByText('Link copied').waitFor();
  const link = await page.evaluate(() => navigator.clipboard.readText());
  assert.ok(link.startsWith(store + '/ui/'), link);
  await page.goto('about:blank');
  await page.goto(link);
  assert.match(await page.locator('.row.marked code').first().textContent(), /line 300 of shop/);
});

test('lines are downloaded as text, JSON and CSV', async () => {
  await open(q('{app="mail"} | json'));
  await page.getByText('100 lines in').waitFor();
  await page.getByLabel('Add a column').selectOption('user');
  const get = async (kind) => {
    const wait = page.waitForEvent('download');
    await page.getByLabel('Download').selectOption(kind);
    const file = await (await wait).createReadStream();
    let text = '';
    for await (const piece of file) text += piece;
    return text.trimEnd().split('\n');
  };
  const text = await get('txt');
  assert.equal(text.length, 100);
  assert.match(text[0], /^\d{4}-\d\d-\d\dT[\d:.]+Z \{"level":/);
  const docs = (await get('jsonl')).map((l) => JSON.parse(l));
  assert.equal(docs.length, 100);
  assert.equal(docs[0].labels.app, 'mail');
  assert.match(docs[0].timestamp, /^\d{19}$/);
  const csv = await get('csv');
  assert.match(csv[0], /^\ufefftime \(.+\),user,line,labels,attributes$/);
  assert.equal(csv.length, 101);
  await page.evaluate(() => localStorage.clear());
});

test('by keyboard alone', async () => {
  await open('explore');
  await page.locator('.welcome').waitFor();
  await page.keyboard.press('/');
  await page.keyboard.insertText('{app="shop"}');
  await page.keyboard.press('Shift+Enter');
  await page.keyboard.insertText('|= "line 7 of"');
  await page.keyboard.press('Control+Enter');
  await page.getByText('1 line in').waitFor();
  await page.locator('.row .mark').first().focus();
  await page.keyboard.press('Enter');
  const line = page.getByRole('complementary', { name: 'Line' });
  await line.waitFor();
  await page.keyboard.press('Enter');
  await line.waitFor({ state: 'detached' });
});

test('nothing sticks out, wide and narrow', async () => {
  for (const width of [1440, 390]) {
    await page.setViewportSize({ width, height: width === 390 ? 844 : 900 });
    for (const [name, place] of Object.entries({ logs: q('{app="shop"} | json'), patterns: q('{app="shop"}', '&tab=patterns'), metric: q('sum by (app) (count_over_time({env="test"}[5m]))'), empty: q('{app="shop"} |= "nowhere"'), welcome: 'explore' })) {
      await open(place);
      await page.locator('.row, .pattern, .values td, .empty li').first().waitFor();
      await shot(`${name}-${width}`);
      const overflow = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
      assert.ok(overflow <= 0, `${name} is ${overflow} pixels too wide at ${width}`);
    }
  }
  await page.setViewportSize({ width: 1440, height: 900 });
});

test('dark and light', async () => {
  await open('explore');
  // The page is painted before the theme is set.
  const themed = async (theme) => page.waitForFunction((t) => document.documentElement.dataset.theme === t, theme);
  await page.getByTitle('Theme').click();
  await themed('dark');
  await shot('dark');
  await page.getByTitle('Theme').click();
  await themed('light');
});
