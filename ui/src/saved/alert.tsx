import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { ns, request, type Series } from '../api';
import { unitOf, written } from '../explore/charts/measure';
import { useFeatures } from '../features';
import { Icon } from '../icons/icon';
import { Axis, Notice } from '../parts';
import { clockText, spanText } from '../span';
import { between, niceStep, resolveRange, type Range } from '../time';
import { copy } from './copy';
import { asFile, numberOf, threshold, union } from './export';
import { countsAsZero, firings, lowThreshold, ruleYAML, watched, type Condition, type Rule } from './rule';
import './saved.css';

interface Asked { query: string; range: Range }

const wanted = 'logstore-alert';

// openAlert opens the panel that makes an alert of a query.
export const openAlert = (asked: Asked) => dispatchEvent(new CustomEvent(wanted, { detail: asked }));

// AlertPanel stands at the right side of the page when openAlert was called.
export function AlertPanel() {
  const [asked, setAsked] = useState<Asked | null>(null);
  const before = useRef<Element | null>(null);
  useEffect(() => {
    const on = (e: Event) => { before.current = document.activeElement; setAsked((e as CustomEvent<Asked>).detail); };
    addEventListener(wanted, on);
    return () => removeEventListener(wanted, on);
  }, []);
  return asked && <Form key={JSON.stringify(asked)} {...asked} close={() => { setAsked(null); (before.current as HTMLElement | null)?.focus?.(); }} />;
}

const waits: [string, string, number][] = [['0s', 'at once', 0], ['1m', '1 min', 60e3], ['5m', '5 min', 300e3], ['15m', '15 min', 900e3], ['1h', '1 hour', 3600e3]];

// nameOf makes the name of an alert from what the query looks for.
const nameOf = (query: string) => (query.match(/"([^"]+)"/g) ?? []).slice(0, 2).flatMap((w) => w.match(/[\p{L}\d]+/gu) ?? []).slice(0, 4).map((w) => w[0].toUpperCase() + w.slice(1)).join('') || 'Logs';

const names = (s: Series) => Object.values(s.metric).join(' ');

// Trial draws the numbers of the query with the threshold, and the times in which the alert would have fired.
function Trial({ series, above, times, start, end }: { series: Series[]; above: number; times: [number, number][]; start: number; end: number }) {
  const few = series.slice(0, 20), most = Math.max(above * 1.25, ...few.flatMap((s) => s.values.map(([, v]) => Number(v) || 0)), 1e-9);
  const x = (ms: number) => ((1000 * (ms - start)) / (end - start)).toFixed(1), y = (v: number) => (100 - (100 * Math.max(0, v)) / most).toFixed(1);
  const step = 2 * Math.min(...few.flatMap((s) => s.values.slice(1, 3).map(([t], i) => t - s.values[i][0])), Infinity);
  return (
    <figure class="trial">
      <svg viewBox="0 0 1000 100" preserveAspectRatio="none" role="img" aria-label="Course with the threshold">
        {times.map(([from, to]) => <rect key={from + to} x={x(from)} width={Math.max(2, Number(x(to)) - Number(x(from)))} y="0" height="100" />)}
        {few.map((s, i) => <path key={i} style={{ stroke: `var(--series-${(i % 8) + 1})` }} d={s.values.map(([t, v], k) => `${k && t - s.values[k - 1][0] < step ? 'L' : 'M'}${x(t * 1e3)} ${y(Number(v))}`).join('')} />)}
        <path class="above" d={`M0 ${y(above)}H1000`} />
      </svg>
      <Axis start={start} end={end} />
    </figure>
  );
}

