// The state of the store as one page, and the addresses that opened its parts when they were pages.
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { look } from '../axe.mjs';
import { go, nano, newPage, open, push, store } from '../browser.mjs';
import { source } from '../source.mjs';

const { roleOf } = await source('operate/storage.tsx');
const { shares } = await source('operate/members.tsx');
const page = await newPage({ viewport: { width: 1440, height: 600 } });

// A tenant stands there as soon as it has lines.
before(() => push({ app: 'operate' }, [[nano(Date.now()), 'fine']]));

test('old addresses open their part', async () => {
  await open(page, 'rules');
  await page.locator('.rail [aria-current]', { hasText: 'Alerts' }).waitFor();
  await page.locator('#rules').waitFor();
  await go(page, 'operate');
  await page.getByText('No running queries.').waitFor();
  for (const [name, title] of Object.entries({ ring: 'Members', queries: 'Running queries', storage: 'Storage', tenants: 'Tenants' })) {
    await go(page, name);
    await page.waitForFunction((t) => {
      const part = [...document.querySelectorAll('section')].find((s) => s.getAttribute('aria-label') === t), box = part.closest('.scroll');
      const off = part.getBoundingClientRect().top - box.getBoundingClientRect().top;
      return off >= 0 && (off < 40 || box.scrollTop + box.clientHeight >= box.scrollHeight - 1);
    }, title);
    assert.equal(await page.locator('.rail').evaluate((rail) => rail.getBoundingClientRect().top), 0, `${name} shifts the frame`);
  }
  await page.locator('#members .state.good', { hasText: 'healthy' }).waitFor();
  assert.deepEqual(await look(page, 'operate'), []);
  await page.getByRole('button', { name: 'All limits' }).first().click();
  await page.getByText('max_query_series').first().waitFor();
});

test('every link to the process leads to text', async () => {
  const links = await page.locator('main a[target=_blank]').evaluateAll((all) => all.map((a) => a.href));
  assert.ok(links.length > 0 && !links.includes(`${store}/`));
  for (const link of links) {
    const answer = await fetch(link);
    await answer.text(); // An unread body keeps the process alive until the store closes the connection.
    assert.match(answer.headers.get('content-type'), /text|yaml/, link);
  }
});

test('a single member compacts by itself', () => {
  const ran = { owner: false, last_run: new Date().toISOString() }, never = { owner: false, last_run: '0001-01-01T00:00:00Z' };
  for (const c of [ran, never, { ...ran, owner: true }]) assert.doesNotMatch(roleOf(c, 1), /another|all members/i);
  assert.match(roleOf(ran, 3), /Another member is the compactor now/);
});

test('members own the part of the ring before their tokens', () => {
  const part = shares([{ id: 'a', tokens: [2 ** 30] }, { id: 'b', tokens: [2 ** 32 - 1, 2 ** 31] }]);
  assert.deepEqual([...part].map(([id, p]) => [id, p.toFixed(2)]), [['a', '0.25'], ['b', '0.75']]);
});

test('what cannot be read says so in its part alone', async () => {
  await page.route('**/logstore/api/v1/storage', (r) => r.fulfill({ status: 500, body: 'the bucket does not answer' }));
  await open(page, 'storage');
  await page.locator('#storage').getByRole('alert').getByText('the bucket does not answer').waitFor();
  await page.locator('#members td').first().waitFor();
  assert.equal(await page.getByRole('alert').count(), 1);
  await page.unroute('**/logstore/api/v1/storage');
  await page.getByRole('button', { name: 'Retry' }).click();
  await page.getByRole('alert').waitFor({ state: 'detached' });
});
