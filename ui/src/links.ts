// Links for colleagues. A link has all that decides what they see, also what the sender's browser only remembers.
import { type Entry, tenant } from './api';
import { inAddress } from './instants';
import { exactRange, nsToMs, type Range } from './time';
import { address } from './url';

// linkTo returns the whole URL of a place in Explore. fallback is the tenant for a user who has chosen none.
export const linkTo = (params: Record<string, string>, fallback = '') =>
  location.origin + location.pathname + address('explore', { ...params, tenant: tenant.get() || fallback });

// fixedRange returns the times that a range means now.
export function fixedRange(range: Range): Range {
  const { start, end } = exactRange(range);
  return { from: inAddress(start), to: inAddress(end) };
}

function fnv1a(text: string): string {
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return (hash >>> 0).toString(36);
}

// lineHash tells a line from others of the same instant. Its first part covers the labels and the text. The second
// covers the attributes, in which alone events without a body differ.
export function lineHash({ labels, line, meta }: Entry): string {
  const sorted = (set = {}) => JSON.stringify(Object.entries(set).sort());
  return `${fnv1a(sorted(labels) + line)}_${fnv1a(sorted(meta.structuredMetadata))}`;
}

// lineParams are the parameters of a place that opens a line, with five minutes on each side.
export function lineParams(query: string, entry: Entry, columns: string[]): Record<string, string> {
  const at = nsToMs(entry.ts);
  const times = { from: String(at - 300e3), to: String(at + 300e3) };
  return { q: query, ...times, line: entry.ts, hash: lineHash(entry), cols: columns.join(',') };
}

// linkedLine finds the line of a link. The first part of a hash is enough, since a query may drop attributes.
export function linkedLine(entries: Entry[], ts: string, hash: string): Entry | undefined {
  const sameTime = entries.filter((entry) => entry.ts === ts);
  const matching = (prefix: string) => sameTime.find((entry) => lineHash(entry).startsWith(prefix));
  return matching(hash) ?? matching(hash.split('_')[0]);
}