function Form({ query: first, range, close }: Asked & { close: () => void }) {
  const [query, setQuery] = useState(first), number = numberOf(query), unit = unitOf(number);
  const [rule, setRule] = useState<Rule>({ name: nameOf(first), query: number, when: 'above', threshold: 0, wait: '5m', severity: 'warning', lines: false });
  const { when } = rule, unheard = useFeatures()?.alertmanager === false;
  const [series, setSeries] = useState<Series[] | null>(null);
  const [{ error, saved }, say] = useState({ error: '', saved: '' });
  const box = useRef<HTMLElement>(null);
  const { start, end } = useMemo(() => resolveRange(range), [range]);
  const step = Math.max(60e3, niceStep(end - start, 500));
  const change = (c: Partial<Rule>) => { setRule({ ...rule, ...c }); say({ error: '', saved: '' }); };
  useEffect(() => { box.current!.querySelector<HTMLElement>(first ? 'input' : 'textarea')?.focus(); }, []);
  useEffect(() => {
    setSeries(null);
    if (!query.trim()) return;
    const stop = new AbortController();
    request('/loki/api/v1/query_range', { query: watched({ query: number, when }), start: ns(start), end: ns(end), step: step / 1e3 }, { signal: stop.signal, headers: { 'X-Query-Tags': 'Source=ui' } }).then((r) => r.json()).then((body) => {
      const all: Series[] = body.data.result ?? [];
      setSeries(all);
      setRule((r) => ({ ...r, query: number, name: r.name === nameOf(r.query) || r.name === nameOf('') ? nameOf(query) : r.name, threshold: (when === 'below' ? lowThreshold : threshold)(all.flatMap((s) => s.values.map(([, v]) => Number(v)))) }));
    }).catch((e) => { if (!stop.signal.aborted) say({ error: `The query cannot be an alert: ${e.message}`, saved: '' }); });
    return () => stop.abort();
  }, [query, when]);
  const keep = async () => {
    if (!series) return;
    try {
      await request('/loki/api/v1/rules/alerts', {}, { method: 'POST', headers: { 'Content-Type': 'application/yaml' }, body: ruleYAML(rule) });
      say({ error: '', saved: unheard ? 'Saved, but nobody will be notified. The alert shows only on this page, among the rules.' : 'Saved. It is evaluated from now on, and stands among the rules.' });
    } catch (e) { say({ error: `The rule was not saved: ${(e as Error).message}`, saved: '' }); }
  };
  const fired = (series ?? []).map((s): [string, [number, number][]] => [names(s), firings(s.values, rule, waits.find(([w]) => w === rule.wait)![2], step)]).filter(([, f]) => f.length > 0);
  const times = union(fired.flatMap(([, f]) => f));
  return (
    <aside class="sidepanel" ref={box} aria-label="Alert from this query" onKeyDown={(e) => { if (e.key === 'Escape') { e.stopPropagation(); close(); } }}>
      <header><h2>Alert from this query</h2><span class="grow" /><button type="button" class="b quiet icon" aria-label="Close" title="Close (Esc)" onClick={close}><Icon name="x" /></button></header>
      <form class="scroll" onSubmit={(e) => { e.preventDefault(); keep(); }}>
        <label>Name<input required value={rule.name} onInput={(e) => change({ name: e.currentTarget.value })} /></label>
        <label>Query<textarea required rows={3} spellcheck={false} value={query} onChange={(e) => { say({ error: '', saved: '' }); setQuery(e.currentTarget.value); }} /></label>
        <div class="when">
          <label>When<select aria-label="When" value={when} onChange={(e) => change({ when: e.currentTarget.value as Condition })}><option value="above">above</option><option value="below">below</option><option value="none">there are no lines</option></select></label>
          {when !== 'none' && <label>Threshold{unit && `, ${unit}`}<input type="number" step="any" required value={rule.threshold} onInput={(e) => change({ threshold: Number(e.currentTarget.value) })} /></label>}
          <label>for<select aria-label="For how long" value={rule.wait} onChange={(e) => change({ wait: e.currentTarget.value })}>{waits.map(([w, text]) => <option key={w} value={w}>{text}</option>)}</select></label>
          <label>Severity<select value={rule.severity} onChange={(e) => change({ severity: e.currentTarget.value })}><option>warning</option><option>critical</option><option>info</option></select></label>
        </div>
        {when !== 'none' && <label class="check"><input type="checkbox" checked={rule.lines} onChange={() => change({ lines: !rule.lines })} />Put the newest 3 lines into the notification</label>}
        {when === 'below' && !countsAsZero(number) && <p class="small quiet">A series without any line has no value, and so is not below the threshold. “There are no lines” watches for that.</p>}
        {series && series.length > 0 && <Trial series={series} above={when === 'none' ? 0 : rule.threshold} times={times} start={start} end={end} />}
        {series && (
          <p class={`would${times.length ? ' bad' : ''}`} role="status"><Icon name="bell-ring" /><span>
            {times.length === 0 ? `It would not have fired in these ${spanText(end - start)}.` : <>It would have fired <b>{times.length === 1 ? 'once' : `${times.length} times`}</b>{when !== 'none' && ` ${when} ${written(rule.threshold, unit)}`}{fired[0][0] && ` for ${fired.slice(0, 3).map(([n]) => n).join(', ')}${fired.length > 3 ? ` and ${fired.length - 3} more` : ''}`}, {times.length === 1 ? `from ${clockText(times[0][0])} to ${clockText(times[0][1])}` : `first at ${clockText(times[0][0])}`}.</>}
          </span></p>
        )}
        {unheard && <Notice kind="odd">Nobody will be notified: the store has no Alertmanager (<code>ruler.alertmanager_url</code>).</Notice>}
        <h3>The rule</h3>
        <pre tabIndex={0}>{asFile(ruleYAML(rule))}</pre>
        {error && <Notice kind="bad">{error}</Notice>}
        {saved && <p role="status" class="done">{saved} <a class="link" href="#/rules">Look at them</a></p>}
        <div class="do">
          <button class="b primary">Save the rule</button>
          <button type="button" class="b" onClick={() => copy(asFile(ruleYAML(rule))).then((done) => say({ error: done ? '' : 'This browser does not let the page copy.', saved: done ? 'Copied. It is a rule file.' : '' }))}><Icon name="copy" />Copy</button>
        </div>
        <p class="small quiet">Tried on {between(Math.floor(start / 1e3) * 1e3, Math.floor(end / 1e3) * 1e3)}. The ruler evaluates it for each series of the query.</p>
      </form>
    </aside>
  );
}
