// What a user does on the page.
import assert from 'node:assert/strict';
import { look } from '../axe.mjs';
import { find, go, isFirefox, newPage, open } from '../browser.mjs';
import { end, start } from './shop.mjs';

export const range = { from: String(start), to: String(end) };

// newUser is a visitor whose clipboard the test can read in any browser.
export async function newUser() {
  const user = await newPage({ timezoneId: 'UTC' });
  await user.addInitScript(() => {
    if (!navigator.clipboard) return;
    navigator.clipboard.writeText = async (text) => {
      window.copied = text;
    };
  });
  return user;
}

export const page = await newUser();
await open(page, 'explore');

export const line = page.getByRole('complementary', { name: 'Line' });
export const changed = page.getByRole('region', { name: 'What changed?' });
export const row = (text) => page.locator('.row', { hasText: text });
export const button = (name, within = page) => within.getByRole('button', { name, exact: typeof name === 'string' });
export const params = () => page.evaluate(() => Object.fromEntries(new URLSearchParams(location.hash.split('?')[1])));
export const copied = () => page.evaluate(() => window.copied);
export const explore = (query, rest = {}) => go(page, find(query, { ...range, ...rest }));

// found waits for an answer with so many lines in all.
export const found = (lines) =>
  page.locator('.summary', { hasText: new RegExp(`(^|of )${lines.toLocaleString('en')} lines? in`) }).waitFor();

// search types into the query bar of a page that has no query yet.
export async function search(text) {
  await go(page, `explore?${new URLSearchParams(range)}`);
  await page.locator('.welcome').waitFor();
  await page.locator('.cm-placeholder').waitFor();
  await page.locator('.cm-content').click();
  await page.keyboard.insertText(text);
  await page.keyboard.press('Enter');
}

// drag draws over a chart, between two shares of its width.
export async function drag(chart, from, to) {
  await chart.hover();
  const box = await chart.boundingBox();
  await page.mouse.move(box.x + box.width * from, box.y + box.height / 2);
  await page.mouse.down();
  await page.mouse.move(box.x + box.width * to, box.y + box.height / 2, { steps: 4 });
  await page.mouse.up();
}

// The other suites check the states that they share with this one, and each check takes seconds.
const onlyHere = ['incident-times', 'incident-context', 'incident-numbers'];

// inspect checks the state on the screen with axe-core: every state if screenshots are taken. The protocol of Firefox
// cannot change the colour scheme.
export async function inspect(name) {
  if (!isFirefox && (process.env.SHOTS || onlyHere.includes(name))) assert.deepEqual(await look(page, name), []);
}
