// What the histogram shows: how many lines of each level there are in each step of a range.
import type { Times } from '../../api';
import { levelOfLabels, levels, type Level } from '../../level';
import { addFirst, selectorOf } from '../../logql';
import { cut, loadSteps } from '../../steps';
import { accessParser } from '../fields/access';

// Bar counts the lines from start to end, in milliseconds. Bars begin at multiples of the step; the first and the last
// one end with the range, so that all bars together have just the lines that the query finds. requests says that all lines without a level are
// requests of access logs. lines is the range of a query for just the lines of the bar.
export interface Bar { start: number; end: number; lines?: Times; counts: Partial<Record<Level, number>>; requests?: boolean }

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

export interface Counted { bars: Bar[]; warnings: string[] }

// loadBars counts the lines of a log query by their level, in which responses of 5xx are errors. Finding these may read lines.
// So early is told the counts by the stored level first, if these need no lines.
export async function loadBars(log: string, start: number, end: number, step: number, tags: string, signal: AbortSignal, early?: (counted: Counted) => void): Promise<Counted> {
  if (early && log.trim() === selectorOf(log)) early(await countLevels(log, 'level, detected_level, severity', start, end, step, tags, signal));
  const read = `| label_format __level__=\`{{field "level"}}\` ${accessParser('status', '__status__')}`;
  // Columns answer these stages only after the parsers, but they must see the line as it is stored.
  const lines = /\|\s*line_format/.test(log) && !/\|\s*keep/.test(log) ? addFirst(log, read) : `${log} ${read}`;
  return countLevels(lines, '__level__, __status__', start, end, step, tags, signal);
}

// levelName is what the legend calls a level. Requests below 500 have no level in the store.
export const levelName = (level: Level, bars: Bar[]) => (level !== 'unknown' ? level : bars[0].requests ? '1xx–4xx' : 'no level');

async function countLevels(log: string, by: string, start: number, end: number, step: number, tags: string, signal: AbortSignal): Promise<Counted> {
  const bars = cut({ start, end }, step).map((lines): Bar => ({ start: Math.floor(lines.start), end: Math.floor(lines.end), lines, counts: {} }));
  const { series, warnings } = await loadSteps(`sum by (${by}) (count_over_time(${log} | drop __error__, __error_details__ [$__step]))`, { start, end }, step, tags, signal);
  const byEnd = new Map(bars.map((bar) => [bar.end, bar]));
  let requests = true;
  for (const { metric, values } of series) {
    const level = (metric.__level__ as Level) ?? levelOfLabels(metric);
    requests &&= level !== 'unknown' || !!metric.__status__;
    for (const [t, n] of values) {
      const bar = byEnd.get(Math.round(t * 1e3));
      if (!bar) continue;
      bar.counts[level] = (bar.counts[level] ?? 0) + Number(n);
    }
  }
  return { bars: bars.map((bar) => ({ ...bar, requests })), warnings };
}
