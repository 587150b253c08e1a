import assert from 'node:assert/strict';
import { test } from 'node:test';
import { source } from '../e2e/source.mjs';

const { stateOf, trouble } = await source('home/trouble.ts');
const { untilNow } = await source('time.ts');

test('ongoing trouble comes before trouble that has ended', () => {
  const end = 71.2 * 300e3;
  const steps = { count: 72, step: 300e3, start: 0, end, covered: end };
  const service = (name, errorsAt, usual = 0, marks = {}) => {
    const all = Array.from({ length: steps.count }, (_, i) => errorsAt(i));
    return { name, lines: { sum: 50e3 }, errors: { steps: all, sum: all.reduce((a, b) => a + b), usual }, ...marks };
  };
  const want = [
    service('failing now', (i) => (i > 68 ? 20 : 0)),
    service('rare new errors', (i) => (i % 6 ? 0 : 1)),
    service('silent now', () => 0, 0, { silent: { from: 60, to: 71 } }),
    service('always failing', () => 100, 7200),
    service('a burst that has ended', (i) => (i === 68 ? 9000 : 1), 72),
    service('was slow', () => 0, 0, { slow: { from: 10, to: 20 } }),
    service('its usual errors', () => 1, 72),
    service('healthy', () => 0),
  ];
  const got = want.toReversed().sort((a, b) => trouble(b, steps) - trouble(a, steps));
  assert.deepEqual(
    got.map((s) => s.name),
    want.map((s) => s.name),
  );
});

test('a chart ends at the present, unless all of it was asked for in the future', () => {
  assert.deepEqual(
    [5, 15, 25].map((now) => untilNow({ start: 10, end: 20 }, now).end),
    [20, 15, 20],
  );
});

test('a pattern has ended only if its lines are overdue', () => {
  assert.equal(stateOf([0, 50, 50, 0, 0, 0], 100), 'ended');
  assert.equal(stateOf([0, 0, 0, 50, 50, 0], 100), 'ongoing');
  assert.equal(stateOf([4, 0, 0, 0, 3, 0, 0, 0, 3, 0, 0, 0], 10), 'ongoing');
  assert.equal(stateOf([1, 0, 0, 0, 0, 0], 1), undefined);
});
