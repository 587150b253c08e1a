import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { source } from '../e2e/source.mjs';

const { flatten } = await source('api.ts');
const { allLines, linesAround } = await source('explore/lines/pages.ts');

const entry = (line, structuredMetadata = {}, ts = '1') => ({ ts, line, labels: {}, meta: { structuredMetadata } });

const examples = (path) => JSON.parse(readFileSync(new URL(`../../pkg/${path}`, import.meta.url)));

test("the page tells a search from LogQL as the store does, and Grafana's grammar accepts translations", async () => {
  const { isSearch } = await source('search/terms.ts');
  const { firstError } = await source('logql.ts');
  const { search, logql } = examples('querier/search/testdata/languages.json');
  assert.deepEqual([...search, ...logql].filter(isSearch), search);
  assert.deepEqual(logql.filter(firstError), []);
});

// loader answers as a store does that has a line at each of some times.
const loader = (times) => async (span, limit) => {
  const found = times
    .map((t, i) => entry(String(i), {}, String(t)))
    .filter((e) => +e.ts >= span.start && +e.ts < span.end);
  return { entries: (span.direction === 'backward' ? found.reverse() : found).slice(0, limit), warnings: [] };
};

async function pages(times, direction) {
  const all = [];
  for await (const page of allLines(loader(times), { start: '0', end: '100', direction }, 4, 4)) all.push(page);
  return [all.flatMap((page) => page.entries.map((e) => +e.line)), all.flatMap((page) => page.warnings)];
}

test('pages have each line once, or say that they do not', async () => {
  const times = [0, 1, 2, 2, 2, 3, 4, 4, 5, 5, 5, 99];
  assert.deepEqual(await pages(times, 'forward'), [[...times.keys()], []]);
  assert.deepEqual(await pages(times, 'backward'), [[...times.keys()].reverse(), []]);
  const [lines, warnings] = await pages([1, 2, 2, 2, 2, 2, 3], 'forward');
  assert.deepEqual(lines, [0, 1, 2, 3, 4, 6]);
  assert.match(warnings[0], /some may be missing/);
});

test('lines of one timestamp keep the order of the answer', () => {
  const values = ['1a', '2b', '2c', '2d', '3e'].map((text) => [...text]);
  const forward = flatten([{ stream: {}, values }], true);
  assert.equal(forward.map((e) => e.line).join(''), 'abcde');
  assert.deepEqual(flatten([{ stream: {}, values: values.toReversed() }], false), forward.toReversed());
});

test('the lines around an instant are in the order of the list', async () => {
  const load = loader([1, 2, 3, 4, 5, 6, 7, 8]);
  const around = async (direction, ts) => {
    const { entries, skipped, left } = await linesAround(load, { start: '0', end: '9', direction }, ts, 2, 3);
    return [entries.map((e) => e.ts).join(''), skipped, left];
  };
  assert.deepEqual(await around('backward', '4'), ['65432', true, true]);
  assert.deepEqual(await around('forward', '2'), ['1234', false, true]);
});

test('a link tells events of one instant apart, and a hash of the text alone still finds its line', async () => {
  const { lineHash, linkedLine } = await source('links.ts');
  const entries = [entry('', { event_name: 'served' }), entry('', { event_name: 'failed' }), entry('text')];
  for (const one of entries) assert.equal(linkedLine(entries, '1', lineHash(one)), one);
  assert.equal(linkedLine(entries, '1', lineHash(entries[2]).split('_')[0]), entries[2]);
});
