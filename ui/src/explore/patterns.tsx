import { useEffect, useState } from 'preact/hooks';
import { PatternText } from '../changed/pattern';
import { mostPatterns, nowFrom, readChanged, type Answer, type Row } from '../changed/read';
import { toLevel } from '../level';
import { Axis, Notice, Spark } from '../parts';
import { spanText } from '../span';
import { count } from '../units';
import type { Shown } from './answer';
import { change } from './charts/compare';
import { Waiting } from './load';

export interface Found { answer: Answer | null; error: string; compared: boolean }

// usePatterns folds the lines of a query by what they have in common, here and in the time before, if log is not empty.
export function usePatterns({ start, end }: Pick<Shown, 'start' | 'end'>, log: string): Found {
  const [found, set] = useState<Found>({ answer: null, error: '', compared: false });
  useEffect(() => {
    if (!log) return;
    const stop = new AbortController();
    set({ answer: null, error: '', compared: false });
    readChanged({ query: log, from: start, to: end, otherFrom: start - (end - start), otherTo: start }, (answer) => set({ answer, error: '', compared: answer.rows.some((r) => r.otherLines > 0) }), stop.signal, true)
      .catch((e) => { if (!stop.signal.aborted) set((old) => ({ ...old, error: e.message })); });
    return () => stop.abort();
  }, [log, start, end]);
  return found;
}

// patternsText says how many there are, of which lines.
export function patternsText({ answer, compared }: Found, start: number, end: number): string {
  if (!answer) return '';
  const { rows, done, progress: { read, of } } = answer, n = rows.filter((r) => r.lines > 0).length;
  if (!done) return `${count(read)} of ${count(of)} lines read`;
  return `${count(n)} ${n === 1 ? 'pattern' : 'patterns'}${compared ? `, compared with the ${spanText(end - start)} before` : ''}${read < of ? `, by a sample of ${count(read)} lines` : ''}`;
}

const rank: Record<string, number> = { critical: 0, error: 1, warn: 2 };
const isNew = (r: Row) => r.otherLines === 0;
type By = 'usual' | 'service' | 'lines';

// orders are how rows are sorted. Usually new ones are first, then errors, then the most.
const orders: Record<By, (a: Row, b: Row) => number> = {
  usual: (a, b) => Number(isNew(b)) - Number(isNew(a)) || (rank[toLevel(a.level)] ?? 3) - (rank[toLevel(b.level)] ?? 3) || b.lines - a.lines,
  service: (a, b) => a.service.localeCompare(b.service) || b.lines - a.lines,
  lines: (a, b) => b.lines - a.lines,
};

// stageOf is the line filter that finds the lines of a row, and its opposite.
const stageOf = (r: Row) => /(\|= |\|> )"(?:[^"\\]|\\.)*"$/.exec(r.logql)?.[0] ?? '';

interface Props { found: Found; start: number; end: number; show: (query: string) => void; filter: (stage: string) => void }

// Patterns shows lines that are alike as one row.
export function Patterns({ found: { answer, error, compared }, start, end, show, filter }: Props) {
  const [by, setBy] = useState<By>('usual');
  if (error) return <Notice kind="bad"><strong>The patterns could not be read.</strong> {error}</Notice>;
  if (!answer?.done) return <Waiting rows={12} />;
  const from = nowFrom({ query: '', from: start, to: end, otherFrom: start - (end - start), otherTo: start });
  const rows = answer.rows.filter((r) => r.lines > 0).sort(compared ? orders[by] : by === 'usual' ? (a, b) => orders.usual({ ...a, otherLines: 1 }, { ...b, otherLines: 1 }) : orders[by]);
  const head = (to: By, text: string, num = false) => <th class={num ? 'num' : ''} aria-sort={by === to ? (to === 'lines' ? 'descending' : 'ascending') : 'none'}><button onClick={() => setBy(by === to ? 'usual' : to)}>{text}</button></th>;
  return (
    <div class="scroll patterns" tabIndex={0} role="region" aria-label="Patterns">
      {answer.progress.warnings.map((w) => <Notice kind="odd" key={w}>{w}</Notice>)}
      <table class="pat">
        <thead><tr><th>Level</th>{head('service', 'Service')}<th>Pattern</th><th><Axis start={start} end={end} /></th>{head('lines', 'Lines', true)}<th class="num">{compared ? 'Change' : <span class="unseen">Change</span>}</th><th><span class="unseen">Leave out</span></th></tr></thead>
        <tbody>
          {rows.slice(0, 200).map((r) => {
            const by = compared ? change(r.lines, r.otherLines) : null, level = toLevel(r.level), not = stageOf(r).replace(/^\|/, '!');
            return (
              <tr key={r.service + r.logql}>
                <td class={`lv ${level}`}>{level === 'unknown' ? '' : level}</td><td class="cut" title={r.service}>{r.service}</td>
                <td data-service={r.service}><button class="pattern" title="Find its lines" data-adds={stageOf(r)} onClick={() => show(r.logql)}><code><PatternText text={r.value} /></code></button></td>
                <td><Spark values={r.course.slice(Math.floor(r.course.length * from))} kind={level === 'error' || level === 'critical' ? 'e' : level === 'warn' ? 'w' : 'i'} label="over time" /></td>
                <td class="num">{count(r.lines)}</td><td class={`num ${by?.up ? 'up' : 'quiet'}`}>{by?.text}</td>
                <td><button class="b quiet tiny" aria-label={`Without ${r.value.slice(0, 100)}`} title="Only other lines" data-adds={not} onClick={() => filter(not)}>≠</button></td>
              </tr>
            );
          })}
        </tbody>
      </table>
      {rows.length > 200 && <p class="foot quiet">The first 200 of {count(rows.length)}{answer.rows.length >= mostPatterns && ' or more'}.</p>}
    </div>
  );
}
