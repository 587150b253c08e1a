// Time ranges are kept as text, "now-1h" or milliseconds, so that a shared address still means "the last hour".
import { readTime, understood } from './when';
import { clock } from './zone';

export interface Range { from: string; to: string }

// exactRange is the range of a query for lines, which may be that of a bar (instants.ts).
export const exactRange = (r: Range, now = Date.now()) => ({ start: readTime(r.from, false, now)?.at ?? NaN, end: readTime(r.to, true, now)?.at ?? NaN });

export function resolveRange(r: Range, now = Date.now()) {
  const { start, end } = exactRange(r, now);
  return { start: Math.floor(start), end: Math.floor(end) };
}

// rangeProblem says why a range cannot be used. It is empty for a valid range.
export function rangeProblem(r: Range): string {
  const { start, end } = exactRange(r);
  if (start >= end) return `The time range must start before it ends, but it is ${local(start)} to ${local(end)}.`;
  return start < end ? '' : `Invalid time range: ${r.from} to ${r.to}. ${understood}`;
}

// untilNow ends the range of a chart at the present. In the future every count is zero, and every job looks silent.
export const untilNow = ({ start, end }: { start: number; end: number }, now = Date.now()) => ({ start, end: start < now ? Math.min(end, now) : end });

export const quick: [from: string, to: string, text: string][] = [
  ['now-5m', 'now', 'Last 5 minutes'], ['now-15m', 'now', 'Last 15 minutes'], ['now-1h', 'now', 'Last hour'], ['now-3h', 'now', 'Last 3 hours'],
  ['now-6h', 'now', 'Last 6 hours'], ['now-12h', 'now', 'Last 12 hours'], ['now-24h', 'now', 'Last 24 hours'], ['now/d', 'now/d', 'Today'],
  ['now-1d/d', 'now-1d/d', 'Yesterday'], ['now-7d', 'now', 'Last 7 days'], ['now-30d', 'now', 'Last 30 days'],
];

const pad = (n: number, w = 2) => String(n).padStart(w, '0');

// local formats milliseconds as the time of the chosen zone, e.g. 2026-01-15 09:30:00.
export function local(ms: number, millis = false): string {
  const d = clock(ms);
  if (!Number.isFinite(+d)) return '';
  return `${d.getUTCFullYear()}-${pad(d.getUTCMonth() + 1)}-${pad(d.getUTCDate())} ${pad(d.getUTCHours())}:${pad(d.getUTCMinutes())}:${pad(d.getUTCSeconds())}` +
    (millis ? '.' + pad(d.getUTCMilliseconds(), 3) : '');
}

export const localNs = (ts: string) => local(nsToMs(ts), true);
export const nsToMs = (ts: string) => Number(ts.slice(0, -6));

// between says a span in one line, without what both ends have in common.
export function between(start: number, end: number): string {
  const millis = start % 1e3 >= 1 || end % 1e3 >= 1, [a, b] = [local(start, millis), local(end, millis)];
  return `${a} to ${a.slice(0, 10) === b.slice(0, 10) ? b.slice(11) : b}`;
}

export function rangeText(r: Range): string {
  const q = quick.find(([from, to]) => from === r.from && to === r.to);
  if (q) return q[2];
  const last = /^now-(\d+)([smhdwMy])$/.exec(r.from);
  if (last && r.to === 'now') return `Last ${last[1]} ${{ s: 'second', m: 'minute', h: 'hour', d: 'day', w: 'week', M: 'month', y: 'year' }[last[2]]}${last[1] === '1' ? '' : 's'}`;
  if (r.from.startsWith('now') && r.to.startsWith('now')) return `${r.from} to ${r.to}`;
  const { start, end } = resolveRange(r);
  return r.to === 'now' ? `Since ${local(start)}` : between(start, end);
}

const steps = [0.001, 0.01, 0.1, 1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 21600, 43200, 86400, 604800].map((s) => s * 1e3);

// niceStep returns a step in milliseconds that gives at most so many points.
export const niceStep = (spanMs: number, points: number): number => steps.find((s) => spanMs / s <= points) ?? steps[steps.length - 1];

// never tells whether a time of the API is the zero time, with which it says that something has not happened yet.
export const never = (time: string) => time === '' || time.startsWith('0001');

export function ago(when: string | number, now = Date.now()): string {
  const s = Math.max(0, (now - (typeof when === 'number' ? when : Date.parse(when))) / 1e3);
  if (!Number.isFinite(s)) return '';
  if (s < 60) return `${Math.round(s)} s ago`;
  if (s < 3600) return `${Math.round(s / 60)} min ago`;
  return s < 172800 ? `${Math.round(s / 3600)} h ago` : `${Math.round(s / 86400)} days ago`;
}
