// The pages of a cluster that has been at work: three members, rules that fire, tables and delete requests, a query
// under way. UI_URL is a member that lives; UI_DEAD is the name of one that was killed, UI_TENANT a tenant, UI_SLOW a
// query that takes its time. See integration/ui/ui_test.go.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newPage, store } from './browser.mjs';

const shots = process.env.SHOTS;
const page = await newPage();

const open = async (hash) => {
  await page.goto('about:blank');
  await page.goto(`${store}/ui/#/${hash}`);
};

// atBoth opens a page at a wide and a narrow screen, waits for what it must show, and sees that nothing sticks out.
async function atBoth(name, ready) {
  for (const [width, height] of [[1440, 900], [390, 844]]) {
    await page.setViewportSize({ width, height });
    await open(name);
    await ready();
    await page.waitForTimeout(200);
    if (shots) await page.screenshot({ path: `${shots}/cluster-${name}-${width}.png`, fullPage: true });
    const overflow = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
    assert.ok(overflow <= 0, `${name} is ${overflow} pixels too wide at ${width}`);
  }
}

test('the ring has three members, and one of them is dead', async () => {
  const all = page.locator('#members tbody tr');
  await atBoth('ring', async () => {
    await all.nth(2).waitFor();
    await all.locator('.state.bad').first().waitFor();
  });
  const rows = await all.allTextContents();
  assert.equal(rows.length, 3);
  assert.equal(rows.filter((r) => r.includes('unhealthy')).length, 1);
  assert.match(rows.find((r) => r.includes(process.env.UI_DEAD)), /unhealthy.*Forget/);
  for (const r of rows) assert.match(r, /3[0-9]\.\d%/, 'equal members own equal parts');
  await page.locator('.sum a', { hasText: '1 of 3 unhealthy' }).waitFor();
});

test('rules, and an alert that fires', async () => {
  const first = page.locator('#rules tbody tr').first();
  await atBoth('rules', () => first.locator('.state.bad', { hasText: 'firing' }).waitFor());
  assert.match(await first.textContent(), /ErrorsInShop/, 'what fires is on top');
  const alert = page.locator('#alerts').getByRole('button', { name: /ErrorsInShop/ });
  assert.match(await alert.textContent(), /50 lines in 1h, above 5/);
  await alert.click();
  await page.locator('#alerts').getByText('severity=critical').waitFor();
  await page.getByText('app:lines:count1m').first().waitFor();
  await page.locator('.rail').getByLabel('1 alert is firing').waitFor();
});

test('storage: tables and delete requests', async () => {
  await atBoth('storage', async () => {
    await page.locator('table.storage tbody tr').first().waitFor();
    await page.getByText(/^This member (compacts|last compacted|has not compacted)/).waitFor();
  });
  await page.getByText('Chunks in memory').waitFor();
  await page.locator('table.deletes').getByText('{app="shop"} |= "secret"').waitFor();
});

test('tenants and how much of their limits they use', async () => {
  await atBoth('tenants', () => page.locator('#tenants .share').first().waitFor());
  await page.getByRole('button', { name: 'All limits' }).first().click();
  await page.getByText('max_query_series').first().waitFor();
});

test('a running query is shown and stopped', async () => {
  const query = process.env.UI_SLOW;
  const begin = Date.now();
  const answer = fetch(`${store}/loki/api/v1/query_range?query=${encodeURIComponent(query)}`, { headers: { 'X-Query-Tags': 'Source=dashboard' } });
  const row = page.locator('#queries tbody tr').filter({ hasText: query }); // a rule may be evaluated at the same time
  await atBoth('queries', () => row.waitFor());
  const text = await row.textContent();
  assert.ok(text.includes('dashboard') && /\d+(\.\d+)? m?s/.test(text), text);
  await row.getByRole('button', { name: 'Stop' }).click();
  const res = await answer;
  assert.equal(res.status, 422, await res.text());
  assert.ok(Date.now() - begin < 50000, 'it ended before its bucket answered');
  await row.waitFor({ state: 'detached' });
});

test('a slow query says what it does, and is stopped on the server', async () => {
  // The lines of the shop are in memory, those behind them in a bucket that does not answer.
  const query = process.env.UI_SLOW.replace('="slow"', '=~"shop|slow"');
  await open(`explore?q=${encodeURIComponent(query)}`);
  const progress = page.locator('.notice.slow');
  await progress.getByText(/^Running for \d+ s$/).waitFor();
  const listed = async () => (await (await fetch(`${store}/logstore/api/v1/queries`)).json()).queries.filter((q) => q.query.includes('shop|slow'));
  const running = async () => (await listed()).length;
  assert.ok(await running() > 0);
  // The server does not know yet what other members have read, which may be all.
  if ((await listed()).some((q) => q.bytes_read > 1000)) await progress.getByText(/\d kB read/).waitFor();
  await progress.getByRole('button', { name: 'Stop' }).click();
  await page.getByRole('alert').getByText(/^Stopped after \d+ s\.$/).waitFor();
  const end = Date.now() + 40000;
  while (await running() > 0) assert.ok(Date.now() < end, 'it still runs on the server');
});

test('the dead member is forgotten without a complaint', async () => {
  const dialogs = [];
  page.on('dialog', (dialog) => { dialogs.push(dialog.type()); dialog.accept(); });
  await open('ring');
  const answer = page.waitForResponse((r) => r.request().method() === 'POST' && r.url().includes('/ring'));
  await page.getByRole('button', { name: 'Forget' }).click();
  assert.equal((await answer).status(), 204);
  await page.locator('.sum a', { hasText: '2 healthy' }).waitFor();
  assert.deepEqual(dialogs, ['confirm']);
});
