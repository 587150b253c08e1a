import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { LokiError, queryRange, type Entry, type QueryAnswer } from '../api';
import { isMetric, logPart } from '../logql';
import { remember } from '../store';
import { niceStep, resolveRange } from '../time';
import { understood } from '../when';
import type { Asked } from './asked';
import { allLevels } from './fields/levels';
import { loadBars, type Bar } from './charts/bars';

// Shown is an answer and what it was asked for. left says that there are more lines than it has.
export interface Shown { tag: string; asked: string; query: string; start: number; end: number; step: number; answer: QueryAnswer; took: number; left: boolean }

// Run is a query under way: tag is in what the server says of it, since when it runs, in milliseconds.
export interface Run { tag: string; query: string; start: number; end: number; since: number; stop: () => void }

// Fault is why there is no answer. What was on the screen stays there.
export interface Fault { message: string; query: string }

// useAnswer runs what the address asks for, and for lines also the counts of the histogram. beat changes when the same is to be asked
// once more.
export function useAnswer({ query, range, limit, direction, turn }: Asked, beat: number) {
  const [shown, setShown] = useState<Shown | null>(null);
  // The counts come before or after the answer that they belong to: those of the last two runs are kept, null for ones
  // that failed.
  const [counts, setCounts] = useState<Record<string, Bar[] | null>>({});
  const [fault, setFault] = useState<Fault | null>(null);
  const setError = (message: string) => setFault(message ? { message, query } : null);
  const [run, setRun] = useState<Run | null>(null);
  const current = useRef<AbortController | null>(null);
  // The store works while the page is painted.
  useLayoutEffect(() => {
    setError('');
    setRun(null);
    if (!query.trim()) { setShown(null); return; }
    const { start, end } = resolveRange(range);
    if (!(start < end)) { setError(`From ${range.from} to ${range.to} is no time range. ${understood}`); return; }
    const abort = new AbortController();
    current.current = abort;
    const metric = isMetric(query);
    const step = niceStep(end - start, metric ? 240 : 120);
    const q = query.replaceAll(/\$__(step|auto|interval)/g, step < 1e3 ? `${step}ms` : `${step / 1e3}s`);
    const since = Date.now();
    const tag = `Request=${crypto.getRandomValues(new Uint32Array(2)).join('')}`;
    setRun({ tag, query: q, start, end, since, stop: () => { abort.abort(); setRun(null); setError(`Stopped after ${Math.round((Date.now() - since) / 1e3)} s.`); } });
    queryRange({ query: q, start, end, limit: metric ? undefined : limit, direction, step: metric ? `${step / 1e3}` : undefined }, `Source=ui,${tag}`, abort.signal)
      .then((answer) => { setShown({ tag, asked: query, query: q, start, end, step, answer, took: Date.now() - since, left: answer.entries.length >= limit }); remember(query); setRun(null); })
      .catch((e) => { if (abort.signal.aborted) return; setError(e.message ?? String(e)); setRun(null); });
    const log = logPart(query), all = log && allLevels(log);
    const counted = (bars: Bar[] | null) => setCounts((old) => Object.fromEntries([...Object.entries(old).slice(-1), [tag, bars]]));
    if (!metric && all) loadBars(all, start, end, step, `Source=logvolhist,${tag}`, abort.signal).then(counted, () => { if (!abort.signal.aborted) counted(null); });
    return () => abort.abort();
  }, [query, range.from, range.to, limit, direction, turn, beat]);

  // more appends the next lines behind those that are shown.
  const more = async () => {
    if (!shown) return;
    const next = await following(shown, direction, limit, current.current?.signal);
    setShown((now) => (now === shown ? { ...shown, ...next } : now));
  };
  return { shown, bars: shown?.answer.kind === 'logs' ? counts[shown.tag] : null, fault, setError, run, more };
}

// textOf tells lines of the same instant apart.
const textOf = (e: Entry) => JSON.stringify([Object.entries(e.labels).sort(), Object.entries(e.meta.structuredMetadata ?? {}).sort(), Object.entries(e.meta.parsed ?? {}).sort(), e.line]);

// following asks for the lines behind the last one. Others may have its time, so that this instant is asked for again,
// and what is here already is taken out.
async function following({ query, start, end, answer }: Shown, direction: Asked['direction'], limit: number, signal?: AbortSignal) {
  const { entries } = answer, { ts } = entries[entries.length - 1];
  const here = new Map<string, number>();
  let same = 0;
  for (let i = entries.length - 1; i >= 0 && entries[i].ts === ts; i--, same++) here.set(textOf(entries[i]), (here.get(textOf(entries[i])) ?? 0) + 1);
  const span = direction === 'backward' ? { start, end: String(BigInt(ts) + 1n) } : { start: ts, end };
  const load = (n: number) => queryRange({ query, ...span, limit: n, direction }, 'Source=ui', signal);
  let most = limit + same;
  const next = await load(most).catch((e) => {
    // The store may not give more than the limit at once.
    if (!(e instanceof LokiError) || e.status !== 400 || same >= limit) throw e;
    return load(most = limit);
  });
  const fresh = next.entries.filter((e) => {
    const n = (e.ts === ts && here.get(textOf(e))) || 0;
    if (n > 0) here.set(textOf(e), n - 1);
    return n === 0;
  });
  const all = [...entries, ...fresh.map((e) => ({ ...e, id: `${entries.length}:${e.id}` }))];
  return { answer: { ...answer, entries: all }, left: fresh.length > 0 && next.entries.length >= most };
}
