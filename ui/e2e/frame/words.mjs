// The law of clicks, on seeded lines with colours, escapes and long headers: a click finds the line that was clicked,
// the list and the chart of one menu count the same lines, and one can type on.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { click, find, nano, open, push, store } from '../browser.mjs';
import { generator } from '../random.mjs';
import { page } from './page.mjs';

const { one, below } = generator(7);
const range = { from: Date.now() - 5 * 86400e3, to: Date.now() - 5 * 86400e3 + 600e3 };
const words = ['ann', 'anne', 'failed', 'café', '/api/cart', 'db:5432', 'OR', '5xx', '注文'];
const paints = [
  (word) => word,
  (word) => `\x1b[31m${word}\x1b[0m`,
  (word) => `\x1b[1m${word.slice(0, 1)}\x1b[0m${word.slice(1)}`,
  (word) => `user:\x1b[K${word}`,
];
const ascii = (json) => json.replace(/[^ -~]/g, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`);
const formats = [
  (text) => text,
  (text) => `2026-03-14 08:00:00.123  INFO 7 --- [nio-8080-exec-1] c.e.shop.checkout.OrderController : ${text}`,
  (text) => ascii(JSON.stringify({ level: 'info', msg: `"${text}"` })).replaceAll('/', '\\/'),
];
const lines = Array.from({ length: 36 }, (_, i) =>
  formats[i % 3](`${one(paints)(one(words))} ${one(paints)(one(words))} n${100 + i} ${one(['paid', 'refused'])}`),
);

const asked = () => new URLSearchParams(page.url().split('?')[1]).get('q');
const written = async (act) => {
  const before = asked();
  await act();
  await page.waitForURL(() => asked() !== before);
  return asked();
};
async function get(path, params) {
  const times = { start: nano(range.from), end: nano(range.to) };
  const res = await fetch(`${store}${path}?${new URLSearchParams({ ...times, ...params })}`);
  assert.equal(res.status, 200, await res.clone().text());
  return res.json();
}

// found returns the times of a query's lines, and counted the number that its chart shows.
async function found(q) {
  const { logql } = await get('/logstore/api/v1/search', { q });
  const { data } = await get('/loki/api/v1/query_range', { query: logql });
  return data.result.flatMap(({ values }) => values.map(([time]) => time)).sort();
}
async function counted(q) {
  if (!q.startsWith('sum(')) return (await get('/logstore/api/v1/search/table', { q })).rows[0][0];
  const { data } = await get('/loki/api/v1/query', { query: q.replace('$__step', '10m'), time: nano(range.to) });
  return Number(data.result[0]?.value[1]);
}

test('a click on a word finds its line, counts what it lists, and can be typed after', async () => {
  const timeOf = (i) => nano(range.from + i + 1);
  await push(
    { service_name: 'paint' },
    lines.map((line, i) => [timeOf(i), line]),
  );
  const refused = await found('service:paint refused');
  const sources = ['service:paint', '{service_name="paint"}', 'service:paint | decolorize'];
  for (let i = 0; i < 18; i++) {
    const source = sources[Math.floor(i / 6)];
    let chosen;
    const choose = async (item) => {
      await open(page, find(source, { ...range, dir: 'forward' }));
      await click(page.locator('.row', { hasText: `n${100 + i} ` }).locator('.mark'));
      await page.locator('.word').first().waitFor();
      const all = await page.locator('.word').allTextContents();
      chosen ??= all.indexOf(`n${100 + i}`) - 1 - below(2);
      await page.locator('.word').nth(chosen).press('Enter');
      return written(() => click(page.getByRole('menuitem', { name: item })));
    };
    const list = await choose(/^Filter for “/);
    const times = await found(list);
    assert.ok(times.includes(timeOf(i)), `${list} misses ${JSON.stringify(lines[i])}`);
    assert.equal(await counted(await choose(/^Count matching/)), times.length, list);
    assert.deepEqual(
      await found(`${list} refused`),
      times.filter((time) => refused.includes(time)),
    );
    if (i % 3 === 2) assert.equal((await found(await choose(/^Filter out “/))).length, lines.length - times.length);
  }
});

test('a term that is typed after the filters of a pattern narrows its lines', async () => {
  const logged = ['INFO', 'WARN'].flatMap((level) => [1, 2, 3, 4].map((n) => `${level} queue has size=${n} now`));
  await push(
    { service_name: 'typist' },
    logged.map((line, i) => [nano(range.from + i + 1), line]),
  );
  for (const source of ['service:typist', '{service_name="typist"}']) {
    await open(page, find(source, { ...range, tab: 'patterns' }));
    const list = await written(() => click(page.getByRole('button', { name: /^Show 4 lines/ }).first()));
    assert.match(list, /detected_level/);
    await page
      .locator('.summary')
      .getByText(/^4 lines/)
      .waitFor();
    await page.locator('.cm-content').press('Control+End');
    await page.keyboard.type(' size>1');
    await page.keyboard.press('Enter');
    await page
      .locator('.summary')
      .getByText(/^3 lines/)
      .waitFor();
    await page.getByRole('button', { name: 'Remove size>1' }).waitFor();
  }
});
