// The whole way of an alert: from a search, through a real Alertmanager with the manual's file, to Slack, and back by
// the link. SLACK_URL lists the bodies that the stand-in for Slack has received.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { look } from './axe.mjs';
import { find, nano, newPage, open, push, store } from './browser.mjs';

const { SLACK_URL: slack, ALERTMANAGER_URL: alertmanager } = process.env;
const tenant = { 'X-Scope-OrgID': 'shop' };
const page = await newPage();
const form = page.locator('.sidepanel');
const rules = page.locator('#rules');
const button = (name) => page.getByRole('button', { name, exact: true });
const log = (line, age = 0, service_name = 'orders') =>
  push({ service_name, env: 'prod' }, [[nano(Date.now() - age), line]], tenant);

const verdictOf = (p) => p.getByText(/^It would/).textContent();

async function until(what, ask) {
  for (let tries = 0; tries < 1200; tries++) {
    const answer = await ask();
    if (answer) return answer;
    await sleep(100);
  }
  assert.fail(`gave up waiting for ${what}`);
}

const message = (text) =>
  until(text, async () =>
    (await (await fetch(slack)).json()).map((body) => body.attachments[0].text).find((sent) => sent.includes(text)),
  );

// setRule stores a group of one rule, and waits until the status of the rule passes a test.
async function setRule(rule, passes, interval) {
  const body = JSON.stringify({ name: rule.alert, interval, limit: 1, rules: [rule] });
  const answer = await fetch(`${store}/loki/api/v1/rules/team`, { method: 'POST', headers: tenant, body });
  assert.equal(answer.status, 202, await answer.text());
  await until(rule.expr, async () => {
    const status = await fetch(`${store}/prometheus/api/v1/rules?rule_name=${rule.alert}`, { headers: tenant });
    return (await status.json()).data.groups.some((group) => passes(group.rules[0]));
  });
}

test('the form proposes an alert for one line, and warns of a pending period that misses it', async () => {
  await log('ERROR java.lang.OutOfMemoryError: Metaspace', 40 * 60e3);
  await open(page, find('OutOfMemoryError', { tenant: 'shop' }));
  await page.locator('.row').first().waitFor();
  await button('Save or share').click();
  await button('Create alert').click();
  await form.getByText('It would have fired once above 0 for orders').waitFor();
  assert.equal(await form.locator('textarea').inputValue(), 'OutOfMemoryError');

  await form.getByLabel('Group by', { exact: true }).selectOption('env');
  await form.getByText('It would have fired once above 0 for prod orders').waitFor();
  await button('Do not group by env').click();
  await form.getByText('It would have fired once above 0 for orders').waitFor();
  assert.deepEqual(await look(page, 'alert-form'), []);

  const period = form.getByLabel('Pending period', { exact: true });
  const proposed = await period.inputValue();
  await period.selectOption('5m');
  await form.getByText('A single line never fires this alert').waitFor();
  assert.deepEqual(await look(page, 'alert-warning'), []);
  await period.selectOption(proposed);
  await form.getByText('A single line never fires this alert').waitFor({ state: 'detached' });
  await button('Save rule').click();
  await form.getByText(/^Saved\./).waitFor();
});

test('a test alert is marked, and the form has the answer of Alertmanager', async () => {
  await button('Send test alert').click();
  await form.getByText(`Alertmanager at ${alertmanager} accepted the test alert`).waitFor();
  await message('[TEST] OutOfMemoryError');
});

test('one line reaches Slack, and the link shows it to a colleague the next morning', async () => {
  await log('INFO order placed');
  await log('ERROR java.lang.OutOfMemoryError: Java heap space <!channel>');
  const sent = await message('Java heap space');
  assert.match(sent, /OutOfMemoryError in orders: expected no lines in 5m, found 1/);
  assert.doesNotMatch(sent, /TEST/, 'the test alert has a message of its own');
  assert.match(sent, /heap space &lt;!channel/, 'a line cannot mention anybody');

  const colleague = await newPage();
  await colleague.clock.install({ time: Date.now() + 14 * 3600e3 });
  await colleague.goto(/heap space.*?<(http[^|]+)\|/s.exec(sent)[1]);
  await colleague.locator('.row', { hasText: 'Java heap space' }).waitFor();
  assert.equal(await colleague.locator('.row').count(), 1);
  assert.equal(await colleague.locator('.cm-content').textContent(), 'OutOfMemoryError service_name:orders');
  await colleague.close();
});

