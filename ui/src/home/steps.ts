// The time axis of the first page. Its steps begin at round times, so each refresh asks for the same steps again and
// the store answers all but the newest from its results cache.
import { json, ns, type Series } from '../api';
import { niceStep, type Range, resolveRange } from '../time';

// Steps covers a time range with whole steps. All members but count are milliseconds.
export interface Steps {
  start: number;
  end: number;
  step: number;
  count: number;
  // length is the length of the range that the user chose, and elapsed is the part of the steps that is in the past.
  length: number;
  elapsed: number;
}

export function stepsOf(range: Range, now = Date.now()): Steps {
  const asked = resolveRange(range, now);
  const length = asked.end - asked.start;
  const step = niceStep(length, 90);
  const start = Math.floor(asked.start / step) * step;
  const end = Math.ceil(asked.end / step) * step;
  return { start, end, step, count: (end - start) / step, length, elapsed: Math.min(end, now) - start };
}

// Ask sends a query to a route of Loki's API and returns its series.
export type Ask = (
  route: string,
  params: Record<string, string | number>,
) => Promise<(Series & { value?: [number, string] })[]>;

// asker returns an Ask that adds the warnings of the answers to a set.
export const asker =
  (signal: AbortSignal, warnings: Set<string>): Ask =>
  async (route, params) => {
    type Answer = { data?: { result?: Series[] }; warnings?: string[] };
    const answer = await json<Answer>(`/loki/api/v1/${route}`, params, signal, 'Source=ui');
    for (const warning of answer.warnings ?? []) warnings.add(warning);
    return answer.data?.result ?? [];
  };

// askSteps evaluates a metric query at the end of each step, shifted into the past.
export const askSteps = (ask: Ask, query: string, { start, end, step }: Steps, shift = 0) =>
  ask('query_range', { query, start: ns(start + step - shift), end: ns(end - shift), step: step / 1e3 });

// History has a value for each step of the comparison range, followed by a value for each step of the range itself.
// A step without lines is 0 in a history of counts, and NaN in a history of percentiles.
export type History = number[];
