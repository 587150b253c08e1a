import assert from 'node:assert/strict';
import { test } from 'node:test';
import { source } from '../e2e/source.mjs';

const { isSearch } = await source('search/terms.ts');
const { termOf } = await source('search/write.ts');
const { continued, levelsOf, withLevels, withoutTerm, withPipes, withTerm, withWorseLevels } =
  await source('search/refine.ts');
const { correct } = await source('explore/editor/correct.ts');
const { withoutIds } = await source('explore/fields/clicks.ts');

test('a search is told from LogQL', () => {
  const searches = [
    'x',
    '4711',
    '10.0.0.1',
    '2026-03-17',
    'a=b',
    'status>=500',
    'connect() failed',
    '"{"',
    'rate limit',
    'path:/users/{id}',
    '{"user":1}',
    '{a="b"} timeout',
    '{a="b"} |> "<_> c" AND ann',
    '{a="b"} | c="d" AND ann',
    '{a="}"} -"x"',
    '{a="b"} (x OR y)',
  ];
  for (const text of searches) assert.ok(isSearch(text), text);
  const queries = [
    '',
    ' ',
    '{a="b"}',
    '{a',
    '{a="b"}  |= "x"',
    '{a="b"} != "x"',
    '{a="b"} | c="d" AND e>1',
    '{a="b"}\n# all\n| json',
    '({a="b"})',
    'sum(',
    'sum by (a) (',
    '100 * rate({a="b"} [1m])',
    'vector(1)',
    '1 + 1',
    '| json',
  ];
  for (const text of queries) assert.ok(!isSearch(text), text);
});

test('a click writes a term that takes its value literally', () => {
  const field = (name, value, from = 'json') => ({ name, value, from });
  for (const [op, by, want] of [
    ['=', field('service_name', 'api-1', 'label'), 'service_name:api-1'],
    ['!=', field('path', '/a/b.html'), '-path:/a/b.html'],
    ['=', field('a', '5xx'), 'a:"5xx"'],
    ['=', field('a', 'x*'), 'a:"x*"'],
    ['=', field('a', ''), 'a:""'],
    ['=', field('a', 'C:\\ "b"'), 'a:"C:\\\\ \\"b\\""'],
    ['>', field('size', '3 kB'), 'size>3kB'],
    ['<', field('duration', '0.018', 'access'), 'duration<0.018s'],
    ['=', 'OR', '"OR"'],
    ['!=', '-v', '-"-v"'],
    ['=', 'a:b', '"a:b"'],
  ]) {
    assert.equal(termOf(op, by), want);
  }
});

test('terms are added, removed and replaced', () => {
  assert.equal(withTerm(['a', 'b'], 'a'), 'a b');
  assert.equal(withoutTerm(['a'], 'a'), '*');
  assert.equal(
    withLevels(['level=ERROR', 'a', '-level:debug'], ['warn', 'info']),
    'a -level:debug level:(warn OR info)',
  );
  assert.deepEqual(levelsOf('level:(warning OR unknown)'), ['warn', 'unknown']);
  assert.equal(levelsOf('level:loud'), null);
});

test('terms that follow stages get a where', () => {
  for (const [terms, want] of [
    [['a', '| json', 'b', '| top c'], 'a | json | where b x | top c'],
    [['x', '|> "<_>"'], 'x |> "<_>" | where x'],
    [['| limit > 5', 'x', '| limit > 5'], '* | limit > 5 | where x | limit > 5 | where x'],
    [['{a="b"} | json', 'c'], '{a="b"} | json | where c x'],
    [['{a="b"}', '|top'], '{a="b"} |top x'],
    [['"a:b"', '!= "c"'], '("a:b") != "c" | where x'],
    [['a:b', '!= "c"'], 'a:b != "c" | where x'],
    [['a', '!> "b"', '!> "c"'], 'a |= "" !> "b" !> "c" | where x'],
  ]) {
    assert.equal(withTerm(terms, 'x'), want);
  }
  assert.equal(withoutTerm(['a', '| json', 'b'], '| json'), 'a b');
});

