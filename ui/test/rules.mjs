// The names, proposed thresholds and stored forms of alert rules.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { source } from '../e2e/source.mjs';

const { proposeName } = await source('saved/rulename.ts');
const { fromStored, proposeThreshold, toStored } = await source('saved/rule.ts');
const { withWindow } = await source('logql.ts');
const { asSearch, withTypedSearches } = await source('search/refine.ts');
const count = (log) => `sum(count_over_time(${log} [5m]))`;
const p95 = 'quantile_over_time(0.95, {service_name="orders"} | json | unwrap duration_ms | __error__="" [5m]) by ()';
const rule = (expr, when) => ({
  expr,
  form: { q: expr, when },
  op: when === 'above' ? '>' : '<',
  ...(expr === p95 ? { aggregate: 'p95 duration_ms', unit: 'milliseconds' } : { compares_count: true }),
});

test('the name of an alert says what it watches', () => {
  const status = '| regexp `HTTP/[\\d.]+" (?P<status>\\d{3}) `';
  for (const [query, when, name] of [
    [count(`{service_name="nginx"} ${status} | status>=500`), 'above', 'NginxStatus5xx'],
    [count(`{service_name="nginx"} ${status} | status=~"4.."`), 'above', 'NginxStatus4xx'],
    [count('{env="prod", service_name="payments"} |~ "(?i)KeyError" != "healthz"'), 'above', 'PaymentsKeyError'],
    [count('{service_name=~".+"} | detected_level="error"'), 'above', 'Errors'],
    [count('{app="db"} | logfmt | took > 2s'), 'above', 'DbTookOver2s'],
    [p95, 'above', 'OrdersP95DurationHigh'],
    [count('{app="cron"}'), 'below', 'CronLogsLow'],
    [count('{app="cron"}'), 'none', 'CronLogsAbsent'],
  ]) {
    assert.equal(proposeName(rule(query, when), []), name);
  }
  assert.equal(proposeName(rule(count('{a="b"} |= "c"'), 'above'), ['BC', 'BC_2']), 'BC_3');
});

test('a window is replaced outside strings', () => {
  assert.equal(withWindow('rate({a="[1h]"}[5m])', '1m'), 'rate({a="[1h]"}[1m])');
});

test('an unchanged rule stays as it is', () => {
  const stored = {
    alert: 'A',
    expr: p95,
    for: '2m',
    keep_firing_for: '1h',
    labels: { a: 'b' },
    annotations: { c: 'd' },
  };
  assert.deepEqual(JSON.parse(JSON.stringify(toStored(fromStored(stored), rule(p95, 'any'), stored))), stored);
});

test('braces in a name are text in the default summary', () => {
  const meaning = { expr: p95, form: { when: 'any' }, summary: ': no lines in 5m' };
  const stored = toStored({ name: 'Odd {{ name', wait: '0s', labels: {} }, meaning);
  assert.equal(stored.annotations.summary, 'Odd {{ "{{" }} name: no lines in 5m');
  assert.equal(fromStored(stored, meaning.summary).summary, undefined, 'it is still the default');

  const older = { alert: '{{ $labels.app }}', annotations: { summary: '{{ $labels.app }}: no lines in 5m' } };
  assert.equal(toStored(fromStored(older), meaning, older).annotations.summary, older.annotations.summary);
});

test('one line of a rare event is above the proposed threshold', () => {
  const propose = (query, value, times) => proposeThreshold(rule(query, 'above'), Array(times).fill(value), 60);
  assert.equal(propose(count('{a="b"}'), 1, 5), '0', 'one line');
  assert.equal(propose(count('{a="b"}'), 200, 10), '0', 'one burst');
  assert.equal(propose(count('{a="b"}'), 1, 60), '0', 'a line now and then');
  assert.equal(propose('sum(rate({a="b"}[5m]))', 0.003, 5), '0', 'the rate of one line');
  assert.equal(propose(count('{a="b"}'), 200, 60), '200', 'steady traffic');
  assert.equal(propose(p95, 200, 5), '200ms', 'a latency');
});

test('a rule shows the search that was typed', () => {
  const search = '{service_name=~".+|"} | __search__=~`? "a [1m]) }" -b`';
  const typed = '"a [1m]) }" -b';
  assert.equal(asSearch('{env="prod"} | __search__=~"? a\\\\b"'), '{env="prod"} a\\b');
  assert.equal(asSearch(`${search} | json`), `${search} | json`);
  assert.equal(withTypedSearches(`sum by (a) (rate(${search}[1m]))`), `sum by (a) (rate(‹${typed}›[1m]))`);
});

test('the labels of an alert become terms', () => {
  const search = '{service_name=~".+|"} | __search__=~`? a OR b`';
  assert.equal(asSearch(`${search} | service_name="web" | version="1.10"`), 'a OR b service_name:web version:"1.10"');
});

test('the default summary of an earlier release follows the threshold, and any other stays', () => {
  const kept = (summary) => fromStored({ alert: 'A', annotations: { summary } }).summary;
  for (const summary of [
    'A: {{ $value }}, above 3',
    'A: expected at most 200 ms over 5m, found {{ printf "%.1f" $value }} ms',
    'A in {{ $labels.app }}: expected no lines in 5m, found {{ $value }}',
    'A: no lines in 5m',
    'A: expected anything but 0 lines in 5m, found {{ $value }}',
    'A: expected less than 2s over 5m, found {{ printf "%.1f" $value }} µs',
  ]) {
    assert.equal(kept(summary), undefined);
    assert.equal(kept(`${summary}. Call Ann`), `${summary}. Call Ann`);
  }
});
