// Kinds of lines that the time before did not have.
import { nowFrom, readChanged } from '../changed/read';
import { toLevel, type Level } from '../level';

export interface NewLine { since: number; level: Level; service: string; text: string; lines: number; course: number[]; query: string }

const wrong = (l: Level) => l === 'error' || l === 'critical' || l === 'warn';

// most is how many the page shows: of errors and warnings the earliest, since they are mostly the cause, then others.
const most = 6;
const choose = (all: NewLine[]) => [...all].sort((a, b) => Number(wrong(b.level)) - Number(wrong(a.level)) || a.since - b.since).slice(0, most).sort((a, b) => a.since - b.since);

// NewLines has the first of the new kinds. more counts the others, and sampled says that not all lines were read.
export interface NewLines { lines: NewLine[]; more: number; sampled: boolean; warnings: string[] }

export async function loadNew(label: string, start: number, end: number, shift: number, signal: AbortSignal): Promise<NewLines> {
  const times = { query: `{${label}=~".+"}`, from: start, to: end, otherFrom: start - shift, otherTo: Math.min(start, end - shift) };
  let found: NewLines = { lines: [], more: 0, sampled: false, warnings: [] };
  await readChanged(times, ({ rows, progress }) => {
    const fresh = rows.filter((r) => r.kind === 'pattern' && r.other === 0);
    const lines = choose(fresh.map((r) => ({ since: r.since, level: toLevel(r.level), service: r.service, text: [r.value, ...r.with.filter((w) => /^err(or)?=/.test(w))].join(' '), lines: r.lines, course: r.course.slice(Math.floor(r.course.length * nowFrom(times))), query: r.logql })));
    found = { lines, more: fresh.reduce((n, r) => n + 1 + (r.also_count ?? 0), 0) - lines.length, sampled: progress.of > progress.read, warnings: progress.warnings };
  }, signal);
  return found;
}
