// Which times a figure covers: the steps of a range, and the range that it is compared with. Steps end at round times,
// so the store answers all but the newest from its results cache. The first and the last step are cut at the ends of
// the range, so that all steps together have just the lines that a link to the range lists.
import { type Cell, json, keyOf, type Labels, ns, type QueryAnswer, queryRange, type Series, type Times } from './api';
import { lengthOf, nanosecond } from './instants';
import { exactRange, niceStep, type Range, untilNow } from './time';
import { durationMs, seconds } from './units';
import { clock, instant } from './zone';

const day = 86400e3;
const periods: Record<string, number> = { yesterday: day, week: 7 * day };

// comparisons are the values of the parameter vs. Without it, the comparison range ends where the range begins.
export const comparisons = ['', ...Object.keys(periods)];

// shiftOf returns how much earlier the comparison range is: by the length of the range, or by as many days or weeks of
// the calendar as keep the two apart. Only the part of a range that has passed is compared.
export function shiftOf(versus: string, times: Times): number {
  const [start, end, passed] = [times.start, times.end, untilNow(times).end].map(Math.round);
  const onClock = +clock(end) - +clock(start);
  const period = periods[versus] || (onClock % day ? 0 : day);
  if (!period) return end - start;
  return Math.max(passed - start, start - instant(+clock(start) - Math.ceil(onClock / period) * period));
}

// shiftText names the comparison range of "yesterday" or "week".
export function shiftText(versus: string, times: Times): string {
  const days = Math.round(shiftOf(versus, times) / day);
  return `the same time ${{ 1: 'yesterday', 7: 'a week ago' }[days] ?? `${days} days ago`}`;
}

// versusChoices lists the comparisons that have different ranges. Of equal ones it keeps the chosen or else the first.
export const versusChoices = (times: Times, chosen = '') =>
  comparisons.filter((v) => v === [chosen, ...comparisons].find((w) => shiftOf(w, times) === shiftOf(v, times)));

// Steps is the time axis of Services. It ends at the present at the latest. All numbers but count are milliseconds.
export interface Steps extends Times {
  step: number;
  count: number;
  shift: number;
  // asked is the range that the user chose, and linked is the range for links, which list what was counted.
  asked: Times;
  linked: Range;
}

// moves tells a time such as now-6h from one that stays, such as now/d.
const moves = (time: string) => /^now[^/]+$/.test(time);

export function stepsOf(range: Range, versus = '', now = Date.now()): Steps {
  const asked = exactRange(range, now);
  const { end } = untilNow(asked, now);
  const step = niceStep(end - asked.start, 90);
  // A start that moves is rounded down, but not by so much that a link to 30 days exceeds the store's limit.
  const unit = Math.min(step, 1800e3);
  const round = moves(range.from) ? Math.floor(asked.start / unit) * unit : asked.start;
  // The two ranges do not overlap.
  const shift = Math.max(shiftOf(versus, asked), periods[versus] ? 0 : Math.round(end - round));
  const start = Math.max(round, Math.floor(end - shift));
  const linked = { from: moves(range.from) ? `${start}` : range.from, to: moves(range.to) ? `${end}` : range.to };
  return { start, end, step, count: Math.ceil(end / step) - Math.floor(start / step), shift, asked, linked };
}

// timeOf returns when a step begins. The steps from -count to -1 are those of the comparison range.
export function timeOf({ start, end, step, count, shift }: Steps, i: number): number {
  const [back, left] = i < 0 ? [shift, -i] : [0, count - i];
  const round = (Math.ceil((end - back) / step) - left) * step;
  return left === count ? start - back : Math.min(end - back, Math.max(start - back, round));
}

// cut divides a range into steps. A line exactly between two steps counts for the earlier one, as in any range of
// LogQL. Skip indexes round timestamps up, so only then can the store count without reading the lines. A short range
// has few lines, and its steps are cut as the range is. Otherwise a steady stream with timestamps in whole seconds
// would have twice the lines in the first step, and none in the last.
export function cut({ start, end }: Times, step: number): Times[] {
  const late = step > 1e3 || start % 1 ? nanosecond : 0;
  const spans: Times[] = [];
  for (let from = start; from < end; from = spans.at(-1)!.end) {
    const round = (Math.floor(from / step) + 1) * step;
    spans.push({ start: from, end: round < Math.floor(end) ? round + late : end });
  }
  return spans;
}

