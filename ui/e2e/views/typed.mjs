// What the query bar gives to the menu of the star and to the form of an alert.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { click, find, nano, open, push } from '../browser.mjs';
import { button, hour, noon, page } from './store.mjs';

const form = page.locator('.sidepanel');

async function typeOver(text) {
  await open(page, find('service:orders', hour));
  await page.locator('.summary').waitFor();
  await page.locator('.cm-content').fill(text);
  await page.locator('.cm-content', { hasText: text }).waitFor();
}

test('a text that has not been run is saved, and made an alert', async () => {
  await typeOver('service:orders north');
  await click(button('Save or share'));
  await page.getByLabel('Save this query as').fill('Typed');
  await click(button('Save in this browser'));
  await page.getByText('Saved in this browser').waitFor();
  assert.match(await page.evaluate(() => JSON.stringify(localStorage)), /Typed[^}]*service:orders north/);

  await typeOver('service:orders | stats count(), max(took_ms) by shop');
  await click(button('Alert'));
  assert.equal(await form.locator('textarea').inputValue(), 'service:orders | stats max(took_ms) by shop');
});

test('the form says that an alert was already firing, and tries the same rule on another range', async () => {
  const from = noon - 9 * 86400e3;
  // There are three lines a minute until the middle of the range, and then one.
  const times = Array.from({ length: 360 }, (_, i) => from - 3600e3 + i * 20e3).filter((_, i) => i < 270 || !(i % 3));
  await push(
    { service_name: 'stuck' },
    times.map((time) => [nano(time), 'jammed']),
  );
  await open(page, find('service:stuck', { from, to: from + 3600e3 }));
  await click(button('Alert'));
  await form.getByText(/from 2021-04-27 12:00 or earlier.*already held/).waitFor();
  const threshold = await form.getByLabel(/^Threshold/).inputValue();
  assert.notEqual(threshold, '0', 'a week without lines would propose this one');
  await form.getByLabel('Preview range').selectOption('Last 7 days');
  await form.getByText('It would not have fired in the last week.').waitFor();
  assert.equal(await form.getByLabel(/^Threshold/).inputValue(), threshold);
});
