import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { longestRange, type Entry } from '../api';
import { closeChanged, comparedBy, openChanged } from '../changed/open';
import { useFeatures } from '../features';
import { inAddress } from '../instants';
import { later } from '../later';
import { lineHash, lineParams, linkedLine, linkTo } from '../links';
import { addMatcher, addStage, isMetric, logPart } from '../logql';
import { Notice } from '../parts';
import { copy } from '../saved/copy';
import { rowsOf, rowsParam } from '../saved/view';
import { Chips } from '../search/chips';
import { addition, continued, forTyping, hasSubsearch, isPipe, needsRange, withPipes } from '../search/refine';
import { isSearch } from '../search/terms';
import { narrowed } from './fields/rewritten';
import { labelTerm, nameText, phrase } from '../search/write';
import { loadSettings, saveSettings, type Settings } from '../store';
import { nsToMs, resolveRange } from '../time';
import { amend, param, place as currentPlace, type Place } from '../url';
import { visit } from '../visit';
import { useZone } from '../zone';
import { useAnswer } from './answer';
import { Context, useContextLines } from './lines/context';
import { DownloadNotice, useDownload } from './lines/downloadall';
import { useOpenLine } from './lines/openline';
import { streamSelector } from './lines/scopes';
import { ask, askedBy, keepRange, type Asked } from './asked';
import { sum, totals } from './charts/bars';
import type { Acts } from './fields/choices';
import { FaultNotice } from './fault';
import { FieldList } from './fields/fieldlist';
import { useFocusInResults } from './focus';
import { Help } from './editor/openhelp';
import { useKeys } from './keys';
import { allServices, serviceLabelOf } from './lines/like';
import { LinePanel, type LineActions } from './lines/linepanel';
import { Live, useLive } from './lines/live';
import { Waiting } from './load';
import { matcher } from './lines/matches';
import { idsOf } from './lines/message';
import { previews } from './editor/previews';
import { Progress } from './progress';
import { QueryBar, refreshSeconds } from './editor/querybar';
import { Results } from './results';
import { idsIn, traceQuery } from './trace/query';
import { Welcome } from './welcome';
import './explore.css';
import './bar.css';

