// Whatever the page offers to click finds its lines. The page's own functions ask the store and write the clicks, so
// thousands of clicks need no browser.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { source } from './source.mjs';

const send = fetch;
globalThis.fetch = (path, init) => send(process.env.UI_URL + path, init);

const page = await source('../e2e/offers/page.mjs');
const { signal } = new AbortController();
const end = Date.now() - 60e3;
const start = end - 3600e3;
const times = { start, end };

const path = (relative) => fileURLToPath(new URL(relative, import.meta.url));
const examples = JSON.parse(readFileSync(path('../../pkg/format/logline/testdata/fields.json')));
const logs = {
  examples: Object.keys(examples),
  objects: ['INFO found Train(id=7, averageSpeed=180), Route(from=shanghai, stops=[a, b]) for user=ann.'],
  colours: ['\x1b[32mINF\x1b[0m login \x1b[36muser=\x1b[0mann', 'user=\x1b[1mbob\x1b[0m ok=true'],
  scripts: ['{"улица":"Омск","город":"Тверь","a":{"名 前":"x"}}', 'улица=Мира город=Омск', 'INFO größe=3'],
  commas: ['user=ann,took=250', "user='Ann Lee', level=warn, service=mail"],
  names: ['{"service":"x","level":"loud","_time":"1","1st":"OR","a b":"5xx","n":"1..2","e":"","q":"a\\"b*"}'],
};
const directory = process.env.LOGS ?? path('../../integration/testdata/recorded');
for (const file of readdirSync(directory).filter((name) => /\.log(\.gz)?$/.test(name))) {
  const data = readFileSync(`${directory}/${file}`);
  logs[file.split('.')[0]] = `${file.endsWith('.gz') ? gunzipSync(data) : data}`.split('\n').filter(Boolean);
}

// push spreads lines over the time from an instant to the end.
async function push(stream, lines, from = start) {
  const all = lines.map((line, i) => [page.ns(from + ((end - from) * i) / lines.length), line]);
  for (let i = 0; i < all.length;) {
    const body = JSON.stringify({ streams: [{ stream, values: all.slice(i, i + 200) }] });
    const headers = { 'Content-Type': 'application/json' };
    const res = await fetch('/loki/api/v1/push', { method: 'POST', headers, body });
    assert.ok(res.ok || res.status === 429, await res.text());
    if (res.ok) i += 200;
    else await sleep(200);
  }
}

for (const [service_name, lines] of Object.entries(logs)) await push({ service_name }, lines);
await push({ filename: '/var/log/a.log' }, Array(200).fill('ERROR the disk is full'), end - 600e3);

const logqlOf = async (search) => (await page.translate(search, start, end)).logql;
const countOf = async (log) => (await page.loadNumber(page.counted(log, [], times), times, signal)) || 0;
const entriesOf = async (query, more) => (await page.queryRange({ query, ...times, limit: 200, ...more }, '')).entries;
const some = (list, most) => list.filter((_, i) => i % Math.ceil(list.length / most) === 0);

// offers runs a test whose clicks are all tried, so that it names all that miss.
const offers = (name, least, run) =>
  test(name, async (t) => {
    const missed = [];
    let clicks = 0;
    await run((found, offered, click) => {
      clicks++;
      if (found < offered) missed.push(`${click.slice(0, 300)} finds ${found} of ${offered}`);
    });
    t.diagnostic(`${missed.length} of ${clicks} clicks miss`);
    assert.deepEqual(missed.slice(0, 40), []);
    assert.ok(clicks >= (process.env.LOGS ? 1 : least), `only ${clicks} clicks`);
  });

const services = Object.keys(logs).map((name) => `{service_name="${name}"}`);

