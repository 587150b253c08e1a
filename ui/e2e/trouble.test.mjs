// The first page beside the other clients. integration/ui has pushed the lines, and ROWS is what the others say.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { look } from './axe.mjs';
import { click, go, newPage, open } from './browser.mjs';

const to = Number(process.env.END);
const range = { from: to - 6 * 3600e3, to };
const place = (more) => `services?${new URLSearchParams({ ...range, ...more })}`;
const page = await newPage({ timezoneId: 'UTC', viewport: { width: 1280, height: 900 } });
const button = (name) => page.getByRole('button', { name, exact: true });

test('the page has the services, the figures, the trouble and the order of the other clients', async () => {
  await open(page, place());
  await page.getByRole('link', { name: '900 ms' }).waitFor();
  const rows = await page.locator('.overview tbody tr').evaluateAll((all) =>
    all.map((row) => {
      const trouble = row.querySelector('.state')?.cloneNode(true);
      trouble?.querySelector('.extra')?.remove();
      const cells = [row.querySelector('.svc').textContent, row.cells[2].title.replace(/\D/g, '')];
      return [...cells, row.cells[5].textContent, trouble?.textContent ?? ''].join(' ').trim();
    }),
  );
  assert.deepEqual(
    rows.map((row) => row.replace('≈', '').replace(/(\S+)–/, 'from $1 to ')),
    process.env.ROWS.split('\n'),
  );
  assert.deepEqual(await look(page, 'trouble'), []);
});

test('after a failed load, no figures of another scope stand under the new one', async () => {
  await open(page, place({ scope: '{team="p"}' }));
  await page.getByRole('link', { name: '40 ms' }).waitFor();
  await page.route('**/v1/services*', (route) => route.fulfill({ status: 503, body: 'too busy' }));
  await click(button('Refresh'));
  await page.getByText(/too busy Showing data from/).waitFor();
  assert.deepEqual(await page.locator('.svc').allTextContents(), ['pay']);

  await go(page, place({ scope: '{team="m"}' }));
  await button('Remove team="m"').waitFor();
  await page.getByText(/too busy$/).waitFor();
  assert.equal(await page.locator('.overview, .new').count(), 0);
  await page.unrouteAll();
  await click(button('Retry'));
  await page.getByRole('link', { name: 'mail', exact: true }).waitFor();
});

test('the saved chart of an alert has only its group, and keeps to the scope', async () => {
  const lines = '{service_name=~"pay|auth"} | logfmt';
  const link = { q: `sum by (route) (count_over_time(${lines} [5m])) > 5`, group: '{route="/1"}', as: 'search' };
  await open(page, `explore?${new URLSearchParams({ ...link, ...range })}`);
  await page.locator('.values .series').waitFor();
  await click(button('Save or share'));
  await page.getByLabel('Save this query as').fill('One route');
  await click(button('Save in this browser'));
  await page.getByText(/^Saved in this browser/).waitFor();
  for (const [scope, last] of [
    ['', '30'],
    ['{team="p"}', '15'],
  ]) {
    await open(page, place({ scope }));
    await page.locator('.legend b').first().waitFor();
    assert.deepEqual(await page.locator('.legend li:has(b)').allTextContents(), [`/1${last}`]);
  }
});

test('a date of a fixed range stays whole on a phone', async () => {
  for (const width of [320, 390]) {
    await page.setViewportSize({ width, height: 800 });
    for (const from of [range.from, to - 30 * 3600e3]) {
      await open(page, place({ from }));
      await page.getByRole('link', { name: '900 ms' }).waitFor();
      const lines = await page.locator('.timerange .cut').evaluate((label) => {
        const counts = [];
        for (const texts = document.createTreeWalker(label, NodeFilter.SHOW_TEXT); texts.nextNode();) {
          for (const date of texts.currentNode.data.matchAll(/\d{4}-\d\d-\d\d/g)) {
            const letters = new Range();
            letters.setStart(texts.currentNode, date.index);
            letters.setEnd(texts.currentNode, date.index + date[0].length);
            counts.push(letters.getClientRects().length);
          }
        }
        return counts;
      });
      assert.deepEqual([...new Set(lines)], [1], `${width} pixels`);
    }
  }
});
