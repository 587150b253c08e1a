// The list of alerts, with long lines and stack traces. Alertmanager refuses all alerts until MEND_URL is requested.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { look } from './axe.mjs';
import { nano, newPage, open, push, shot, store } from './browser.mjs';
import { java, traceId } from './list/stacks.mjs';

const page = await newPage();
const alerts = page.locator('#alerts .active > li');
const now = Date.now();
const spring = (i) =>
  `${new Date(now).toISOString().slice(11, 23)} ERROR c.e.s.OrderServiceImpl#${200 + i} TraceID: ${traceId} ` +
  `SpanID: 00f067aa0ba902b7 [create][Create Order Fail][Order already exists][OrderId: ${traceId}-${i}]\n${java}`;
const kubectl = (i) =>
  `${new Date(now).toISOString()} {"level":"error","caller":"charge/card.go:41","msg":"card declined","attempt":${i}}`;
const lines = (line) => Array.from({ length: 20 }, (_, i) => [nano(now - 60e3 + i), line(i)]);

for (let i = 0; i < 13; i++) await push({ service_name: `ts-order-service-${i}`, namespace: 'test' }, lines(spring));
await push({ service_name: 'payments', namespace: 'prod' }, lines(kubectl));
await push({ service_name: 'cron', namespace: 'batch' }, [[nano(now - 3 * 3600e3), 'INFO finished']]);

const errors = '{service_name=~".+|"} | __search__=~"? error"';
const rules = [
  {
    alert: 'Errors',
    expr: `sum by (service_name) (count_over_time(${errors} [1h])) > 0`,
    labels: { severity: 'warning' },
    annotations: { summary: 'Errors in {{ $labels.service_name }}', lines: '{{ range lines 3 }}{{ .Line }}{{ end }}' },
  },
  { alert: 'CronSilent', expr: 'absent_over_time({service_name="cron"}[1h])' },
];
await fetch(`${store}/loki/api/v1/rules/alerts`, { method: 'POST', body: JSON.stringify({ name: 'g', rules }) });

async function untilDelivered(delivered) {
  for (;;) {
    const { data, warnings } = await (await fetch(`${store}/prometheus/api/v1/alerts`)).json();
    if (data.alerts.length === 15 && !warnings === delivered) return;
    await sleep(100);
  }
}

test('each alert has one short row, and the old address leaves the frame in place', async () => {
  await untilDelivered(false);
  await open(page, 'rules');
  await page.locator('#alerts').getByText('15 firing').waitFor();
  await page.locator('.rail [aria-current]').getByLabel('15 alerts are firing').waitFor();
  assert.equal(await page.locator('.rail').evaluate((rail) => rail.getBoundingClientRect().top), 0);
  assert.equal(await alerts.count(), 12);
  await page.getByRole('button', { name: '3 more' }).click();
  await alerts.nth(14).waitFor();
  const heights = await alerts.evaluateAll((all) => all.map((row) => row.offsetHeight));
  assert.ok(Math.max(...heights) < 40, String(heights));
  assert.doesNotMatch(await page.locator('main').textContent(), /Create Order Fail/);
  assert.match(
    await alerts.filter({ hasText: 'payments' }).textContent(),
    /Errorspayments 20 lines in 1h, above 0since/,
  );
});

test('the page says that notifications are not delivered, without the credentials', async () => {
  const notice = await page.getByRole('alert').textContent();
  assert.match(notice, /^Notifications are not delivered\. .* since \d.*: status 401 Unauthorized\./);
  assert.doesNotMatch(await page.content(), /hunter2|Basic /);
});

test('a row opens to the lines of its service', async () => {
  const row = (text) => alerts.filter({ has: page.getByRole('button', { name: text }) });
  await row('payments').getByRole('button').click();
  await row('payments').locator('.counted a').nth(4).waitFor();
  assert.deepEqual(await row('payments').locator('.counted span').allTextContents(), Array(5).fill('card declined'));
  await row('ts-order-service-0').getByRole('button').click();
  await row('ts-order-service-0').getByText('java.net.SocketTimeoutException').first().waitFor();
  assert.deepEqual(await look(page, 'alerts-open'), []);

  await row('payments').getByRole('link', { name: 'Show all lines' }).click();
  await page.locator('.row').nth(19).waitFor();
  assert.equal(await page.locator('.cm-content').textContent(), 'error service_name:payments');
  assert.equal(await page.locator('.row em').first().textContent(), 'card declined');

  await page.goBack();
  await row('payments').getByRole('button').click();
  await row('payments').locator('.counted a').first().click();
  await page.getByRole('complementary', { name: 'Line' }).getByText('card declined', { exact: true }).first().waitFor();
  await shot(page, 'timestamped-json');
});

