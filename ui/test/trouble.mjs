import assert from 'node:assert/strict';
import { test } from 'node:test';
import { source } from '../e2e/source.mjs';
import { services } from './services.mjs';

const { firstSign, isOngoing, mainIncident, runsOf, startOf, stateOf, trouble } = await source('home/trouble.ts');
const { serviceOf, withLatency } = await source('home/services.ts');
const { stepsOf } = await source('steps.ts');
const { untilNow } = await source('time.ts');

const [minute, hour] = [60e3, 3600e3];
const noon = Date.UTC(2026, 0, 20, 12);
const sixHours = stepsOf({ from: 'now-6h', to: 'now' }, '', noon + 2 * minute);

// serviceIn takes [lines, errors, p95] for each step. The steps of the comparison range are negative.
function serviceIn(steps, name, at) {
  const all = Array.from({ length: 2 * steps.count }, (_, i) => at(i - steps.count));
  const [lines, errors, p95] = [0, 1, 2].map((k) => all.map((step) => step[k]));
  const service = serviceOf({ ...steps, known: true }, { name, bytes: 0, lines, errors });
  return withLatency(steps, service, { p95, unit: 'ms' });
}

const ranked = [
  ['failing now', (i) => [100, i > 68 ? 30 : 2]],
  ['silent now', (i) => [i > 60 ? 0 : 100, 0]],
  ['always failing', () => [100, 60]],
  ['a burst that has ended', (i) => [100, i === 68 ? 100 : 1]],
  ['was slow', (i) => [100, 0, i === 10 ? 900 : 50]],
  ['its usual errors', () => [100, 7]],
  ['one error', (i) => [100, Number(i === 70)]],
  ['healthy', () => [100, 0]],
].map(([name, at]) => serviceIn(sixHours, name, at));

test('ongoing trouble comes before trouble that has ended, and both before steady errors', () => {
  const got = ranked.toReversed().sort((a, b) => trouble(b, sixHours) - trouble(a, sixHours));
  assert.deepEqual(
    got.map((s) => s.name),
    ranked.map((s) => s.name),
  );
});

test('"What changed?" gets the most urgent run whose start is known', () => {
  const stepOf = (services) => mainIncident(services, sixHours)?.from;
  assert.deepEqual([ranked.toReversed(), ranked.slice(2), ranked.slice(5)].map(stepOf), [69, 68, undefined]);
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

test('an outage in a log of errors alone has a start, and ranks above a steady log of errors', () => {
  const errorLog = (errorsAt) => serviceIn(sixHours, 'nginx', (i) => [errorsAt(i), errorsAt(i)]);
  const outage = errorLog((i) => (i > 68 ? 300 : Number(i % 3 === 0)));
  const steady = errorLog((i) => 15 + (i % 4));
  const withCutFirstStep = errorLog((i) => (i === -sixHours.count ? 3 : 300));
  const burstInThePast = errorLog((i) => (i === 10 ? 300 : 15));
  assert.deepEqual(
    [outage, steady, withCutFirstStep, burstInThePast].map(({ failing }) => failing.fromStart || failing.from),
    [69, true, true, true],
  );
  assert.ok(trouble(outage, sixHours) > trouble(steady, sixHours));
});

test('errors have ended after five good minutes, also within a step of two hours', () => {
  const goesOnAfter = (minutes) => {
    const steps = stepsOf({ from: 'now-7d', to: 'now' }, '', noon + minutes * minute);
    const service = serviceIn(steps, 'pay', (i) => [1000, i === steps.count - 2 ? 500 : 0]);
    return isOngoing(service.failing, steps);
  };
  assert.deepEqual([1, 5].map(goesOnAfter), [true, false]);
});

test('trouble that may have begun between the two ranges has no start', () => {
  const steps = stepsOf({ from: 'now-6h', to: 'now' }, 'yesterday', noon);
  const startAt = (first) => {
    const service = serviceIn(steps, 'pay', (i) => [100, i >= first ? 50 : 0]);
    return startOf(service.failing, service, steps);
  };
  assert.deepEqual([0, 12].map(startAt), [undefined, noon - 5 * hour]);
});

test('the last p95 has 20 lines', () => {
  const last = (at) => {
    const { p95, isEstimate } = serviceIn(sixHours, 'search', at).latency.last ?? {};
    return [p95, isEstimate];
  };
  assert.deepEqual(
    last((i) => [20, 0, i < 71 ? 2000 : 80]),
    [80, false],
  );
  assert.deepEqual(
    last((i) => [5, 0, i < 71 ? 2000 : 80]),
    [2000, true],
  );
  assert.deepEqual(
    last((i) => [1, 0, i === 71 ? 2000 : 80]),
    [80, true],
  );
  assert.deepEqual(
    last((i) => (i === 71 ? [19, 0, 80] : [0, 0])),
    [undefined, undefined],
  );
});

test('of generated services, those with an incident are marked, and the ongoing ones come first', (t) => {
  const draw = services(Number(process.env.MARKS_SEED ?? 2));
  const judged = (kind) =>
    Array.from({ length: Number(process.env.MARKS_SERVICES ?? 100) }, () => {
      const { steps, at, ...facts } = draw(kind);
      const service = serviceIn(steps, '', at);
      const isMarked = kind ? !!service[kind] : runsOf(service, steps).length > 0;
      return { ...facts, isMarked, rank: trouble(service, steps) };
    });
  const share = (name, list, holds) => {
    const part = list.filter(holds).length / list.length;
    t.diagnostic(`${name}: ${(100 * part).toFixed(1)} % of ${list.length}`);
    return part;
  };
  const isMarked = (s) => s.isMarked;
  const incidents = ['failing', 'slow', 'silent'].flatMap((kind) => {
    const list = judged(kind);
    share(`${kind}, marked`, list, isMarked);
    return list;
  });
  const [ongoing, ended] = [
    incidents.filter((s) => s.isMarked && s.goesOn),
    incidents.filter((s) => s.isMarked && !s.goesOn),
  ];
  const pairs = ongoing.flatMap((a) => ended.map((b) => a.rank > b.rank));
  assert.ok(share('incidents, marked', incidents, isMarked) > 0.93);
  assert.ok(share('healthy, marked', [judged(), judged(), judged()].flat(), isMarked) < 0.015);
  assert.ok(share('pairs with the ongoing incident first', pairs, Boolean) > 0.95);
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
