// Links for colleagues. A link has all that decides what they see, also what the sender's browser only remembers.
import { type Entry, tenant } from './api';
import { nsToMs, type Range, resolveRange } from './time';
import { address } from './url';

// linkTo returns the whole URL of a place in Explore. fallback is the tenant for a user who has chosen none.
export const linkTo = (params: Record<string, string>, fallback = '') =>
  location.origin + location.pathname + address('explore', { ...params, tenant: tenant.get() || fallback });

// fixedRange returns the times that a range means now.
export function fixedRange(range: Range): Range {
  const { start, end } = resolveRange(range);
  return { from: String(start), to: String(end) };
}

// lineHash tells a line from others of the same instant. It is FNV-1a over the labels and the text.
export function lineHash(entry: Entry): string {
  const text = JSON.stringify(Object.entries(entry.labels).sort()) + entry.line;
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return (hash >>> 0).toString(36);
}

// lineParams are the parameters of a place that opens a line, with five minutes on each side.
export function lineParams(query: string, entry: Entry, columns: string[]): Record<string, string> {
  const at = nsToMs(entry.ts);
  const times = { from: String(at - 300e3), to: String(at + 300e3) };
  return { q: query, ...times, line: entry.ts, hash: lineHash(entry), cols: columns.join(',') };
}

// linkedLine finds the line of a link.
export function linkedLine(entries: Entry[], ts: string, hash: string): Entry | undefined {
  const sameTime = entries.filter((entry) => entry.ts === ts);
  return hash ? sameTime.find((entry) => lineHash(entry) === hash) : sameTime[0];
}
