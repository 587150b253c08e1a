// The first page within a scope, and the lines that its links lead to.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { look } from '../axe.mjs';
import { click, find, nano, open, push, shot } from '../browser.mjs';
import { button, noon, page, showing } from './store.mjs';

const at = noon + 6 * 3600e3;
const place = (scope = '') => `services?${new URLSearchParams({ from: at - 1800e3, to: at + 1800e3, scope })}`;
const param = (name) => new URLSearchParams(page.url().split('?')[1]).get(name);
// The services of the other tests have stopped before this range.
const errors = '.overview tr:not(:has(.state.quiet)) td:nth-child(6)';
const message = 'the ledger refused the booking because the account of the merchant is frozen until further notice';
const failure = (i) =>
  `2021-05-06 18:00:00.${100 + i} FATAL TraceID: ${`${10 + i}af`.repeat(8)} SpanID: ${`${10 + i}be`.repeat(4)} ${message}`;
const steady = (line) => Array.from({ length: 120 }, (_, i) => [nano(at - 5400e3 + i * 60e3), line]);
const failures = (n) => Array.from({ length: n }, (_, i) => [nano(at + i * 1e3), failure(i)]);

test('a scope narrows the first page, and stays in its address', async () => {
  await push({ service_name: 'ledger', namespace: 'prod' }, [...steady('INFO booked took=5ms'), ...failures(12)]);
  await push({ service_name: 'ledger', namespace: 'test' }, [...steady('INFO booked took=900ms'), ...failures(30)]);
  await push({ service_name: 'calm', namespace: 'prod' }, steady('level=info msg="all is well"'));
  await push({ service_name: 'plain', namespace: 'test' }, steady('tick'));
  await open(page, place());
  await showing(errors, ['42', '0', 'unknown']);

  await click(button('Narrow by label'));
  await page.getByLabel('Value', { exact: true }).selectOption('prod');
  await showing(errors, ['12', '0']);
  assert.equal(param('scope'), '{namespace="prod"}');
  await page.reload();
  await showing('.svc', ['ledger', 'calm']);
  await showing('.new a .num', ['12 lines']);
  await page.getByRole('link', { name: '5 ms' }).waitFor();
  await click(button('Narrow by label'));
  assert.deepEqual(await look(page, 'scope'), []);
  await click(button('Remove namespace="prod"'));
  await showing(errors, ['42', '0', 'unknown']);
});

test('links, searches and the way back keep the scope', async () => {
  await open(page, place('namespace=prod'));
  await page.locator('.new li a').waitFor();
  const links = await page.locator('.new a, .overview a').evaluateAll((all) => all.map((a) => a.href));
  for (const link of links) assert.match(decodeURIComponent(link), /namespace="prod"/);
  const twelve = Array(12).fill('critical');
  await click(page.locator(`${errors} a`));
  await showing('.row .lv', twelve);

  await page.goBack();
  await page.locator('.home .cm-content').fill('nothing OR frozen');
  await click(page.getByRole('button', { name: /^Run/ }));
  await showing('.row .lv', twelve);
  await page.goBack();
  await click(page.getByRole('button', { name: /^What else changed/ }));
  await page.waitForURL(/changed=/);
  assert.match(param('q'), /namespace="prod"/);
  await page.reload();
  await click(page.locator('.rail').getByRole('link', { name: 'Services' }));
  await button('Remove namespace="prod"').waitFor();
});

test('an empty scope and a malformed one say so', async () => {
  await open(page, place('{namespace="staging"}'));
  await page.getByText('This scope has no logs').waitFor();
  await open(page, place('prod'));
  await page.getByText('invalid scope').waitFor();
});

test('a click on a pattern shows the whole message, clear of the level', async () => {
  await open(page, place('namespace=prod'));
  await click(page.locator('.new li a'));
  const row = page.locator('.row').first();
  assert.equal(await row.locator('code').textContent(), message);
  assert.ok(await row.locator('.lv').evaluate((el) => el.scrollWidth <= el.clientWidth));
  assert.deepEqual(await look(page, 'pattern-lines'), []);

  await open(page, find('service:ledger', { from: at, to: at + 60e3, tab: 'patterns' }));
  assert.ok(await page.locator('td.lv.critical').evaluate((el) => el.scrollWidth <= el.clientWidth));
  await shot(page, 'pattern-critical');
});
