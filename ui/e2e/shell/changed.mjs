// "What changed?", with a store that compares times.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { look } from '../axe.mjs';
import { nano, newPage, open, push, stepStart } from '../browser.mjs';
import { changedStore, rows } from '../changedstore.mjs';

const said = await changedStore(), page = await newPage();
const hour = 3600e3, from = stepStart(hour) - 4 * hour;
const panel = page.getByRole('region', { name: 'What changed?' });
const show = async () => { await page.goto('about:blank'); await page.goto(`${said.url}/ui/#/explore?${new URLSearchParams({ q: '{app="x"}', changed: `${from}-${from + hour}` })}`); };
const what = () => panel.locator('tbody .what code').allTextContents();

test('rows come while the store reads, and stand under their service', async () => {
  const all = rows(from);
  let goOn;
  said.lines = [...all.slice(0, 3), { read: 12400, of: 49818 }, new Promise((done) => { goOn = done; }), all[3], { read: 49818, of: 49818, lines: 24900, left_out: ['client'], warnings: ['a member is missing'] }];
  await show();
  await panel.getByText('12,400 of 49,818 lines compared').waitFor();
  assert.deepEqual(await what(), ['source db', 'took', 'call to … failed: context deadline exceeded']);
  goOn();
  await panel.getByText(/^All 24,900 lines from \d\d:00 to \d\d:00, compared with/).waitFor();
  assert.deepEqual(await what(), ['source db', 'took', 'cache disabled, unknown key cache.adress in config', 'call to … failed: context deadline exceeded']);
  const cells = await panel.locator('tbody tr').evaluateAll((all) => all.map((r) => `${r.cells[5].textContent}, ${r.cells[6].textContent}`));
  assert.deepEqual(cells, ['980, 100', '870 ms, 61 ms', '1 line, new', '170, new']);
  await panel.getByRole('status').getByText('a member is missing').waitFor();
  assert.deepEqual([said.asked.query, said.asked.start, said.asked.end, said.asked.other_start, said.asked.other_end], ['{app="x"}', `${from}000000`, `${from + hour}000000`, undefined, undefined]);
  assert.deepEqual(await look(page, 'changed'), []);
});

test('a slow tail is counted, and leads to its lines', async () => {
  const tail = { above: 0.12, lines: 30, other_lines: 0, median: 2.3, logql: '{service_name="auth"} | logfmt | took > 0.12s' };
  said.lines = [{ ...rows(from)[1], unit: 's', tail }, { read: 720, of: 720, lines: 360 }];
  await show();
  await panel.getByText(/^All 360/).waitFor();
  assert.match(await panel.locator('tbody tr').textContent(), /took above 120 mstypically 2\.3 s; with source=db.*30 lines0 lines$/);
  await panel.getByText('above 120 ms').click();
  await page.waitForURL((url) => new URLSearchParams(url.hash.split('?')[1]).get('q') === `${tail.logql} | where *`);
});

test('a service unfolds its rows, and lines can be excluded', async () => {
  const one = { kind: 'value', name: 'status', level: 'error', now: 0.06, other: 0, lines: 40, since: String(BigInt(from) * 1000000n), course: [0, 1] };
  const row = (value) => ({ ...one, service: 'gateway', value, logql: `{service_name="gateway"} | json | status="${value}"` });
  said.lines = [row('504'), rows(from)[1], ...['503', '502', '501', '500'].map(row), { read: 49818, of: 49818, lines: 24900 }];
  await show();
  await panel.getByText(/^All 24,900/).waitFor();
  assert.deepEqual(await what(), ['status 504', 'status 503', 'status 502', 'took']);
  await panel.getByRole('img', { name: /^Distribution/ }).waitFor();
  await panel.getByRole('button', { name: 'Show 2 more in gateway' }).click();
  await panel.getByText('status 500').waitFor();
  await panel.getByRole('button', { name: 'Exclude these lines' }).first().click();
  await page.waitForURL(/what=/);
  await panel.getByText(/^All 24,900/).waitFor();
  assert.equal(said.asked.query, '{app="x"} | json | status!="504"');
  said.lines = [...rows(from), { read: 49818, of: 49818, lines: 24900 }];
  await show();
  await panel.getByText(/^All 24,900/).waitFor();
});

