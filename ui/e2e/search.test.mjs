// The search in the query bar: its chips, the clicks that refine it, and where it can be taken. The store is empty at
// first.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { look } from './axe.mjs';
import { find, go, nano, newPage, open, push, store } from './browser.mjs';

const minute = 60e3;
const end = Date.now() - minute;
const start = end - 30 * minute;
const range = { from: String(start), to: String(end) };
const lines = (n, line) => Array.from({ length: n }, (_, i) => [nano(start + (i + 1) * 5e3), line(i)]);

// Only the three oldest orders have the field err.type.
const order = (i) => ({
  level: i < 3 ? 'error' : i % 10 === 9 ? 'warn' : 'info',
  msg: i < 3 ? 'upstream timeout' : 'order placed',
  took_ms: i,
  note: i % 2 ? 'say "hi" (a\\b) OR *' : 'plain',
  ...(i < 3 && { err: { type: 'UpstreamError' } }),
});
await push(
  { service_name: 'orders' },
  lines(200, (i) => JSON.stringify(order(i))),
);
const requests = ['/orders HTTP/1.1" 200', '/favicon.ico HTTP/1.1" 404', '/old HTTP/1.1" 404', '/pay HTTP/1.1" 502'];
await push(
  { service_name: 'nginx' },
  lines(40, (i) => `192.0.2.7 - - [-] "GET ${requests[i % 4]} 157 "-" "curl/8" ${(i / 10).toFixed(3)}`),
);

const page = await newPage({ timezoneId: 'UTC' });
await page.addInitScript(() => {
  if (!navigator.clipboard) return;
  navigator.clipboard.writeText = async (text) => {
    window.copied = text;
  };
});
await open(page, 'explore');

const bar = page.locator('.cm-content');
const chips = page.getByRole('region', { name: 'Search filters' });
const line = page.getByRole('complementary', { name: 'Line' });
const button = (name, within = page) => within.getByRole('button', { name, exact: typeof name === 'string' });
const holds = (text) => page.waitForFunction((t) => document.querySelector('.cm-content')?.textContent === t, text);
const inAddress = () => page.evaluate(() => new URLSearchParams(location.hash.split('?')[1]).get('q'));

// shows waits until the bar and the address hold a text, and its result has so many lines.
async function shows(text, n) {
  await holds(text);
  await page.locator('.summary', { hasText: new RegExp(`^${n} lines? in`) }).waitFor();
  assert.equal(await inAddress(), text);
}

async function explore(text, n) {
  await go(page, find(text, range));
  await shows(text, n);
}

async function type(text, { append = false, run = true } = {}) {
  await bar.click();
  await page.keyboard.press(append ? 'Control+End' : 'Control+A');
  await page.keyboard.insertText(text);
  if (run) await page.keyboard.press('Enter');
}

async function choose(value, choice) {
  await line.getByRole('button', { name: value, exact: true }).last().click();
  await page.getByRole('menuitem', { name: choice }).first().click();
}

test('a search stays in the bar, is refined and retyped, and loses a term by its chip', async () => {
  await explore('service:nginx status:4xx', 20);
  await type(' -favicon', { append: true });
  await shows('service:nginx status:4xx -favicon', 10);
  assert.deepEqual(await chips.locator('li').allTextContents(), ['service:nginx', 'status:4xx', '-favicon']);
  await button('Remove status:4xx').click();
  await shows('service:nginx -favicon', 30);
  await page.goBack();
  await shows('service:nginx status:4xx -favicon', 10);
  await button('Remove status:4xx').waitFor();
  await type('err.type:UpstreamError');
  await shows('err.type:UpstreamError', 3);
  await button('Remove err.type:UpstreamError').click();
  await shows('*', 240);
  await type('{service_name="orders"} timeout');
  await shows('{service_name="orders"} timeout', 3);
  await page.locator('.row mark', { hasText: 'timeout' }).first().waitFor();
});

test('the LogQL and the notes of a search are shown, and the LogQL is taken into the bar', async () => {
  const text = 'service:nginx duration>500 -favicon';
  await explore(text, 26);
  const times = { start: nano(start), end: nano(end) };
  const answer = await fetch(`${store}/logstore/api/v1/search?${new URLSearchParams({ q: text, ...times })}`);
  const { logql, notes } = await answer.json();
  await chips.getByText(notes[0]).waitFor();
  await button('Show LogQL').click();
  await chips.getByText(logql).waitFor();
  assert.deepEqual(await look(page, 'search-chips'), []);
  await button('Edit as LogQL').click();
  await shows(logql, 26);
  assert.equal(await chips.count(), 0);
});

test('clicks add terms to a search and to a selector', async () => {
  await explore('service:orders', 200);
  const level = (name) => button(new RegExp(`^${name}`), page.getByRole('group', { name: 'Levels' }));
  await level('warn').click();
  await shows('service:orders level:warn', 20);
  await level('error').click({ modifiers: ['Control'] });
  await shows('service:orders level:(error OR warn)', 23);
  await level('info').click();
  await shows('service:orders level:info', 177);
  await level('info').click();
  await shows('service:orders', 200);
  await page.locator('.row .mark').nth(10).click();
  await choose(order(189).note, 'Filter for note');
  const quoted = String.raw`service:orders note:"say \"hi\" (a\\b) OR *"`;
  await shows(quoted, 100);
  await choose('189', 'Greater than 189');
  await shows(`${quoted} took_ms>189`, 5);

  await explore('service:nginx', 40);
  await page.locator('.row .mark').nth(4).click();
  await choose('3.500', 'Less than 3.500');
  await shows('service:nginx duration<3.500s', 35);

  await explore('{service_name="orders"}', 200);
  await page.locator('.row .mark').nth(10).click();
  await choose('189', 'Greater than 189');
  await shows('{service_name="orders"} took_ms>189', 10);
});

