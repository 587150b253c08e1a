// The single rules that mark a service. Two are scored on generated services, beside trivial rules.
// MARKS_SEED draws other services.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { generator } from '../e2e/random.mjs';
import { source } from '../e2e/source.mjs';

const { lastFailure, lastSilence, lastSlowdown } = await source('home/marks.ts');
const { rateText } = await source('home/table.tsx');

// The default range has 72 steps of 5 minutes, and so has the range before it.
const count = 72;
const steps = (value) => Array.from({ length: 2 * count }, (_, i) => value(i));
const busy = steps(() => 150);
const { random, below, one, logNormal, wait } = generator(Number(process.env.MARKS_SEED ?? 2));

function poisson(mean) {
  let n = 0;
  for (let at = wait(mean); at < 1; at += wait(mean)) n++;
  return n;
}

// traffic has a daily rhythm, whose low is between a tenth and all of its peak, and noise or bursts.
function traffic(peak) {
  const [phase, low, noise] = [random(), 0.1 + 0.9 * random(), one([0.1, 0.3, 0.8])];
  const rhythm = (i) => low + (1 - low) * Math.sin(Math.PI * (i / 288 + phase)) ** 2;
  return steps((i) => poisson(peak * rhythm(i) * logNormal(noise)));
}

// job runs at a fixed interval, of 10 minutes to a day, for up to half of that interval and 45 minutes at most.
function job() {
  const period = one([2, 3, 6, 12, 24, 48, 72, 288]);
  const [offset, length, lines] = [below(period), 1 + below(Math.min(9, period / 2)), 1 + below(200)];
  return steps((i) => ((i + offset) % period < length ? lines : 0));
}

// p95Of draws a latency for each line. Some services have a slow path, and some are slower under load.
function p95Of(lines, factor = () => 1) {
  const [sigma, slowPath, drift, most] = [0.2 + random(), one([0, 0, 0.03, 0.2]), 0.2 * random(), Math.max(...lines)];
  return lines.map((n, i) => {
    const scale = 100 * factor(i) * logNormal(drift) * (1 + (0.3 * n) / most);
    const all = Float64Array.from({ length: n }, () => scale * logNormal(sigma) * (random() < slowPath ? 8 : 1));
    return all.sort()[Math.floor(0.95 * n)] ?? Number.NaN;
  });
}

// incident lasts 30 minutes to 3 hours within the range.
function incident() {
  const length = 6 + below(31);
  const from = count + below(count - length + 1);
  return (i) => i >= from && i < from + length;
}

function score(t, faulty, healthy, rule, baseline) {
  const [bad, good] = [faulty, healthy].map((draw) => Array.from({ length: 500 }, draw));
  const shares = (marks) => [bad, good].map((services) => services.filter(marks).length / services.length);
  const [own, trivial] = [shares((history) => rule(history)?.to > count), shares((h) => baseline(h.slice(count)))];
  t.diagnostic(`found and false marks: the rule ${own.join(', ')}, the baseline ${trivial.join(', ')}`);
  return { found: own[0], wrong: own[1], baselineWrong: trivial[1] };
}

test('a silence is marked, but not the pauses of jobs and quiet services', (t) => {
  const faulty = () => {
    const during = incident();
    return one([() => steps(() => 30), () => traffic(one([10, 30, 300]))])().map((n, i) => (during(i) ? 0 : n));
  };
  const healthy = () => one([job, () => traffic(one([0.1, 0.5, 2, 5, 10, 30, 300]))])();
  const twoEmptySteps = (lines) => lines.some((n, i) => n === 0 && lines[i + 1] === 0);
  const { found, wrong, baselineWrong } = score(t, faulty, healthy, (lines) => lastSilence(lines, 2), twoEmptySteps);
  assert.ok(found > 0.95 && wrong < 0.03 && baselineWrong > 10 * wrong);
});

