// The page of a store with tenants, all_tenants_queries and an Alertmanager.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { nano, newPage, open, push, shot, store } from './browser.mjs';

const viewport = { width: 1280, height: 900 };

test('Operate shows and stops the query of another tenant', async () => {
  const query = '{app="payroll"}';
  const tail = new WebSocket(`${store}/loki/api/v1/tail?${new URLSearchParams({ tenant: 'red', query })}`);
  await once(tail, 'open');
  const closed = once(tail, 'close');
  const page = await newPage();
  await open(page, 'operate?tenant=blue');
  const row = page.locator('#queries tbody tr').filter({ hasText: query });
  await row.getByText('red', { exact: true }).waitFor();
  assert.match(await row.getByRole('link').getAttribute('href'), /tenant=red/);
  await row.getByRole('button', { name: 'Stop' }).click();
  await closed;
  await page.context().close();
});

test('an admin without a tenant sees the tails of all tenants, and whose they are', async () => {
  const tail = new WebSocket(`${store}/loki/api/v1/tail?${new URLSearchParams({ tenant: 'red', query: '{a="b"}' })}`);
  await once(tail, 'open');
  const page = await newPage({ viewport });
  await open(page, 'queries');
  await page.locator('#queries td', { hasText: /^live tail by 127\.0\.0\.1 red$/ }).waitFor({ state: 'attached' });
  await shot(page, 'all-tails');
  tail.close();
  await page.context().close();
});

test('the usage of one tenant does not stand under all tenants after a failed load', async () => {
  await push({ app: 'lamp' }, [[nano(Date.now()), 'on']], { 'X-Scope-OrgID': 'blue' });
  const page = await newPage({ viewport });
  await open(page, 'usage?tenant=blue');
  const figures = page.getByRole('region', { name: 'Refused and dropped lines' });
  await figures.waitFor();
  await page.route(/api\/v1\/usage/, (route) => route.abort());
  await page.getByRole('button', { name: 'Refresh' }).click();
  await page.getByText('Showing data from').waitFor();
  await page.getByRole('button', { name: 'All tenants' }).click();
  await figures.waitFor({ state: 'detached' });
  await page.getByText('Failed to load the usage.').waitFor();
  await shot(page, 'all-usage-failed');
  await page.context().close();
});

test('a silence mutes only the tenant of the page', async () => {
  const res = await fetch(`${store}/loki/api/v1/rules/shop`, {
    method: 'POST',
    headers: { 'X-Scope-OrgID': 'blue' },
    body: JSON.stringify({ name: 'errors', interval: '1s', rules: [{ alert: 'Errors', expr: 'vector(1)' }] }),
  });
  assert.equal(res.status, 202);
  const page = await newPage();
  await open(page, 'alerts?tenant=blue');
  const link = await page.getByRole('link', { name: 'Silence Errors' }).getAttribute('href');
  assert.match(decodeURIComponent(link), /filter=\{alertname="Errors",__tenant_id__="blue"\}$/);
  await page.context().close();
});
