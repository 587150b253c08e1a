import assert from 'node:assert/strict';
import { test } from 'node:test';
import { source } from '../e2e/source.mjs';

const { canSplit, splitBy, withFigure } = await source('explore/charts/split.ts');
const { titleOf } = await source('explore/charts/title.ts');
const { allLevels, levelsIn } = await source('explore/fields/levels.ts');
const { firstError, isMetric, logPart } = await source('logql.ts');
const { labelsText, readLabels, ruleYAML, toStored } = await source('saved/rule.ts');

test('comparisons without a comma are one filter', () => {
  for (const filter of [
    'customer="acme" status>=500',
    'status>=500 took>1.5s size<3kB a!=`b c=1`',
    '(a="b" c==1) (d=~"e" or f<-2)',
    'a=ip("::1")\n  b>1',
  ]) {
    const log = `{a="b"} | json | ${filter}`;
    assert.equal(firstError(log), null, log);
    assert.deepEqual([isMetric(log), logPart(log)], [false, log]);
    const metric = `sum by (a) (count_over_time(${log} [5m])) > 1`;
    assert.deepEqual([isMetric(metric), logPart(metric)], [true, log]);
  }
  assert.equal(isMetric('{a="b"} | c="d"e>=500'), false);
});

test('a chart is split by a label or a field', () => {
  const pod = { name: 'pod', sources: ['label'] };
  const median = 'quantile_over_time(0.5, {a="b"} | logfmt | unwrap n [$__step])';
  for (const [query, want] of [
    [`${median} by ()`, `${median} by (pod)`],
    [median, `${median} by (pod)`],
    ['sum(rate({a="b"} [1m]))', 'sum by (pod) (rate({a="b"} [1m]))'],
    ['rate({a="b"} [1m])', 'sum by (pod) (rate({a="b"} [1m]))'],
    ['topk(3, sum by (x) (rate({a="b"} [1m])))', 'topk(3, sum by (pod) (rate({a="b"} [1m])))'],
  ]) {
    assert.equal(splitBy(query, pod), want);
  }
  const byField = splitBy('sum(rate({a="b"} [1m]))', { name: 'x', sources: ['logfmt'] });
  assert.equal(byField, 'sum by (x) (rate({a="b"} | logfmt [1m]))');
  assert.ok(!canSplit('rate({a="b"} [1m]) / rate({a="c"} [1m])'));
});

test('a chart gets another function, and keeps its range and its grouping', () => {
  const range = '{a="b"} | json | unwrap duration(n) | __error__="" [$__step]';
  for (const [query, figure, want] of [
    [`avg_over_time(${range}) by ()`, 'p95', `quantile_over_time(0.95, ${range}) by ()`],
    [`quantile_over_time(0.5, ${range}) by (pod)`, 'sum', `sum by (pod) (sum_over_time(${range}))`],
    [`sum by (pod) (sum_over_time(${range}))`, 'p99', `quantile_over_time(0.99, ${range}) by (pod)`],
    [`topk(3, max(max_over_time(${range})))`, 'avg', `topk(3, avg_over_time(${range}) by ())`],
    [`min_over_time(${range})`, 'max', `max_over_time(${range})`],
    ['sum(count_over_time({a="b"} [1m]))', 'max', null],
    [`count(max_over_time(${range}))`, 'min', null],
  ]) {
    assert.equal(withFigure(query, figure), want, query);
  }
});

test('approx_count_distinct is a metric query', () => {
  const query = 'approx_count_distinct(user, {a="b"} | json [5m]) by (pod)';
  assert.deepEqual([isMetric(query), logPart(query)], [true, '{a="b"} | json']);
  assert.equal(titleOf(query), 'Unique values of user by pod');
});

test('a filter of levels with the errors of access logs is read back', () => {
  for (const levels of [['error'], ['critical', 'error'], ['unknown']]) {
    const query = `{a="b"} |= "x" | __search__=~"? level:(${levels.join(' OR ')})" | json`;
    assert.deepEqual([levelsIn(query), allLevels(query)], [levels, '{a="b"} |= "x" | json']);
  }
});

test('a rule includes the newest lines on request', () => {
  const rule = { name: 'A', wait: '1m', severity: 'info' };
  const yaml = (of) => ruleYAML('A', toStored(of, { expr: 'vector(1)', form: { when: 'any' } }));
  assert.match(yaml({ ...rule, lines: true }), /lines: "\{\{ range lines 3 \}\}\{\{ \. \}\}\\n\{\{ end \}\}"/);
  assert.doesNotMatch(yaml(rule), /lines/);
});

test('labels are read as they are typed, and written so that they read the same', () => {
  for (const [text, want] of [
    ['', {}],
    ['team=shop, env=prod,', { team: 'shop', env: 'prod' }],
    ['team = the shop env=prod', { team: 'the shop', env: 'prod' }],
    ['team="a, b=c"', { team: 'a, b=c' }],
    ['team="a, b=c", to="say \\"x\\", y=\\\\", none=""', { team: 'a, b=c', to: 'say "x", y=\\', none: '' }],
    ['team="a, b=c', false],
    ['team', false],
    ['team=, env=prod', false],
    ['a=b, c.d=e', false],
  ]) {
    assert.deepEqual(readLabels(text), want, text);
    if (want) assert.deepEqual(readLabels(labelsText(want)), want, text);
  }
});
