// From the first page to the cause, and back.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { go } from '../browser.mjs';
import { checkoutLines, end, fault, minute, orderOf, start, traceOf } from './shop.mjs';
import { button, changed, drag, explore, found, inspect, line, page, params, row } from './user.mjs';

const near = (actual, wanted, minutes) =>
  assert.ok(Math.abs(actual - wanted) <= minutes * minute, `${actual - wanted}`);

test('Services shows the service that stopped and the 5xx of an access log', async () => {
  await go(page, `services?from=${start + 60 * minute}&to=${end}`);
  const service = (name) => page.locator('.overview tbody tr', { has: page.getByRole('link', { name, exact: true }) });
  await service('edge').getByRole('link', { name: '80' }).waitFor();
  assert.match(await service('cron').textContent(), /silent since.*−100 %/);
  const names = await page.locator('.overview .svc').allTextContents();
  assert.deepEqual(names.slice(-2), ['cron', 'auth'], 'only services with more errors stand above it');
  await page.locator('.new li a').first().waitFor();
  await inspect('incident-services');
  await drag(service('checkout').locator('.drag').first(), 0.25, 0.75);
  await page.waitForFunction((old) => !location.hash.includes(old), `to=${end}`);
  near((await params()).from, end - 45 * minute, 1);
  near((await params()).to, end - 15 * minute, 1);
  await page.evaluate(() => history.back());
  await service('edge').getByRole('link', { name: '80' }).click();
  await found(80);
  assert.equal(await page.locator('.row:not(.error)').count(), 0);
  await page
    .locator('.levels')
    .getByRole('button', { name: /^1xx–4xx\s*280/ })
    .click({ modifiers: ['Control'] });
  await found(360);
  await page.locator('.fields [title^=\'Filter for status="502"\']').click();
  await found(80);
  assert.doesNotMatch(await page.locator('.fields').textContent(), /_api_search/);
  await row('/api/search').first().click();
  await line.getByRole('row', { name: /^duration 3.000/ }).waitFor();
  await inspect('incident-access');
});

test('a drag asks what changed, and the answer leads to the trace with its records of OTLP', async () => {
  await explore('{service_name=~".+"}');
  await page
    .locator('.levels')
    .getByRole('button', { name: /^error\s*1,040/ })
    .waitFor();
  await drag(page.locator('.histogram .plot'), 0.66, 1.005);
  await page.getByRole('menuitem', { name: /What changed/ }).click();
  const failures = changed.locator('tbody tr', { hasText: 'checkout failed' }).first();
  await failures.getByText('cloud_availability_zone=eu-central-1c').waitFor();
  const cut = await failures.locator('.what').evaluate((cell) => cell.scrollWidth > cell.clientWidth);
  assert.ok(!cut, 'the finding is not cut off');
  await changed.getByText(/^All .* lines from/).waitFor();
  await inspect('incident-changed');
  await changed.locator('tbody tr', { hasText: 'charge declined' }).first().locator('.what > button').first().click();
  await found(80);
  assert.match(await row('charge declined').first().textContent(), /order_id ORD-\d+ provider acquirer-b/);
  await row(orderOf(7190)).click();
  await button('Trace', line).click();
  await page.getByText('3 lines from 3 services').waitFor();
  assert.deepEqual((await page.locator('.trace .who').allTextContents()).sort(), ['checkout', 'ledger', 'payments']);
  await page.locator('.trace li', { hasText: 'booking failed' }).click();
  await line.getByRole('row', { name: `traceId ${traceOf(7190)}` }).waitFor();
  await button('Trace', line).waitFor();
  assert.ok((await line.locator('.frames').boundingBox()).height <= 3 * 16, 'each frame has one row');
  await inspect('incident-trace');
});

test('any two times are compared', async () => {
  await explore('{service_name=~".+"}', { from: String(fault) });
  await page.getByRole('tab', { name: 'What changed?' }).click();
  await button('Custom ranges', changed).click();
  const times = [start + 60 * minute, start + 75 * minute, start, start + 30 * minute];
  for (const [i, label] of ['Range from', 'Range to', 'Baseline from', 'Baseline to'].entries()) {
    await changed.getByLabel(label).fill(new Date(times[i]).toISOString());
  }
  await inspect('incident-times');
  await button('Compare', changed.getByRole('form')).click();
  await changed.getByText(/changed most come first.*Baseline counts are scaled/).waitFor();
  assert.match(await changed.locator('tbody tr').first().textContent(), /cron.*gone≈ 90/);
  assert.equal((await params()).before, `${times[2]}-${times[3]}`);
});

test('Back returns to the same place, from a trace and from a context', async () => {
  await explore('{service_name="checkout"}');
  await found(checkoutLines);
  await page.locator('.virtual').hover();
  await page.mouse.wheel(0, 300);
  await page.waitForFunction(() => document.querySelector('.virtual').scrollTop === 300);
  await page.locator('[data-row="29"] .row').click();
  // The driver of Firefox scrolls a row to the middle before it clicks.
  const scrolled = () => page.locator('.virtual').evaluate((list) => list.scrollTop);
  const before = await scrolled();
  assert.ok(before > 0);
  const samePlace = async () => {
    await page.locator('[data-row="29"] .row.open').waitFor();
    await found(checkoutLines);
    assert.equal(await scrolled(), before);
  };
  await button('Trace', line).click();
  await page.getByText('3 lines from 3 services').waitFor();
  await page.evaluate(() => history.back());
  await samePlace();
  await button('Context', line).click();
  await page.getByLabel('Context scope').selectOption({ label: 'all services' });
  await row('token verified').first().waitFor();
  await inspect('incident-context');
  await page.evaluate(() => history.back());
  await samePlace();
  await explore('{service_name="auth"}');
  await found(720);
  assert.equal(await line.count(), 0, 'a link closes the line');
  await row('token verified').first().click();
  await line.getByText(/^720 since/).waitFor();
  await button('Earlier').click();
  await found(360);
  await button('Zoom out').click();
  await found(720);
});

test('a number has its minimum, median and maximum, and its chart is split', async () => {
  await explore('{service_name="checkout"}', { from: String(fault + 500) });
  await found(2399);
  await page.locator('.fields [title^=\'Filter for service_name="checkout": 2,399 lines\']').waitFor();
  await page.locator('.fh', { hasText: 'duration_ms' }).click();
  await button(/^Minimum\s*20 ms/).waitFor();
  await inspect('incident-numbers');
  await button(/^Maximum\s*3 s/).click();
  await page.getByLabel('Group by').selectOption('cloud_availability_zone');
  await page.locator('.values tbody tr').nth(2).waitFor();
  assert.match(await page.locator('.values tbody tr').first().textContent(), /^eu-central-1c.*3 s/);
  await inspect('incident-split');
});

test('lines that occurred before the range lead to their rise, or to the earlier ones', async () => {
  await explore('{service_name="checkout"} |= "failed"', { from: String(fault + 10 * minute) });
  await found(600);
  await row('checkout failed').first().click();
  await line.getByText('600 in this range, also seen earlier').waitFor();
  await button('Show earlier', line).click();
  await found(800);
  await button('First occurrence', line).click();
  await page.locator('.row.marked', { hasText: 'checkout failed' }).waitFor();
  near((await params()).to, fault, 1);
});
