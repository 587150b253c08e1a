// What the input of the form of an alert stands for, and the values that the rule would have had.
import { useEffect, useState } from 'preact/hooks';
import { json, ns, type Series } from '../api';
import { isMetric, withWindow } from '../logql';
import { isSort } from '../search/pipes';
import { hasSubsearch, needsRange, type Search, searchOf } from '../search/refine';
import { numberOf } from './export';
import { queryOf } from './figure';
import { type Condition, drawn, type Rule, watched, withGroups } from './rule';

// Input is what the user has entered. The form proposes a name and a threshold until there are some. The query
// may be a search or a log query, whose lines are then counted within the window, for each value of the labels in by.
// A search with pipes has its own groups, and least is the number of lines from which its share counts.
export type Input = Omit<Rule, 'name' | 'threshold'> & {
  name?: string;
  threshold?: number | string;
  window?: string;
  by?: string[];
  least?: string;
};

interface Preview {
  // key tells which input this is the preview of.
  key: string;
  // query is the metric query that the input stands for, or '' for an invalid search.
  query: string;
  when: Condition;
  search?: Search | null;
  series?: Series[];
  error?: string;
}

export const keyOf = ({ query, when, window, by, least }: Input) => `${when} ${window} ${by} ${least} ${query}`;

function metricOf({ query, when, window = '5m', by = [], least }: Input, search: Search | null, stored = ''): string {
  const logql = search?.logql ?? query.trim();
  if (hasSubsearch(logql + search?.pipes?.figures[0]?.logql)) throw new Error(needsRange);
  if (!search?.pipes) return isMetric(logql) ? numberOf(logql) : withGroups(withWindow(numberOf(logql), window), by);

  const { figures, steps, count = '' } = search.pipes;
  if (figures.length !== 1 || !steps.every(isSort)) {
    throw new Error('An alert needs one column and all its rows, as in | stats share(level>=error) by service.');
  }
  const numbers = when === 'none' || when === 'silent' ? count : queryOf(figures[0], count, Number(least));
  // The threshold of a rule that names no unit is for bare numbers as they are written.
  const unconverted = /\w+=`\{\{number "duration"\}\}` \| unwrap \w+/.exec(stored);
  if (unconverted) return withWindow(numbers.replace(/\w+=`[^`]+ "s"\}\}` \| unwrap \w+/, unconverted[0]), window);
  // Without recent lines the store knows no unit, and a stored rule keeps its own.
  const [, label, field] = /(__value_[a-z]+)=`\{\{number "(.*?)"/.exec(stored) ?? [];
  return withWindow(label && field === figures[0].field ? numbers.replace(/\b__value\b/g, label) : numbers, window);
}

// usePreview runs the query of a rule, and again after a pause in typing. A stored query is taken as it is.
export function usePreview(input: Input, stored: string | undefined, start: number, end: number, step: number) {
  const [preview, set] = useState<Preview>();
  const { query, when } = input;
  const key = keyOf(input);
  useEffect(() => {
    const stop = new AbortController();
    const run = async () => {
      const next: Preview = { key, query: '', when };
      try {
        next.search = query === stored ? null : await searchOf(query.trim(), start, end, stop.signal);
        next.query = query === stored ? query : metricOf(input, next.search, stored);
        const params = { query: watched(drawn(next)), start: ns(start), end: ns(end), step: step / 1e3 };
        const answer = await json<{ data: { result: Series[] } }>(
          '/loki/api/v1/query_range',
          params,
          stop.signal,
          'Source=ui',
        );
        next.series = answer.data.result;
      } catch (error) {
        next.error = (error as Error).message;
      }
      if (!stop.signal.aborted) set(next);
    };
    const timer = setTimeout(() => query.trim() && run(), preview?.when === when ? 400 : 0);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [key]);
  return preview;
}
