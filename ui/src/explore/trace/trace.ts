// The lines of one request on one time axis.
import type { Entry } from '../../api';
import { levelOf, type Level } from '../../level';
import { valuesOf, type Value } from '../fields/clicks';
import { whoOf } from '../lines/like';
import { meaningOf } from '../lines/message';
import { durationsOf } from './durations';
import { fitCoarse } from './fit';

// Part is a line with the time that it tells of, in milliseconds since the request began. A service writes a line with a duration
// when the work is done. depth says how many parts wait for it. The time of a coarse part is known only to the second.
export interface Part { entry: Entry; who: string; level: Level; began: number; took: number; by: Value | null; depth: number; coarse: boolean }

// durationField returns the field that has the duration of an entry, for its chart.
function durationField(e: Entry): Value | null {
  const { field } = meaningOf(e).duration ?? {};
  return valuesOf(e).find((v) => (field ? v.name === field : v.name === 'duration')) ?? null;
}

// wholeSecond matches a time of day or a Unix time without a fraction.
const wholeSecond = /(\d:\d\d:\d\d|\b1\d{9})(?![.,]?\d)/;

export function partsOf(entries: Entry[]): { parts: Part[]; span: number } {
  if (!entries.length) return { parts: [], span: 0 };
  const base = Math.min(...entries.map((e) => Number(e.ts.slice(0, -6))));
  const at = (e: Entry) => Number(e.ts.slice(0, -6)) - base + Number(e.ts.slice(-6)) / 1e6;
  // A precise clock may hit a whole second, too. Nanoseconds say nothing: they only keep the lines of one second in order.
  const precise = new Set(entries.filter((e) => Number(e.ts.slice(-9, -6)) || /\d:\d\d[.,]\d{3}/.test(e.line.slice(0, 200))).map(whoOf));
  // One line at a whole second is no evidence of a coarse clock, unless its text has such a time or is an access log.
  const all = entries.map(whoOf);
  const isCoarse = (e: Entry) => !precise.has(whoOf(e)) && (all.indexOf(whoOf(e)) < all.lastIndexOf(whoOf(e)) || e.meta.request?.in === 'text' || wholeSecond.test(e.line));
  const durations = durationsOf(entries.map((e) => ({ who: whoOf(e), at: at(e), duration: meaningOf(e).duration })));
  const parts = entries.map((entry, i): Part => {
    const [took, by] = durations[i] >= 0 ? [durations[i], durationField(entry)] : [0, null];
    return { entry, who: whoOf(entry), level: levelOf(entry), began: at(entry) - took, took, by, depth: 0, coarse: isCoarse(entry) };
  });
  fitCoarse(parts);
  parts.sort((a, b) => a.began - b.began || b.took - a.took);
  const first = parts[0].began, open: Part[] = [];
  for (const p of parts) {
    p.began -= first;
    while (open.length && (open.at(-1)!.began + open.at(-1)!.took <= p.began + 0.5 || (open.at(-1)!.who === p.who && p.took > 0))) open.pop();
    p.depth = open.length;
    if (p.took > 0) open.push(p);
  }
  return { parts, span: Math.max(1, ...parts.map((p) => p.began + p.took)) };
}

// longest finds the service in which most of the time was spent that no other part explains. untimed are the services that it
// waited for and that log no duration: the time may as well be theirs.
interface Share { who: string; took: number; parts: Part[]; untimed: Set<string> }
export function longest(parts: Part[]): Share | null {
  const own = new Map<string, Share>(), timed = new Set(parts.filter((p) => p.by || p.took).map((p) => p.who));
  parts.forEach((p, i) => {
    if (!p.took) return;
    const end = p.began + p.took, sum: Share = own.get(p.who) ?? { who: p.who, took: 0, parts: [], untimed: new Set() };
    // Time counts once, also if a service logs a request and a step of it, or works in parallel.
    const counted = Math.max(p.began, ...sum.parts.filter((o) => o.depth === p.depth).map((o) => o.began + o.took));
    let left = end - counted;
    for (let k = i + 1, until = counted; k < parts.length && parts[k].depth > p.depth; k++) {
      const c = parts[k];
      if (c.depth !== p.depth + 1) continue;
      if (!timed.has(c.who)) sum.untimed.add(c.who);
      const from = Math.max(until, c.began), to = Math.min(end, c.began + c.took);
      if (to > from) { left -= to - from; until = to; }
    }
    sum.took += Math.max(0, left);
    sum.parts.push(p);
    own.set(p.who, sum);
  });
  return [...own.values()].sort((a, b) => b.took - a.took)[0] ?? null;
}
