// Takes the pictures of the README and the manual, and writes them to docs/. make pictures runs it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { find, nano, newPage, open, push, store } from './browser.mjs';
import { end, release, slowdown, time } from './pictures/shop.mjs';

const page = await newPage({ timezoneId: 'UTC', reducedMotion: 'reduce' });
await page.clock.install({ time: end + 20e3 });
const button = (name) => page.getByRole('button', { name, exact: true });

async function take(file, height) {
  await page.setViewportSize({ width: 1440, height });
  await page.mouse.move(0, height / 2);
  await page.waitForFunction(() => !document.querySelector('.progress, .skeleton'));
  // The charts are drawn anew after the change of size.
  await page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))));
  await page.screenshot({ path: fileURLToPath(new URL(`../../docs/${file}`, import.meta.url)) });
}

test('the first page', async () => {
  await open(page, '');
  await page.locator('.new li a').first().waitFor();
  await page.locator('.panels canvas').nth(2).waitFor();
  await take('page.png', 937);
  await open(page, 'services?from=now-1h');
  await page.locator('.new li a').first().waitFor();
  await take('pictures/services.png', 665);
});

test('what changed', async () => {
  const times = { from: time(11), to: time(14), changed: slowdown.join('-'), before: `${time(11, 20)}-${slowdown[0]}` };
  await open(page, find('{service_name=~".+"}', times));
  await page.getByRole('region', { name: 'What changed?' }).locator('tbody tr').first().waitFor();
  await take('pictures/changed.png', 600);
});

test('a trace', async () => {
  await open(page, find('{service_name="payments"} |= "KeyError"', { from: release, to: end }));
  await page.locator('.row').first().click();
  await page.getByRole('complementary', { name: 'Line' }).getByRole('button', { name: 'Trace', exact: true }).click();
  await page.locator('.trace li', { hasText: 'payments' }).first().click();
  await page
    .getByRole('complementary', { name: 'Line' })
    .getByText(/none in the previous/)
    .waitFor();
  await take('pictures/trace.png', 720);
});

test('a table', async () => {
  const search = 'service:nginx | stats count(), share(level>=error), p95(duration) by route | sort count() desc';
  await open(page, find(search, { from: 'now-1h' }));
  await page.locator('.groups tbody tr').first().waitFor();
  await page.locator('.fh[title="duration"]').waitFor();
  await take('pictures/table.png', 640);
});

test('an alert', async () => {
  // The audit goes by the store's clock, for which the shop has been silent since yesterday.
  await page.route('**/search/audit*', async (route) => {
    const text = (await (await route.fetch()).text()).replace(/ \(\w+ ago\)/g, '');
    await route.fulfill({
      body: text.replace(/"warnings":\["[^\]]* has had no lines since [^\]]*\]/, '"warnings":[]'),
    });
  });
  await open(page, find('service:nginx status:5xx', { from: 'now-6h' }));
  await page.locator('.row').first().waitFor();
  await button('Save or share').click();
  await page.getByRole('button', { name: 'Create alert' }).click();
  await page.getByText(/would have fired/).waitFor();
  await take('pictures/alert.png', 900);
});

test('alerts', async () => {
  // The rules look at yesterday's last minutes, and the page shows their times as if they had been evaluated then.
  const offset = Math.round((Date.now() - end) / 1e3);
  const count = (search) =>
    `sum by (service_name) (count_over_time({service_name=~".+|"} | __search__=~"? ${search}" [15m]))`;
  const rule = (alert, expr, summary) => ({ alert, expr, labels: { severity: 'critical' }, annotations: { summary } });
  const rules = [
    rule(
      'Errors',
      `${count('level>=error')} > 3`,
      'Errors in {{ $labels.service_name }}: expected at most 3 lines in 15m, found {{ $value }}',
    ),
    rule('MailerSilent', 'absent_over_time({service_name="mailer"}[15m])', 'MailerSilent: no lines in 15m'),
    rule('OutOfMemory', `${count('OutOfMemoryError')} > 0`, 'Out of memory'),
  ];
  const body = JSON.stringify({ name: 'shop', interval: '1s', query_offset: `${offset}s`, rules });
  assert.ok((await fetch(`${store}/loki/api/v1/rules/alerts`, { method: 'POST', body })).ok);
  // The rules are evaluated in their order, so this alert comes after those of the errors.
  while (!(await (await fetch(`${store}/prometheus/api/v1/alerts`)).text()).includes('MailerSilent')) await sleep(100);
  await page.route('**/prometheus/api/v1/rules?*', async (route) => {
    const text = await (await route.fetch()).text();
    const then = (_, name, at) => `"${name}":"${new Date(Date.parse(at) - offset * 1e3).toISOString()}"`;
    await route.fulfill({ body: text.replace(/"(activeAt|firedAt|lastEvaluation)":"([^"]+)"/g, then) });
  });
  await open(page, 'alerts');
  await page.getByRole('button', { name: /Errors payments/ }).click();
  await page.locator('.counted a').first().waitFor();
  await take('pictures/alerts.png', 640);
});

test('usage', async () => {
  const line = (at, text) => [[nano(at), text]];
  await assert.rejects(push({ service_name: 'orders' }, line(end, 'x'.repeat(300e3))));
  await assert.rejects(push({ service_name: 'cron' }, line(Date.now() + 3600e3, 'Starting job')));
  await fetch(`${store}/flush`, { method: 'POST' });
  while (!(await (await fetch(`${store}/logstore/api/v1/usage`)).json()).storage?.index) await sleep(100);

  // The counters go by the store's clock, but the last hour of the shop was yesterday.
  await page.clock.setSystemTime(Date.now());
  await page.route('**/v1/usage?*', (route) => route.continue({ url: `${route.request().url()}&end=${nano(end)}` }));
  await open(page, 'usage?since=1h');
  await page.getByRole('link', { name: 'nginx' }).waitFor();
  await take('pictures/usage.png', 756);
});
