// From "something is wrong" to the cause: faults are planted, and the page must show them. The store is empty at the beginning.
import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';
import { find, newPage, open, shot, stepStart } from './browser.mjs';
import { faults, plant, shop } from './faults.mjs';

const page = await newPage(), minute = 60e3, hour = 60 * minute;
const panel = page.getByRole('region', { name: 'What changed?' });
const first = async () => { await panel.getByText(/lines from .* compared with/).waitFor(); return (await panel.locator('tbody tr').allInnerTexts()).slice(0, 3).map((t) => t.replace(/\s+/g, ' ')); };

// A failure mostly says only what the test has waited for, so it gets the address and the text of the page.
afterEach(async (t) => {
  if (!t.passed) console.log(`The page after "${t.name}":\n${page.url()}\n${await page.locator('body').innerText()}`);
});

test('one line of 300,000 is found with five clicks at most', async () => {
  const now = Date.now(), cause = 'cache disabled, unknown key cache.adress in config';
  await shop('prod', 300000, now - 12 * hour, now, now - 3.5 * hour);
  let clicks = 0;
  const click = async (what) => { clicks++; await what.click(); };
  await open(page, '');
  const lines = page.locator('.new li a');
  await lines.first().waitFor({ timeout: 3 * minute }); // Beside other tests, the comparison may need a second attempt.
  assert.match(await lines.first().innerText(), new RegExp(cause), 'the earliest of the new lines');
  assert.match(await lines.nth(1).innerText(), /context deadline exceeded/);
  await shot(page, 'fault-home');
  await click(page.getByRole('button', { name: /^What else changed around/ }));
  const rows = await first();
  assert.ok(rows.some((r) => r.includes('cache disabled')), rows.join('\n'));
  await shot(page, 'fault-changed');
  await click(panel.getByRole('button', { name: /cache disabled/ }).first());
  await page.locator('.row', { hasText: cause }).waitFor();
  assert.equal(await page.locator('.row').count(), 1);
  await click(page.locator('.row .mark'));
  await page.getByRole('complementary', { name: 'Line' }).getByText('Similar lines').waitFor();
  assert.ok(clicks <= 5);
});

test('the page marks the rise, and a click on the mark leads to the cause', async () => {
  await open(page, find('{env="prod"}', { from: 'now-6h' }));
  await page.getByTitle(/^Errors started rising at/).click();
  const rows = await first();
  assert.ok(rows.some((r) => r.includes('cache disabled')), rows.join('\n'));
});

test('other faults stand in the first three rows, too', async () => {
  const from = stepStart(minute) - 20 * hour, quarter = from + 45 * minute;
  for (const [name, [change, said]] of Object.entries(faults)) {
    const env = name.replace(' ', '-');
    await plant(env, 30000, from, change);
    await open(page, find(`{env="${env}"}`, { from, to: from + hour, changed: `${quarter}-${from + hour}`, before: `${from}-${quarter}` }));
    const rows = await first();
    assert.ok(rows.some((r) => said.test(r)), `${name}:\n${rows.join('\n')}`);
  }
});
