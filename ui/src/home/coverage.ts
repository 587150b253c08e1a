// Which part of the two ranges of the first page has lines. A young store lacks the beginning.
import { json, ns } from '../api';
import { type Steps, timeOf } from '../steps';
import { nsToMs, type Range } from '../time';
import { inScope, scopeSelector } from './scope';

// Coverage has times in milliseconds.
export interface Coverage {
  // covered and coveredBefore are the parts of the range and of the comparison range that follow the oldest line.
  // Rates refer to them.
  covered: number;
  coveredBefore: number;
  // first and last enclose the lines of both ranges.
  first: number;
  last: number;
}

// leastCovered keeps the very first lines from giving a wild rate.
const leastCovered = 10e3;

export async function loadCoverage(
  steps: Steps,
  scope: string[],
  histories: number[][],
  warnings: string[],
  signal: AbortSignal,
): Promise<Coverage> {
  const { start, end, step, count, shift } = steps;
  const whole = { covered: end - start, coveredBefore: end - start, first: start - shift, last: end };
  if (!histories.length) return whole;

  const written = Array.from({ length: 2 * count }, (_, i) => histories.some((lines) => lines[i] > 0));
  const last = Math.min(end, timeOf(steps, written.lastIndexOf(true) - count) + step);
  const firstStep = written.indexOf(true);
  if (firstStep <= 0) return { ...whole, last };

  // An empty beginning may also be a pause, which counts.
  type Answer = Record<'before' | 'after', { line?: string }> & { warnings?: string[] };
  const at = timeOf(steps, firstStep - count);
  const params = { query: scopeSelector(scope) && inScope('*', scope), start: ns(at - step), end: ns(at) };
  const near = await json<Answer>('/logstore/api/v1/nearest', params, signal, 'Source=ui').catch((e) => {
    warnings.push(`Failed to find the oldest line, so rates may be too low: ${e.message}`);
  });
  signal.throwIfAborted();
  warnings.push(...(near?.warnings ?? []));
  const first = near?.after.line ? Math.min(nsToMs(near.after.line), at + step) : at;
  if (!near || near.before.line) return { ...whole, first, last };

  const after = (until: number) => Math.min(end - start, Math.max(leastCovered, until - first));
  return { covered: after(end), coveredBefore: after(end - shift), first, last };
}

const fittedMinutes = [5, 15, 30, 45, 60, 90, 120, 180];

// fittedRange returns a short range that has all lines of a young store. Its finer steps fill the charts, and give the
// marks enough history. A spare minute keeps the oldest line in the range until the next refresh.
export function fittedRange({ covered, first, last }: Coverage): Range | undefined {
  if (first > last) return; // All lines are in the future, where a shorter step may not reach.
  const minutes = fittedMinutes.find((m) => covered <= (m - 1) * 60e3);
  if (minutes) return { from: minutes % 60 ? `now-${minutes}m` : `now-${minutes / 60}h`, to: 'now' };
}
