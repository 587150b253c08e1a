import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { go, nano, push } from '../browser.mjs';
import { page } from './page.mjs';

before(() => push({ apple: 'red' }, [[nano(Date.now() - 5000), 'a line of apples']]));

const list = () => page.locator('.cm-tooltip-autocomplete');
const enabledList = () => page.locator('.cm-tooltip-autocomplete:not(.cm-tooltip-autocomplete-disabled)');
const text = () => page.locator('.cm-content').textContent();

async function type(query) {
  await go(page, 'explore?from=now-1h');
  await page.locator('.cm-content').click();
  await page.keyboard.press('Control+A');
  await page.keyboard.press('Delete');
  await page.keyboard.type(query);
}

test('Enter runs what is written while completions are offered', async () => {
  await type('{apple="re');
  await list().getByText('red').waitFor();
  await page.keyboard.press('Enter');
  await page.waitForURL(/q=/);
  assert.equal(new URLSearchParams(new URL(page.url()).hash.split('?')[1]).get('q'), '{apple="re"}');
  assert.equal(await list().count(), 0);
});

test('Tab completes also if it comes before the completions', async () => {
  await page.route('**/label/apple/values*', async (r) => { await new Promise((done) => setTimeout(done, 700)); await r.continue(); });
  await type('{apple="re');
  await page.keyboard.press('Tab');
  await page.waitForFunction(() => document.querySelector('.cm-content').textContent === '{apple="red"}');
  await page.unrouteAll({ behavior: 'wait' });
});

test('words are offered as a search, and as the kinds of lines that have them', async () => {
  await type('line of');
  await list().getByText('Lines with all words').waitFor();
  await list().getByText('a line of apples').click();
  assert.match(await text(), /\|> "a line of apples"$/);
});

test('Tab takes the first completion, Enter one that was chosen', async () => {
  await type('{appl');
  await enabledList().getByText('apple', { exact: true }).waitFor();
  await page.keyboard.press('Tab');
  assert.equal(await text(), '{apple=""}');
  await page.keyboard.press('Control+Space');
  // The list may have been open already. It then stays in sight, disabled, until the new completions have come.
  await enabledList().getByText('red').waitFor();
  await page.keyboard.press('ArrowDown');
  await page.keyboard.press('Enter');
  assert.match(await text(), /^\{apple="red/);
  assert.doesNotMatch(page.url(), /q=/);
});