test('the page has the fields that the store finds', async () => {
  const entries = await entriesOf(services[0]);
  assert.equal(entries.length, logs.examples.length);
  for (const { line, meta } of entries) {
    const entry = { line, labels: {}, meta: { pairs: meta.pairs } };
    const found = page.namesOf(entry).map((name) => [name, page.valueOf(entry, name)]);
    assert.deepEqual(Object.fromEntries(found), examples[line], line);
  }
});

offers('the values in the list of fields', 500, async (check) => {
  for (const log of services) {
    const labels = await page.loadLabels(log, start, end, signal);
    const { fields } = await page.loadCatalogue(log, labels, start, end, signal);
    for (const field of some(fields, 60).filter((one) => !page.isMeasure(one))) {
      for (const { value, lines } of some((await page.countValues(log, field, times, signal)).values, 2)) {
        const clicked = page.clicked(field, value);
        const search = `${log} ${page.termOf('=', clicked)}`;
        check(await logqlOf(search).then(countOf, () => 0), lines, search);
        const query = page.withPipes(page.narrowed([`${log} | json`], '=', clicked));
        check(await logqlOf(query).then(countOf, () => 0), lines, query);
      }
    }
  }
});

offers('the fields of an open line', 500, async (check) => {
  for (const log of services.flatMap((selector) => [selector, `${selector} | logfmt`])) {
    const tried = new Set();
    for (const entry of await entriesOf(log)) {
      const instant = { start: entry.ts, end: String(BigInt(entry.ts) + 1n) };
      const finds = async (query) => (await entriesOf(query, instant)).length;
      for (const { field } of page.itemsOf(entry).Fields) {
        const shape = `${field?.name} ${field?.value.replace(/\w+/g, 'a').slice(-6)}`;
        if (!field || tried.has(shape)) continue;
        tried.add(shape);
        const search = page.withPipes(page.narrowed([log], '=', field));
        check(await logqlOf(search).then(finds, () => 0), 1, search);
      }
    }
  }
});

offers('the values that complete a search', 100, async (check) => {
  for (const log of services) {
    for (const { label } of some(await page.detectedFields(log, start, end, true), 20)) {
      for (const value of some(await page.fieldValues(label, log, start, end, true), 2)) {
        const search = `${log} ${page.termOf('=', { name: label, value })}`;
        check(await logqlOf(search).then(countOf, () => 0), 1, search);
      }
    }
  }
});

const range = { start: page.ns(start), end: page.ns(end) };

offers('the services of the first page', services.length, async (check) => {
  const { label, services: rows } = await page.json('/logstore/api/v1/services', { ...range, only: 'counts' });
  for (const { name } of rows) {
    for (const search of [page.labelTerm(label, name), page.labelTerm('service', name)]) {
      check(await countOf(await logqlOf(search)), logs[name]?.length ?? 200, search);
    }
  }
});

offers('patterns', 100, async (check) => {
  for (const query of services) {
    const { data, sampled } = await page.json('/loki/api/v1/patterns', { query, ...range, step: 60, compare: 'true' });
    for (const row of some(data, 60)) {
      const click = await logqlOf(page.withPipes([query, row.selection.stages]));
      check(await countOf(click), sampled ? 1 : row.samples.reduce((sum, [, n]) => sum + n, 0), click);
    }
  }
});

offers('the rows of "What changed?"', 20, async (check) => {
  const middle = page.ns(end - 1800e3);
  const compared = { start: middle, end: range.end, other_start: range.start, other_end: middle, limit: 100 };
  for (const query of [await logqlOf('*'), ...services]) {
    const text = await (await page.request('/logstore/api/v1/changed', { query, ...compared })).text();
    const rows = text.trim().split('\n').map(JSON.parse);
    for (const { service, logql } of rows.flatMap((row) => (row.kind ? [row, ...(row.also ?? [])] : []))) {
      check((await entriesOf(page.logPart(logql), { limit: 1 })).length, 1, logql);
      const search = page.labelTerm('service', service);
      check((await entriesOf(await logqlOf(search), { limit: 1 })).length, 1, search);
    }
  }
});
