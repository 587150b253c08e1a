import assert from 'node:assert/strict';
import { test } from 'node:test';
import { source } from '../e2e/source.mjs';

const { functions } = await source('functions.ts');
const { addMatcher, firstError, isMetric, logPart } = await source('logql.ts');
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
  }
  assert.equal(titleOf(`ln(${count})`), '');
  assert.ok(isSearch('round(price)') && isSearch('time()'));
});
