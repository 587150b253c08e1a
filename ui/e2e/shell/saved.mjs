// What a query becomes: a name with a link, an alert, a panel of Grafana, a command.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { before, test } from 'node:test';
import { look } from '../axe.mjs';
import { find, nano, newPage, open, push, store } from '../browser.mjs';
import { source } from '../source.mjs';

const { command, grafanaPanel, threshold } = await source('saved/export.ts');
const page = await newPage();
const query = '{app="saved"} |= "it\'s late"';

before(async () => {
  const now = Date.now();
  await push({ app: 'saved' }, Array.from({ length: 60 }, (_, i) => [nano(now - i * 60e3), i < 30 ? "level=error msg=\"it's late\"" : 'level=info msg=fine']));
});

test('a query becomes a command and a panel', () => {
  const shell = command(query, { from: 'now-6h', to: 'now' }).replace('logstore query', 'printf "%s\\n"');
  assert.deepEqual(execFileSync('sh', ['-c', shell], { encoding: 'utf8' }).trimEnd().split('\n'), ['-addr=http://logs', '-since=6h', '-limit=0', '-timezone=UTC', query]);
  const panel = JSON.parse(grafanaPanel(query, 'Late'));
  assert.deepEqual([panel.type, panel.title, panel.targets[0].expr], ['logs', 'Late', query]);
  // What the schema of Grafana's panels demands, and may not be left out.
  for (const name of ['dedupStrategy', 'enableLogDetails', 'prettifyLogMessage', 'showCommonLabels', 'showLabels', 'showLogContextToggle', 'showTime', 'sortOrder', 'wrapLogMessage']) assert.ok(name in panel.options, name);
  const chart = JSON.parse(grafanaPanel('quantile_over_time(0.5, {a="b"} | json | unwrap took_ms [$__step]) by ()', '', [], 'milliseconds'));
  assert.deepEqual([chart.type, chart.title, chart.fieldConfig.defaults.unit], ['timeseries', 'Median of took_ms', 'ms']);
  assert.match(chart.targets[0].expr, /\[\$__auto\]/, 'Grafana does not know $__step');
  for (const name of ['showLegend', 'placement', 'calcs']) assert.ok(name in chart.options.legend, name);
  for (const name of ['mode', 'sort']) assert.ok(name in chart.options.tooltip, name);
});

test('a threshold is proposed', () => {
  assert.equal(threshold([1, 1, 1, 1, 31]), 11);
  assert.equal(threshold([]), 0);
});

test('an alert is made of a query, and removed', async () => {
  await open(page, find(query));
  await page.locator('.row', { hasText: "it's late" }).first().waitFor();
  await open(page, 'rules');
  await page.getByRole('button', { name: 'New alert rule' }).click();
  const panel = page.getByRole('complementary', { name: 'New alert rule' });
  await panel.getByText(/It would have fired/).waitFor();
  assert.equal(await panel.getByLabel('Query').inputValue(), query);
  await panel.getByRole('img', { name: /with the threshold/ }).waitFor();
  assert.deepEqual(await look(page, 'alert'), []);
  await panel.getByLabel('Name', { exact: true }).fill('LateAgain');
  await panel.getByLabel(/^Threshold/).fill('3');
  await panel.getByLabel('Pending period').selectOption('1m');
  await panel.getByRole('button', { name: 'Save rule' }).click();
  await panel.getByText(/^Saved, but nobody/).waitFor();
  const rules = await (await fetch(`${store}/loki/api/v1/rules/alerts/LateAgain`)).text();
  assert.match(rules, /alert: "?LateAgain/);
  assert.match(rules, /> 3/);
  await page.keyboard.press('Escape');
  await panel.waitFor({ state: 'detached' });
  await open(page, 'rules');
  page.once('dialog', (d) => d.accept());
  await page.getByRole('button', { name: 'Delete LateAgain' }).click();
  await page.locator('#rules b', { hasText: 'LateAgain' }).waitFor({ state: 'detached' });
});

test('a query is saved under a name, and a colleague opens its link', async () => {
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  await open(page, find(query, { from: 'now-3h' }));
  const star = page.getByRole('button', { name: 'Save or share' }), menu = page.getByRole('dialog', { name: 'Save or share' });
  await star.click();
  await page.keyboard.type('Late orders');
  await menu.getByRole('button', { name: 'Save in this browser' }).click();
  await menu.getByText(/^Saved in this browser/).waitFor();
  assert.deepEqual(await look(page, 'save'), []);
  const copied = async (name, said) => { await menu.getByRole('button', { name }).click(); await menu.getByText(said).waitFor(); return page.evaluate(() => navigator.clipboard.readText()); };
  assert.equal(JSON.parse(await copied('Copy as Grafana panel', /^Panel copied/)).title, 'Late orders');
  assert.match(await copied('Copy as command', 'Command copied.'), /^logstore query -addr=\S+ -since=3h -limit=0 -timezone=UTC '/);
  const link = await copied('Copy link', 'Link copied.');
  await page.keyboard.press('Escape');
  await menu.waitFor({ state: 'detached' });
  await open(page, 'services');
  await page.getByRole('link', { name: /^Late orders/ }).click();
  await page.waitForURL((u) => u.hash === new URL(link).hash);

  const colleague = await newPage();
  await colleague.goto(link);
  await colleague.getByText("it's late").first().waitFor();
  assert.match(await colleague.title(), /^Late orders/);
  await colleague.getByRole('button', { name: 'Save or share' }).click();
  assert.equal(await colleague.getByLabel('Save this query as').inputValue(), 'Late orders');
  await colleague.context().close();

  await open(page, 'services');
  await page.getByRole('button', { name: 'Delete Late orders' }).click();
  await page.getByText('Late orders').waitFor({ state: 'detached' });
});
