import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { LokiError, queryRange } from '../api';
import { useLoad } from '../explore/load';
import { inScope } from '../home/scope';
import { escapeRegExp, quote, selectorOf } from '../logql';
import { Nearest } from '../nearest';
import { Loading, Notice } from '../parts';
import { continued, type Search } from '../search/refine';
import { beforeText, clockText } from '../span';
import { shiftOf, shiftText, versusChoices } from '../steps';
import { inAddress, snapped } from '../instants';
import { between, local, resolveRange, type Range } from '../time';
import { count, plural } from '../units';
import { amend, go } from '../url';
import './changed.css';
import './times.css';
import { openChanged, overlapProblem, type Compared } from './open';
import { readChanged, type Answer } from './read';
import { Table } from './table';
import { TimesForm } from './times';

// fewest is how many lines each time needs, so that a difference is none by chance.
const fewest = 50;

// ChangedTab shows what differs between two times. start is the beginning of the time on the screen. typed is the
// query as the user wrote it: a search may have another translation at another time.
export function ChangedTab({ asked, start, search, typed }: { asked: Compared; start: number; search: Search | null; typed: string }) {
  const [answer, setAnswer] = useState<Answer | null>(null);
  const [error, setError] = useState<Error | null>(null);
  const [turn, setTurn] = useState(0);
  const stop = useRef<AbortController | null>(null);
  const [editing, setEditing] = useState(false), [stopped, setStopped] = useState(false);
  useEffect(() => {
    const abort = stop.current = new AbortController();
    setError(null);
    setStopped(false);
    if (overlapProblem(asked)) setError(new Error(overlapProblem(asked)));
    else readChanged({ ...asked, automatic: asked.otherTo === asked.from && Math.abs(asked.to - 2 * asked.from + asked.otherFrom) <= 2 }, setAnswer, abort.signal).catch((e) => { if (!abort.signal.aborted) setError(e); });
    return () => abort.abort();
  }, [turn]);
  const running = !answer?.done && !error && !stop.current?.signal.aborted;
  const earlier = answer?.progress.earlier, compared = { ...asked, ...earlier };
  // If neither the query nor these services have a line in the baseline, all would be new. A first error, or a new service among others, is.
  const names = answer?.done && answer.rows.every((r) => !r.other && !r.otherLines) && answer.rows.map((r) => escapeRegExp(r.service)).join('|');
  const queries = names ? [asked.query, inScope(selectorOf(asked.query) ?? '{}', [`service_name=~${quote(`${names}|unknown_service|`)}`])] : [];
  const baseline = useLoad((signal) => Promise.all(queries.map((query) => queryRange({ query, start: compared.otherFrom, end: compared.otherTo, limit: 1 }, 'Source=ui', signal))), [names]).data;
  const isAlone = !!baseline?.length && baseline.every(({ entries, warnings }) => !entries.length && !warnings.length);
  const find = (q: string) => go('explore', { q: continued(search && asked.query.startsWith(search.logql) ? search : null, q), from: inAddress(snapped(Math.min(asked.from, compared.otherFrom))), to: inAddress(snapped(Math.max(asked.to, asked.otherTo))) });
  const move = (range: Range) => {
    const times = resolveRange(range);
    amend({ q: typed, ...range, changed: `${times.start}-${times.end}`, before: '', what: '' }, false);
  };
  const nearest = answer?.done && !error && !stopped && answer.progress.lines === 0 && <Nearest query={typed} start={asked.from} end={asked.to} show={move} />;
  return (
    <section class="changed" aria-label="What changed?">
      <Loading on={running} />
      <header>
        <p class="quiet">
          {running && answer ? <>{count(answer.progress.read)} of {count(answer.progress.of)} lines compared <button type="button" class="b quiet" onClick={() => { stop.current?.abort(); setStopped(true); setAnswer({ ...answer, done: true }); }}>Stop</button></> : <Between asked={compared} answer={answer} start={start} />}
        </p>
        <span class="grow" />
        <button type="button" class="b quiet" aria-expanded={editing} onClick={() => setEditing(!editing)}>Custom ranges</button>
      </header>
      {editing && <TimesForm asked={compared} compare={(times) => openChanged(times, true)} />}
      {answer?.progress.warnings.map((w) => <Notice kind="odd" key={w} act={() => setTurn(turn + 1)}>{w}</Notice>)}
      {earlier && <Notice kind="odd">The change began before this time range, so it is compared with an earlier one: {between(earlier.otherFrom, earlier.otherTo)}.</Notice>}
      {stopped && <Notice kind="odd" act={() => setTurn(turn + 1)}>The comparison was stopped.</Notice>}
      {error && (error instanceof LokiError && error.status === 404 ? (
        <div class="empty"><h2>This store cannot compare time ranges</h2><p>Its version does not support this. <a class="link" href={`#/explore?${new URLSearchParams({ q: asked.query, from: String(asked.from), to: String(asked.to) })}`}>Show the lines</a> instead.</p></div>
      ) : <Notice kind="bad" act={overlapProblem(asked) ? undefined : () => setTurn(turn + 1)}><strong>The comparison failed.</strong> {error.message}</Notice>)}
      {!!answer?.rows.length && nearest}
      {isAlone && <div class="empty"><h2>Nothing to compare</h2><p>The baseline has no lines. Choose another one above, or a shorter time range.</p></div>}
      {answer && !isAlone && (answer.rows.length > 0 || !answer.done) && <Table asked={compared} answer={answer} find={find} again={(query) => openChanged({ ...asked, query })} />}
      {answer?.done && answer.rows.length === 0 && !error && !stopped && <Nothing asked={asked} read={answer.progress.of || answer.progress.read}>{nearest}</Nothing>}
    </section>
  );
}

