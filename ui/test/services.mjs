// Generated services, healthy or with one incident, as the first page gets them. bench/accuracy.md describes them.
import { generator } from '../e2e/random.mjs';
import { source } from '../e2e/source.mjs';

const { stepsOf, timeOf } = await source('steps.ts');
const [minute, hour, day] = [60e3, 3600e3, 86400e3];

// shortest has the shortest incident of each range.
const shortest = { '1h': 2 * minute, '6h': 5 * minute, '24h': 15 * minute, '7d': hour };

// mostDrawn bounds the latencies that are drawn for a step. The p95 of a busier step is noisier than it would be.
const mostDrawn = 100;

// services returns a function that draws a service. Its argument is 'failing', 'slow', 'silent', or none for a healthy
// service. The result has the steps, at(i) with the lines, errors and p95 of a step, and whether the incident goes on.
export function services(seed) {
  const { random, normal, one, logNormal, wait } = generator(seed);
  const logUniform = (low, high) => low * (high / low) ** random();

  function poisson(mean) {
    if (mean > 50) return Math.round(mean + Math.sqrt(mean) * normal());
    let n = 0;
    for (let at = wait(mean); at < 1; at += wait(mean)) n++;
    return n;
  }

  // p95Of interpolates as the store does.
  function p95Of(lines, latency) {
    const all = Float64Array.from({ length: Math.min(lines, mostDrawn) }, latency).sort();
    const rank = 0.95 * (all.length - 1);
    return lines ? all[Math.floor(rank)] * (1 - (rank % 1)) + all[Math.ceil(rank)] * (rank % 1) : null;
  }

  // An incident goes on, or has ended three steps ago or more.
  function incidentIn(steps, kind, least) {
    const length = logUniform(kind === 'silent' ? 3 * steps.step : least, (steps.end - steps.start) / 3);
    const goesOn = random() < 0.5;
    const [earliest, latest] = [steps.start + length, steps.end - 3 * steps.step];
    const to = goesOn ? steps.end : earliest + random() * (latest - earliest);
    return { from: to - length, to, goesOn };
  }

  return function draw(kind) {
    const range = one(Object.keys(shortest));
    const steps = stepsOf({ from: `now-${range}`, to: 'now' }, '', Date.UTC(2026, 0, 20) + Math.floor(random() * day));
    const { from = 0, to = 0, goesOn } = kind ? incidentIn(steps, kind, shortest[range]) : {};
    const [rate, shape, phase] = [logUniform(1 / minute, 0.1), one(['steady', 'bursty', 'daily']), random()];
    const daily = (at) => 0.2 + 1.6 * Math.sin(Math.PI * (at / day + phase)) ** 2;
    const [usualShare, failingShare] = [one([0, 0.001, 0.08 * random(), 0.08]), 0.3 + 0.7 * random()];
    const [sigma, slowPath, factor] = [0.2 + 0.8 * random(), one([0, 0, 0.03, 0.2]), 3 + 7 * random()];
    let affected = 0;
    const history = Array.from({ length: 2 * steps.count }, (_, k) => {
      const i = k - steps.count;
      const [start, end] = [timeOf(steps, i), i === -1 ? steps.end - steps.shift : timeOf(steps, i + 1)];
      const now = rate * { steady: 1, bursty: logNormal(0.8), daily: daily(start) }[shape];
      const inside = Math.max(0, Math.min(end, to) - Math.max(start, from));
      const split = (time, share) => [poisson(now * time * share), poisson(now * time * (1 - share))];
      const [errors, others] = split(end - start - inside, usualShare);
      const during = split(inside, kind === 'failing' ? failingShare : usualShare);
      affected += during[0] + during[1];
      if (kind === 'silent') during.fill(0);
      const lines = errors + others + during[0] + during[1];
      const slowShare = kind === 'slow' ? (during[0] + during[1]) / lines : 0;
      const usual = 100 * logNormal(0.1);
      const latency = () =>
        usual * logNormal(sigma) * (random() < slowPath ? 8 : 1) * (random() < slowShare ? factor : 1);
      return [lines, errors + during[0], p95Of(lines, latency)];
    });
    return kind && affected < 20 ? draw(kind) : { steps, at: (i) => history[i + steps.count], goesOn };
  };
}
