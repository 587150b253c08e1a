import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { source } from '../e2e/source.mjs';

const { flatten } = await source('api.ts');
const { allLines } = await source('explore/lines/export.ts');
const { linesAround } = await source('explore/lines/pages.ts');

const entry = (line, structuredMetadata = {}, ts = '1') => ({ ts, line, labels: {}, meta: { structuredMetadata } });

const examples = (path) => JSON.parse(readFileSync(new URL(`../../pkg/${path}`, import.meta.url)));

test("the page tells a search from LogQL as the store does, and Grafana's grammar accepts translations", async () => {
  const { isSearch } = await source('search/terms.ts');
  const { firstError } = await source('logql.ts');
  const { search, logql } = examples('analysis/search/testdata/languages.json');
  assert.deepEqual([...search, ...logql].filter(isSearch), search);
  assert.deepEqual(logql.filter(firstError), []);
  assert.equal(isSearch('{a="b"} |= "c" logfmt'), false, 'a stage without its bar is no term');
  assert.equal(isSearch('{a="b"} | json | took > 1 s'), false, 'a unit after a blank is no term');
});

test('plain text loses only the codes of terminals', async () => {
  const { plain } = await source('explore/lines/ansi.ts');
  for (const text of [String.raw`{"cmd":"printf \\033[0m \\u001b[1m done"}`, '#033[a] done', '#033[main] done']) {
    assert.equal(plain(text), text);
  }
  for (const [raw, want] of [
    ['[#033[31mERROR#033[m] \\033[Kdone', '[ERROR] done'],
    [String.raw`C:\\\u001b[0m\u001b[A`, String.raw`C:\\`],
    ['\r10%\r50%\r\r\x1b[K100%\r\nnext\r', '10% 50% 100%\nnext'],
  ]) {
    assert.equal(plain(raw), want);
  }
});

// loader answers as a store does that has a line at each of some times.
const loader = (times) => async (span, limit) => {
  const found = times
    .map((t, i) => entry(String(i), {}, String(t)))
    .filter((e) => +e.ts >= span.start && +e.ts < span.end);
  return { entries: (span.direction === 'backward' ? found.reverse() : found).slice(0, limit), warnings: [] };
};

const times = [0, 1, 2, 2, 2, 3, 4, 4, 5, 5, 5, 99];

// exported returns the lines and warnings of a download. send turns the bytes of each export into a response's chunks,
// or is the status of a gateway without the route.
async function exported(t, direction, send, end = { status: 'complete' }, pageLimit = 0) {
  let requests = 0;
  const mock = t.mock.method(globalThis, 'fetch', async (url) => {
    const params = Object.fromEntries(new URLSearchParams(url.split('?')[1]));
    const { entries } = await loader(times)(params, params.limit);
    if (url.includes('query_range')) {
      if (params.limit > pageLimit) return new Response('no such page', { status: 400 });
      const result = [{ stream: {}, values: entries.map((e) => [e.ts, e.line]) }];
      return Response.json({ data: { resultType: 'streams', result } });
    }
    if (typeof send === 'number') return new Response('<html>\n', { status: send });
    const lines = entries.map((e) => ({ timestamp: e.ts, line: `é${e.line}` }));
    const text = [{ reached: '0' }, { warning: 'early' }, ...lines, end].map((r) => `${JSON.stringify(r)}\n`).join('');
    return new Response(ReadableStream.from(send(Buffer.from(text), requests++)));
  });
  const parts = [];
  try {
    const span = { start: '0', end: '100', direction };
    for await (const part of allLines('{}', span, [], new AbortController().signal, pageLimit || 1, 0)) {
      parts.push(part);
    }
  } finally {
    mock.mock.restore();
  }
  const lines = parts.flatMap((part) => part.entries.map((e) => +e.line.replace('é', '')));
  return [lines, [...new Set(parts.flatMap((part) => part.warnings))]];
}

test('a download has each line once, wherever its export is cut', async (t) => {
  for (let at = 0; at < 460; at += 7) {
    const cutOnce = (bytes, request) => [bytes.subarray(0, at), ...(request ? [bytes.subarray(at)] : [])];
    assert.deepEqual(await exported(t, 'forward', cutOnce), [[...times.keys()], ['early']]);
    assert.deepEqual(await exported(t, 'backward', cutOnce), [[...times.keys()].reverse(), ['early']]);
  }
});

test('a download that may lack lines says so', async (t) => {
  const bytewise = (bytes, request) => (request ? [] : [...bytes].map((byte) => Uint8Array.of(byte)));
  const incomplete = { status: 'incomplete', warnings: ['late'] };
  assert.deepEqual(await exported(t, 'forward', bytewise, incomplete), [[...times.keys()], ['early', 'late']]);
  await assert.rejects(exported(t, 'forward', bytewise, {}), /no such page/);
  await assert.rejects(exported(t, 'forward', bytewise, { status: 'error', code: 422, error: 'stopped' }), /stopped/);
});

test('a download turns pages where no export gets further', async (t) => {
  globalThis.dispatchEvent ??= () => true;
  const all = [...times.keys()];
  for (const status of [200, 400, 403, 404, 502]) {
    assert.deepEqual(await exported(t, 'forward', status, {}, 4), [all, []]);
    assert.deepEqual(await exported(t, 'backward', status, {}, 4), [all.toReversed(), []]);
  }
  const onlyOnce = (bytes, request) => (request ? [] : [bytes.subarray(0, 180)]);
  assert.deepEqual(await exported(t, 'forward', onlyOnce, {}, 4), [all, ['early']]);
  const [, warnings] = await exported(t, 'forward', 404, {}, 2);
  assert.match(warnings[0], /some may be missing/);
});

test('a download asks only for what its format writes, also when it turns pages', async (t) => {
  const { flagsOf } = await source('explore/lines/download.ts');
  const asked = new Set();
  t.mock.method(globalThis, 'fetch', async (url, { headers }) => {
    asked.add(headers.get('X-Loki-Response-Encoding-Flags'));
    if (url.includes('export')) return new Response('no such route', { status: 404 });
    return Response.json({ data: { resultType: 'streams', result: [] } });
  });
  const span = { start: '0', end: '100', direction: 'forward' };
  for (const [form, columns, flags] of [
    ['txt', ['user'], ''],
    ['jsonl', [], ',read-requests,omit-meaning'],
    ['csv', [], ',name-own-metadata'],
    ['csv', ['user'], ',name-own-metadata,read-requests,omit-meaning'],
  ]) {
    asked.clear();
    for await (const part of allLines('{}', span, flagsOf(form, columns), new AbortController().signal, 1, 0)) {
      assert.deepEqual(part.entries, []);
    }
    assert.deepEqual([...asked], [`categorize-labels${flags}`]);
  }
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