test('an invalid search shows its position, and an empty result offers a correction', async () => {
  await explore('service:nginx', 40);
  await type(' status:[400 499]', { append: true });
  await page
    .getByRole('alert')
    .getByText(/^Invalid query at column \d+/)
    .waitFor();
  const marked = await page.locator('.cm-lintRange-error').first().textContent();
  const column = Number(/column (\d+)/.exec(await page.getByRole('alert').textContent())[1]);
  assert.ok(
    column > 14 && 'service:nginx status:[400 499]'.slice(column - 1).startsWith(marked),
    `${column} ${marked}`,
  );
  if (process.env.SHOTS) assert.deepEqual(await look(page, 'search-invalid'), []);

  await type('service:odrers timeout');
  await page.getByText('No matching lines').waitFor();
  await page.locator('.empty li', { hasText: 'Did you mean' }).getByText('3 lines').waitFor();
  await page.locator('.empty li', { hasText: 'Without service:odrers' }).getByText('3 lines').waitFor();
  if (process.env.SHOTS) assert.deepEqual(await look(page, 'search-empty'), []);
  await button('Apply fix').click();
  await shows('service:orders timeout', 3);

  await type('orders');
  await shows('orders', 10);
  await button('service:orders', chips).click();
  await shows('service:orders', 200);
});

test('completion offers a field that only old lines have, and its values', async () => {
  const list = page.locator('.cm-tooltip-autocomplete:not(.cm-tooltip-autocomplete-disabled)');
  await type('level:error err.t', { run: false });
  await list.getByText('err.type').click();
  await list.getByText('UpstreamError').waitFor();
  await page.keyboard.press('Tab');
  await page.keyboard.press('Enter');
  await shows('level:error err.type:UpstreamError', 3);
});

test('a search is saved and copied as typed; Grafana, alerts and "What changed?" get its LogQL', async () => {
  const text = '-favicon status:404';
  await explore(text, 10);
  const copied = async (name, said) => {
    await button(name).click();
    await page.getByText(said).waitFor();
    return page.evaluate(() => window.copied);
  };
  await button('Save or share').click();
  await page.keyboard.type('Not found');
  await button('Save for the team').click();
  await page.getByText('Saved for the team.').waitFor();
  const { queries } = await (await fetch(`${store}/logstore/api/v1/saved_queries`)).json();
  assert.equal(queries[0].query, text);
  assert.match(await copied('Copy link', 'Link copied'), /q=-favicon\+status%3A404&/);
  assert.match(await copied('Copy as command', 'Command copied'), /^logstore search .* -- '-favicon status:404'$/);
  const logql = JSON.parse(await copied('Copy as Grafana panel', 'Panel copied')).targets[0].expr;
  assert.match(logql, /^\{.*favicon/);
  await button('Create alert').click();
  const form = page.getByRole('complementary', { name: /alert/i });
  assert.equal(await form.locator('textarea').first().inputValue(), text);
  assert.ok((await form.locator('pre').textContent()).includes(logql));
  await button('Close', form).click();

  const compared = page.waitForRequest(/\/changed\?/);
  await page.getByRole('tab', { name: 'What changed?' }).click();
  assert.equal(new URL((await compared).url()).searchParams.get('query'), logql);
  assert.equal(await inAddress(), text);
});

test('a range that is too long for the store has one message, and a way on', async () => {
  await open(page, find('service:nginx', { from: 'now-90d', to: 'now' }));
  await page.getByRole('alert').getByText('The time range is too long.').waitFor();
  assert.equal(await page.getByText(/too long|exceeds the limit/).count(), 1);
  await button('Show the last 30 days').click();
  await shows('service:nginx', 40);
  await page.locator('.fields').getByText('service_name').waitFor();
  await go(page, find('{service_name="orders"}', { from: String(end - 90 * 24 * 60 * minute), to: String(end) }));
  await button('Show the last 30 days of this range').click();
  await shows('{service_name="orders"}', 200);
  await go(page, 'explore?from=now-90d&to=now');
  await button('Show the last 30 days').click();
  await page.locator('.welcome [data-adds="service_name:orders"]').waitFor();
  await go(page, 'services?from=now-90d&to=now');
  await button('Show the last 30 days').click();
  await page.getByRole('link', { name: 'nginx', exact: true }).click();
  await shows('service_name:nginx', 40);
});

test('a search is translated anew when it runs again, and is tailed live', async () => {
  const write = (text, attributes = {}) => push({ service_name: 'mail' }, [[nano(Date.now()), text, attributes]]);
  await write('sent to zurich');
  await go(page, find('zurich', { from: 'now-5m', to: 'now' }));
  await shows('zurich', 1);
  // The first translation cannot name this attribute.
  await write('queued', { city: 'Zurich' });
  await button(/^Run/).click();
  await shows('zurich', 2);
  await type(' -spam', { append: true, run: false });
  await button('Live').click();
  await page.locator('.pulse.live').waitFor();
  await write('spam from zurich');
  await write('bounced in zurich');
  await page.locator('.row', { hasText: 'bounced' }).waitFor();
  assert.equal(await page.locator('.row', { hasText: 'spam' }).count(), 0);
  assert.equal(await inAddress(), 'zurich -spam');
});