test('a query that continues the LogQL of a search is written as that search', () => {
  const stage = '| __search__=~"? a"';
  const search = { terms: ['a', '| top b'], logql: `{service_name=~".+|"} ${stage}` };
  assert.equal(continued(search, `${search.logql} |> "<_> c"`), 'a |> "<_> c"');
  assert.equal(
    continued(search, `{service_name="my web"} ${stage} | d="e"`),
    'a service_name:"my web" | d="e" | where *',
  );
  assert.equal(continued(search, `{job="web"} ${stage}`), `{job="web"} ${stage} | where *`);
  for (const other of ['{service_name="web"} |= "c"', `sum(rate(${search.logql} [1m]))`]) {
    assert.equal(continued(search, other), other);
  }
});

test('a comparison of levels is a list of levels', () => {
  assert.deepEqual(['level>=error', 'level > WARNING', 'level:<info', 'level<=trace', 'level>=50'].map(levelsOf), [
    ['critical', 'error'],
    ['critical', 'error'],
    ['debug', 'trace'],
    ['trace'],
    null,
  ]);
  assert.equal(withLevels(['a', 'level>=error'], ['warn']), 'a level:warn');
});

test('a query for the level error alone is widened', () => {
  for (const [query, want] of [
    ['a level:error b', 'a level>=error b'],
    ['(level="error" OR panic)', '(level>=error OR panic)'],
    ['{a="b"} | __search__=~"? level:error"', '{a="b"} | __search__=~"? level>=error"'],
    ['rate({a="b"} | detected_level="error" [5m])', 'rate({a="b"} | __search__=~"? level>=error" [5m])'],
    ...['-level:error', 'NOT level:error', '"a level:error b"', 'log.level:error', 'level:errors'].map((q) => [q]),
    ...['level>=error', 'level:error OR level:critical', '{a="b"} |= " level:error"'].map((q) => [q]),
  ]) {
    assert.equal(withWorseLevels(query), want, query);
  }
});

test('did you mean', async () => {
  const values = { env: ['prod'], service_name: ['payments', 'ts-order-service'], status: ['200'] };
  const vocabulary = {
    labels: ['service_name', 'env'],
    valuesOf: async (name) => values[name],
    fieldsOf: async () => [
      { label: 'status', type: 'int', parsers: ['json'] },
      { label: 'took', type: 'duration', parsers: ['logfmt'] },
      { label: 'detected_level', type: 'string', parsers: null },
    ],
  };
  for (const [query, want] of [
    ['{service_name="paymnets", evn="Prod"}', '{service_name="payments", env="prod"}'],
    ['{service="order"}', '{service_name="ts-order-service"}'],
    ['{env="prod"} | json | statsu >= 500', '{env="prod"} | json | status >= 500'],
    ['{env="prod"} | status="500"', '{env="prod"} | json | status="500"'],
    ['{env="prod"} | detected_level="eror"', '{env="prod"} | detected_level="error"'],
    [
      'max_over_time({env="prod"} | logfmt | unwrap took | __error__="" [5m])',
      'max_over_time({env="prod"} | logfmt | unwrap duration(took) | __error__="" [5m])',
    ],
    ['{env="prod"} | json | status="201"', undefined],
    ['{env="something else"}', undefined],
  ]) {
    assert.equal((await correct(query, vocabulary))?.query, want, query);
  }
});

test('a chart leaves out the ID that a search has followed', () => {
  const id = '4bf92f3577b34da6a3ce929d0e0e4736';
  const inAttributes = `| regexp "(?P<in_text>(?i)${id})" | in_text!="" or trace_id=~"(?i).*${id}.*" | drop in_text`;
  for (const stages of [`|~ "(?i)${id}"`, inAttributes]) assert.equal(withoutIds(`{a="b"} ${stages}`), '{a="b"}');
});

test('pipes make a search of any log query, but labels with their names do not', () => {
  for (const pipes of ['stats count()', 'top 3 a', 'head', 'fields a', 'limit 1', 'sort a']) {
    assert.ok(isSearch(`{a="b"} |= "#" | json | ${pipes}`), pipes);
  }
  for (const stages of [
    '| limit > 10',
    '| top="x"',
    '| fields!~"x"',
    '|= `| top 3 a`',
    '# | limit 1',
    '| sort_key=1',
  ]) {
    assert.ok(!isSearch(`{a="b"} | json ${stages}`), stages);
  }
  assert.equal(withPipes(['{a="b"} | json # all'], 'top a'), '{a="b"} | json # all\n| top a');
  assert.equal(withPipes(['issue', '#12'], 'top a'), 'issue #12 | top a');
});
