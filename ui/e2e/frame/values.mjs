import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { find, go, nano, push, stepStart } from '../browser.mjs';
import { page } from './page.mjs';

const now = stepStart(60e3) - 60e3;

before(async () => {
  const levels = ['info', 'warn', 'info', 'error'];
  await push({ app: 'values' }, Array.from({ length: 12 }, (_, i) => [nano(now - 240e3 + i * 1000), `level=${levels[i % 4]} took=${i * 100 + 50}ms size=${(i + 1) * 123456} part=${i % 3}`]));
});

test('values have as many digits as one reads, and a unit', async () => {
  const range = { from: now - 600e3, to: now };
  for (const [query, value] of [
    ['sum(rate({app="values"}[7m]))', '0.02857/s'],
    ['sum(count_over_time({app="values"}[10m])) * 1000', '12,000'],
    ['max_over_time({app="values"} | logfmt | unwrap duration(took) [10m]) by ()', '1.15 s'],
    ['sum(sum_over_time({app="values"} | logfmt | unwrap bytes(size) [10m]))', '9.6 MB'],
    ['sum(rate({app="values"}[10m])) / sum(rate({app="values"}[10m])) / 3', '0.3333'],
  ]) {
    await go(page, find(query, range));
    await page.locator('tbody td.num').getByText(value, { exact: true }).first().waitFor();
  }
});

test('a level has one colour everywhere', async () => {
  // Colours are read where they are used: as the edge of a line, the mark in the legend, and the mark of a series.
  const colors = (all, of) => page.locator(all).evaluateAll((els, of) => Object.fromEntries(els.map((el) => [/error|warn/.exec(el.textContent)?.[0], getComputedStyle(el, of === 'border' ? null : '::before')[of === 'border' ? 'borderLeftColor' : 'backgroundColor']]).filter(([l]) => l)), of);
  await go(page, find('{app="values"}', { from: now - 600e3, to: now }));
  await page.locator('.lvl').first().waitFor();
  const rows = await colors('.row', 'border');
  assert.deepEqual(Object.keys(rows).sort(), ['error', 'warn']);
  assert.deepEqual(await colors('.lvl', 'before'), rows);
  await go(page, find('sum by (detected_level) (count_over_time({app="values"}[5m]))', { from: now - 600e3, to: now }));
  await page.locator('.series').first().waitFor();
  assert.deepEqual(await colors('.series', 'before'), rows);
});

test('patterns say which service wrote them, and what is new', async () => {
  await push({ app: 'pattern-a' }, [[nano(now - 900e3), 'level=info msg="order 1 is taken"'], [nano(now - 60e3), 'level=info msg="order 2 is taken"']]);
  await push({ app: 'pattern-b' }, [[nano(now - 59e3), 'level=error msg="the disk is full"']]);
  await go(page, find('{app=~"pattern-.+"}', { from: now - 600e3, to: now, tab: 'patterns' }));
  await page.getByText('2 patterns, compared with the previous 10 minutes').waitFor();
  assert.deepEqual(await page.locator('.pat tbody tr').evaluateAll((all) => all.map((r) => [0, 1, 2, 4, 5].map((i) => r.cells[i].textContent).join(' '))), ['error pattern-b the disk is full 1 new', 'info pattern-a order … is taken 1 ±0 %']);
  await page.getByText('the disk is full').click();
  await page.getByText('1 line in').waitFor();
  assert.equal(await page.locator('.cm-content').textContent(), '{app=~"pattern-.+", service_name="pattern-b"} |> "<_>msg=\\"the disk is full\\""');
});

test('a click on a pattern finds its lines', async () => {
  await go(page, find('{app="values"} | logfmt | line_format "{{ .took }}"', { from: now - 600e3, to: now + 60e3, tab: 'patterns' }));
  await page.locator('.pat td[title=values]').first().waitFor(); // the patterns of the query before stay for a moment
  const n = Number(await page.locator('td.num').first().textContent());
  await page.getByTitle('Show matching lines').first().click();
  await page.locator('.row').first().waitFor();
  await page.locator('.summary').getByText(`${n} line`).waitFor();
});
