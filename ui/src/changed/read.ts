// The answer of /logstore/api/v1/changed, which comes while the store reads: one JSON object a line.
import { ns, request } from '../api';
import { dayText } from '../span';
import type { Compared } from './open';

// Row is one thing that differs. now and other are shares of the lines of its service, between 0 and 1; of a number they
// are its 95th percentiles.
export interface Row {
  kind: 'value' | 'pattern' | 'number'; service: string; name: string; value: string; now: number; other: number; since: number; course: number[]; logql: string;
  level: string; lines: number; otherLines: number;
  // spread and otherSpread are how numbers are distributed in both times, in the same classes.
  spread: number[]; otherSpread: number[];
  // with are fields that nearly all of these lines have in common, such as host=a.
  with: string[];
  // tail is set if only the highest numbers changed. It counts the lines above a bound, and has their median and their query.
  tail?: { above: number; lines: number; other_lines: number; median: number; logql: string };
  // title is a pattern with its exception or error.
  title?: string;
  // change is new, similar, level, gone, silent, more, less, higher or lower. whole says that the row is about all lines of a service.
  change: string; whole?: boolean; other_level?: string; unit?: string;
  // also are other values of the field, or other patterns, that moved with this one; also_count counts all of them.
  also?: { service?: string; name?: string; value: string; title?: string; level?: string; change?: string; since?: string; lines: number; logql: string }[]; also_count?: number;
  // events are the deployments, settings and jobs just before the change. until is when a silent service went on writing.
  events?: { service: string; value: string; at: string; logql: string }[]; until?: string;
  // earlier is the baseline of this row alone, if the store has looked further back for its service.
  earlier?: Progress['earlier'];
}

// nowFrom is the part of a course at which this time begins: the other time stands before it, also if it was on another day.
export function nowFrom({ from, to, otherFrom, otherTo }: Compared): number {
  const other = otherTo - otherFrom;
  return Math.max(0.2, Math.min(0.8, other / (other + to - from)));
}

export const isNew = (r: Row) => r.change === 'new' || r.change === 'level';
export const hasStopped = (r: Row) => r.change === 'gone' || r.change === 'silent';

// sinceText says when a change began. The store knows the time of a first or last line. Any other start is a bound of a part of
// the course, and a change that the first part has may be older than the range.
export function sinceText(r: Row, c: Compared): string {
  const length = c.to - c.from, part = length / (60 * (1 - nowFrom(c))), text = (t: number, exact = part < 30e3) => dayText(t, length, exact);
  const isFirstLine = isNew(r) || r.change === 'similar', isLastLine = hasStopped(r) && !r.until && r.since > c.from;
  const before = (t: number) => `before ${text(Math.ceil(t / 60e3) * 60e3, false)}`;
  if (isFirstLine && c.otherTo < c.from && r.since >= c.from && r.since < c.from + part) return before(r.since);
  if (isFirstLine || isLastLine) return text(r.since, r.since % 60e3 !== 0);
  if (Math.abs(r.since - c.from) < 1) return before(hasStopped(r) ? c.from : c.from + part);
  return `≈${text(r.since + (hasStopped(r) ? -part : part) / 2)}`;
}

// Progress says how far it is. left_out are fields that have too many values. At the end, lines counts the lines of the
// time range alone, and earlier is the range that the store has compared with in place of the one just before.
export interface Progress { read: number; of: number; leftOut: string[]; warnings: string[]; lines?: number; earlier?: Pick<Compared, 'otherFrom' | 'otherTo'> }

export interface Answer { rows: Row[]; progress: Progress; done: boolean }

// instant reads a time as the API has them: nanoseconds as text, or RFC 3339.
export const instant = (t: string | number) => (/^\d+$/.test(String(t)) ? Number(t) / 1e6 : Date.parse(String(t)));

export const keyOf = (r: Row) => JSON.stringify([r.kind, r.service, r.name, r.value, r.logql]);

// lines splits a body into its lines while it comes.
async function* lines(body: ReadableStream<Uint8Array>): AsyncGenerator<string> {
  const reader = body.getReader(), text = new TextDecoder();
  let rest = '';
  for (;;) {
    const { done, value } = await reader.read();
    const all = (rest + (done ? text.decode() : text.decode(value, { stream: true }))).split('\n');
    rest = done ? '' : all.pop()!;
    yield* all.filter((l) => l.trim());
    if (done) return;
  }
}

// The store sends no more rows than these.
export const mostRows = 100, mostPatterns = 500;

// readChanged tells what has come ten times a second, and once more at the end. With patterns it asks for all of them, also
// those that did not change. With automatic the store chooses the comparison range. With quick it may read a smaller sample,
// and the answer is read in one piece.
export async function readChanged(c: Compared & { automatic?: boolean; quick?: boolean }, tell: (a: Answer) => void, signal: AbortSignal, patterns = false) {
  const res = await request('/logstore/api/v1/changed',
    { query: c.query, start: ns(c.from), end: ns(c.to), ...(!c.automatic && { other_start: ns(c.otherFrom), other_end: ns(c.otherTo) }), limit: patterns ? mostPatterns : mostRows, patterns: patterns ? 'true' : '', ...(c.quick && { quick: 'true' }) },
    { signal, headers: { 'X-Query-Tags': 'Source=ui' } });
  const rows = new Map<string, Row>();
  let progress: Progress = { read: 0, of: 0, leftOut: [], warnings: [] }, waiting = 0;
  const soFar = () => { waiting = 0; if (!signal.aborted) tell({ rows: [...rows.values()], progress, done: false }); };
  try {
    for await (const line of c.quick ? (await res.text()).split('\n').filter(Boolean) : lines(res.body!)) {
      const said = JSON.parse(line);
      if (said.error) throw new Error(said.error);
      const earlier = said.other_start && { otherFrom: instant(said.other_start), otherTo: instant(said.other_end) };
      if (said.kind) {
        const row: Row = { ...said, earlier, since: instant(said.since), course: said.course ?? [], level: said.level ?? '', lines: said.lines ?? 0, otherLines: said.other_lines ?? 0, spread: said.spread ?? [], otherSpread: said.other_spread ?? [], with: said.with ?? [], change: said.change ?? (said.other === 0 && said.kind !== 'number' ? 'new' : '') };
        // A row that comes once more has later figures, and its place in the order.
        rows.delete(keyOf(row));
        rows.set(keyOf(row), row);
      } else progress = { read: said.read ?? progress.read, of: said.of ?? progress.of, leftOut: said.left_out ?? progress.leftOut, warnings: [...new Set([...progress.warnings, ...said.warnings ?? []])], lines: said.lines, earlier };
      waiting ||= window.setTimeout(soFar, 100);
    }
  } finally {
    // What came before a failure is told, too.
    clearTimeout(waiting);
    if (waiting) soFar();
  }
  tell({ rows: [...rows.values()], progress, done: true });
}
