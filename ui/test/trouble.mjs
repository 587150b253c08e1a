import assert from 'node:assert/strict';
import { test } from 'node:test';
import { source } from '../e2e/source.mjs';

const { firstSign, mainIncident, stateOf } = await source('home/trouble.ts');
const { rateText } = await source('home/table.tsx');
const { untilNow } = await source('time.ts');

test('"What changed?" gets the most urgent run whose start is known', () => {
  const start = '2026-01-20T11:45:00Z';
  const services = [{ runs: [{ rank: 2, start }] }, { runs: [{ rank: 5 }, { rank: 4, start }] }, { runs: [] }];
  assert.equal(mainIncident(services).rank, 4);
  assert.equal(mainIncident([{ runs: [{ rank: 5 }] }]), undefined);
});

test('"What changed?" begins at a new pattern shortly before the incident, but not at an old or a later one', () => {
  const signOf = (...times) =>
    firstSign(
      100,
      times.map((since) => ({ since })),
      30,
    );
  assert.deepEqual([signOf(10, 89, 95), signOf(10), signOf(105), signOf()], [89, 100, 100, 100]);
});

test('a rate has the shortest unit of time with a line', () => {
  assert.deepEqual([1234, 2.34, 0.1, 1 / 900, 0].map(rateText), ['1.2k/s', '2.3/s', '6/min', '4/h', '0']);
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