test('a slowdown by a factor of 3 to 10 is marked, but not noise', (t) => {
  const faulty = () => {
    const [during, factor] = [incident(), 3 + 7 * random()];
    return p95Of(traffic(one([10, 30, 100])), (i) => (during(i) ? factor : 1));
  };
  const healthy = () => p95Of(traffic(one([0.5, 2, 10, 30, 100])));
  const twiceTheMedian = (p95) => {
    const values = Float64Array.from(p95.filter((v) => v >= 0)).sort();
    return values.at(-1) > 2 * values[values.length >> 1];
  };
  const inThreeSteps = (p95) =>
    lastSlowdown(
      p95,
      steps(() => 1),
      10,
    );
  const { found, wrong, baselineWrong } = score(t, faulty, healthy, inThreeSteps, twiceTheMedian);
  assert.ok(found > 0.85 && wrong < 0.03 && baselineWrong > 10 * wrong);
});

test('a mark has the steps of the latest incident', () => {
  const within = (i) => (i >= 80 && i < 90) || (i >= 120 && i < 130);
  const lines = steps((i) => (i < 60 || within(i) ? 0 : 30));
  assert.deepEqual(lastSilence(lines, 2), { from: 120, to: 130 });
  assert.deepEqual(lastSilence(lines.slice(0, 123), 2), { from: 120, to: 123 });
  const p95 = steps((i) => (within(i) ? 1900 : 280));
  assert.deepEqual(lastSlowdown(p95, busy, 10), { from: 120, to: 130, usual: 280, slow: 1900 });
  assert.equal(lastSlowdown(p95, busy, 2000), undefined);
  const faster = steps((i) => (i < 100 ? 1900 : 280));
  assert.equal(lastSlowdown(faster, busy, 10), undefined);
});

test('a slowdown of one step needs 20 lines, and a height that the comparison range lacks', () => {
  const spikes = (...at) => steps((i) => (at.includes(i) ? 1000 : 100));
  assert.deepEqual(lastSlowdown(spikes(100), busy, 10), { from: 100, to: 101, usual: 100, slow: 1000 });
  assert.equal(lastSlowdown(spikes(100, 130), busy, 10).from, 130);
  assert.equal(lastSlowdown(spikes(100), busy.with(100, 19), 10), undefined);
  assert.equal(lastSlowdown(spikes(30, 100), busy, 10), undefined);
});

test('a run of errors has its steps, also after a much larger one', () => {
  const runOf = (errorsAt, lines = busy) => {
    const { from, to, fromStart } = lastFailure(steps(errorsAt), lines, { known: false, step: 300e3, end: 60e3 }) ?? {};
    return from === undefined ? undefined : [from, to, fromStart];
  };
  const usual = (errors) => (i) => errors[i] ?? 3;
  assert.deepEqual(runOf(usual({ 100: 150 })), [100, 101, false]);
  assert.deepEqual(runOf(usual({ 100: 150, 102: 150 })), [100, 103, false], 'one good step');
  assert.deepEqual(runOf(usual({ 130: 150, 131: 150, 132: 150, 142: 45, 143: 45 })), [142, 144, false]);
  assert.deepEqual(
    runOf(() => 50),
    [0, 144, true],
  );
  assert.deepEqual(
    runOf(
      (i) => Number(i % 3 === 0),
      steps(() => 1),
    ),
    [0, 144, true],
    'a third of few lines',
  );
  const once = (i) => (i === 100 ? 500 : 0);
  assert.deepEqual(runOf(once, steps(once)), [100, 101, true], 'a job that failed and left');
  assert.equal(
    runOf((i) => (i === 100 ? 9 : 0)),
    undefined,
    'a few first errors',
  );
  assert.equal(
    runOf(() => 30),
    undefined,
    'a steady fifth',
  );
  assert.equal(
    runOf(
      (i) => (i < 100 ? 3 : 30),
      steps((i) => (i < 100 ? 150 : 1500)),
    ),
    undefined,
    'more traffic',
  );
});

test('a rate has the shortest unit of time with a line', () => {
  assert.deepEqual([1234, 2.34, 0.1, 1 / 900, 0].map(rateText), ['1.2k/s', '2.3/s', '6/min', '4/h', '0']);
});