test('an earlier baseline is named, and the job before a change leads to its line', async () => {
  const job = { service: 'cron', value: '(root) CMD (export-orders --full)', at: nano(from - 16 * 60e3), logql: '{service_name="cron"} |= "export-orders"' };
  const also = [{ service: 'mail', name: 'service_name', value: 'mail', change: 'silent', lines: 0, logql: '{service_name="mail"}' }];
  const earlier = { other_start: nano(from - hour), other_end: nano(from - hour / 3) };
  said.lines = [{ ...rows(from)[1], events: [job] }, rows(from)[0], { ...rows(from)[2], also, also_count: 1 }, { read: 9000, of: 9000, lines: 5400, ...earlier }];
  await show();
  await panel.getByRole('status').getByText(/The change began before this time range/).waitFor();
  await panel.getByText('Baseline counts are scaled').waitFor();
  await panel.getByText('1 more').click();
  await panel.getByRole('button', { name: 'mail stopped logging' }).waitFor();
  assert.deepEqual(await look(page, 'changed-earlier'), []);
  await panel.getByRole('button', { name: /^Just before.* in cron: .*export-orders/ }).click();
  await panel.waitFor({ state: 'detached' });
  assert.equal(new URLSearchParams(new URL(page.url()).hash.split('?')[1]).get('q'), job.logql);
  said.lines = [...rows(from), { read: 49818, of: 49818, lines: 24900 }];
  await show();
  await panel.getByText(/^All 24,900/).waitFor();
});

test('another time to compare with, and a click that finds the lines', async () => {
  await panel.getByLabel('Compare with').selectOption({ label: 'the same time yesterday' });
  await page.waitForURL(/before=/);
  await panel.getByText(/^All 24,900/).waitFor();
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
  said.lines = [...rows(from), { read: 49818, of: 49818, lines: 24900 }];
  // The scope leaves out the lines of other tests, whose incidents would choose the time to compare.
  await page.goto(`${said.url}/ui/#/services?from=${from}&to=${from + hour}&scope={service_name="pricing"}`);
  const lines = page.locator('.new li a');
  await lines.nth(1).waitFor();
  assert.deepEqual(await lines.evaluateAll((all) => all.map((a) => [...a.children].slice(1, 4).map((c) => c.textContent).join(' '))), ['warn auth cache disabled, unknown key cache.adress in config', 'error pricing call to … failed: context deadline exceeded']);
  assert.deepEqual(await look(page, 'new-lines'), []);
  await page.getByRole('button', { name: /^What else changed around \d\d:00/ }).click();
  await panel.getByText('source db').waitFor();
  assert.equal(said.asked.start, `${from - 2 * 60e3}000000`);
  assert.match(said.asked.query, /^\{service_name=~"\.\+", ?service_name="pricing"\}$/);
});

test('nothing differs, too few lines, a failure in the middle', async () => {
  said.lines = [{ read: 50102, of: 50102 }];
  await show();
  await panel.getByRole('heading', { name: 'No changes found' }).waitFor();
  said.lines = [{ read: 9, of: 9 }];
  await show();
  await panel.getByRole('heading', { name: 'Too few lines to compare' }).waitFor();
  assert.deepEqual(await look(page, 'few-lines'), []);
  said.lines = [rows(from)[0], { error: 'the query takes too long' }];
  await show();
  await panel.getByRole('alert').getByText('the query takes too long').waitFor();
  assert.deepEqual(await what(), ['source db'], 'what was found stays');
});

test('ranges that overlap are refused', async () => {
  await show();
  await page.evaluate((before) => { location.hash += `&before=${before}`; }, `${from - hour}-${from + hour}`);
  await panel.getByRole('alert').getByText('The baseline overlaps the range.').waitFor();
  await panel.getByRole('button', { name: 'Custom ranges' }).click();
  assert.ok(await panel.getByRole('button', { name: 'Compare', exact: true }).isDisabled());
});

test('a store that cannot compare times says so', async () => {
  await page.route('**/logstore/api/v1/changed*', (r) => r.fulfill({ status: 404, body: 'not found' }));
  await show();
  await panel.getByRole('heading', { name: 'This store cannot compare time ranges' }).waitFor();
  await page.getByRole('tab', { name: 'Lines' }).click();
  await panel.waitFor({ state: 'detached' });
  await open(page, 'services');
});
