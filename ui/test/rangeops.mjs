import assert from 'node:assert/strict';
import { test } from 'node:test';
import { source } from '../e2e/source.mjs';

const { rangeOps } = await source('rangeops.ts');
const { isMetric, parse } = await source('logql.ts');
const { titleOf } = await source('explore/charts/title.ts');
const { splitBy } = await source('explore/charts/split.ts');

test('the page can parse, name and group each range aggregation of the store', () => {
  for (const [name, op] of Object.entries(rangeOps)) {
    const query = `${name}(${op.param ? '0.9, ' : ''}${op.field ? 'n, ' : ''}{app="a"} [1m])`;
    parse(query).iterate({ enter: ({ type }) => assert.ok(!type.isError, `forGrammar must replace ${name}`) });
    assert.ok(isMetric(query), query);
    assert.ok(titleOf(query), query);
    assert.equal(splitBy(query, null), op.grouping ? `${query} by ()` : `sum by () (${query})`);
  }
});
