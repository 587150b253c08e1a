// The drop rule of a pattern, from the page into the store. UI_RULES is the store's file of ingest rules.
import assert from 'node:assert/strict';
import { rename, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { find, nano, newPage, open, push, shot, store } from './browser.mjs';

const request = (i, path) => `10.0.0.${i} - - [14/Mar/2026:08:00:00 +0000] "GET ${path} HTTP/1.1" 200 5 "-" "it's"`;
const noise = [1, 2, 3, 4].map((i) => request(i, `/orders/${i}`));
const rest = [request(5, '/orders/5/items'), request(6, '/orders/6/items'), 'starting version 2.4.1'];

async function pushAll(from) {
  const values = (lines) => lines.map((line, i) => [nano(from + i), line]);
  await push({ app: 'shop' }, values([...noise, ...rest]));
  await push({ app: 'mail' }, values([request(7, '/orders/7')]));
}

test('the drop rule of a pattern loads, and drops the lines of that pattern alone', async () => {
  const to = Date.now() - 600e3;
  await pushAll(to - 60e3);
  const page = await newPage();
  // Without a clipboard of its own, as on a page without TLS, the page copies what is selected.
  await page.addInitScript(() => {
    Object.defineProperty(navigator, 'clipboard', { value: undefined });
    document.addEventListener('copy', () => {
      window.copied = document.activeElement.value;
    });
  });
  await open(page, find('{app="shop"}', { from: to - 600e3, to, tab: 'patterns' }));
  const actions = page.getByRole('button', { name: 'Actions for GET /orders/<_>', exact: true });
  const dialog = page.getByRole('dialog', { name: 'Drop these lines at ingest' });
  for (const width of [1440, 390]) {
    await page.setViewportSize({ width, height: 844 });
    await actions.click();
    await shot(page, `pattern-menu-${width}`);
    await page.getByRole('menuitem', { name: 'Write a drop rule' }).click();
    await dialog.getByText(`would have saved ${noise.join('').length} B in 4 lines, before compression.`).waitFor();
    await dialog.getByRole('button', { name: 'Copy rule' }).click();
    await dialog.getByText('Rule copied.').waitFor();
    assert.ok(await dialog.evaluate((el) => el.scrollWidth <= el.clientWidth && el.offsetWidth <= innerWidth));
    await shot(page, `drop-rule-${width}`);
    await page.keyboard.press('Escape');
    await page.locator('.droprule').waitFor({ state: 'detached' });
  }

  await writeFile(`${process.env.UI_RULES}.new`, await page.evaluate(() => window.copied));
  await rename(`${process.env.UI_RULES}.new`, process.env.UI_RULES);
  for (;;) {
    const metrics = await (await fetch(`${store}/metrics`)).text();
    assert.match(metrics, /^logstore_ingest_rules_last_reload_successful 1$/m);
    if (metrics.includes('rule="drop-shop-get-orders"')) break;
    await setTimeout(50);
  }
  await pushAll(to + 60e3);
  const params = new URLSearchParams({ query: '{app=~".+"}', start: nano(to) });
  const { data } = await (await fetch(`${store}/loki/api/v1/query_range?${params}`)).json();
  const stored = data.result.flatMap((stream) => stream.values.map(([, line]) => line));
  assert.deepEqual(stored.sort(), [...rest, request(7, '/orders/7')].sort());
});
