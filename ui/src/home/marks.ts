// The two rules that mark a service: it slowed down, or it fell silent. Both compare the service with its own history,
// so a noisy service or a cron job needs no setting. ui/test/marks.mjs scores them on generated services.

// History has a value for each step of the comparison range, followed by a value for each step of the range itself.
// A step without lines is 0 in a history of counts, and NaN in a history of percentiles.
export type History = number[];

// Run is the steps [from, to) of a history.
export interface Run {
  from: number;
  to: number;
}

// Slowdown has the median p95 of the steps before it, and the median p95 of its own steps.
export interface Slowdown extends Run {
  usual: number;
  slow: number;
}

// stepsBeforeSlowdown and stepsBeforeSilence are how many steps must first show what is usual for a service. A silence
// needs more, because a job in its first run looks like a service.
const stepsBeforeSlowdown = 6;
const stepsBeforeSilence = 12;

const quantile = (values: number[], q: number) => Float64Array.from(values).sort()[Math.floor(q * values.length)];

// lastSlowdown finds the latest slowdown: three or more steps in a row whose p95 is more than twice the median of the
// earlier steps, and 1.5 times the value that nine in ten of them stayed below. The steps of a slowdown do not count as
// earlier steps, and steps without a value are skipped. A rise below leastRise is never a slowdown.
export function lastSlowdown(p95: History, leastRise: number): Slowdown | undefined {
  const steps = [...p95.keys()].filter((i) => p95[i] >= 0);
  const values = steps.map((i) => p95[i]);
  const earlier = values.slice(0, stepsBeforeSlowdown);
  let found: Slowdown | undefined;
  for (let i = earlier.length; i < values.length; i++) {
    const usual = quantile(earlier, 0.5);
    const limit = Math.max(2 * usual, 1.5 * quantile(earlier, 0.9), usual + leastRise);
    if (!(Math.min(values[i], values[i + 1], values[i + 2]) > limit)) {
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
