import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { source } from '../e2e/source.mjs';

const { canSplit, splitBy, withFigure } = await source('explore/charts/split.ts');
const { titleOf } = await source('explore/charts/title.ts');
const { allLevels, levelsIn, onlyLevels } = await source('explore/fields/levels.ts');
const { isMetric, logPart } = await source('logql.ts');
const { durationMs, endingWith, firings, ruleYAML, toStored } = await source('saved/rule.ts');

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
    const query = onlyLevels('{a="b"} |= "x" | json', levels, undefined, true);
    assert.match(query, /__search__/);
    assert.deepEqual([levelsIn(query), allLevels(query)], [levels, '{a="b"} |= "x" | json']);
  }
});

test('a rule includes the newest lines on request', () => {
  const rule = { name: 'A', wait: '1m', severity: 'info' };
  const yaml = (of) => ruleYAML('A', toStored(of, { expr: 'vector(1)', form: { when: 'any' } }));
  assert.match(yaml({ ...rule, lines: true }), /lines: "\{\{ range lines 3 \}\}\{\{ \. \}\}\\n\{\{ end \}\}"/);
  assert.doesNotMatch(yaml(rule), /lines/);
});

test('a preview ends with the values at the end of its range', () => {
  const series = (pod, ...values) => ({ metric: { pod }, values: values.map(([at, v]) => [at, `${v}`]) });
  const steps = [series('a', [0, 1], [60, 9]), series('b', [60, 9]), series('c', [0, 1])];
  const got = endingWith(steps, [series('d', [30, 9]), series('a', [30, 2])], 30e3);
  assert.deepEqual(got, [series('a', [0, 1], [30, 2]), series('c', [0, 1]), series('d', [30, 9])]);
  const schedule = { step: 60e3, end: 30e3, wait: 0, keep: 0 };
  const fired = got.map(({ values }) => firings(values, { op: '>', limit: 5 }, schedule));
  assert.deepEqual(fired, [[], [], [[30e3, 30e3]]]);
});

test('the end of a range is no whole step', () => {
  const fired = (wait, ...seconds) =>
    firings(
      seconds.map((at) => [at, '9']),
      { op: '>', limit: 5 },
      { step: 60e3, end: 80e3, wait, keep: 0 },
    );
  assert.deepEqual(fired(60e3, 60, 80), []);
  assert.deepEqual(fired(20e3, 60, 80), [[80e3, 80e3]]);
  assert.deepEqual(fired(0, 0, 60, 80), [[0, 80e3]], 'it meets the alerts that begin at the end');
});

test('an alert would have fired when the ruler says so', () => {
  const minutes = (values, rule, example) => {
    const [wait, keep] = [example.for, example.keep_firing_for ?? '0s'].map(durationMs);
    const schedule = { step: 60e3, end: (example.holds.length - 1) * 60e3, wait, keep };
    return firings(values, rule, schedule).map((times) => times.map((ms) => ms / 60e3).join('-'));
  };
  const examples = JSON.parse(readFileSync(new URL('../../pkg/ruler/rules/testdata/firings.json', import.meta.url)));
  for (const example of examples) {
    const values = [...example.holds].map((letter, i) => [i * 60, letter === 'x' ? '9' : '1']);
    assert.deepEqual(minutes(values, { op: '>', limit: 5 }, example), example.fires);
    assert.deepEqual(minutes(values, { op: '>=', limit: 9 }, example), example.fires);
    assert.deepEqual(minutes(values, { op: '>', limit: 9 }, example), []);
    const low = values.map(([at, value]) => [at, `${-value}`]);
    assert.deepEqual(minutes(low, { op: '<', limit: -5 }, example), example.fires);
    const present = values.filter(([, value]) => value === '9');
    assert.deepEqual(minutes(present, {}, example), example.fires);
  }
});
