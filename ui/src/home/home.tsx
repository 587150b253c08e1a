import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { openChanged } from '../changed/open';
import { PatternText } from '../changed/pattern';
import { keepRange } from '../explore/asked';
import { Icon } from '../icons/icon';
import { useFiring } from '../operate/alerts';
import { Loading, Notice, Spark } from '../parts';
import { SavedList } from '../saved/list';
import { beforeText, clockText, spanText } from '../span';
import { loadHistory } from '../store';
import { local, resolveRange, type Range } from '../time';
import { bytes, count } from '../units';
import { address, go, type Place } from '../url';
import { Ask } from './ask';
import './home.css';
import { Empty } from './empty';
import { loadNew, type NewLines as Fresh } from './newlines';
import { loadOverview, mostServices, shiftOf, stepOf, type Against, type Overview } from './services';
import { Services } from './table';

// HomePage is what one sees first: kinds of lines that are new, and the services, those whose errors rose most on top.
export function HomePage({ place }: { place: Place }) {
  const range: Range = { from: place.params.get('from') || 'now-6h', to: place.params.get('to') || 'now' };
  const against = (place.params.get('vs') ?? '') as Against;
  const [seen, setSeen] = useState<Overview | null>(null);
  const [fresh, setFresh] = useState<Fresh | null>(null);
  const [busy, setBusy] = useState(true);
  const [error, setError] = useState('');
  const [turn, setTurn] = useState(0);
  // at is when what is shown was read. early tells that another time was chosen, whose volumes are shown before its errors.
  const at = useRef(0), early = useRef(true);
  // The store works while the page is painted.
  useLayoutEffect(() => {
    const stop = new AbortController();
    setBusy(true);
    (async () => {
      let latest: Overview | null = null;
      await loadOverview(range, against, (o) => { latest = o; if ((o.counted && !o.partial) || early.current) setSeen(o); }, stop.signal);
      setError('');
      at.current = Date.now();
      early.current = false;
      const { label, start, end, known } = latest!;
      setFresh(known ? await loadNew(label, start, end, shiftOf(against, end - start), stop.signal).catch((e) => {
        if (stop.signal.aborted) throw e;
        return { lines: [], more: 0, sampled: false, warnings: [`New lines could not be looked for: ${e.message}`] };
      }) : null);
    })().catch((e) => { if (!stop.signal.aborted) setError(e.message ?? String(e)); }).finally(() => { if (!stop.signal.aborted) setBusy(false); });
    // What ends now goes on while somebody looks at it, one step of the charts after the other.
    const { start, end } = resolveRange(range), every = Math.max(60e3, stepOf(start, end) || 0);
    const timer = setInterval(() => { if (!document.hidden && range.to === 'now') setTurn((n) => n + 1); }, every);
    return () => { stop.abort(); clearInterval(timer); };
  }, [range.from, range.to, against, turn]);
  // What was there stays until the new time is read.
  useLayoutEffect(() => { early.current = true; }, [range.from, range.to, against]);
  // What is looked at next is at this time, too.
  useEffect(() => { if (place.params.get('from')) keepRange(range); }, [range.from, range.to]);
  const length = seen?.length ?? 0, setRange = (r: Range) => go('services', { from: r.from, to: r.to, vs: against });
  return (
    <main class="home">
      <h1 class="unseen">Services</h1>
      <Ask range={range} setRange={setRange} refresh={() => setTurn(turn + 1)} />
      <Loading on={busy} />
      {error && <Notice kind="bad" act={() => setTurn(turn + 1)}><strong>The services could not be read.</strong> {error}{seen && ` What you see is from ${clockText(at.current)}.`}</Notice>}
      {seen?.warnings.map((w) => <Notice kind="odd" key={w}>{w} <a class="link" href="#/ring">Look at the members</a></Notice>)}
      {fresh?.warnings.filter((w) => !seen?.warnings.includes(w)).map((w) => <Notice kind="odd" key={w}>{w}</Notice>)}
      <div class="scroll inside" tabIndex={0} role="region" aria-label="Services and new lines">
        {seen && seen.known && <NewLines found={fresh} seen={seen} range={range} other={otherText(against, length)} shift={shiftOf(against, length)} />}
        {seen ? seen.services.length > 0 ? (
          <section>
            <header><h2>Services</h2><p class="quiet">{count(seen.lines)} {seen.lines === 1 ? 'line' : 'lines'}, {bytes(seen.size)}, compared with</p>
              <select class="cmp" aria-label="Compare with" value={against} onChange={(e) => go('services', { from: range.from, to: range.to, vs: e.currentTarget.value })}>{(['', 'yesterday', 'week'] as const).map((a) => <option key={a} value={a}>{otherText(a, length)}</option>)}</select>
            </header>
            <Services seen={seen} range={range} zoom={(from, to) => setRange({ from: String(from), to: String(to) })} />
            {seen.services.length >= mostServices && <p class="none quiet">Only the {mostServices} services that wrote the most are listed.</p>}
          </section>
        ) : <Empty range={range} text={spanText(length)} /> : !error && <Waiting />}
        <Queries range={range} />
      </div>
    </main>
  );
}

