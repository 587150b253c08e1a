// The names, units and stored forms of alert rules.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { source } from '../e2e/source.mjs';

const { proposeName } = await source('saved/rulename.ts');
const { asTyped, defaultSummary, groupsOf, withGroups } = await source('saved/rule.ts');
const { describe, fromStored, proposeThreshold, toStored, thresholdUnit } = await source('saved/rule.ts');
const { withWindow } = await source('logql.ts');
const { asSearch, withTypedSearches } = await source('search/refine.ts');
const count = (log) => `sum(count_over_time(${log} [5m]))`;
const p95 = 'quantile_over_time(0.95, {service_name="orders"} | json | unwrap duration_ms | __error__="" [5m]) by ()';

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
    assert.equal(proposeName(query, when, []), name);
  }
  assert.equal(proposeName(count('{a="b"} |= "c"'), 'above', ['BC', 'BC_2']), 'BC_3');
});

test('a threshold has a unit and a window', () => {
  assert.equal(thresholdUnit(count('{a="b"} |= "[1h]"')), 'lines in 5m');
  assert.equal(thresholdUnit('sum(rate({a="b"}[1m]))'), 'lines/s over 1m');
  assert.equal(thresholdUnit('sum(bytes_over_time({a="b"}[1h]))'), 'bytes in 1h');
  assert.equal(thresholdUnit('count(count_over_time({a="b"}[1h]))'), 'over 1h');
  assert.equal(thresholdUnit(p95), 'ms over 5m');
  assert.equal(withWindow('rate({a="[1h]"}[5m])', '1m'), 'rate({a="[1h]"}[1m])');
});

test('a rule has a threshold only if all of its expression is compared', () => {
  const lines = count('{a="b"} |= "x > 1"');
  for (const [expr, when, query] of [
    [`${lines} > 3\n`, 'above', lines],
    [`${lines} / ${lines} > 3`, 'above', `${lines} / ${lines}`],
    [`(${lines}) / (${lines}) > 3`, 'above', `(${lines}) / (${lines})`],
    [`(${lines} or vector(0)) < 3`, 'below', lines],
    ['absent_over_time({a="b"} [5m])', 'none', 'count_over_time({a="b"} [5m])'],
    [`${lines} < 3`, 'any'],
    [`${lines} >= 3`, 'any'],
    [`${lines} > bool 3`, 'any'],
    [`${lines} > 1 and ${lines} > 3`, 'any'],
    [`${lines} or ${lines} > 3`, 'any'],
  ]) {
    const stored = { alert: 'A', expr, for: '2m', keep_firing_for: '1h', labels: { a: 'b' }, annotations: { c: 'd' } };
    const rule = fromStored(stored);
    assert.deepEqual([rule.when, rule.query], [when, query ?? expr], expr);
    assert.deepEqual(JSON.parse(JSON.stringify(toStored(rule, stored))), stored, 'an unchanged rule stays as it is');
  }
});

test('one line of a rare event is above the proposed threshold', () => {
  const propose = (query, value, times) => proposeThreshold(query, 'above', Array(times).fill(value), 60);
  assert.equal(propose(count('{a="b"}'), 1, 5), 0, 'one line');
  assert.equal(propose(count('{a="b"}'), 200, 10), 0, 'one burst');
  assert.equal(propose(count('{a="b"}'), 1, 60), 0, 'a line now and then');
  assert.equal(propose('sum(rate({a="b"}[5m]))', 0.003, 5), 0, 'the rate of one line');
  assert.equal(propose(count('{a="b"}'), 200, 60), 200, 'steady traffic');
  assert.equal(propose(p95, 200, 5), 200, 'a latency');
});

test('a rule shows the search that was typed', () => {
  const search = '{service_name=~".+|"} | __search__=~`? "a [1m]) }" -b`';
  const typed = '"a [1m]) }" -b';
  for (const [expr, condition] of [
    [`sum(count_over_time(${search}[5m])) > 3`, 'above 3 lines in 5m'],
    [`(sum(count_over_time(${search}[5m])) > 3)`, 'above 3 lines in 5m'],
    [`((sum(count_over_time(${search}[5m])) or vector(0.000000)) < 3)`, 'below 3 lines in 5m'],
    [`absent_over_time(${search}[5m])`, 'no lines in 5m'],
  ]) {
    assert.deepEqual(describe(expr), { query: typed, condition, by: [], windowMs: 300e3 }, expr);
  }
  assert.equal(asSearch('{env="prod"} | __search__=~"? a\\\\b"'), '{env="prod"} a\\b');
  assert.equal(asSearch(`${search} | json`), `${search} | json`);
  assert.equal(withTypedSearches(`sum by (a) (rate(${search}[1m]))`), `sum by (a) (rate(‹${typed}›[1m]))`);
});

test('a sum is grouped by labels, and any other query is left alone', () => {
  const search = '{service_name=~".+|"} | __search__=~`? a OR b`';
  const grouped = withGroups(count(search), ['service_name', 'env']);
  assert.deepEqual(groupsOf(grouped), ['service_name', 'env']);
  assert.equal(withGroups(grouped, []), count(search));
  for (const query of [p95, `${grouped} / ${grouped}`, `${count(search)} by (a)`, 'sum_over_time({a="b"}[1m])']) {
    assert.equal(groupsOf(query), undefined, query);
  }
  const typed = { query: 'a OR b', window: '5m', by: ['service_name', 'env'] };
  assert.deepEqual(asTyped({ query: grouped, when: 'above' }), typed);
  assert.deepEqual(asTyped({ query: grouped, when: 'below' }), { query: grouped });
  assert.equal(asSearch(`${search} | service_name="web" | version="1.10"`), 'a OR b service_name:web version:"1.10"');
});

test('the summary of an alert says where, and what was expected', () => {
  const query = withGroups(count('{a="b"}'), ['app']);
  const summary = (rule) => defaultSummary({ name: 'A', query, when: 'above', threshold: 0, ...rule });
  assert.equal(summary(), 'A in {{ $labels.app }}: expected no lines in 5m, found {{ $value }}');
  assert.match(summary({ threshold: 1 }), /expected at most 1 line in 5m,/);
  assert.equal(
    summary({ query: p95, threshold: 200 }),
    'A: expected at most 200 ms over 5m, found {{ printf "%.1f" $value }} ms',
  );
  assert.equal(summary({ when: 'none' }), 'A: no lines in 5m');
  const old = fromStored({ alert: 'A', expr: `${query} > 3`, annotations: { summary: 'A: {{ $value }}, above 3' } });
  assert.equal(old.summary, undefined, 'the default of an earlier release follows the threshold');
  const annotations = { summary: 'A: expected at most 200 ms over 5m, found {{ $value }}' };
  assert.equal(fromStored({ alert: 'A', expr: `${p95} > 200`, annotations }).summary, undefined);
});