test('a second service that fails meanwhile is notified, too', async () => {
  await log('ERROR java.lang.OutOfMemoryError: GC overhead limit exceeded', 0, 'billing');
  await message('OutOfMemoryError in billing');
});

test('a rule shows its search and its threshold, and links to a silence', async () => {
  await open(page, 'rules?tenant=shop');
  await rules.getByText(/ to now$/).waitFor();
  assert.equal(await rules.locator('.watched').textContent(), 'OutOfMemoryErrorabove 0 lines in 5m, by service_name');

  const link = await rules.getByRole('link', { name: 'Silence OutOfMemoryError' }).getAttribute('href');
  const filter = '{alertname="OutOfMemoryError",__tenant_id__="shop"}';
  assert.equal(decodeURIComponent(link), `${alertmanager}/#/silences/new?filter=${filter}`);

  await button('Edit OutOfMemoryError').click();
  await form.getByText(/^It would have fired/).waitFor();
  assert.equal(await form.locator('textarea').inputValue(), 'OutOfMemoryError');
  await button('Do not group by service_name').waitFor();
  await form.getByLabel(/^Threshold/).fill('5');
  await button('Save rule').click();
  await rules.getByText('above 5 lines in 5m, by service_name').waitFor();
});

test('the list has the history, warnings and failures of rules', async () => {
  const lines = '{service_name="orders"} | pattern "<kind> <_>"';
  await setRule({ alert: 'Patient', expr: `sum(count_over_time(${lines} [1h])) > 0`, for: '1h' }, () => true);
  const flap = (expr, passes) => setRule({ alert: 'Flapping', expr }, passes);
  await flap('vector(1)', (rule) => rule.state === 'firing');
  await flap('vector(1) > 2', (rule) => rule.state === 'inactive');
  await flap('vector(1)', (rule) => rule.state === 'firing');
  await flap(`sum by (kind) (count_over_time(${lines} [1h]))`, (rule) => rule.health === 'err');

  await open(page, 'operate?tenant=shop');
  await page.locator('.sum .bad', { hasText: '1 rule failing' }).click();
  await rules.getByText('exceeded limit of 1 with 2 alerts').waitFor();
  await rules.getByText('Its alerts keep firing').waitFor();
  await rules.getByText('Warning: a single line never fires this alert').waitFor();
  await button('1 earlier').click();
  await rules.getByText(/^Fired before: .* to \d/).waitFor();
  await button('Send test alert for Patient').click();
  await rules.getByText('accepted the test alert').waitFor();
  await message('[TEST] Patient');
  assert.deepEqual(await look(page, 'rules-history'), []);

  await rules
    .locator('tr', { hasText: 'OutOfMemoryError' })
    .getByRole('link', { name: / to \d/ })
    .click();
  await page.locator('.row', { hasText: 'Java heap space' }).waitFor();
});

test('the preview does not take late lines for a low count', async () => {
  const minute = Date.now() - (Date.now() % 60e3) - 60e3;
  const lines = Array.from({ length: 800 }, (_, i) => [nano(minute - (799 - i) * 5e3), 'tick']);
  await push({ service_name: 'late' }, lines, tenant);
  await setRule({ alert: 'Low', expr: 'sum(count_over_time({service_name="late"}[1m])) < 6' }, () => true, '1m');
  const late = await newPage();
  await late.clock.setFixedTime(minute + 50e3);
  await open(late, 'rules?tenant=shop');
  await late.getByRole('button', { name: 'Edit Low', exact: true }).click();
  assert.match(await verdictOf(late), /^It would not have fired/);
  await late.close();
});

test('the chart takes longer steps if its query lacks memory, and says so', async () => {
  await log('kaboom', 3 * 3600e3, 'rare');
  const small = await newPage();
  const previewOfDay = async () => {
    await open(small, find('kaboom', { tenant: 'shop', from: 'now-24h' }));
    await small.locator('.row').first().waitFor();
    await small.getByRole('button', { name: 'Save or share', exact: true }).click();
    await small.getByRole('button', { name: 'Create alert', exact: true }).click();
    return verdictOf(small);
  };
  const note = small.getByText('has a value only every 5 minutes');
  assert.match(await previewOfDay(), /^It would have fired once/);
  assert.equal(await note.count(), 0);

  const hasShortStep = ({ pathname, searchParams }) =>
    pathname.endsWith('/query_range') && searchParams.get('step') === '60';
  await small.route(hasShortStep, (route) => route.fulfill({ status: 400, body: 'in any words' }));
  assert.match(await previewOfDay(), /^It would have fired once/);
  assert.equal(await note.count(), 1);
  await small.close();
});

