import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { Entry } from '../api';
import { comparedBy, openChanged } from '../changed/open';
import { Icon } from '../icons/icon';
import { isWords, logPart, quote, searchWords, selectorOf } from '../logql';
import { Notice } from '../parts';
import { loadSettings, saveSettings, type Settings } from '../store';
import { localNs, nsToMs, resolveRange } from '../time';
import { address, type Place } from '../url';
import { useAnswer } from './answer';
import { around } from './lines/around';
import { ask, askedBy, keepRange, type Asked } from './asked';
import { sum, totals } from './charts/bars';
import type { Acts } from './fields/choices';
import { FaultNotice } from './fault';
import { FieldList } from './fields/fieldlist';
import { Help } from './editor/help';
import { useKeys } from './keys';
import { allServices } from './lines/like';
import { LinePanel, type LineActions } from './lines/linepanel';
import { Live, useLive } from './lines/live';
import { Waiting } from './load';
import { LogList } from './lines/loglist';
import { matcher } from './lines/matches';
import { traceOf } from './lines/message';
import { previews } from './editor/previews';
import { Progress } from './progress';
import { QueryBar } from './editor/querybar';
import { Results } from './results';
import { commonLabel } from './services';
import { StatsPanel } from './stats';
import { TraceView } from './trace/traceview';
import { Welcome } from './welcome';
import './explore.css';

interface Context { entry: Entry; entries: Entry[] }

const wide = () => innerWidth > 1100;

