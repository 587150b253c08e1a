// More lines than one answer has: all lines of a query page by page, and the lines around one.
import { type Entry, LokiError, ns, type QueryAnswer } from '../../api';

// Span is a part of a query's time, in nanoseconds. It has its start and lacks its end.
export interface Span {
  start: string;
  end: string;
  direction: string;
}

// Load asks for the first lines of a span.
export type Load = (span: Span, limit: number) => Promise<Pick<QueryAnswer, 'entries' | 'warnings'>>;

export const spanOf = (start: number, end: number, direction: string): Span => ({
  start: ns(start),
  end: ns(end),
  direction,
});

const sorted = (set?: Record<string, string>) => Object.entries(set ?? {}).sort();

// identityOf is equal for entries that the store takes for one.
export const identityOf = (e: Entry) =>
  JSON.stringify([e.ts, sorted(e.labels), sorted(e.meta.structuredMetadata), sorted(e.meta.parsed), e.line]);

const next = (ts: string) => String(BigInt(ts) + 1n);

// from returns the part of a span that begins with an instant, and beyond the part that follows the instant.
export const from = (span: Span, ts: string): Span =>
  span.direction === 'backward' ? { ...span, end: next(ts) } : { ...span, start: ts };
const beyond = (span: Span, ts: string): Span =>
  span.direction === 'backward' ? { ...span, end: ts } : { ...span, start: next(ts) };
const isEmpty = (span: Span) => BigInt(span.start) >= BigInt(span.end);

const pageSize = 5000;

// allPages yields all lines of a span. A page may end within an instant, so the lines of its last instant are left to
// the next page. allowed is a limit that the store is known to accept, for a store that rejects larger pages.
export async function* allPages(load: Load, whole: Span, allowed: number) {
  let limit = Math.max(pageSize, allowed);
  for (let span = whole; !isEmpty(span);) {
    const { entries, warnings } = await load(span, limit).catch((error) => {
      if (!(error instanceof LokiError) || error.status !== 400 || limit === allowed) throw error;
      limit = allowed;
      return load(span, limit);
    });
    if (entries.length < limit) {
      yield { entries, warnings };
      return;
    }
    const last = entries[entries.length - 1].ts;
    if (entries[0].ts === last) {
      const warning = `At least ${limit} lines share one timestamp, and a query cannot return more, so some may be missing: add a filter to see them.`;
      yield { entries, warnings: [...warnings, warning] };
      span = beyond(span, last);
    } else {
      yield { entries: entries.filter((entry) => entry.ts !== last), warnings };
      span = from(span, last);
    }
  }
}

// linesAround returns the lines from an instant on, with up to `before` lines that precede it in the order of the
// span. The instant has all its lines, since any of them may be the wanted one. skipped and left say that there may be
// more lines ahead of the first and behind the last.
export async function linesAround(load: Load, span: Span, ts: string, before: number, limit: number) {
  const opposite = beyond({ ...span, direction: span.direction === 'backward' ? 'forward' : 'backward' }, ts);
  const first = (part: Span, n: number) => (isEmpty(part) ? { entries: [], warnings: [] } : load(part, n));
  const [ahead, ...rest] = await Promise.all([first(opposite, before), first(from(span, ts), limit)]);
  if (rest[0].entries[limit - 1]?.ts === ts) {
    const instant = await allPages(load, { ...span, start: ts, end: next(ts) }, limit).next();
    rest.splice(0, 1, instant.value!, await first(beyond(span, ts), limit));
  }
  return {
    entries: [...ahead.entries.toReversed(), ...rest.flatMap((part) => part.entries)],
    warnings: [...new Set([ahead, ...rest].flatMap((part) => part.warnings))],
    skipped: ahead.entries.length >= before,
    left: rest.at(-1)!.entries.length >= limit,
  };
}