test('groups that are too many to list are not said to have no lines, or to be still silent', async () => {
  await log('swept', 26 * 3600e3, 'sweeper');
  await log('swept', 30 * 60e3, 'sweeper');
  const many = await newPage();
  const asksForAllGroups = ({ pathname, searchParams }) =>
    pathname.endsWith('/query_range') && /^time\(\)[^>]*$/.test(searchParams.get('query'));
  await many.route(asksForAllGroups, (route) => route.fulfill({ status: 400, body: 'maximum number of series' }));
  await open(many, find('swept', { tenant: 'shop' }));
  await many.locator('.row').first().waitFor();
  await many.getByRole('button', { name: 'Save or share', exact: true }).click();
  await many.getByRole('button', { name: 'Create alert', exact: true }).click();
  await many.getByText('It would have fired once above 0').waitFor();
  await many.getByLabel('Condition', { exact: true }).selectOption('silent');
  await many.getByText('It would have fired once above 25 h').waitFor();
  assert.equal(await many.getByText('No lines match').count(), 0);
  assert.equal(await many.getByLabel('Watched groups').count(), 0);
  await many.close();
});

async function formOf(text, from) {
  await open(page, find(text, { tenant: 'shop', from }));
  await page.locator('.row').first().waitFor();
  await button('Alert').click();
  return verdictOf(page);
}

test('the form counts the firings that the audit counts, in the newest week', async () => {
  const hour = Date.now() - (Date.now() % 3600e3) - 50 * 3600e3;
  const burst = Array.from({ length: 100 }, (_, i) => [nano(hour + 61e3 + i * 1e3), 'refused']);
  for (const service_name of ['cards', 'loans']) await push({ service_name }, burst, tenant);
  const expr = 'sum by (service_name) (count_over_time({service_name=~".+"} |= "refused" [5m])) > 0';
  const url = `${store}/logstore/api/v1/search/audit?${new URLSearchParams({ expr, since: '7d' })}`;
  const group = `&group=${encodeURIComponent('{interval: 1m, rules: [{}]}')}`;
  const { audit } = await (await fetch(url + group, { headers: tenant })).json();
  assert.equal(audit.replayed.count, 2);

  // This store evaluates each second, and a week has too many seconds.
  const everyMinute = (route) =>
    route.continue({
      url: route
        .request()
        .url()
        .replace(/&group=[^&]*/, group),
    });
  await page.route('**/search/audit?*', everyMinute);
  const twice = /^It would have fired 2 times above 0 for cards, loans, last at \d{4}-\d\d-\d\d \d\d:\d2\.$/;
  assert.match(await formOf('refused', 'now-7d'), twice);
  assert.equal(await form.getByText('Only the time since').count(), 0);
  assert.match(await formOf('refused', 'now-30d'), twice);
  await form.getByText('Only the time since').waitFor();
  await page.unroute('**/search/audit?*');
});

test('the form shows the warnings of its chart, and the requests that have failed', async () => {
  await page.route(/query_range.*count_over_time/, async (route) => {
    const json = { ...(await (await route.fetch()).json()), warnings: ['a member is unreachable'] };
    await route.fulfill({ json });
  });
  await page.route(/rules\?format=json/, (route) => route.fulfill({ status: 500, body: 'the bucket is down' }));
  await formOf('OutOfMemoryError', 'now-1h');
  await form.getByText('a member is unreachable').waitFor();
  await form.getByText('A lookup failed: the bucket is down').waitFor();

  await page.route('**/search/audit?*', (route) => route.fulfill({ status: 503, body: 'too busy' }));
  await form.getByLabel('Pending period').selectOption('1m');
  await form.getByText('The replay failed.').waitFor();
  await form.getByText('could not be checked: too busy').waitFor();
  await page.unrouteAll({ behavior: 'ignoreErrors' });
});
