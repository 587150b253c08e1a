import assert from 'node:assert/strict';
import { test } from 'node:test';
import { source } from '../e2e/source.mjs';

const { isSearch, parseSearch } = await source('search/terms.ts');
const { compile, narrow } = await source('search/compile.ts');
const { correct } = await source('search/suggest.ts');

const labels = { service: 'service_name', names: ['service_name', 'env'] };
const field = (from, ...values) => ({ from: new Set([from]), values: new Set(values) });
const all = '{service_name=~".+"}';

function written(text, fields = {}, attributes = {}, selector = all) {
  const known = { labels, fields: new Map(Object.entries(fields)), attributes: new Map(Object.entries(attributes)) };
  return compile(...narrow(selector, parseSearch(text), labels), known).replace(`${all} `, '');
}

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
  ];
  for (const text of searches) assert.ok(isSearch(text), text);
  for (const text of ['', ' ', '{a="b"}', '{a', 'sum(', 'sum by (a) (', 'vector(1)', '1 + 1', '| json']) {
    assert.ok(!isSearch(text), text);
  }
});

test('words, phrases, alternatives and exclusions', () => {
  for (const [text, want] of [
    ['a b', '|~ "(?i)a" |~ "(?i)b"'],
    ['"two words" -healthz', '|~ "(?i)two words" !~ "(?i)healthz"'],
    ['a OR b c', '|~ "(?i)a|b" |~ "(?i)c"'],
    ['(a OR "b c") AND NOT d', '|~ "(?i)a|b c" !~ "(?i)d"'],
    ['-"not this"', '!~ "(?i)not this"'],
    ['connect() --force OR', '|~ `(?i)connect\\(\\)` |~ "(?i)--force" |~ "(?i)OR"'],
    ['http://a/b 12:30 dial:tcp', '|~ "(?i)http://a/b" |~ "(?i)12:30" |~ "(?i)dial:tcp"'],
  ]) {
    assert.equal(written(text), want, text);
  }
});

test('labels go into the selector', () => {
  assert.equal(written('service:payments env!=dev'), '{service_name="payments", env!="dev"}');
  assert.equal(written('service:a OR service:b*', {}, {}, '{service_name="c"}'), '{service_name=~"a|b.*"}');
  assert.equal(written('-env:"a b"'), '{service_name=~".+", env!="a b"}');
});

test('fields get their parsers and units', () => {
  const json = { status: field('json', '200'), took_ms: field('json', '7') };
  const mixed = { ...json, took: field('logfmt', '45.4ms'), order_id: field('metadata', 'A1') };
  const both = '| json | logfmt | drop __error__, __error_details__';
  for (const [text, fields, want] of [
    ['level=ERROR', json, '| detected_level="error"'],
    ['-level:warning', json, '| detected_level!="warn"'],
    ['status>=500', json, '| json | status >= 500 | __error__=""'],
    ['status:5xx', json, '| json | status=~"5.."'],
    ['took_ms > 1.5s', json, '| json | took_ms > 1500 | __error__=""'],
    ['took:>500', mixed, `${both} | took > 500ms | __error__=""`],
    ['order.id=A1', mixed, '| order_id="A1"'],
    ['rare=1', mixed, `${both} | rare="1"`],
  ]) {
    assert.equal(written(text, fields), want, text);
  }
});

test('a word that attributes have is looked for there, too', () => {
  const inText = '| regexp "(?P<in_text>(?i)a1)"';
  const attributes = { a1: ['order_id'] };
  assert.equal(written('a1', {}, attributes), `${inText} | in_text!="" or order_id=~"(?i).*a1.*" | drop in_text`);
  assert.equal(written('-a1', {}, attributes), '!~ "(?i)a1" | order_id!~"(?i).*a1.*"');
  assert.equal(written('a1 OR level=warn'), `${inText} | in_text!="" or detected_level="warn" | drop in_text`);
});

test('did you mean', async () => {
  const vocabulary = {
    labels,
    valuesOf: async (label) => (label === 'env' ? ['prod'] : ['payments', 'ts-order-service']),
    fieldsOf: async () => new Map(Object.entries({ status: field('json', '200'), took: field('logfmt', '4ms') })),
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
