// What the store holds and refuses. Its rate limit lets 2 MiB pass.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { look } from './axe.mjs';
import { click, nano, newPage, open, push, store } from './browser.mjs';
import { source } from './source.mjs';

const { bytes } = await source('units.ts');
const page = await newPage();
const now = Date.now();
const hour = 3600e3;
const lines = (n, age, length = 992) =>
  Array.from({ length: n }, (_, i) => [nano(now - age + i), `${i} `.padEnd(length, 'x')]);

async function rows(name) {
  const all = page.getByRole('region', { name, exact: true }).locator('tbody tr:not(.sender)');
  await all.first().waitFor();
  return all.evaluateAll((list) => list.map((row) => [...row.cells].map((cell) => cell.textContent).filter(Boolean)));
}

async function statusOfOperate(style, text) {
  await open(page, 'operate');
  const state = page.locator(`.sum .${style}`, { hasText: text });
  await state.waitFor();
  return state;
}

test('an empty store is green', async () => {
  await click(await statusOfOperate('good', 'no recent losses'));
  await page.getByText('No lines were refused or dropped.').waitFor();
  await page.getByText('No lines in this time range.').waitFor();
});

test('the largest services and labels show before a flush, and lead to their lines', async () => {
  for (const pod of 'abcde')
    await push({ service_name: 'checkout', pod }, [...lines(20, 47 * hour), ...lines(100, hour / 2)]);
  await push({ service_name: 'mailer' }, [...lines(200, 47 * hour), ...lines(200, 3 * hour)]);
  await open(page, 'usage');
  assert.deepEqual(await rows('Largest services'), [
    ['checkout', '500 kB', '100 kB', '5×', '5'],
    ['mailer', '200 kB', '200 kB', '±0 %', '1'],
  ]);
  assert.deepEqual(await page.locator('.two .odd').allTextContents(), ['5×']);
  assert.deepEqual((await rows('Labels with the most values'))[0], ['pod', 'checkout', '5', '5']);

  await page.getByLabel('Time range').selectOption('1h');
  await page.getByRole('link', { name: 'mailer' }).waitFor({ state: 'detached' });
  await click(page.getByRole('link', { name: 'checkout' }));
  await page.locator('.row').first().waitFor();
});

test('refused lines turn Operate from green, and Usage names the settings', async () => {
  await assert.rejects(push({ service_name: 'checkout' }, lines(2000, 0)), /rate limit/);
  await statusOfOperate('odd', '2,000 lines refused');
  await assert.rejects(push({ service_name: 'checkout' }, lines(1, 0, 300e3)), /max entry size/);
  const state = await statusOfOperate('bad', '1 line lost');
  assert.deepEqual(await look(page, 'operate-losses'), []);
  await click(state);
  assert.deepEqual(
    (await rows('Refused and dropped lines')).map((row) => row.slice(0, 5)),
    [
      ['lost', 'Line too long line_too_long', 'limits_config.max_line_size: 256KB', '1', '1'],
      [
        'retried',
        "Tenant's rate limit exceeded rate_limited",
        'limits_config.ingestion_rate_mb: 0.001',
        '2,000',
        '2,000',
      ],
    ],
  );
});

test('each loss names its streams, or else its client', async () => {
  const refused = (stream, values) => assert.rejects(push(stream, values));
  for (const n of [1, 2, 3, 4]) {
    const pod = `billing-export-7d9f8b6c5d-${n}`;
    const stream = { app: 'billing-export', container: 'exporter', namespace: 'payments', pod };
    await refused(stream, lines(1 + n, 0, 300e3));
  }
  const headers = { 'Content-Type': 'application/json', 'X-Forwarded-For': '192.0.2.7' };
  await fetch(`${store}/loki/api/v1/push/loki/api/v1/push`, { method: 'POST', headers, body: '{}' });

  await open(page, 'usage');
  const senders = (reason) => page.locator('.discards tbody', { hasText: reason }).locator('.who');
  await senders('wrong_endpoint').getByText('192.0.2.7 via 127.0.0.1').waitFor();
  assert.match(await senders('rate_limited').textContent(), /^checkout from 127.0.0.1{service_name="checkout"}$/);
  assert.match(await senders('line_too_long').first().textContent(), /^billing-export from .*7d9f8b6c5d-4"/);
  assert.equal(await senders('line_too_long').count(), 3);
  assert.deepEqual(await look(page, 'usage-senders'), []);
  await click(page.getByRole('button', { name: 'Show 2 more' }));
  await senders('line_too_long').getByText('{service_name="checkout"}').waitFor();
});

test('pushes without a tenant lead from a tenant to all tenants', async () => {
  const other = process.env.UI_TENANTS_URL;
  for (let i = 0; i < 20; i++) {
    assert.equal((await fetch(`${other}/loki/api/v1/push`, { method: 'POST', body: '{}' })).status, 401);
  }
  const operator = await newPage({ extraHTTPHeaders: { 'X-Scope-OrgID': 'acme' } });
  await operator.goto(`${other}/ui/#/usage`);
  await operator.getByText('20 pushes without a known tenant').waitFor();
  assert.deepEqual(await look(operator, 'usage-unknown-tenant'), []);
  await click(operator.getByRole('button', { name: 'Show the senders' }));
  await operator.locator('header .bad', { hasText: '20 pushes lost' }).waitFor();
  const group = operator.locator('.discards tbody', { hasText: 'Unknown tenant: No tenant in X-Scope-OrgID' });
  await group.locator('.who', { hasText: '127.0.0.1' }).waitFor();
});

test('a flush brings the stored bytes of each day', { timeout: 120e3 }, async ({ signal }) => {
  await fetch(`${store}/flush`, { method: 'POST' });
  const path = '/logstore/api/v1/usage';
  while (!(await (await fetch(store + path)).json()).storage?.index) await sleep(100, null, { signal });

  await open(page, 'storage');
  const answer = page.waitForResponse((r) => r.url().includes(`${path}?since`));
  await click(page.getByRole('link', { name: 'Stored bytes by day' }));
  const { days, disks = [] } = (await (await answer).json()).storage;
  assert.deepEqual(
    await rows('Stored'),
    days.map((d) => [d.day, ...[d.chunks, d.skip_indexes, d.index, d.total].map((n) => bytes(n))]),
  );
  await page
    .locator('.totals')
    .getByText(new Date(now - 47 * hour).toISOString().slice(0, 10))
    .waitFor();
  assert.equal(disks.length, process.platform === 'linux' ? 1 : 0);
  for (const disk of disks) await page.getByText(disk.outlook).waitFor();
  assert.deepEqual(await look(page, 'usage'), []);
});

test('a store that keeps tenants apart suggests no query of several, and claims nothing about their queries', async () => {
  const visitor = await newPage();
  await visitor.goto(`${process.env.UI_TENANTS_URL}/ui/#/queries`);
  await visitor.getByText('Running queries belong to a tenant').waitFor();
  await click(visitor.getByRole('button', { name: 'Select a tenant' }));
  const form = visitor.getByRole('form', { name: 'Tenant' });
  await form.getByLabel('Tenant', { exact: true }).fill('red|blue');
  await form.getByText('Enter one tenant.').waitFor();
  assert.deepEqual(await look(visitor, 'usage-one-tenant'), []);
  assert.ok(await form.getByRole('button', { name: 'Show logs' }).isDisabled());
  assert.equal(await form.getByText('To query several tenants, enter').count(), 0);
});
