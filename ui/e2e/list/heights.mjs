// Rows of different heights, through everything that changes a height or the list.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { find, go, nano, newPage, open, push, shot } from '../browser.mjs';
import { java } from './stacks.mjs';

test('rows follow each other without a gap or an overlap', async () => {
  const crash = (i) => `ERROR order ${i} failed ${'again '.repeat(10 * i)}\n${java}`;
  const lines = (from, line) => Array.from({ length: 8 }, (_, i) => [nano(from + 10 * i), line(i)]);
  const start = Date.now() - 60e3;
  await push({ app: 'tall' }, lines(start, crash));
  await push({ app: 'flat' }, lines(start + 5, String));

  const page = await newPage();
  const stacked = async (rows) => {
    await page.locator(`[data-row][aria-setsize="${rows}"]`).first().waitFor();
    const gaps = await page.locator('.row').evaluateAll((all) => {
      const boxes = all.map((row) => row.getBoundingClientRect());
      return boxes.slice(1).map((box, i) => box.top - boxes[i].bottom);
    });
    assert.deepEqual([...new Set(gaps)], [0]);
  };
  await open(page, find('{app=~"tall|flat"}', { limit: 10 }));
  await stacked(10);
  await page.locator('.loglist .foot button').first().click();
  await stacked(16);
  await go(page, find('{app="tall"}'));
  await stacked(8);
  await shot(page, 'second-search');

  for (const change of [
    () => page.locator('.row .more').first().click(),
    () => page.getByRole('button', { name: 'Wrap' }).click(),
    () => page.setViewportSize({ width: 400, height: 900 }),
    () => page.setViewportSize({ width: 1440, height: 900 }),
    () => page.getByRole('button', { name: 'Wrap' }).click(),
    () => page.getByRole('button', { name: 'Live' }).click(),
  ]) {
    await change();
    await stacked(8);
  }
  await push({ app: 'tall' }, lines(Date.now() - 100, crash));
  await stacked(16);
  await page.close();
});
