// What the page says when a load fails or a query is refused, and what the form of an alert says beside its rule.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { click, find, go, nano, newPage, open, push, shot, stepStart, store } from './browser.mjs';

const page = await newPage({
  timezoneId: 'Europe/Berlin',
  viewport: { width: 1280, height: 900 },
});
const button = (name) => page.getByRole('button', { name, exact: true });
const form = page.locator('.sidepanel');

// A burst of four minutes lies between the windows of two steps of ten minutes.
const burst = stepStart(600e3) - 3 * 3600e3;
const range = { from: burst - 600e3, to: burst + 600e3 };
await push(
  { service_name: 'kiosk' },
  Array.from({ length: 80 }, (_, i) => [nano(burst + 10e3 + i * 3e3), `level=error till=t${i % 2}`]),
);

async function alertOn(query) {
  await open(page, find(query));
  await click(button('Alert'));
  await form.getByText(/^It would/).waitFor();
}

test('a preview over a week has the value of a short burst, and all its times are in one zone', async () => {
  await alertOn('service:kiosk');
  await form.getByLabel('Threshold').fill('50');
  await form.getByLabel('Preview range').selectOption({ index: 3 });
  await form.getByText('and every minute while the rule fires').waitFor();
  assert.equal(await form.locator('.trial .values span').first().textContent(), '80');
  await form.getByText(/The highest value in the last week was 80, at/).waitFor();
  await form.locator('.trial').scrollIntoViewIfNeeded();
  await shot(page, 'failures-burst');
  assert.doesNotMatch(await form.textContent(), /UTC/);
});

test('the form asks for a name, and warns of missing groups only if the rule can miss them', async () => {
  await alertOn('service:kiosk | stats count() by till');
  await form.getByLabel('Condition').selectOption('below');
  const hint = form.getByText('never below the threshold');
  await hint.waitFor();
  await form.getByLabel('Query').fill('service:kiosk');
  await form.locator('pre', { hasText: 'or vector(0)' }).waitFor({ state: 'attached' });
  assert.equal(await hint.count(), 0);
  await form.getByLabel('Name').fill('  ');
  await form.locator('input:invalid').waitFor();
});

test('a rule that begins with a comment is saved with it', async () => {
  const expr = '# too many\nsum by (till) (count_over_time({service_name="kiosk"} |= "error" [5m])) >= 3';
  const address = `${store}/loki/api/v1/rules/kiosk`;
  await fetch(address, { method: 'POST', body: JSON.stringify({ name: 'g', rules: [{ alert: 'Kiosk', expr }] }) });
  await open(page, 'alerts');
  await click(button('Edit Kiosk'));
  await form.getByLabel('Severity').selectOption('critical');
  await button('Save rule').click();
  await form.getByText(/^Saved/).waitFor();
  const stored = await (await fetch(address)).text();
  assert.match(stored, /# too many.*>= 3.*critical/s);
  assert.doesNotMatch(stored, /__search__/);
  await fetch(address, { method: 'DELETE' });
});

test('a context that failed is loaded again', async () => {
  await open(page, find('service:kiosk', range));
  await click(page.locator('.row .mark').first());
  await page.route('**/query_range?*', (route) => route.abort());
  await click(button('Context'));
  const notice = page.getByRole('alert').filter({ hasText: 'Failed to load the context' });
  await notice.waitFor();
  await shot(page, 'failures-context');
  await page.unrouteAll();
  await click(notice.getByRole('button', { name: 'Retry' }));
  await page.getByText('Up to 50 lines before and after').waitFor({ state: 'attached' });
});

test('a tail has the fix of an invalid query, and its lines end the note on an empty result', async () => {
  await open(page, 'explore');
  await page.locator('.cm-content').fill('{service_name="kiosk"} | jsno');
  await click(button('Live'));
  await button('Apply fix').waitFor();
  await shot(page, 'failures-fix');

  await push({ service_name: 'early' }, [[nano(Date.now() - 60e3), 'here']]);
  await open(page, find('service:latecomer'));
  const note = page.getByText('Nothing in this time range matches');
  await note.waitFor();
  await click(button('Live'));
  await page.getByText('Waiting for lines').waitFor();
  await note.waitFor();
  await push({ service_name: 'latecomer' }, [[nano(Date.now()), 'here at last']]);
  await page.locator('.row', { hasText: 'here at last' }).waitFor();
  assert.equal(await note.count(), 0);
  await shot(page, 'failures-live');
});

test('a chart offers no fields of the former query, and says whose series it has', async () => {
  const chart = (service) => find(`sum(count_over_time({service_name="${service}"} [5m]))`, range);
  await push({ service_name: 'booth' }, [[nano(burst), 'level=info seat=s1']]);
  await open(page, chart('kiosk'));
  const option = (name) => page.getByLabel('Group by').locator('option', { hasText: name });
  await option('till').waitFor({ state: 'attached' });
  const held = Promise.withResolvers();
  await page.route('**/detected_fields?*', (route) => held.promise.then(() => route.continue()));
  const asked = page.waitForRequest('**/detected_fields?*');
  await go(page, chart('booth'));
  await asked;
  assert.equal(await option('till').count(), 0);
  held.resolve();
  await option('seat').waitFor({ state: 'attached' });
  await page.route('**/query_range?*', (route) => route.abort());
  await go(page, chart('kiosk'));
  await button('Retry').waitFor();
  await page.getByText('Results of the previous query').waitFor();
  await shot(page, 'failures-chart');
  await page.unrouteAll();
});
