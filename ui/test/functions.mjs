import assert from 'node:assert/strict';
import { test } from 'node:test';
import { source } from '../e2e/source.mjs';

const { functions } = await source('functions.ts');
const { addMatcher, firstError, isMetric, logPart } = await source('logql.ts');
const { countsLines, unitOf } = await source('explore/charts/measure.ts');
const { titleOf } = await source('explore/charts/title.ts');
const { isSearch } = await source('search/terms.ts');

const lines = '{app="a", time="abs(x, y)"} |= "time(),"';
const count = `sum by (hour, year) (count_over_time(${lines} [1m]))`;

test('the page can parse each function of the store', () => {
  for (const [name, { signature }] of Object.entries(functions)) {
    const written = signature.slice(name.length).replace(', ...', '').replaceAll(/[[\]]/g, '');
    const call = name + written.replaceAll(/\b(to|min|max|s)\b/g, 'time() - 1').replace(/\bv\b/, count);
    const query = `${call} + ${count}`;
    assert.equal(firstError(query), null, query);
    assert.ok(isMetric(query), query);
    assert.equal(logPart(query), lines, query);
    assert.equal(addMatcher(query, 'env', '=', 'x').split('env="x"').length, query.split('{').length, query);
    assert.ok(!countsLines(query), `a gap of ${name} need not be a zero`);
  }
  assert.ok(countsLines(count));
  assert.equal(titleOf(`ln(${count})`), '');
  assert.ok(isSearch('round(price)') && isSearch('time()'));
});

test('an age is a duration', () => {
  const last = 'max_over_time({job=~".+"} | unwrap __timestamp__ [7d]) by (job)';
  const bytes = 'sum(bytes_over_time({app="a"} [1m]))';
  for (const [query, unit] of [
    [`time() - ${last}`, 's'],
    [`time() - ${last} > 86400`, 's'],
    [`(time() - ${last} > 86400) and on () hour() > 8`, 's'],
    [`topk(3, round(clamp_min(time() - ${last}, 0), 60))`, 's'],
    [`${last} - ${last.replace('max', 'min')}`, 's'],
    [last, ''],
    [`(time() - ${last}) / 3600`, ''],
    [`time() - ${last} > bool 60`, ''],
    [`count(time() - ${last})`, ''],
    [`ln(time() - ${last})`, ''],
    [`clamp_max(abs(${bytes}), 100)`, 'B'],
    [`log10(${bytes})`, ''],
    [`sqrt((${bytes}) * 2) + 1`, ''],
  ]) {
    assert.equal(unitOf(query), unit, query);
  }
});
