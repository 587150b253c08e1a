// The page of a store with tenants, all_tenants_queries and an Alertmanager.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { newPage, open, store } from './browser.mjs';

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
