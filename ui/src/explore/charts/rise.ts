// Where errors begin to rise, so that the page can mark it.
import { type Bar } from './bars';

export const isBad = (level: string) => level === 'critical' || level === 'error' || level === 'warn';

const errors = (b: Bar) => (b.counts.error ?? 0) + (b.counts.critical ?? 0);
const mean = (all: number[]) => all.reduce((a, b) => a + b, 0) / all.length;
const median = (all: number[]) => [...all].sort((a, b) => a - b)[all.length >> 1] ?? 0;

// rise returns the time in which errors went to at least three times what they were and stayed there, or null. Before it there must be
// some time to compare with.
export function rise(bars: Bar[]): [start: number, end: number] | null {
  const counts = bars.map(errors), n = counts.length, some = Math.max(3, Math.round(n / 12));
  if (n < 12) return null;
  for (let i = some; i + some <= n; i++) {
    const next = counts.slice(i, i + some), before = mean(counts.slice(0, i)), rest = counts.slice(i);
    // What would come in this time if nothing changed, and by how much chance moves it.
    const usual = before * some, more = next.reduce((a, b) => a + b) - usual;
    if (median(next) < 1 || more < 2 * usual || more < 5 * Math.sqrt(usual + 1) || counts[i] <= 1.5 * before || median(rest) <= 2 * before) continue;
    // It lasts until the errors are as many as later on.
    const high = median(rest) * 0.9;
    let to = i;
    while (to < n - 1 && counts[to] < high) to++;
    // A little of the time before belongs to it: what caused the errors mostly came first.
    const lead = Math.max(1, Math.round((2 * some) / 3));
    return [bars[Math.max(1, i - lead)].start, bars[Math.min(n - 1, Math.max(to, i + some - 1))].end];
  }
  return null;
}