// Between says what is compared, and offers other times to compare with.
function Between({ asked, answer, start }: { asked: Compared; answer: Answer | null; start: number }) {
  const { from, to, otherFrom, otherTo } = asked, length = to - from, day = 86400e3;
  const choices = versusChoices({ start: from, end: to }).map((versus): [string, number, number] => {
    const times = { start: from, end: to }, shift = shiftOf(versus, times);
    return [versus ? shiftText(versus, times) : beforeText(length), from - shift, to - shift];
  });
  if (start < from - 60e3) choices.push([`everything since ${clockText(start)}`, start, from]);
  const at = choices.findIndex(([, a, b]) => Math.abs(a - otherFrom) < 1e3 && Math.abs(b - otherTo) < 1e3);
  if (at < 0) choices.push([between(otherFrom, otherTo), otherFrom, otherTo]);
  const when = (t: number) => (length >= day / 2 ? local(t).slice(5, 16) : clockText(t, length < 600e3));
  const { read = 0, of = 0, lines: n } = answer?.progress ?? {};
  const lines = n === undefined ? 'Lines' : of > read ? `A sample of about ${count(n)} lines` : n < 2 ? ['No lines', 'One line'][n] : `All ${count(n)} lines`;
  return (
    <>{lines} from {when(from)} to {when(to)}, compared with{' '}
      <select aria-label="Compare with" value={String(at < 0 ? choices.length - 1 : at)} onChange={(e) => { const [, otherFrom, otherTo] = choices[Number(e.currentTarget.value)]; openChanged({ ...asked, otherFrom, otherTo }, true); }}>
        {choices.map(([text], i) => <option key={i} value={String(i)}>{text}</option>)}
      </select>
    </>
  );
}

function Nothing({ asked, read, children }: { asked: Compared; read: number; children: ComponentChildren }) {
  const { from, to } = asked, times = { start: from, end: to }, shift = shiftOf('yesterday', times), few = read < 2 * fewest;
  const against = (otherFrom: number, otherTo: number) => () => openChanged({ ...asked, otherFrom, otherTo });
  return (
    <div class="empty">
      <h2>{few ? 'Too few lines to compare' : 'No changes found'}</h2>
      <p>{few ? `Both time ranges together have ${plural(read, 'line')}. A comparison needs about ${fewest} in each.` : 'No field, pattern or number changed more than it varies within the baseline.'}</p>
      {children || <ul class="choices">
        {few && <li><span>Use a time range four times as long</span><button type="button" class="b" onClick={() => openChanged({ query: asked.query, from: from - 3 * (to - from), to })}>Compare</button></li>}
        <li><span>Compare with {shiftText('yesterday', times)}</span><button type="button" class="b" onClick={against(from - shift, to - shift)}>Compare</button></li>
      </ul>}
    </div>
  );
}