// windows matches strings and comments, which stay as they are; a typed window; and the step, as a window or not.
const windows =
  /"(?:[^"\\]|\\.)*"|`[^`]*`|#.*|\[\s*(\d[\w.]*)\s*\]|(\[\s*)?(\$__(?:step|auto|interval))(?:\s*\](\s*offset)?)?/g;

// withStep fills in the step. window and offset replace the windows of one step, but an offset of the user's stays.
export const withStep = (query: string, step: number, window = `${step}ms`, offset = '') =>
  query.replace(windows, (text, _typed, bracket, variable, ownOffset) =>
    bracket ? `[${window}]${ownOffset ?? offset}` : variable ? `${step}ms` : text,
  );

// stepFor chooses the step of a chart. It is no longer than a window that the user has typed, unless that takes more
// than the most points. Then the warning says what is skipped.
export function stepFor(query: string, { start, end }: Times, usual: number, most: number): [number, string[]] {
  const window = Math.min(...[...query.matchAll(windows)].map(([, typed]) => durationMs(typed) || Infinity));
  const fitting = Math.min(niceStep(Math.round(end - start), usual), Math.ceil(window));
  const step = (end - start) / fitting > most ? niceStep(end - start, most) : fitting;
  const gap = `The chart skips the lines of ${seconds((step - window) / 1e3)} in every ${seconds(step / 1e3)}.`;
  return [step, step > window ? [`${gap} Use [$__step] as the window, or a shorter time range.`] : []];
}

// Course is the answer of a chart. points are the times at which it was evaluated, in seconds. partial has those whose
// window is shorter than a step, each with its share of a step.
export interface Course extends QueryAnswer {
  points?: number[];
  partial?: Map<number, number>;
}

// wholeSteps matches what gets a whole step at both ends of the range: a function other than a count or a sum, a
// quotient, and a test for few lines. Within a moment, one line is a high rate or share, and none is an absence.
const wholeSteps = /(rate|rate_counter|(?<!count|bytes|sum)_over_time)\s*\(|\)\s*(\/|<|==)/;

// loadSteps evaluates a metric query at the end of each step, the last of which is the end of the range.
export async function loadSteps(query: string, times: Times, step: number, tags: string, signal: AbortSignal) {
  const spans = cut(times, step);
  const points = spans.map(({ end }) => Math.floor(end) / 1e3);
  const partial = new Map<number, number>();
  const needsWhole = spans.length > 2 && wholeSteps.test(query.replace(windows, ''));
  const hasStep = withStep(query, step, '') !== withStep(query, step);
  const edge = async (i: number) => {
    let { start, end } = spans[i];
    if (hasStep && needsWhole) [start, end] = i ? [end - step, end] : [start, start + step];
    if (hasStep && Math.round(end - start) < step) partial.set(points[i], (end - start) / step);
    const params = { query: withStep(query, step, lengthOf(start, end), ' offset 1ns'), time: ns(end) };
    type Answer = { data: { resultType: string; result: { metric: Labels; value: Cell[] }[] }; warnings?: string[] };
    const { data, warnings } = await json<Answer>('/loki/api/v1/query', params, signal, tags);
    const found = data.resultType === 'scalar' ? [{ metric: {}, value: data.result }] : data.result;
    const series = found.map((s): Series => ({ metric: s.metric, values: [[points[i], `${s.value[1]}`]] }));
    return { warnings, series };
  };
  const whole = withStep(query, step, undefined, spans[0].end % 1 ? '' : ' offset 1ns');
  // A typed window is the same at each point, so only the last one needs a request of its own.
  const first = hasStep || spans.length < 3 ? 1 : 0;
  const inner = { query: whole, start: points[first] * 1e3, end: points.at(-2)! * 1e3, step: `${step / 1e3}` };
  const parts = await Promise.all([
    first ? edge(0) : null,
    spans.length > 2 ? queryRange(inner, tags, signal) : null,
    spans.length > 1 ? edge(spans.length - 1) : null,
  ]);
  const byLabels = new Map<string, Series>();
  for (const s of parts.flatMap((part) => part?.series ?? [])) {
    byLabels.set(keyOf(s), { ...s, values: [...(byLabels.get(keyOf(s))?.values ?? []), ...s.values] });
  }
  const series = [...byLabels.keys()].sort().map((key) => byLabels.get(key)!);
  const warnings = [...new Set(parts.flatMap((part) => part?.warnings ?? []))];
  return { kind: 'series', entries: [], stats: {}, ...parts[1], series, warnings, points, partial } satisfies Course;
}
