// From a line to what belongs to it: the lines like it, the first of them, and those of the same request.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { shot } from '../browser.mjs';
import { end, fault, line, look, minute, page, params, row, shop, start, summary, trace, written } from './shop.mjs';

test('the lines like one, and the first of them with what all services said before it', async () => {
  await look();
  await row('deadline exceeded').first().click();
  await line.getByText(/40 since \d\d:\d\d:\d\d, none in the previous 24 hours/).waitFor();
  assert.equal(await page.locator('.row').first().isVisible(), true, 'the list stays');
  await shot(page, 'line');
  await line.getByRole('button', { name: 'First occurrence' }).click();
  await page.locator('.row.marked', { hasText: 'deadline exceeded' }).waitFor();
  assert.equal(await written(), shop);
  assert.ok(Number(params().get('to')) < fault + minute && Number(params().get('from')) < fault - 2 * minute);
  await row('cache disabled').waitFor(); // the cause
});

test('a request on one time axis, and a number of it drawn over all the time', async () => {
  await look(`{service_name="orders"} |= "${trace}"`);
  await summary(1);
  await row('deadline').click();
  await page.keyboard.press('t');
  await page.locator('.trace li', { hasText: 'lookup done' }).waitFor();
  assert.equal(await written(), `{service_name=~".+"} | regexp "(?P<in_text>${trace})" | in_text!="" or trace_id="${trace}" or traceID="${trace}" | drop in_text`);
  assert.match(await page.locator('.trace header').textContent(), /10 lines from 3 services in 1.01 s/);
  await page.getByText(/Most time was spent in auth: 800 ms in 1 line/).waitFor();
  await shot(page, 'trace');
  await page.reload();
  await page.locator('.trace li', { hasText: 'lookup done' }).click();
  // A chart of one request would be a point.
  await line.locator('tr', { hasText: 'took' }).getByRole('button', { name: '800ms', exact: true }).click();
  await page.getByRole('menuitem', { name: 'Chart took over time' }).click();
  await page.locator('.values .series').waitFor();
  assert.equal(await written(), 'avg_over_time({service_name="auth"} | logfmt | unwrap duration(took) | __error__="" [$__step]) by ()');
  assert.deepEqual(await page.locator('.values td.num').allTextContents().then((all) => [all[0], all[2]]), ['20 ms', '800 ms']);
  assert.deepEqual([params().get('from'), params().get('to')], [String(start), String(end)]);
  await page.goBack();
  await page.locator('.trace li').first().waitFor();
  await look(`{service_name="orders"} |= "${trace}"`);
  await summary(1);
  await row('deadline').click();
  await line.getByRole('button', { name: 'Trace', exact: true }).click();
  await page.locator('.trace li').first().waitFor();
  await page.keyboard.press('Escape');
  await summary(1);
});
