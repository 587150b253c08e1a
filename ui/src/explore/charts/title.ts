// What a metric query shows, in a few words. Where that is not plain, the query speaks for itself.
import { hasCalls } from '../../functions';
import { windowOf } from '../../logql';
import { type RangeOpName, rangeOpsIn } from '../../rangeops';
import { spanText } from '../../span';
import { durationMs } from '../../units';

const functions: Record<RangeOpName, string> = {
  count_over_time: 'Lines', rate: 'Lines per second', bytes_over_time: 'Bytes', bytes_rate: 'Bytes per second', avg_over_time: 'Average of', sum_over_time: 'Sum of', min_over_time: 'Minimum of', max_over_time: 'Maximum of',
  first_over_time: 'First', last_over_time: 'Last', stddev_over_time: 'Standard deviation of', stdvar_over_time: 'Variance of', rate_counter: 'Increase per second of', absent_over_time: 'Periods without lines',
  approx_count_distinct: 'Unique values of', quantile_over_time: 'Percentile of',
};
const kinds: Record<string, string> = { error: 'Errors', warn: 'Warnings', critical: 'Critical errors' };
const nth = (n: number) => `${n}${n % 10 === 1 && n % 100 !== 11 ? 'st' : n % 10 === 2 && n % 100 !== 12 ? 'nd' : n % 10 === 3 && n % 100 !== 13 ? 'rd' : 'th'}`;

const withoutStrings = (query: string) => query.replace(/"(?:[^"\\]|\\.)*"|`[^`]*`/g, '""');

export const perText = (ms: number) => `per ${ms < 1e3 ? `${ms} ms` : spanText(ms)}`;

// intervalText names the time that the counts or sums of a query cover. It is empty for their ratio, and for other values.
export function intervalText(query: string): string {
  const text = withoutStrings(query), calls = rangeOpsIn(text), window = durationMs(windowOf(query));
  const addsUp = calls.every((call) => /^(approx_count|count|bytes_over|sum)/.test(call));
  return window && addsUp && !(calls[1] && text.includes('/')) ? perText(window) : '';
}

export function titleOf(query: string): string {
  const text = withoutStrings(query);
  const calls = rangeOpsIn(text);
  if (calls.length !== 1 || hasCalls(query) || /[)\]]\s*(?:[-+*/%^]|[<>=!]=|[<>]|and\b|or\b|unless\b)/.test(text)) return '';
  const unwrap = /\|\s*unwrap\s+(?:\w+\()?(\w+)/.exec(text)?.[1] ?? /approx_count_distinct\s*\(\s*(\w+)/.exec(text)?.[1] ?? '';
  const share = /quantile_over_time\s*\(\s*([\d.]+)/.exec(text)?.[1];
  const what = share ? (Number(share) === 0.5 ? 'Median of' : `${nth(Math.round(Number(share) * 1000) / 10)} percentile of`) : unwrap && calls[0] === 'rate' ? 'Sum per second of' : functions[calls[0]];
  const by = /\bby\s*\(([^)]+)\)/.exec(text)?.[1].trim();
  const level = /detected_level\s*=~?\s*["`](\w+)/.exec(query)?.[1];
  const top = /\b(top|bottom)k\s*\(\s*(\d+)/.exec(text);
  return [what.replace('Lines', (level && kinds[level]) || 'Lines'), unwrap, by && `by ${by.replaceAll(/\s*,\s*/g, ' and ')}`, top && `(${top[1]} ${top[2]})`].filter(Boolean).join(' ');
}
