// The rules that mark a service: it fails, it slowed down, or it fell silent. All compare the service with its own
// history, so a noisy service or a cron job needs no setting. ui/test/trouble.mjs scores them on generated services.

// History has a value for each step of the comparison range, followed by a value for each step of the range itself.
// A step without lines is 0 in a history of counts, and NaN in a history of percentiles.
export type History = number[];

// Run is the steps [from, to) of a history.
export interface Run {
  from: number;
  to: number;
}

// Failure has the errors of its steps. fromStart is set if nothing shows that the service was healthy before it.
export type Failure = Run & { errors: number; fromStart: boolean };

// Slowdown has the median p95 of the steps before it, and the median p95 of its own steps.
export interface Slowdown extends Run {
  usual: number;
  slow: number;
}

// stepsBeforeSlowdown and stepsBeforeSilence are how many steps must first show what is usual for a service. A silence
// needs more, because a job in its first run looks like a service.
const stepsBeforeSlowdown = 6;
const stepsBeforeSilence = 12;

// leastLines is how many lines it takes to judge a p95.
export const leastLines = 20;

export const sum = (values: number[]) => values.reduce((a, b) => a + b, 0);

export const quantile = (all: number[], q: number) => Float64Array.from(all).sort()[Math.floor(q * all.length)];

type Range = { known: boolean; end: number; step: number };

// lastFailure finds the latest run of errors. In a log of errors alone their share cannot rise, so a service that has
// failed all along has a new failure if the number of its errors has risen, and is still up.
export function lastFailure(errors: History, lines: History, range: Range) {
  const byShare = lastRiseInShare(errors, lines, range);
  if (!byShare?.fromStart) return byShare;
  // If each step has the same vast number of lines, the shares are the numbers. The first step may be cut, so the first
  // steps count as one, which shows what is usual.
  const first = lines.findIndex(Boolean);
  const lastUsual = first + stepsBeforeSilence - 1;
  const pooled = (all: History) =>
    all.map((n, i) => (i > lastUsual ? n : i === lastUsual ? sum(all.slice(first, i + 1)) : 0));
  const byNumber = lastRiseInShare(pooled(errors), pooled(lines.map(() => 1e12)), range);
  return byNumber?.to === lines.length ? byNumber : byShare;
}

// lastRiseInShare finds the latest run of errors, by a cumulative sum (CUSUM). Each step adds its errors beyond three
// times the earlier share, less half an error. A sum that reaches ten before it falls to zero is a run, up to its peak.
// The steps of a run do not count as earlier steps. range.known is set if the store has lines in the comparison range.
function lastRiseInShare(errors: History, lines: History, range: Range) {
  // A third of the lines is never usual. If about so many fail throughout, a low ceiling keeps them in one run.
  const ceiling = sum(errors) >= 0.3 * sum(lines) ? 0.15 : 1 / 3;
  // Three errors are added, because a few lines without any say little about the share.
  let [earlierErrors, earlierLines] = [3, 0];
  let found: Failure | undefined;
  for (let from = 0; from < lines.length; from++) {
    const share = Math.min(ceiling, (3 * earlierErrors) / earlierLines);
    let [total, peak, to, hasRecovered] = [0, 0, from, false];
    for (let i = from; i < lines.length && !hasRecovered && (total > 0 || i === from); i++) {
      total += errors[i] - Math.min(ceiling * lines[i], share * lines[i] + Math.min(0.5, lines[i] / 10));
      if (total > peak) [peak, to] = [total, i + 1];
      // A large sum falls slowly, and would hide the next run. Two good steps end a run, or a last one of five minutes.
      const isLong = i > to || (i === lines.length - 1 && (range.end % range.step || range.step) >= 300e3);
      const due = (sum(errors.slice(from, to)) / sum(lines.slice(from, to))) * sum(lines.slice(to, i + 1));
      hasRecovered = peak >= 10 && isLong && sum(errors.slice(to, i + 1)) < due / 2 - 3;
    }
    if (peak < 10) {
      [earlierErrors, earlierLines] = [earlierErrors + errors[from], earlierLines + lines[from]];
      continue;
    }
    // With few later lines, a run has ended once it has been over for longer than it lasted.
    const goesOn = !hasRecovered && (total > 0 || to === lines.length - 1) && lines.length - to <= to - from;
    const fromStart = earlierLines < 50 && !(range.known && from >= lines.length / 2);
    found = { from, to: goesOn ? lines.length : to, errors: sum(errors.slice(from, to)), fromStart };
    from = found.to - 1;
  }
  return found;
}

// lastSlowdown finds the latest slowdown: three or more steps in a row whose p95 is more than twice the median of the
// earlier steps, and 1.5 times the value that nine in ten of them stayed below. The steps of a slowdown do not count as
// earlier steps, and steps without a value are skipped. A rise below leastRise is never a slowdown. Fewer steps are
// enough if they have leastLines, and reach 2.5 times the highest earlier value.
export function lastSlowdown(p95: History, lines: History, leastRise: number): Slowdown | undefined {
  const steps = [...p95.keys()].filter((i) => p95[i] >= 0);
  const values = steps.map((i) => p95[i]);
  const earlier = values.slice(0, stepsBeforeSlowdown);
  let found: Slowdown | undefined;
  for (let i = earlier.length; i < values.length; i++) {
    const usual = quantile(earlier, 0.5);
    const limit = Math.max(2 * usual, 1.5 * quantile(earlier, 0.9), usual + leastRise);
    const above = steps.slice(i, i + 3).filter((_, k) => Math.min(...values.slice(i, i + k + 1)) > limit);
    // A spike in the comparison range counts as an earlier step: it shows what the service does at times.
    const isSpike = above.some((step) => step >= p95.length / 2 && p95[step] >= 2.5 * Math.max(...earlier));
    if (above.length < 3 && !(isSpike && sum(above.map((step) => lines[step])) >= leastLines)) {
      earlier.push(values[i]);
      continue;
    }
    const first = i;
    // One good step does not end a slowdown.
    while (values[i + 1] > limit || values[i + 2] > limit) i++;
    found = { from: steps[first], to: steps[i] + 1, usual, slow: quantile(values.slice(first, i + 1), 0.5) };
  }
  return found;
}

// lastSilence finds the latest silence: a pause of at least leastSteps that is six times as long as the usual interval
// between the lines of the service. The usual interval is the one that the service stays below for 80 % of the time,
// so the pauses between the runs of a job are usual, and a few outages are not. lines must end with a complete step.
export function lastSilence(lines: History, leastSteps: number): Run | undefined {
  const written = [...lines.keys()].filter((i) => lines[i] > 0);
  // intervals has, for each step since the first line, the time between two lines, in steps.
  const intervals = written.flatMap((at, k) => {
    const length = (written[k + 1] ?? lines.length) - at;
    return length > 1 ? Array<number>(length).fill(length) : [1 / lines[at]];
  });
  for (let k = written.length - 1; written[k] - written[0] + 1 >= stepsBeforeSilence; k--) {
    const from = written[k] + 1;
    const to = written[k + 1] ?? lines.length;
    if (to - from < leastSteps) continue;
    const others = intervals.filter((_, i) => i + written[0] < written[k] || i + written[0] >= to);
    if (to - from >= 6 * quantile(others, 0.8)) return { from, to };
  }
}