test('a scoped first page shows only its own alerts', async () => {
  const link = page.locator('main a[href="#/alerts"]');
  for (const [scope, want] of [
    ['', /, 14 more, not delivered$/],
    ['namespace=prod', /^Errors firing in payments since [\d:]+, not delivered$/],
    ['namespace=batch', /^CronSilent firing in cron since [\d:]+, not delivered$/],
    ['{service_name=~"ts-.*-1.*"}', /^Errors firing in ts-order-service-1.*, 3 more/],
  ]) {
    await open(page, `services?${new URLSearchParams({ scope })}`);
    assert.match(await link.textContent(), want);
    if (!scope) assert.deepEqual(await look(page, 'first-page-alert'), []);
  }
});

test('the notice goes when notifications arrive', async () => {
  await fetch(process.env.MEND_URL);
  await untilDelivered(true);
  await open(page, 'alerts');
  await alerts.first().waitFor();
  assert.equal(await page.getByRole('alert').count(), 0);
});

test('one click tells a rule that cannot fire from a quiet one', async () => {
  const count = (service) => `sum(count_over_time({service_name="${service}"} |= "panic" [5m])) > 0`;
  const rules = [
    { alert: 'Misspelt', expr: count('paymnets') },
    { alert: 'Quiet', expr: count('payments') },
    { alert: 'Exempt', expr: count('paymnets'), annotations: { audit: 'skip' } },
  ];
  await fetch(`${store}/loki/api/v1/rules/alerts`, {
    method: 'POST',
    body: JSON.stringify({ name: 'audited', rules }),
  });
  await open(page, 'alerts');
  const state = (name) => page.locator('#rules tr', { hasText: name }).first().locator('.state');
  await state('Quiet').waitFor();
  await page.getByRole('button', { name: 'Check rules' }).click();
  await page.getByText('Did you mean service_name="payments"?').waitFor();
  await page.getByText(/It would not have fired in the last day. .* selects 1 stream of payments/).waitFor();
  const states = await Promise.all(rules.map(({ alert }) => state(alert).textContent()));
  assert.deepEqual(states, ['warning', 'inactive', 'inactive']);
});

test('rules that cannot be read are not shown as no rules', async () => {
  const json = { data: { groups: [] }, warnings: ['rules cannot be read: HTTP 403'] };
  await page.route(/prometheus\/api\/v1\/rules/, (route) => route.fulfill({ json }));
  await open(page, 'operate');
  await page.locator('.sum .odd', { hasText: 'rules not running' }).click();
  await page.getByText('rules cannot be read: HTTP 403').waitFor();
  await page.locator('#rules').getByText('No rules are known to be running').waitFor();
});

test('a filter ends with its last rule', async () => {
  const rule = (name, health) => ({ name, query: 'vector(1)', type: 'alerting', health });
  const rules = [rule('Broken', 'err'), ...[...'ABCDEF'].map((name) => rule(name, 'ok'))];
  const json = { data: { groups: [{ name: 'g', file: 'f', interval: 60, rules }] } };
  await page.route(/prometheus\/api\/v1\/rules/, (route) => route.fulfill({ json }));
  await open(page, 'alerts');
  const filter = page.getByLabel('Filter by state');
  await filter.selectOption('failing');
  rules.shift();
  await page.evaluate(() => dispatchEvent(new Event('logstore-rules')));
  await page.locator('#rules tbody tr').nth(5).waitFor();
  assert.equal(await filter.inputValue(), '');
});

test('only a store without a ruler has no rules when their request fails', async () => {
  for (const [status, text] of [
    [429, 'Failed to load alerts.'],
    [404, 'No rules yet.'],
  ]) {
    await page.route(/prometheus\/api\/v1\/rules/, (route) => route.fulfill({ status, body: 'no' }));
    await open(page, 'alerts');
    await page.getByText(text).waitFor();
  }
});
