// A store with 40 minutes of lines, from the first page to an alert. Alertmanager is down until MEND_URL is requested.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { look } from './axe.mjs';
import { click, find, go, nano, newPage, open, push, shot, stepStart, store } from './browser.mjs';

const minute = 60e3;
const now = stepStart(minute) - minute;

// write pushes a line every 5 seconds between two ages in minutes.
function write(service_name, from, to, line) {
  const values = Array.from({ length: (from - to) * 12 }, (_, i) => [
    nano(now - from * minute + i * 5e3 + 1),
    line(i),
    { stream: 'stdout' },
  ]);
  return push({ service_name }, values);
}

await write('calm', 40, 0, () => 'INFO served a request, and said a lot about it');
await write('flaky', 40, 0, (i) => (i % 200 === 50 ? 'ERROR peer went away' : 'INFO served'));
// It failed a little more often in the first half.
await write('steady', 40, 0, (i) => (i % 4 === 0 || i === 1 ? 'ERROR request failed' : 'INFO served'));
await write('orders', 40, 0, (i) => (i > 400 && i % 20 === 0 ? 'fatal error: concurrent map writes' : 'INFO paid'));

const page = await newPage({ timezoneId: 'UTC' });
await page.clock.setFixedTime(now);
const row = (name) => page.locator('.overview tbody tr', { has: page.getByRole('link', { name, exact: true }) });
const cell = (name, i) => row(name).locator('td').nth(i).textContent();
const form = page.locator('.sidepanel');
const button = (name) => page.getByRole('button', { name, exact: true });

test('a young store has its true rates and its new patterns', async () => {
  await open(page, '');
  await page.getByText('not seen in the first 10 minutes of logs').waitFor();
  await page.locator('.new li a', { hasText: 'concurrent map writes' }).waitFor();
  assert.equal(await page.locator('.new li a', { hasText: 'request failed' }).count(), 0);
  assert.equal(await cell('calm', 2), '12/min');
  assert.deepEqual(await look(page, 'young-store'), []);
});

test('a comparison range that begins before the oldest line shows no rise', async () => {
  await open(page, 'services?from=now-30m');
  assert.deepEqual([await cell('calm', 2), await cell('calm', 3)], ['12/min', '±0 %']);
  assert.match(await cell('steady', 6), /^−\d %$/);
});

test('without an incident, the service with the largest share of errors is first', async () => {
  await open(page, 'services?from=now-20m');
  await row('calm').waitFor();
  assert.deepEqual(await page.locator('.svc').allTextContents(), ['steady', 'orders', 'flaky', 'calm']);
  assert.equal(await row('steady').locator('a[href*=error]').getAttribute('title'), '25 % of the lines');
  assert.equal(await page.locator('.overview :is(.state, .up)').count(), 0);
  await shot(page, 'steady-failures');
});

test('the count of errors leads to fatal lines, whose rows do not name the output', async () => {
  await click(row('orders').getByRole('link', { name: '3', exact: true }));
  await page.locator('.row').nth(2).waitFor();
  assert.equal(await page.locator('.cm-content').textContent(), 'service_name:orders level>=error');
  assert.doesNotMatch(await page.locator('.row').first().textContent(), /stdout/);
  await page.locator('.row .mark').first().click();
  await page.getByRole('complementary', { name: 'Line' }).getByText('stdout').first().waitFor();
  await shot(page, 'container-rows');
});

test('the editor completes a comparison of levels', async () => {
  const list = page.locator('.cm-tooltip-autocomplete:not(.cm-tooltip-autocomplete-disabled)');
  for (const [typed, option, want] of [
    ['lev', 'level>=error', 'level>=error'],
    ['level<=wa', 'warn', 'level<=warn'],
  ]) {
    await open(page, 'explore');
    await page.locator('.cm-content').click();
    await page.keyboard.type(typed);
    // The editor ignores a click that meets a list which is being replaced.
    for (let clicks = 0; clicks < 3 && (await page.locator('.cm-content').textContent()) === typed; clicks++) {
      await list.getByText(option, { exact: true }).click();
    }
    assert.equal(await page.locator('.cm-content').textContent(), want);
  }
});

test('the form offers the worse levels, and its chart has an axis and a legend', async () => {
  await open(page, find('level:error'));
  await page.locator('.row').first().waitFor();
  await button('Save or share').click();
  await button('Create alert').click();
  const legend = form.getByRole('list', { name: 'Legend' });
  await legend.getByText('flaky').waitFor();
  assert.equal(await legend.getByText('orders').count(), 0);
  assert.deepEqual(await look(page, 'alert-offer'), []);

  await button('Use level>=error').click();
  await legend.getByText('orders').waitFor();
  assert.equal(await form.locator('textarea').inputValue(), 'level>=error');
  assert.equal(await button('Use level>=error').count(), 0);
  await form.getByLabel(/^Threshold/).fill('10');
  await legend.getByText('threshold 10').waitFor();
  await legend.getByText('firing').waitFor();
  assert.deepEqual(await legend.locator('li').allTextContents(), [
    'steady',
    'orders',
    'flaky',
    'threshold 10',
    'firing',
  ]);
  assert.deepEqual(await form.locator('.values span').allTextContents(), ['20', '10', '0']);
  await shot(page, 'alert-preview');
});

test('an alert that ended while Alertmanager was down stays visible', async () => {
  const until = async (holds) => {
    while (!holds((await (await fetch(`${store}/prometheus/api/v1/rules`)).json()).data.groups[0])) await sleep(100);
  };
  const setRule = async (expr) => {
    const body = JSON.stringify({ name: 'g', rules: [{ alert: 'Crashes', expr }] });
    assert.ok((await fetch(`${store}/loki/api/v1/rules/alerts`, { method: 'POST', body })).ok);
  };
  await setRule('vector(1) > 0');
  await until((group) => group?.undelivered);
  await setRule('vector(0) > 0');
  await until((group) => group?.rules[0].history?.[0].resolvedAt);
  await fetch(process.env.MEND_URL);
  await until((group) => !group.undelivered);

  await open(page, '');
  await click(page.getByRole('link', { name: 'An alert ended and was not delivered' }));
  await page.getByText(/^Nobody was notified\. .* last was Crashes at/).waitFor();
  await page
    .locator('#rules')
    .getByText(/^Not delivered:/)
    .waitFor();
  assert.deepEqual(await look(page, 'alert-missed'), []);
});

// linkedMinutes is the length of the range that a service's link has, in whole quarters of an hour.
async function linkedMinutes() {
  const [, from] = /from=(\d+)&to=now/.exec(await row('calm').locator('.svc').getAttribute('href'));
  return 15 * Math.floor((Date.now() - from) / (15 * 60e3));
}

test('the range fits the lines unless one was chosen, so a dead service is marked', async () => {
  await write('stock', 40, 20, () => 'INFO reserved');
  await open(page, '');
  await row('stock')
    .getByText(/^silent since/)
    .waitFor();
  await page.getByText('Last 45 minutes').waitFor();
  assert.equal(await page.locator('.overview .state').count(), 1);
  assert.equal(await linkedMinutes(), 45);
  await shot(page, 'young-silent');

  await go(page, 'services?from=now-6h&to=now');
  await page.getByRole('option', { name: 'the 6 hours before' }).waitFor({ state: 'attached' });

  // With an older line, the empty hours are an outage, which the page must show.
  await write('old', 2000, 1999, () => 'INFO started');
  await open(page, '');
  assert.ok((await linkedMinutes()) >= 360);
});
