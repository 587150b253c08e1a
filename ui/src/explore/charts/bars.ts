// What the histogram shows: how many lines of each level there are in each step of a range.
import { json, ns, type Series, type Times } from '../../api';
import { nanosecond } from '../../instants';
import { levelOfLabels, levels, type Level } from '../../level';
import { addFirst, selectorOf } from '../../logql';
import { accessParser } from '../fields/access';
import { whole } from '../table/groups';

// Bar counts the lines from start to end, in milliseconds. Bars begin at multiples of the step; the first and the last
// one end with the range, so that all bars together have just the lines that the query finds. requests says that all lines without a level are
// requests of access logs. lines is the range of a query for just the lines of the bar.
export interface Bar { start: number; end: number; lines?: Times; counts: Partial<Record<Level, number>>; serverErrors?: number; requests?: boolean }

// linesOf returns the range of a query for the lines from one time to another. Where such a time is the bound of a bar, the range has
// just the lines that the bar has counted.
export const linesOf = (bars: Bar[], from: number, to: number): [number, number] =>
  [bars.find((b) => b.start === from)?.lines?.start ?? from, bars.find((b) => b.end === to)?.lines?.end ?? to];

export const sum = (counts: Bar['counts']) => Object.values(counts).reduce((a, b) => a + b, 0);

// totals adds up all bars.
export function totals(bars: Bar[]): Bar['counts'] {
  const all: Bar['counts'] = {};
  for (const level of levels) {
    const n = bars.reduce((n, b) => n + (b.counts[level] ?? 0), 0);
    if (n > 0) all[level] = n;
  }
  return all;
}

interface Answer { data: { result: (Series & { value?: [number, string] })[] } }

// loadBars counts the lines of a log query by their level, in which responses of 5xx are errors. Finding these may read lines.
// So early is told the counts by the stored level first, if these need no lines.
export async function loadBars(log: string, start: number, end: number, step: number, tags: string, signal: AbortSignal, early?: (bars: Bar[]) => void): Promise<Bar[]> {
  if (early && log.trim() === selectorOf(log)) early(await countLevels(log, 'level, detected_level, severity', start, end, step, tags, signal));
  const read = `| label_format __level__=\`{{field "level"}}\` ${accessParser('status', '__status__')}`;
  // Columns answer these stages only after the parsers, but they must see the line as it is stored.
  const lines = /\|\s*line_format/.test(log) && !/\|\s*keep/.test(log) ? addFirst(log, read) : `${log} ${read}`;
  return countLevels(lines, '__level__, __status__', start, end, step, tags, signal);
}

// levelName is what the legend calls a level. Requests below 500 have no level in the store.
export const levelName = (level: Level, bars: Bar[]) => (level !== 'unknown' ? level : bars[0].requests ? '1xx–4xx' : 'no level');

export const hasServerErrors = (bars?: Bar[] | null) => !!bars?.some((bar) => bar.serverErrors);

async function countLevels(log: string, by: string, start: number, end: number, step: number, tags: string, signal: AbortSignal): Promise<Bar[]> {
  // A line exactly between two bars counts for the earlier one, as in any range of LogQL. Skip indexes round timestamps up,
  // so only then can the store count without reading the lines. A short range has few lines, and its bars are cut as the range is.
  // Otherwise a steady stream with timestamps in whole seconds would have twice the lines in the first bar, and none in the last.
  const shift = step > 1e3 || start % 1 ? nanosecond : 0;
  const bars: Bar[] = [];
  for (let from = start; from < end;) {
    const cut = (Math.floor(from / step) + 1) * step, to = cut < Math.floor(end) ? cut + shift : end;
    bars.push({ start: Math.floor(from), end: Math.floor(to), lines: { start: from, end: to }, counts: {} });
    from = to;
  }

  const query = (range: string) => `sum by (${by}) (count_over_time(${log} | drop __error__, __error_details__ ${range}))`;
  const one = ({ lines }: Bar) => json<Answer>('/loki/api/v1/query', { query: query(whole(lines!)), time: ns(lines!.end) }, signal, tags);
  const inner = bars.slice(1, -1);
  const answers = await Promise.all([
    one(bars[0]),
    inner.length ? json<Answer>('/loki/api/v1/query_range', { query: query(`[${step}ms]${shift ? '' : ' offset 1ns'}`), start: ns(inner[0].end), end: ns(inner.at(-1)!.end), step: step / 1e3 }, signal, tags) : null,
    bars.length > 1 ? one(bars.at(-1)!) : null,
  ]);
  const byEnd = new Map(bars.map((bar) => [bar.end, bar]));
  let requests = true;
  for (const { metric, values, value } of answers.flatMap((a) => a?.data.result ?? [])) {
    const level = (metric.__level__ as Level) ?? levelOfLabels(metric);
    requests &&= level !== 'unknown' || !!metric.__status__;
    for (const [t, n] of values ?? [value!]) {
      const bar = byEnd.get(Math.round(t * 1e3));
      if (!bar) continue;
      bar.counts[level] = (bar.counts[level] ?? 0) + Number(n);
      if (Number(metric.__status__) >= 500) bar.serverErrors = (bar.serverErrors ?? 0) + Number(n);
    }
  }
  return bars.map((bar) => ({ ...bar, requests }));
}
