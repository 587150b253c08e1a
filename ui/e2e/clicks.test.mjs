// The law of clicks: each kind of click, and a term that is typed after it, list exactly the lines that meet both.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { click, find, nano, newPage, open, push, shot, stepStart, store } from './browser.mjs';
import { source } from './source.mjs';

const { narrowed } = await source('explore/fields/rewritten.ts');
const { continued, forTyping } = await source('search/refine.ts');
const { isSearch } = await source('search/terms.ts');

const from = stepStart(3600e3) - 2 * 3600e3;
const range = { from, to: from + 3600e3 };
const requests = Array.from({ length: 24 }, (_, n) => ({
  n,
  route: n % 3 ? '/cart' : '/pay',
  failed: n % 4 === 0,
  slow: n % 5 < 2,
  user: n % 2 ? 'bob' : 'ann',
}));
const fill = (service_name, line) =>
  push(
    { service_name, env: 'test' },
    requests.map((r) => [nano(from + (r.n + 1) * 60e3), line(r)]),
  );
await fill('api', ({ n, route, failed, slow, user }) =>
  JSON.stringify({
    level: failed ? 'error' : 'info',
    msg: `${failed ? 'refused' : 'served'} n${n}. user=${user}`,
    route,
    n,
    took_ms: slow ? 300 : 20,
    inner: JSON.stringify({ n: `n${n}.`, tags: ['x', user], имя: user }),
    request: `10.0.0.1 - - [-] "GET /n${n}. HTTP/1.1" 200 7 "-" "curl" rt=${user === 'ann' ? '0.500' : '0.010'}`,
  }),
);
await fill('text', ({ n, slow, user }) => `INFO n${n}. [took_ms=${slow ? 300 : 20} user=${user}] done`);

// LogQL would read this term as a part of a label filter, and finds no such label.
const term = 'duration>100ms';
const numbersIn = (lines) => lines.map((line) => Number(/\bn(\d+)\./.exec(line)[1])).sort((a, b) => a - b);
const having = (meets) => requests.filter(meets).map(({ n }) => n);
const isAnn = ({ user }) => user === 'ann';
const isPay = ({ route }) => route === '/pay';

async function ask(path, params) {
  const times = { start: nano(range.from), end: nano(range.to) };
  const res = await fetch(`${store}${path}?${new URLSearchParams({ ...params, ...times })}`);
  assert.ok(res.ok, res.ok || `${Object.values(params)}: ${await res.text()}`);
  return res.json();
}

// found returns the numbers of the lines that the page lists for a text.
async function found(q) {
  const query = isSearch(q) ? (await ask('/logstore/api/v1/search', { q })).logql : q;
  const { data } = await ask('/loki/api/v1/query_range', { query });
  return numbersIn(data.result.flatMap(({ values }) => values.map(([, line]) => line)));
}

async function obeys(clicked, meets) {
  assert.deepEqual(await found(clicked), having(meets), clicked);
  const both = having((r) => meets(r) && r.slow);
  assert.deepEqual(await found(`${clicked} ${term}`), both, `${clicked} ${term}`);
}

const page = await newPage({ viewport: { width: 1280, height: 1400 } });
const api = '{service_name="api"}';

test('a value, a word and a link, after any LogQL', async () => {
  const route = { name: 'route', value: '/pay', from: 'json' };
  for (const terms of [
    ['service:api', '| json | n>=0'],
    [`${api} |= "n"`],
    [`${api} | json | n>=0`],
    [`${api} | json | drop route`],
    [`${api} | json | keep n`],
    [`${api} # a 5" disk`],
    [`# a 5" disk | top\n${api}`],
    [`// count (all)\n${api} | json`],
    [`/* all */ ${api}`],
    [`(${api} | json)`],
  ]) {
    await obeys(forTyping(narrowed(terms, '=', route)), isPay);
    await obeys(forTyping(narrowed(terms, '!=', route)), (r) => !isPay(r));
    await obeys(forTyping(narrowed(terms, '>', { name: 'n', value: '9', from: 'json' })), ({ n }) => n > 9);
    await obeys(forTyping(narrowed(terms, '=', 'ann')), isAnn);
    await obeys(forTyping(narrowed(terms, '!=', 'ann')), (r) => !isAnn(r));
  }
  const slow = { name: 'duration', value: '0.010', from: 'access' };
  const request = `${api} | json | line_format "{{.request}}"`;
  assert.deepEqual(await found(forTyping(narrowed([request], '>', slow))), having(isAnn));
  await obeys(continued(null, `${api} | json | route="/pay"`), isPay);
});

