import { test } from 'node:test';
import { click, find, go, nano, open, push } from '../browser.mjs';
import { button, hour, message, noon, page } from './store.mjs';

const year = 365 * 86400e3;
const later = { from: noon + year, to: noon + year + 3600e3 };
const count = 'sum(count_over_time({service_name="orders"}[$__auto]))';

const views = [
  ['a search', find('shop:north'), '.row', message],
  ['LogQL', find('{service_name="orders"} |= "warehouse"'), '.row', message],
  ['a chart', find(count), '.metric', '1 series'],
  ['patterns', find('service:orders', { tab: 'patterns' }), '.pattern', 'warehouse'],
  ['the first page', 'services?filter=orders', '.svc', 'orders'],
  [
    'a comparison',
    find('service:orders', { ...later, changed: `${later.from}-${later.to}` }),
    '.changed',
    'All 3 lines',
  ],
  ['an empty bar', 'explore?from=now-1h', '.welcome .before', /^orders$/],
];
for (const [name, place, selector, hasText] of views) {
  test(`an empty range leads to lines that are years old: ${name}`, async () => {
    await go(page, place);
    await page.getByText(/The last (matching )?line is at 2021-05-06 12:00:02/).waitFor();
    await click(button('Show earlier lines'));
    await page.locator(selector, { hasText }).first().waitFor();
  });
}

test('an empty range leads to later lines, and to those of 1972', async () => {
  await go(page, find('shop:south', { from: noon - year, to: noon - year + 60e3 }));
  await click(button('Show later lines'));
  await page.locator('.row', { hasText: message }).waitFor();

  await push({ service_name: 'sensor' }, [[nano(Date.UTC(1972, 0)), 'booted']]);
  await go(page, find('service:sensor'));
  await click(button('Show earlier lines'));
  await page.locator('.row', { hasText: 'booted' }).waitFor();
});

test('the note claims no more than the store knows', async () => {
  await go(page, find(`${count} > 100`, hour));
  await page.getByText('This time range contains matching lines.').waitFor();
  await go(page, find('{service_name="absent"}'));
  await page.getByText('Nothing was found at any other time either.').waitFor();

  const json = { before: { searched: nano(noon), stopped: 'out of time' }, after: {} };
  await page.route('**/v1/nearest?*', (route) => route.fulfill({ json }));
  await open(page, find('{service_name="absent"}'));
  await page.getByText(/back to 2021-05-06 12:00:00.*out of time/).waitFor();
});
