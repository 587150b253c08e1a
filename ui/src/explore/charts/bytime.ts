// The chart of a table that is grouped by time has the cells of that table. Range queries would differ from them in the
// first and the last interval, and in days that begin at the user's midnight.
import { type Column, type Figure, type Series, searchTable, type Times } from '../../api';
import { seriesGroups, sortedBy, withStats } from '../../search/pipes';
import type { Search } from '../../search/refine';
import { durationMs } from '../../units';

// windowIn returns the interval of a grouping by time, such as "1h", or '' if there is none.
export const windowIn = (groups: (Column & { text?: string })[] = []) =>
  groups.map((group) => /^_time:(\w+)/.exec(group.text ?? '')?.[1]).join('');

// mostIntervals is the limit of the store. A longer range is drawn as if the search had no grouping by time.
const mostIntervals = 11_000;

// intervalOf returns the milliseconds that a point of a search's chart stands for, or 0 if the chart is to choose them.
export function intervalOf(search: Search | null, { start, end }: Times): number {
  const interval = durationMs(windowIn(search?.pipes?.groups));
  const isOnePoint = end - start <= interval;
  return isOnePoint || end - start > mostIntervals * interval ? 0 : interval;
}

// mostSeries bounds the memory of a chart, which fills each series with zeros. The groups with the highest peaks stay.
const mostSeries = 500;

// loadByTime returns a series for each group of a table, with a point at the start of each interval.
export async function loadByTime(search: Search, column: Figure, times: Times, signal: AbortSignal, tags?: string) {
  const q = withStats(search, { figures: [column], steps: sortedBy([], column.name, true) });
  const { columns, rows, cut, warnings } = await searchTable({ q }, times, signal, tags);
  const groups = seriesGroups(search.pipes);
  const time = columns.findIndex(({ unit }) => unit === 'time');
  const found = new Map<string, Series>();
  for (const row of rows) {
    const at = Date.parse(row.splice(time, 1)[0] as string) / 1e3;
    const value = row.pop();
    const key = JSON.stringify(row);
    const metric = Object.fromEntries(groups.map(({ label }, i) => [label, row[i]]).filter(([, text]) => text));
    if (!found.has(key)) found.set(key, { metric, values: [] });
    if (value !== null) found.get(key)!.values.push([at, `${value}`]);
  }
  const series = [...found.values()].filter(({ values }) => values.sort((a, b) => a[0] - b[0]).length);
  if (cut) warnings.push(`The chart shows only the ${rows.length} highest values.`);
  if (series.splice(mostSeries).length) warnings.push(`The chart shows only the top ${mostSeries} groups.`);
  const points = pointsOf(series, times, intervalOf(search, times));
  return { kind: 'series' as const, entries: [], series, stats: {}, warnings, ...points };
}

// pointsOf adds the intervals for which a table has no row. Where the clocks change, its days are an hour off the
// multiples of their length.
function pointsOf(series: Series[], { start, end }: Times, step: number) {
  const known = series.flatMap(({ values }) => values.map(([t]) => t * 1e3));
  const times = new Map<number, number>();
  const indexOf = (t: number) => (t - known[0]) / step;
  for (let i = Math.floor(indexOf(start) + 1 / 12); i <= indexOf(end) - 1 / 12; i++) times.set(i, known[0] + i * step);
  for (const t of known) times.set(Math.round(indexOf(t)), t);
  const shareOf = (t: number) => Math.round(Math.min(end, t + step) - Math.max(start, t)) / step;
  const partial = new Map([...times.values()].filter((t) => shareOf(t) < 1).map((t) => [t / 1e3, shareOf(t)]));
  return { points: [...times.values()].map((t) => t / 1e3), partial };
}
