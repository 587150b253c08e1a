// "What changed?", with a store that compares times.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { look } from '../axe.mjs';
import { nano, newPage, open, push } from '../browser.mjs';
import { changedStore, rows } from '../changedstore.mjs';

const said = await changedStore(), page = await newPage();
const hour = 3600e3, from = Math.floor(Date.now() / hour) * hour - 4 * hour;
const panel = page.getByRole('region', { name: 'What changed?' });
const show = async () => { await page.goto('about:blank'); await page.goto(`${said.url}/ui/#/explore?${new URLSearchParams({ q: '{app="x"}', changed: `${from}-${from + hour}` })}`); };
const what = () => panel.locator('tbody .what code').allTextContents();

test('rows come while the store reads, and keep its order', async () => {
  const all = rows(from);
  let goOn;
  said.lines = [...all.slice(0, 3), { read: 12400, of: 49818 }, new Promise((done) => { goOn = done; }), all[3], { read: 49818, of: 49818, left_out: ['client'], warnings: ['a member is missing'] }];
  await show();
  await panel.getByText('12,400 of 49,818 lines compared').waitFor();
  assert.deepEqual(await what(), ['source db', 'took', 'call to … failed: context deadline exceeded']);
  goOn();
  await panel.getByText(/^All 49,818 lines from \d\d:00 to \d\d:00, compared with/).waitFor();
  assert.deepEqual(await what(), ['source db', 'took', 'call to … failed: context deadline exceeded', 'cache disabled, unknown key cache.adress in config']);
  const cells = await panel.locator('tbody tr').evaluateAll((all) => all.map((r) => `${r.cells[5].textContent}, ${r.cells[6].textContent}`));
  assert.deepEqual(cells, ['980, 100', '870 ms, 61 ms', '170, new', '1 line, new']);
  await panel.getByRole('status').getByText('a member is missing').waitFor();
  assert.deepEqual([said.asked.query, said.asked.start, said.asked.end, said.asked.other_start, said.asked.other_end], ['{app="x"}', ...[from, from + hour, from - hour, from].map((t) => `${t}000000`)]);
  assert.deepEqual(await look(page, 'changed'), []);
});

test('rows that say the same of several services are one, and can be left out', async () => {
  const one = { kind: 'value', name: 'status', value: '504', level: 'error', now: 0.06, other: 0, lines: 40, since: String(BigInt(from) * 1000000n), course: [0, 1] };
  const row = (service) => ({ ...one, service, logql: `{service_name="${service}"} | json | status="504"` });
  said.lines = [row('gateway'), row('frontend'), rows(from)[1], { read: 49818, of: 49818 }];
  await show();
  await panel.getByText(/^All 49,818/).waitFor();
  assert.deepEqual(await panel.locator('tbody tr').evaluateAll((all) => all.map((r) => r.cells[1].textContent + ': ' + r.cells[2].textContent)), ['gateway+1: status 504', 'auth: took 95th percentilewith source=db']);
  await panel.getByRole('img', { name: /^Distribution/ }).waitFor();
  await panel.getByRole('button', { name: '1 more services' }).click();
  await panel.getByText('frontend').waitFor();
  await panel.getByRole('button', { name: 'Leave these lines out' }).first().click();
  await page.waitForURL(/what=/);
  await panel.getByText(/^All 49,818/).waitFor();
  assert.equal(said.asked.query, '{app="x"} | json | status!="504"');
  said.lines = [...rows(from), { read: 49818, of: 49818 }];
  await show();
  await panel.getByText(/^All 49,818/).waitFor();
});

test('another time to compare with, and a click that finds the lines', async () => {
  await panel.getByLabel('Compare with').selectOption({ label: 'the same time yesterday' });
  await page.waitForURL(/before=/);
  await panel.getByText(/^All 49,818/).waitFor();
  assert.equal(said.asked.other_start, `${from - 24 * hour}000000`);
  await panel.getByText('context deadline exceeded').click();
  await panel.waitFor({ state: 'detached' });
  assert.equal(new URLSearchParams(new URL(page.url()).hash.split('?')[1]).get('q'), '{service_name="pricing"} |> "<_>deadline exceeded<_>"');
  await page.goBack();
  await panel.getByText('context deadline exceeded').waitFor();
  await page.keyboard.press('Escape');
  await panel.waitFor({ state: 'detached' });
});

test('the first page has the new kinds of lines, the earliest on top', async () => {
  await push({ service_name: 'pricing' }, [[nano(from - hour / 2), 'level=info msg=fine'], [nano(from + hour / 2), 'level=error msg="call to orders failed: context deadline exceeded"']]);
  said.lines = [...rows(from), { read: 49818, of: 49818 }];
  await page.goto(`${said.url}/ui/#/services?from=${from}&to=${from + hour}`);
  const lines = page.locator('.new li a');
  await lines.nth(1).waitFor();
  assert.deepEqual(await lines.evaluateAll((all) => all.map((a) => [...a.children].slice(1, 4).map((c) => c.textContent).join(' '))), ['warn auth cache disabled, unknown key cache.adress in config', 'error pricing call to … failed: context deadline exceeded']);
  assert.deepEqual(await look(page, 'new-lines'), []);
  await page.getByRole('button', { name: /^What else changed around \d\d:00/ }).click();
  await panel.getByText('source db').waitFor();
  assert.deepEqual([said.asked.start, said.asked.query], [`${from - 2 * 60e3}000000`, '{service_name=~".+"}']);
});

test('nothing differs, too few lines, a failure in the middle', async () => {
  said.lines = [{ read: 50102, of: 50102 }];
  await show();
  await panel.getByRole('heading', { name: 'Nothing differs' }).waitFor();
  said.lines = [{ read: 9, of: 9 }];
  await show();
  await panel.getByRole('heading', { name: 'Too few lines to compare' }).waitFor();
  assert.deepEqual(await look(page, 'few-lines'), []);
  said.lines = [rows(from)[0], { error: 'the query takes too long' }];
  await show();
  await panel.getByRole('alert').getByText('the query takes too long').waitFor();
  assert.deepEqual(await what(), ['source db'], 'what was found stays');
});

test('a store that cannot compare times says so', async () => {
  await page.route('**/logstore/api/v1/changed*', (r) => r.fulfill({ status: 404, body: 'not found' }));
  await show();
  await panel.getByRole('heading', { name: 'This store cannot compare times' }).waitFor();
  await page.getByRole('tab', { name: 'Lines' }).click();
  await panel.waitFor({ state: 'detached' });
  await open(page, 'services');
});