// Explore is the page for queries. The address holds all that decides what is shown; running a query only changes the
// address.
export function Explore({ place }: { place: Place }) {
  const asked = useMemo(() => askedBy(place), [place]);
  const { query, range, trace } = asked;
  // What stands in the editor. It is no state: typing draws nothing anew but whether there is anything to run.
  const text = useRef(query);
  const [blank, setBlank] = useState(!query.trim());
  const typed = (t: string) => { text.current = t; setBlank(!t.trim()); };
  const [beat, setBeat] = useState(0);
  const [every, setEvery] = useState(0);
  const { shown, bars, fault, setError, run: running, more } = useAnswer(asked, beat);
  const live = useLive();
  const [settings, setSettings] = useState<Settings>(loadSettings);
  const [side, setSide] = useState(wide() || asked.tab === 'fields');
  const [panel, setPanel] = useState<'' | 'help' | 'stats'>(asked.tab === 'stats' ? 'stats' : '');
  const [recent, setRecent] = useState(asked.tab === 'history');
  const [open, setOpen] = useState<Entry | null>(null);
  const [context, setContext] = useState<Context | null>(null);
  const [copied, setCopied] = useState('');
  const before = useRef<Asked | null>(null); // what was shown before a trace

  // Another place ends what came in live, also if it is the same query. These names of old addresses open what they showed.
  useEffect(() => {
    live.stop();
    setContext(null);
    if (asked.tab === 'fields') setSide(true);
    if (asked.tab === 'stats') setPanel('stats');
    if (asked.tab === 'history') setRecent(true);
  }, [place]);
  useEffect(() => keepRange(range), [range.from, range.to]);
  const idle = running === null && !live.state && !context;
  useEffect(() => {
    if (!every || !idle) return;
    const timer = setTimeout(() => { if (!document.hidden) setBeat((n) => n + 1); }, every * 1e3);
    return () => clearTimeout(timer);
  }, [every, idle, shown, fault]);
  // A link to a line opens it.
  useEffect(() => { if (asked.marked && shown && !trace && innerWidth > 760) setOpen((old) => shown.answer.entries.find((e) => e.ts === asked.marked) ?? old); }, [shown?.tag, asked.marked]);

  const to = (change: Partial<Asked>, replace = false) => ask({ ...asked, ...change }, replace);
  // run takes over the text of the editor. The same address again means "once more, up to now".
  const run = (q = text.current, change: Partial<Asked> = {}) => {
    live.stop();
    setContext(null);
    if (isWords(q)) {
      // Words are searched for where the page looks already, or else everywhere.
      const { start, end } = resolveRange(change.range ?? range), selector = selectorOf(query);
      if (selector) run(selector + searchWords(q, 'x').slice('{x=~".+"}'.length), change);
      else commonLabel(start, end).catch(() => '').then((label) => run(searchWords(q, label || 'service_name'), change));
      return;
    }
    to({ ...change, query: q, turn: q === query && !change.range ? asked.turn + 1 : 0, marked: change.marked ?? '', trace: change.trace ?? (q === query ? trace : '') });
  };
  const startLive = () => {
    const log = logPart(text.current);
    if (!log) { setError('Live shows lines: it needs a log query, such as {app="api"}.'); return; }
    setContext(null);
    setError('');
    live.start(log);
  };

  const change = (s: Partial<Settings>) => { saveSettings(s); setSettings(loadSettings()); };
  const column = (name: string) => change({ columns: settings.columns.includes(name) ? settings.columns.filter((c) => c !== name) : [...settings.columns, name] });
  const shownQuery = live.state ? live.query : shown?.asked ?? query;
  const acts: Acts = { query: shownQuery, apply: (turn) => run(turn(shownQuery), { tab: 'lines' }), columns: settings.columns, column };
  const say = (what: string) => { setCopied(what); setTimeout(() => setCopied(''), 4000); };
  const actions: LineActions = {
    context: (entry) => { around(entry, 50).then((entries) => { setContext({ entry, entries }); if (innerWidth <= 760) setOpen(null); }, (e) => setError(e.message)); },
    link: (entry) => {
      const at = nsToMs(entry.ts);
      const link = location.origin + location.pathname + address('explore', { q: shownQuery, from: String(at - 300e3), to: String(at + 300e3), line: entry.ts });
      navigator.clipboard?.writeText(link).then(() => say('Link copied'), () => say(link));
    },
    trace: (entry, id) => {
      before.current = asked;
      run(`${allServices(shownQuery, entry)} |= ${quote(id)}`, { trace: id, tab: 'lines', marked: entry.ts });
      setOpen(null);
    },
    // What all services said up to the first line is where its cause is.
    first: (entry, ts) => run(allServices(shownQuery, entry), { range: { from: String(Math.floor(nsToMs(ts) / 1e3) * 1e3 - 300e3), to: String(Math.ceil(nsToMs(ts) / 1e3) * 1e3 + 1e3) }, marked: ts, tab: 'lines', direction: 'backward' }),
  };
  const leaveTrace = () => { const a = before.current; before.current = null; ask(a ?? { ...asked, trace: '' }); };
  const changed = (from: number, to: number) => openChanged({ query: logPart(shownQuery) ?? shownQuery, from, to });

  const list = live.state ? live.state.entries : context ? context.entries : shown?.answer.entries ?? [];
  const step = (by: number) => { const i = list.findIndex((e) => e.id === open?.id), e = list[i + by]; if (i >= 0 && e) setOpen(e); };
  const close = () => { if (panel) setPanel(''); else if (open) setOpen(null); else if (context) setContext(null); else if (trace) leaveTrace(); else if (side && !wide()) setSide(false); else return false; };
  const first = () => document.querySelector<HTMLElement>('.virtual .mark[tabindex="0"]')?.focus();
  useKeys({
    Escape: close, '?': () => setPanel(panel === 'help' ? '' : 'help'), l: () => { if (live.on) live.end(); else if (!blank) startLive(); },
    f: () => { setSide(true); setTimeout(() => document.querySelector<HTMLElement>('.fields input')?.focus()); }, ' ': () => (live.on ? live.pause() : false),
    j: () => (open ? step(1) : first()), k: () => (open ? step(-1) : false), t: () => { const id = open && traceOf(open); return id ? actions.trace(open, id[1]) : false; },
  });

  const now = shown ?? resolveRange(range), find = useMemo(() => matcher(shownQuery), [shownQuery]);
  const view = { settings, change, open: open?.id ?? '', show: (e: Entry) => { setPanel(''); setOpen(open?.id === e.id ? null : e); } };
  const stale = !!shown && (!!fault || shown.asked !== query), metric = shown?.answer.kind === 'series' && !live.state && !context;
  const preview = useMemo(previews, []);
  return (
    <main class="logs" {...preview}>
      <h1 class="unseen">Search logs</h1>
      <QueryBar asked={asked} blank={blank} live={live} every={every} refresh={setEvery} recent={recent} setRecent={setRecent} typed={typed} run={run} startLive={startLive} help={() => setPanel(panel === 'help' ? '' : 'help')} helps={panel === 'help'} />
      {running && <Progress key={running.tag} run={running} />}
      {fault && <FaultNotice fault={fault} run={run} />}
      {shown?.answer.warnings.map((w) => <Notice kind="odd" key={w} label="Ask again" act={() => setBeat(beat + 1)}>{w}</Notice>)}
      {copied && <p class="toast" role="status">{copied}</p>}
      <div class="body">
        {/* Fields are asked for when the lines are there, which are wanted first. */}
        {side && !metric && !trace && (!shown && !fault && !blank ? <aside class="fields" aria-label="Fields"><Waiting rows={10} /></aside> : <FieldList query={shownQuery} start={Math.floor(now.start / 60e3) * 60e3} end={Math.ceil(now.end / 60e3) * 60e3} tag={shown?.tag ?? `${range.from} ${range.to}`} lines={bars ? sum(totals(bars)) : 0} apply={(turn) => run(turn(blank ? '' : shownQuery || text.current), { tab: 'lines' })} close={() => setSide(false)} />)}
        <section class="results" aria-label="Results">
          {live.state ? <Live live={live} {...view} /> : context ? <Around {...context} {...view} query={shownQuery} close={() => setContext(null)} />
            : shown && trace && !metric ? <TraceView id={trace} entries={shown.answer.entries} current={asked.marked} show={view.show} back={leaveTrace} run={run} />
              : shown ? <Results asked={asked} shown={shown} stale={stale} bars={bars} more={more} to={to} run={run} changed={changed} compared={comparedBy(place)} stats={() => { setOpen(null); setPanel('stats'); }} fields={() => setSide(true)} {...view} />
                : running ? <Waiting rows={16} /> : !query && <Welcome range={range} run={run} />}
        </section>
        {panel === 'help' ? <Help query={shownQuery} run={run} close={() => setPanel('')} /> : panel === 'stats' && shown ? <StatsPanel shown={shown} close={() => setPanel('')} />
          : open && !metric && <LinePanel entry={open} acts={acts} actions={actions} start={now.start} end={now.end} find={find} step={step} close={() => setOpen(null)} />}
      </div>
    </main>
  );
}

interface AroundProps extends Context { query: string; settings: Settings; change: (s: Partial<Settings>) => void; open: string; show: (e: Entry) => void; close: () => void }

// Around shows the lines before and behind one, of the same stream.
function Around({ entry, entries, close, ...view }: AroundProps) {
  return (
    <>
      <div class="tools"><button class="b quiet icon" aria-label="Back to the results" title="Back to the results (Esc)" onClick={close}><Icon name="arrow-left" /></button><strong>Lines around {localNs(entry.ts)}, of the same stream</strong></div>
      <LogList entries={entries} {...view} marked={entry.ts} />
    </>
  );
}
