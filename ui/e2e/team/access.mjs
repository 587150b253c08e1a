// The page tells users what they may not see or do.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { look } from '../axe.mjs';
import { find, go, open, shot } from '../browser.mjs';
import { signIn } from './users.mjs';

const dev = await signIn('dev');
const notice = (within) => within.getByText('Your access is restricted by labels.');

test('a restricted user is told so wherever lines may be missing', async () => {
  await open(dev, 'services');
  await notice(dev.locator('main')).waitFor();
  await shot(dev, 'restricted-home');
  await dev.getByRole('button', { name: 'User dev, Restricted by labels' }).click();
  await dev.getByText('Signed in as dev.').waitFor();
  await shot(dev, 'restricted-user');
  await go(dev, find('{service_name="payments"}'));
  await notice(dev.locator('.empty')).waitFor();
  await shot(dev, 'restricted-empty');
  await open(dev, find('{service_name="web"}'));
  await dev.locator('.row', { hasText: 'checkout in web' }).click();
  await dev.getByRole('button', { name: /^Trace/ }).click();
  await notice(dev.getByRole('region', { name: 'Trace' })).waitFor();
  await shot(dev, 'restricted-trace');
});

test('a restricted user is not offered to save a rule', async () => {
  await dev.getByRole('button', { name: 'Save or share' }).click();
  await dev.getByRole('button', { name: 'Create alert' }).click();
  await dev.getByText('so you cannot save rules').waitFor();
  assert.equal(await dev.getByRole('button', { name: 'Save rule' }).count(), 0);
});

test('Operate says what is not allowed, without errors', async () => {
  await open(dev, 'operate');
  for (const id of ['members', 'storage', 'disk']) {
    await dev.locator(`#${id}`).getByText('Not allowed: your access is restricted by labels.').waitFor();
  }
  assert.equal(await dev.locator('main').locator('[role=alert], .bad').count(), 0);
  assert.deepEqual(await look(dev, 'operate-restricted'), []);
  await go(dev, 'alerts');
  await dev.locator('#alerts').getByText('Not allowed: your access is restricted by labels.').waitFor();
});

test('Usage shows a restricted user only their services', async () => {
  await open(dev, 'usage');
  await notice(dev).waitFor();
  await dev.getByRole('link', { name: 'web', exact: true }).waitFor();
  assert.doesNotMatch(await dev.locator('main').textContent(), /payments|In the bucket/);
  await shot(dev, 'usage-restricted');
});

test('a user who may only read sees the rules, and no way to change them', async () => {
  const reader = await signIn('reader');
  await open(reader, 'operate');
  await reader.getByRole('button', { name: 'User reader', exact: true }).waitFor();
  await reader.locator('#members').getByText('Not allowed: you need the admin scope.').waitFor();
  assert.equal(await reader.getByRole('link', { name: 'Configuration' }).count(), 0);
  await go(reader, 'alerts');
  await reader.locator('#rules').locator('td, .none').first().waitFor();
  // The audit only reads.
  assert.equal(await reader.locator('#rules button').filter({ hasNotText: 'Check rules' }).count(), 0);
  await go(reader, find('{service_name="nothing"}'));
  await reader.locator('.empty').waitFor();
  assert.equal(await notice(reader).count(), 0);
});
