// Where errors begin to rise, so that the page can mark it.
import { type Bar } from './bars';

export const isBad = (level: string) => level === 'critical' || level === 'error' || level === 'warn';

const errors = (b: Bar) => (b.counts.error ?? 0) + (b.counts.critical ?? 0);
const mean = (all: number[]) => all.reduce((a, b) => a + b, 0) / all.length;
const median = (all: number[]) => [...all].sort((a, b) => a - b)[all.length >> 1] ?? 0;

// Rise is a time to compare with the time before it. onset is where the errors began to rise within it.
export interface Rise { start: number; end: number; onset: number }

// rise returns the time in which errors went to at least three times what they were and stayed there, or null. Before it there must be
// some time to compare with. The earliest rise counts, unless a later one is at least three times as high.
export function rise(bars: Bar[]): Rise | null {
  const counts = bars.map(errors), n = counts.length, some = Math.max(3, Math.round(n / 12));
  if (n < 12) return null;
  let found: { at: number; height: number } | null = null;
  for (let i = some; i + some <= n; i++) {
    const next = counts.slice(i, i + some), before = mean(counts.slice(0, i)), last = mean(counts.slice(i - some, i));
    // What would come in this time if nothing changed, and by how much chance moves it.
    const usual = before * some, more = next.reduce((a, b) => a + b) - usual, height = mean(next) - last;
    if (median(next) < 1 || more < 2 * usual || more < 5 * Math.sqrt(usual + 1) || counts[i] <= 1.5 * before || median(counts.slice(i)) <= 2 * before) continue;
    if (!found || (i >= found.at + some && height >= 3 * found.height && counts[i] > 2 * last)) found = { at: i, height };
  }
  if (!found) return null;
  // It lasts until the errors are as many as later on.
  const { at } = found, high = median(counts.slice(at)) * 0.9;
  let to = at;
  while (to < n - 1 && counts[to] < high) to++;
  // A little of the time before belongs to it: what caused the errors mostly came first.
  const lead = Math.max(1, Math.round((2 * some) / 3));
  return { start: bars[Math.max(1, at - lead)].start, end: bars[Math.min(n - 1, Math.max(to, at + some - 1))].end, onset: bars[at].start };
}