const typed = () => new URLSearchParams(page.url().split('?')[1]).get('q');
const button = (name) => page.getByRole('button', { name, exact: typeof name === 'string' });

// after opens a query, and returns what a click writes into the bar.
async function after(query, act, params) {
  await open(page, find(query, { ...range, ...params }));
  await act();
  await page.waitForURL(() => typed() !== query);
  return typed();
}

const inLine = (act) => async () => {
  await click(page.locator('.row', { hasText: 'n12.' }).locator('.mark'));
  await act();
};
const value = (filter) => inLine(() => click(button(`Filter ${filter}`)));
const word = inLine(async () => {
  await page.locator('.word').getByText('refused', { exact: true }).press('Enter');
  await click(page.getByRole('menuitem', { name: /^Filter for “/ }));
});
const level = (name) => () => click(page.getByRole('group', { name: 'Levels' }).getByText(name));
const row = () => click(button('/pay'));

for (const query of ['service:api', api, `${api} | json | route!=""`]) {
  test(`each kind of click after ${query}`, async () => {
    for (const [act, meets, pipes = ''] of [
      [value('route=/pay'), isPay],
      [value('route!=/pay'), (r) => !isPay(r)],
      [value('env=test'), () => true],
      [() => click(page.locator('.fields').getByTitle(/^Filter for route="\/pay"/)), isPay],
      [level('error'), ({ failed }) => failed],
      [row, isPay, ' | stats count() by route'],
    ]) {
      const clicked = await after(query + pipes, act);
      assert.match(clicked.slice(query.length), /^( \| where)? -?\w+:\S+$/);
      await obeys(clicked, meets);
    }
    await obeys(await after(query, word), ({ failed }) => failed);
    const pattern = () => click(button(/^Show 6 lines/));
    await obeys(await after(query, pattern, { tab: 'patterns' }), ({ failed }) => failed);
  });
}

test('a value that stages have rewritten or misread', async () => {
  const written = (field) => `${api} | json | line_format "{{.${field}}}"`;
  await obeys(await after(written('msg'), value('user=ann')), isAnn);
  await obeys(await after(`# by user\n${written('msg')} # all`, value('user=ann')), isAnn);
  await obeys(await after(written('inner'), value('имя=ann')), isAnn);
  await obeys(await after(written('inner'), value('tags=ann')), isAnn);
  await obeys(await after(written('inner'), value('tags!=ann')), (r) => !isAnn(r));
  await obeys(await after('{service_name="text"} | logfmt', value('user=ann')), isAnn);
  const renamed = `${api} | json | label_format service_name=route`;
  await obeys(await after(renamed, value('service_name=/pay')), isPay);
  assert.deepEqual(await found(await after(written('request'), value('duration=0.500'))), having(isAnn));
});

test('a series has the lines that it counted', async () => {
  const lines = (name) => () => click(page.getByRole('row', { name }).getByRole('button', { name: 'Lines' }));
  const clicked = await after(`sum by (route) (count_over_time(${api} | json [5m]))`, lines('/pay'));
  assert.equal(clicked, `${api} | json | where route:/pay`);
  await obeys(clicked, isPay);
  // No stage sets the label, but a term would find it in the lines.
  await obeys(await after(`sum by (route) (count_over_time(${api} [5m]))`, lines('(none)')), () => true);
});

test('a level replaces the filter of LogQL, and a term is typed into the bar', async () => {
  const clicked = await after(`${api} | detected_level="error" | json`, level('info'));
  assert.equal(clicked, `${api} | json | where level:info`);
  await page.locator('.summary', { hasText: /^18 lines/ }).waitFor();
  await button(/^error\s*6$/).waitFor();
  await page.locator('.cm-content').press('Control+End');
  await page.keyboard.insertText(` ${term}`);
  await page.keyboard.press('Enter');
  await button(`Remove ${term}`).waitFor();
  await page.locator('.summary', { hasText: `${having((r) => !r.failed && r.slow).length} lines` }).waitFor();
  await shot(page, 'clicks');
});
