import assert from 'node:assert/strict';
import { test } from 'node:test';
import { click, find, go, open } from '../browser.mjs';
import { button, hour, page, showing } from './store.mjs';

async function save(name, where) {
  await click(button('Save or share'));
  await page.getByLabel('Save this query as').fill(name);
  await click(button(`Save ${where}`));
  await page.getByText(`Saved ${where}.`).waitFor();
  await page.keyboard.press('Escape');
}

async function reopen(name) {
  await go(page, 'services');
  await click(page.locator('.home .list a', { hasText: name }));
}

test('a saved query keeps its table', async () => {
  await open(page, find('service:orders', { ...hour, tab: 'table', by: 'shop', of: 'took_ms' }));
  await showing('.groups td:first-child', ['north', 'south']);
  await click(page.locator('.groups th').getByText('p95'));
  await save('Slow shops', 'for the team');
  await reopen('Slow shops');
  await showing('.groups td:first-child', ['south', 'north']);
  await showing('.groups [aria-sort=descending]', ['p95(took_ms)']);
});

test('a saved query keeps its rows, whatever the browser remembers', async () => {
  await go(page, find('service:orders', { ...hour, cols: 'shop', dir: 'forward' }));
  await click(button('Wrap'));
  await save('First orders', 'in this browser');
  await click(button('Wrap'));
  await reopen('First orders');
  await showing('.row.wrap .cell', ['south', 'north', 'north']);
  await click(button('Wrap'));
  await showing('.row:not(.wrap) .cell', ['south', 'north', 'north']);
});

test('a saved chart keeps its chosen series and its order', async () => {
  await go(page, find('sum by (shop) (count_over_time({service_name="orders"} | json [5m]))', hour));
  await click(page.locator('.values th').getByText('Max'));
  await click(page.locator('.series', { hasText: 'south' }));
  await save('Southern orders', 'in this browser');
  await reopen('Southern orders');
  await showing('.series[aria-pressed=true]', ['south']);
  assert.deepEqual(await page.locator('.series').allTextContents(), ['south', 'north']);
});
