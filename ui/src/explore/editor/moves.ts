// Moves of a time range. None leads into the future.
import { type Range, resolveRange } from '../../time';

export type Move = 'earlier' | 'later' | 'out';

const units: [suffix: string, ms: number][] = [
  ['d', 86400e3],
  ['h', 3600e3],
  ['m', 60e3],
  ['s', 1e3],
];

// moved shifts a range by half its length, or doubles it around its middle. A range that reaches the present follows
// the clock again.
export function moved(range: Range, move: Move, now = Date.now()): Range {
  const { start, end } = resolveRange(range, now);
  const length = (end - start) * (move === 'out' ? 2 : 1);
  const half = Math.ceil((end - start) / 2);
  const exact = move === 'earlier' ? Math.min(end, now) - half : end + half;
  if (exact >= now) {
    const [suffix, ms] = units.find(([, unit]) => length % unit === 0) ?? units[3];
    return { from: `now-${Math.ceil(length / ms)}${suffix}`, to: 'now' };
  }
  const to = length >= 60e3 ? Math.floor(exact / 1e3) * 1e3 : exact;
  return { from: String(to - length), to: String(to) };
}
