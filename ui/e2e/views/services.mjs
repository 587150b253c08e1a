import assert from 'node:assert/strict';
import { test } from 'node:test';
import { click, nano, open, shot, store } from '../browser.mjs';
import { button, hour, noon, page, showing } from './store.mjs';

test('the first page names each column once, and says how to save a query', async () => {
  await open(page, `services?${new URLSearchParams(hour)}`);
  await showing('.svc', ['orders']);
  await shot(page, 'first-page');
  const heads = await page.locator('.overview th button').allTextContents();
  assert.deepEqual(heads, [...new Set(heads)]);
  assert.match(await page.getByText('No saved queries yet.').textContent(), /Run a query.*“Save or share”/);
});

test('300 services are filtered and sorted, and the address keeps both', async () => {
  // Only the services that are sorted below have enough lines for a p95.
  const streams = Array.from({ length: 299 }, (_, i) => ({
    stream: { service_name: `${i % 100 === 99 ? 'Pay' : 'web'}-${i}` },
    values: Array.from({ length: i % 100 >= 98 ? 20 : 1 }, (_, k) => [
      nano(noon - 60e3 + k),
      `level=info msg=served took=${i + 1}ms`,
    ]),
  }));
  const init = { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify({ streams }) };
  assert.equal((await fetch(`${store}/loki/api/v1/push`, init)).status, 204);

  await open(page, `services?${new URLSearchParams(hour)}`);
  await button('Show all 300 services').waitFor();
  const filter = page.getByLabel('Filter services');
  await filter.fill('pay');
  await page.getByText('2 of 300').waitFor();
  await page.getByLabel('Sort by').selectOption('Name');
  await showing('.svc', ['Pay-99', 'Pay-199']);
  await click(button(/^Last p95/));
  await showing('.svc', ['Pay-199', 'Pay-99']);

  await filter.fill('WEB 98 -198');
  await page.getByLabel('Compare with').selectOption('week');
  await page.reload();
  await showing('.svc', ['web-298', 'web-98']);
  await filter.fill('(');
  await page.getByText('No service in this list matches').waitFor();
  await filter.fill('');
  await click(button('Show all 300 services'));
  await page.locator('.svc').nth(299).waitFor();
});
