import assert from 'node:assert/strict';
import { test } from 'node:test';
import { click, find, nano, open, push, shot } from '../browser.mjs';
import { button, hour, noon, page } from './store.mjs';

const form = page.locator('.sidepanel');

test('the preview of "Has no lines" draws the lines, and fires where they end', async () => {
  const from = noon - 2 * 86400e3;
  await push(
    { service_name: 'cron' },
    Array.from({ length: 140 }, (_, i) => [nano(from - 300e3 + i * 15e3 + 1e3), 'msg=tick took=2s']),
  );
  // The rule counts lines, whatever else the query computes of them.
  for (const query of ['service:cron', 'sum(bytes_rate({service_name="cron"} [5m]))']) {
    await open(page, find(query, { from, to: from + 3600e3 }));
    await page.locator('.summary').waitFor();
    await click(button('Save or share'));
    await click(button('Create alert'));
    await form.getByLabel('Condition').selectOption('none');
    await form
      .getByText(/^It would have fired once.* from 2021-05-04 12:35, and was still firing at 2021-05-04 13:00/)
      .waitFor();
    await shot(page, 'alert-no-lines');
    const path = await form.locator('.trial path[style]').getAttribute('d');
    const heights = [...path.matchAll(/ ([\d.]+)h0/g)].map(([, y]) => 100 - y);
    assert.deepEqual([heights[0], heights.at(-1)], [100, 0]);
    assert.deepEqual(await form.locator('.trial .values span').allTextContents(), ['20', '10', '0']);
    assert.deepEqual(await form.locator('.trial li').allTextContents(), ['lines in 5m', 'firing']);
  }
});

test('the query bar offers sharing and alerts in words', async () => {
  for (const query of ['service:orders', 'sum(rate({service_name="orders"} [5m]))']) {
    await open(page, find(query, hour));
    await page.locator('.summary').waitFor();
    await button('Save or share').getByText('Save or share').waitFor();
    await shot(page, query.startsWith('sum') ? 'bar-chart' : 'bar-lines');
    await button('Alert').click();
    assert.equal(await form.locator('textarea').inputValue(), query);
  }
});