const otherText = (a: Against, length: number) => (a === 'yesterday' ? 'the same time yesterday' : a === 'week' ? 'the same time a week ago' : beforeText(length));

function NewLines({ found, seen, range, other, shift }: { found: Fresh | null; seen: Overview; range: Range; other: string; shift: number }) {
  const firing = useFiring(), { length } = seen, now = resolveRange(range).end;
  const fresh = found?.lines, from = fresh?.[0]?.since ?? seen.start;
  const compare = () => {
    // From a little before the first new line: its cause may be there, and of many lines only a sample is read.
    const start = fresh?.length ? Math.floor((from - length / 36) / 60e3) * 60e3 : seen.start;
    const to = Math.min(now, start + Math.max(length / 6, 120e3));
    const end = fresh?.length ? to : now, before = shift === length ? {} : { otherFrom: start - shift, otherTo: end - shift };
    openChanged({ query: `{${seen.label}=~".+"}`, from: start, to: end, ...before });
  };
  return (
    <section>
      <header>
        {fresh ? <><h2>New lines</h2><p class="quiet">that {other} did not have, the earliest first</p></> : <h2>Changes</h2>}<span class="grow" />
        {firing[0] && <a class="state bad" href="#/rules">{firing[0].name} firing since {clockText(firing[0].since)}{firing.length > 1 && `, ${firing.length - 1} more`}</a>}
      </header>
      <ol class="new">
        {fresh?.map((l) => (
          <li key={l.query}><a href={address('explore', { q: l.query, from: range.from, to: range.to })} title={l.query}>
            <time title={local(l.since)}>{clockText(l.since, true)}</time><b class={`lv ${l.level}`}>{l.level}</b><span class="cut" title={l.service}>{l.service}</span><code><PatternText text={l.text} /></code>
            <span class="trend"><Spark values={l.course} kind={l.level === 'error' || l.level === 'critical' ? 'e' : l.level === 'warn' ? 'w' : 'i'} label="over time" /></span>
            <span class="num">{l.lines > 0 && `${count(l.lines)} ${l.lines === 1 ? 'line' : 'lines'}`}</span>
          </a></li>
        ))}
        {found?.lines.length === 0 && !found.warnings.length && <li class="none quiet">None: {found.sampled ? 'all lines of a sample' : 'all errors and warnings'} are of kinds that were there before.</li>}
        {!!found?.more && <li><button type="button" class="else" onClick={() => openChanged({ query: `{${seen.label}=~".+"}`, from: seen.start, to: seen.end, otherFrom: seen.start - shift, otherTo: Math.min(seen.start, seen.end - shift) }, true)}><Icon name="plus" />{count(found.more)} more new {found.more === 1 ? 'kind' : 'kinds'} of lines</button></li>}
        <li><button type="button" class="else" onClick={compare}><Icon name="git-compare-arrows" />{fresh?.length ? `What else changed around ${clockText(from)}?` : 'What changed?'}<span class="quiet">fields, patterns and numbers, compared with the time before</span></button></li>
      </ol>
    </section>
  );
}

const Waiting = () => (
  <section aria-hidden="true"><header /><div class="load">{[72, 96, 64, 80, 104, 72, 88, 64].map((w, i) => <div key={i}><i class="skeleton" style={{ width: `${w}px`, marginRight: `${112 - w}px` }} /><i class="skeleton grow" /><i class="skeleton" style={{ width: '56px' }} /><i class="skeleton grow" /></div>)}</div></section>
);

function Queries({ range: { from, to } }: { range: Range }) {
  const [past] = useState(() => loadHistory().slice(0, 6));
  return (
    <div class="two">
      <section>
        <header><h2>Saved queries</h2></header>
        <SavedList listClass="list" />
      </section>
      <section>
        <header><h2>Recent queries</h2><p class="quiet">in this browser</p></header>
        <ul class="list">{past.map((p) => <li key={p.query}><a href={address('explore', { q: p.query, from, to })}><code class="cut">{p.query}</code><time class="quiet num">{clockText(p.at)}</time></a></li>)}</ul>
      </section>
    </div>
  );
}
