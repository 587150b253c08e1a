// The page of a store that keeps tenants apart: it asks for one, and says what that is.
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { find, nano, newPage, open, push, shot } from './browser.mjs';

before(async () => {
  for (const id of ['red', 'blue']) await push({ app: 'lamp' }, [[nano(Date.now() - 5000), `a ${id} light`]], { 'X-Scope-OrgID': id });
});

test('who has named no tenant is asked for it, and may name several', async () => {
  const page = await newPage();
  await open(page, find('{app="lamp"}'));
  const form = page.getByRole('form', { name: 'Tenant' });
  await form.getByText('has its own logs.').waitFor();
  await form.getByRole('button', { name: 'red' }).waitFor();
  await form.getByText('auth_enabled: false').waitFor();
  await form.getByText('To query several tenants, enter blue|red.').waitFor();
  await shot(page, 'tenant');
  assert.equal(await page.evaluate(() => document.activeElement.id), 'tenant');
  await page.keyboard.type('blue');
  await page.keyboard.press('Enter');
  await page.locator('.row code').getByText('a blue light').waitFor();
  assert.equal(await page.locator('.row').count(), 1);

  await page.getByRole('button', { name: 'Tenant blue' }).click();
  await form.getByLabel('Tenant', { exact: true }).fill(' red | blue');
  await form.getByRole('button', { name: 'Show logs' }).click();
  await page.locator('.row code').getByText('a red light').waitFor();
  assert.equal(await page.locator('.row').count(), 2);
  await page.getByRole('button', { name: 'Tenant red|blue' }).waitFor();
  await page.context().close();
});

test('a link brings its tenant, for its tab alone', async () => {
  const page = await newPage();
  await open(page, find('{app="lamp"}'));
  await page.getByRole('button', { name: 'red' }).click();
  await page.locator('.row code').getByText('a red light').waitFor();
  assert.match(page.url(), /tenant=red/);
  const tab = await page.context().newPage();
  await tab.goto(page.url().replace('tenant=red', 'tenant=blue'));
  await tab.locator('.row code').getByText('a blue light').waitFor();
  await open(page, find('{app="lamp"}'));
  await page.locator('.row code').getByText('a red light').waitFor();
  await page.context().close();
});

test('a tab keeps its tenant, and a tenant its recent queries', async () => {
  const page = await newPage();
  await open(page, find('{app="lamp"}'));
  await page.getByRole('button', { name: 'red' }).click();
  await page.locator('.row code').getByText('a red light').waitFor();
  const tab = await page.context().newPage();
  await open(tab, 'explore');
  await tab.getByText('Recent queries').waitFor();
  await tab.getByRole('button', { name: 'Tenant red' }).click();
  await open(page, 'explore');
  await page.getByRole('button', { name: 'Tenant red' }).click();
  await page.getByLabel('Tenant', { exact: true }).last().fill('日本');
  await page.getByText('can have only the letters').waitFor();
  await shot(page, 'tenant-invalid');
  await page.getByRole('button', { name: 'blue' }).click();
  await page.getByRole('button', { name: 'lamp', exact: true }).waitFor();
  assert.equal(await page.getByText('Recent queries').count(), 0);
  await tab.reload();
  await tab.getByRole('button', { name: 'Tenant red' }).waitFor();
  await page.context().close();
});

test('pages of the process need no tenant', async () => {
  const page = await newPage();
  await open(page, 'explore');
  await page.getByRole('form', { name: 'Tenant' }).waitFor();
  await page.getByRole('link', { name: 'Operate' }).click();
  await page.locator('#members .state.good').first().waitFor();
  await page.locator('.rail').getByRole('link', { name: 'Alerts' }).click();
  await page.getByRole('form', { name: 'Tenant' }).waitFor();
  await page.context().close();
});

test('Operate shows the losses of any tenant, and Usage those of one or of all', async () => {
  await assert.rejects(push({ app: 'lamp' }, [[nano(Date.UTC(2001, 0)), 'old']], { 'X-Scope-OrgID': 'blue' }), /too old/);
  const page = await newPage();
  await open(page, 'operate?tenant=red');
  await page.getByRole('link', { name: '1 line lost' }).click();
  await page.getByText('blue: Timestamp too old').waitFor();
  await shot(page, 'usage-tenants');
  await page.getByRole('button', { name: 'All tenants' }).click();
  await page.getByText('No lines were refused or dropped.').waitFor();
  await page.context().close();
});
