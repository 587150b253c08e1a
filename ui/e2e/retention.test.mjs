// A retention that was shortened by mistake. The store at UI_URL has five old days in two streams, and the new
// retention waits. UI_OVERRIDES is its file of overrides.
import assert from 'node:assert/strict';
import { rename, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { newPage, open, shot } from './browser.mjs';

test('Operate says which logs will expire, until the retention is corrected', async () => {
  for (const colorScheme of ['light', 'dark']) {
    const page = await newPage({ colorScheme });
    for (const width of [1440, 390]) {
      await page.setViewportSize({ width, height: 844 });
      await open(page, 'storage');
      await page
        .getByRole('link', { name: /^Storage/ })
        .getByText('logs about to expire')
        .waitFor();
      await page.getByText(/These logs will expire at .* \(fake: forever → 3d\)/).waitFor();
      await page.getByText('forever', { exact: true }).waitFor();
      const cells = await page.getByRole('table', { name: 'Logs that will expire' }).locator('td').allTextContents();
      assert.match(cells.join('|'), /^fake\|[\d-]+\|5\|2\|[\d.]+ k?B$/);
      assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
      await shot(page, `retention-${colorScheme}-${width}`);
    }
  }

  const page = await newPage();
  await open(page, 'storage');
  await page.getByText('These logs will expire').waitFor();
  await writeFile(`${process.env.UI_OVERRIDES}.new`, 'overrides: {fake: {retention_period: 0s}}');
  await rename(`${process.env.UI_OVERRIDES}.new`, process.env.UI_OVERRIDES);
  await page.getByText('These logs will expire').waitFor({ state: 'detached', timeout: 60e3 });
  await page
    .getByRole('link', { name: /^Storage/ })
    .getByText('filesystem')
    .waitFor();
});