const StatsPanel = later(() => import('./stats').then((m) => m.StatsPanel));
const TraceView = later(() => import('./trace/traceview').then((m) => m.TraceView));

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
  const clicked = useRef(false);
  const [beat, setBeat] = useState(0);
  const every = refreshSeconds(param('every')), rows = param('rows');
  const { shown, search: translated, bars, fault, setError, run: running, more } = useAnswer(asked, beat, place.visit, clicked);
  useFocusInResults(shown);
  const live = useLive();
  // tailed is a search whose live tail starts when its translation has come.
  const [tailed, setTailed] = useState('');
  const search = live.state && live.query !== translated?.logql ? null : translated;
  const download = useDownload(), features = useFeatures();
  const [own, setSettings] = useState<Settings>(loadSettings);
  const settings = useMemo(() => ({ ...own, ...rowsOf(rows), ...(asked.columns && { columns: asked.columns }) }), [own, rows, asked.columns?.join()]);
  const [side, setSide] = useState(wide() || asked.tab === 'fields');
  const [panel, setPanel] = useState<'' | 'help' | 'stats'>(asked.tab === 'stats' ? 'stats' : '');
  const [recent, setRecent] = useState(asked.tab === 'history');
  const [open, setOpen] = useOpenLine(place.visit, asked, shown);
  const around = useContextLines(asked.around, asked.at, asked.of), context = asked.around !== '';
  const [copied, setCopied] = useState('');
  const lastPipes = useRef({});
  const times = comparedBy(place), compared = times && shown?.search?.text === times.query ? { ...times, query: shown.asked } : times;

  // Another place ends what came in live, also if it is the same query. These names of old addresses open what they showed.
  useEffect(() => {
    live.stop();
    setTailed('');
    if (asked.tab === 'fields') setSide(true);
    if (asked.tab === 'stats') setPanel('stats');
    if (asked.tab === 'history') setRecent(true);
  }, [place.visit]);
  useEffect(() => {
    if (!tailed || translated?.text !== tailed) return;
    setTailed('');
    // A tail has no end, so it follows the lines before any pipes.
    if (hasSubsearch(translated.logql)) setError(needsRange); else live.start(translated.logql);
  }, [tailed, translated]);
  // A query that the tail refuses is run, since the error of a run has its position and a fix.
  useEffect(() => { if (live.state?.reason.startsWith('parse error')) run(); }, [live.state?.reason]);
  // In a narrow window the fields would cover the lines.
  useEffect(() => {
    const room = matchMedia('(min-width: 1101px)'), on = () => setSide(room.matches || askedBy(currentPlace()).tab === 'fields');
    room.addEventListener('change', on);
    return () => room.removeEventListener('change', on);
  }, []);
  useEffect(() => keepRange(range), [range.from, range.to]);
  // Days begin at another time in another zone.
  useEffect(() => { if (shown?.table?.intervals) setBeat(beat + 1); }, [useZone()]);
  const idle = running === null && !live.state && !context;
  useEffect(() => {
    if (!every || !idle) return;
    const timer = setTimeout(() => { if (!document.hidden) setBeat((n) => n + 1); }, every * 1e3);
    return () => clearTimeout(timer);
  }, [every, idle, shown, fault]);

  const to = (change: Partial<Asked>, replace = false) => ask({ ...asked, ...change }, replace);
  // run takes over the text of the editor. The same address again means "once more, up to now".
  const run = (q = text.current, change: Partial<Asked> = {}) => {
    clicked.current = !live.state && (q !== text.current || !!change.tab || !!change.column);
    live.stop();
    setTailed('');
    to({ around: '', hash: '', ...change, query: q, turn: q === query && !change.range ? asked.turn + 1 : 0, marked: change.marked ?? '', trace: change.trace ?? (q === query ? trace : '') });
  };
  const startLive = () => {
    if (isSearch(text.current)) {
      to({ query: text.current, around: '', marked: '', trace: '' }, true);
      setTailed(text.current);
      return;
    }
    const log = logPart(text.current);
    if (!log) { setError('Live tail needs a search or a log query, such as {app="api"}.'); return; }
    setError('');
    live.start(log);
  };

  const change = (s: Partial<Settings>) => {
    saveSettings(s);
    setSettings(loadSettings());
    const next = { ...settings, ...s };
    amend({ cols: next.columns.join(','), rows: rows && rowsParam(next) });
  };
  const column = (name: string) => change({ columns: settings.columns.includes(name) ? settings.columns.filter((c) => c !== name) : [...settings.columns, name] });
  const shownQuery = live.state ? live.query : (shown?.search?.staged ? shown.search.terms[0] : shown?.asked) ?? search?.logql ?? (isSearch(query) ? '' : query);
  // Clicks add terms to a search or a log query, and start a search in an empty bar.
  const searched = search?.staged ? undefined : search?.terms, source = search?.terms ?? [((isMetric(shownQuery) && logPart(shownQuery)) || shownQuery).trim()];
  const terms = searched ?? (shownQuery ? null : []), show = (q: string) => run(q, { tab: 'lines' });
  const list = live.state ? live.state.entries : context ? around.data?.entries ?? [] : shown?.answer.entries ?? [];
  // The open line may have come from another answer, in which it had another id, or another text.
  const listed = open && (list.includes(open) ? open : linkedLine(list, open.ts, lineHash(open)) ?? (context && lineHash(open) === asked.of ? around.data?.line : null));
  const acts: Acts = {
    narrow: ({ service, stages }, pipes = search?.pipes?.text.slice(2), tab = 'lines') => {
      const log = logPart(source[0] ?? '') ?? '';
      const selected = terms ? [...terms, service ? labelTerm('service_name', service) : '', stages] : [addStage(service ? addMatcher(log, 'service_name', '=', service) : log, stages)];
      run(forTyping(selected, pipes), { tab, column: '' });
    },
    query: shownQuery, apply: (turn) => show(turn(shownQuery)), follow: (id) => show(phrase(id)), columns: settings.columns, column,
    filter: (op, by, parsers) => show(forTyping(narrowed(source, op, by, parsers), search?.pipes?.text.slice(2))),
    terms: searched, source, pipe: (pipes, tab = 'lines', own = source) => run(withPipes(own, pipes), { tab, column: '' }),
    adds: (op, by) => addition(source, narrowed(source, op, by)),
  };
  const say = (what: string) => { setCopied(what); setTimeout(() => setCopied(''), 4000); };
  const actions: LineActions = {
    context: (entry) => {
      to({ around: streamSelector(entry), at: entry.ts, of: lineHash(entry) }, context);
      visit().returns ||= !context;
      if (innerWidth <= 760) setOpen(null);
    },
    link: (entry) => {
      const params = lineParams(context ? around.data?.exact ?? asked.around : search?.pipes ? withPipes(search.terms) : search?.text ?? shownQuery, entry, settings.columns);
      // In another range a subsearch would find other values.
      const times = !context && shown && hasSubsearch(shownQuery) && { from: inAddress(shown.start), to: inAddress(shown.end) };
      const link = linkTo({ ...params, ...times }, features?.tenant);
      copy(link).then((done) => say(done ? 'Link copied' : link));
    },
    trace: (entry, ids) => {
      run(traceQuery(`{${serviceLabelOf(entry.labels)}=~".+"}`, ids), { trace: ids[0].id, tab: 'lines', marked: entry.ts, hash: lineHash(entry) });
      visit().returns = true;
      setOpen(null);
    },
    widen: (q, start) => run(continued(null, q), { range: { from: String(start), to: range.to }, tab: 'lines' }),
    // What all services said up to the first line is where its cause is.
    first: (entry) => run(allServices(shownQuery, entry), { range: { from: String(Math.floor(nsToMs(entry.ts) / 1e3) * 1e3 - 300e3), to: String(Math.ceil(nsToMs(entry.ts) / 1e3) * 1e3 + 1e3) }, marked: entry.ts, hash: lineHash(entry), tab: 'lines', direction: 'backward' }),
  };
  // leave closes a trace or a context. Where it was opened from a list, this is the browser's Back.
  const leave = (closed: Partial<Asked>) => (place.visit.returns ? history.back() : to(closed));
  const leaveTrace = () => leave({ trace: '' }), leaveContext = () => leave({ around: '' });
  const changed = (from: number, to: number) => openChanged({ query: search && hasSubsearch(shownQuery) ? search.text : logPart(shownQuery) ?? shownQuery, from, to });

  const step = (by: number) => { const i = list.indexOf(listed!), e = list[i + by]; if (i >= 0 && e) setOpen(e); };
  const close = () => { if (panel) setPanel(''); else if (open) setOpen(null); else if (context) leaveContext(); else if (trace) leaveTrace(); else if (compared) closeChanged(); else if (side && !wide()) setSide(false); else return false; };
  const first = () => document.querySelector<HTMLElement>('.virtual .mark[tabindex="0"]')?.focus();
  useKeys({
    Escape: close, '?': () => setPanel(panel === 'help' ? '' : 'help'), l: () => { if (live.on) live.end(); else if (!blank) startLive(); },
    f: () => { setSide(true); setTimeout(() => document.querySelector<HTMLElement>('.fields input')?.focus()); }, ' ': () => (live.on ? live.pause() : false),
    j: () => (open ? step(1) : first()), k: () => (open ? step(-1) : false), t: () => { const ids = open ? idsOf(open) : []; return open && ids.length ? actions.trace(open, ids) : false; },
  });

  const now = shown ?? resolveRange(range), find = useMemo(() => matcher(shownQuery), [shownQuery]);
  const view = { settings, change, sortBy: (name: string) => acts.pipe(`sort ${nameText(name)} desc`), open: listed?.id ?? '', show: (e: Entry) => { setPanel(''); setOpen(listed?.id === e.id ? null : e); } };
  const stale = !!shown && (!!fault || shown.typed !== query), metric = shown?.answer.kind === 'series' && !live.state && !context;
  // A range that is too long fails every request, and one message is enough.
  const tooLong = !!longestRange(fault?.message);
  // Only its table has the bounds of a histogram, and with them its LogQL.
  const columns = search?.pipes?.histogram && shown?.search === search ? shown.table!.columns : [...search?.pipes?.groups ?? [], ...search?.pipes?.figures ?? []];
  // The notes on an empty result say why it is empty, which no longer holds once a tail has lines.
  const isOutdated = list.length > 0 && !shown?.answer.entries.length;
  const preview = useMemo(previews, []);
  return (
    <main class="logs" {...preview}>
      <h1 class="unseen">Search logs</h1>
      <QueryBar asked={asked} piped={search?.pipes && search.text === query ? { search, columns } : undefined} logql={!isSearch(query) ? query : translated?.text === query ? translated.logql : ''} fault={fault} blank={blank} live={live} every={every} refresh={(seconds) => amend({ every: String(seconds || '') })} recent={recent} setRecent={setRecent} text={text} typed={typed} run={run} startLive={startLive} help={() => setPanel(panel === 'help' ? '' : 'help')} helps={panel === 'help'} settings={settings} />
      {search && !tooLong && <Chips search={live.state ? { ...search, terms: search.terms.filter((term) => !isPipe(term)), ...(isOutdated && { notes: [], suggestions: [] }) } : search} columns={columns} suggests={!!(list.length || shown?.table?.groups || shown?.table?.rows.length || shown?.answer.series.length)} run={run} />}
      {running && <Progress key={running.tag} run={running} />}
      {fault && <FaultNotice fault={fault} range={range} run={run} />}
      {shown?.answer.warnings.map((w) => <Notice kind="odd" key={w} label="Retry" act={() => setBeat(beat + 1)}>{w}</Notice>)}
      <DownloadNotice download={download} />
      {copied && <p class="toast" role="status">{copied}</p>}
      <div class="body">
        {/* Fields are asked for when the lines are there, which are wanted first. */}
        {side && !metric && !trace && (shown || !tooLong) && (!shown && !fault && !blank ? <aside class="fields" aria-label="Fields"><Waiting rows={10} /></aside> : <FieldList query={shownQuery} start={now.start} end={now.end} tag={shown?.tag ?? `${range.from} ${range.to}`} lines={bars ? sum(totals(bars)) : 0} acts={acts} close={() => setSide(false)} />)}
        <section class="results" aria-label="Results" tabIndex={-1}>
          {live.state ? <Live live={live} {...view} /> : context ? <Context context={around} list={{ ...view, query: shownQuery }} choose={(q) => to({ around: q }, true)} close={leaveContext} />
            : shown?.trace ? <TraceView ids={idsIn(shown.query, shown.trace)} entries={shown.answer.entries} cut={shown.left} current={(listed ?? linkedLine(list, asked.marked, asked.hash))?.id} show={view.show} back={leaveTrace} run={run} />
              : shown ? <Results latest={search} lastPipes={lastPipes.current} acts={acts} asked={asked} shown={shown} stale={stale} bars={bars} more={more} to={to} run={run} changed={changed} compared={compared} download={download} stats={() => { setOpen(null); setPanel('stats'); }} fields={() => setSide(true)} {...view} />
                : running ? <Waiting rows={16} /> : !query && !tooLong && <Welcome range={range} run={run} move={(range) => to({ range })} fail={setError} />}
        </section>
        {panel === 'help' ? <Help query={query} run={run} close={() => setPanel('')} /> : panel === 'stats' && shown ? <StatsPanel shown={shown} close={() => setPanel('')} />
          : open && !metric && <LinePanel entry={open} acts={acts} actions={actions} start={now.start} end={now.end} find={find} step={step} close={() => setOpen(null)} />}
      </div>
    </main>
  );
}
