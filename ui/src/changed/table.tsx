import { useState } from 'preact/hooks';
import { Icon } from '../icons/icon';
import { sparkKind, toLevel } from '../level';
import { isMetric, logPart } from '../logql';
import { Axis, Spark } from '../parts';
import { setSort, sortOf } from '../sort';
import { clockText } from '../span';
import { between } from '../time';
import { bytes, count, number, plural, seconds } from '../units';
import type { Compared } from './open';
import { PatternText } from './pattern';
import { hasStopped, instant, isNew, keyOf, mostRows, nowFrom, sinceText, type Answer, type Row } from './read';

// percent writes a share; one that is above none is never shown as none.
const percent = (share: number) => (share === 0 ? '0 %' : share < 0.01 ? `${number(Number((share * 100).toPrecision(1)))} %` : `${Math.round(share * 100)} %`);

const inSeconds: Record<string, number> = { s: 1, ms: 1e-3, us: 1e-6, ns: 1e-9 };

const linesText = (n: number) => plural(n, 'line');

// figure writes one side of a row: a number in its unit, which the store, the query or the name tells.
function figure(r: Row, n: number): string {
  if (r.unit) return r.unit === 'B' ? bytes(n) : seconds(n * inSeconds[r.unit]);
  if (r.logql.includes('duration(')) return seconds(n);
  if (r.logql.includes('bytes(')) return bytes(n);
  return number(n) + (/_ms$/.test(r.name) ? ' ms' : '');
}

// What says what a row is about: a text with its places for values, or a field with its value.
function What({ row }: { row: Row }) {
  const { kind, name, value, level, whole, change, until, tail, earlier } = row;
  const notes = [
    change === 'level' && `level was ${row.other_level ?? 'different'}`, hasStopped(row) && row.lines > 0 && (until ? `resumed at ≈${clockText(instant(until))}` : 'stopped within this range'),
    kind === 'number' && value && `in ${value.replaceAll('<_>', '…')}`, tail && `typically ${figure(row, tail.median)}`, row.with.length > 0 && `with ${row.with.join(', ').replaceAll('<_>', '…')}`,
    earlier && `compared with ${between(earlier.otherFrom, earlier.otherTo)}`,
  ].filter(Boolean);
  return (
    <>
      {whole ? <b>{change === 'silent' ? (value ? 'Stopped logging' : 'All services stopped logging') : `${change === 'more' ? 'More' : 'Fewer'} lines${value ? '' : ' in all services'}`}</b>
        : kind === 'pattern' ? <>{level && <b class={`lv ${toLevel(level)}`}>{level}</b>}<code><PatternText text={value} /></code></>
          : kind === 'number' ? <><code>{name}</code> <span class="quiet">{tail ? `above ${figure(row, tail.above)}` : '95th percentile'}</span></> : <code><var>{name}</var> <PatternText text={value} /></code>}
      {notes.length > 0 && <span class="with">{notes.join('; ')}</span>}
    </>
  );
}

// Details lists the events just before a change, and unfolds the changes that share its row.
function Details({ row: { service, events, also = [], also_count: all = also.length }, find }: { row: Row; find: (query: string) => void }) {
  return (
    <>
      {events?.map((e) => <button type="button" class="kind event" key={e.logql} onClick={() => find(e.logql)}><span class="quiet">Just before, at {clockText(instant(e.at), true)} in {e.service}:</span> <code>{e.value}</code></button>)}
      {all > 0 && (
        <details><summary class="small quiet">{count(all)} more</summary>
          {also.map((a) => <button type="button" class="kind" key={a.logql} onClick={() => find(a.logql)}>{a.service && a.service !== service && `${a.service} `}{a.change === 'silent' ? 'stopped logging' : <code>{a.name && <var>{a.name} </var>}<PatternText text={a.title ?? a.value} /></code>}</button>)}
          {all > also.length && <span class="with">{count(all - also.length)} more not listed.</span>}
        </details>
      )}
    </>
  );
}

// Figures compare the lines of both times. The other time's are scaled to the length of this time.
function Figures({ row: r, scale }: { row: Row; scale: number }) {
  if (r.kind === 'number') return <><td class="pairs"><Spreads row={r} /></td><td class="num">{r.tail ? linesText(r.tail.lines) : figure(r, r.now)}</td><td class="num">{r.tail ? linesText(Math.round(r.tail.other_lines * scale)) : figure(r, r.other)}</td></>;
  const expected = r.otherLines * scale, most = Math.max(r.lines, expected, 1e-9), equal = Math.abs(scale - 1) < 0.01;
  const shares = `${percent(r.now)} of the lines now, ${percent(r.other)} before`;
  return (
    <>
      <td class="pairs"><span class={`vs ${sparkKind(r)}`} role="img" aria-label={shares} title={shares}><i style={{ width: `${(100 * r.lines) / most}%` }} /><i style={{ width: `${(100 * expected) / most}%` }} /></span></td>
      <td class={`num${hasStopped(r) ? ' up' : ''}`}>{hasStopped(r) && r.lines === 0 ? 'gone' : r.lines < 10 ? linesText(r.lines) : count(r.lines)}</td>
      <td class={`num ${isNew(r) ? (sparkKind(r) === 'i' ? 'fresh' : 'up') : ''}`} title={`${linesText(r.otherLines)} in the baseline`}>{isNew(r) ? 'new' : r.change === 'similar' ? 'similar' : equal ? count(r.otherLines) : `≈ ${expected < 10 ? number(Number(expected.toPrecision(1))) : count(Math.round(expected))}`}</td>
    </>
  );
}

// Spreads draws how numbers are distributed: this time filled, the other as a line.
function Spreads({ row: { spread, otherSpread } }: { row: Row }) {
  const most = Math.max(...spread, ...otherSpread, 1e-9), y = (v: number) => (18 - (17 * v) / most).toFixed(1);
  const path = (all: number[]) => all.map((v, i) => `H${i}V${y(v)}`).join('') + `H${all.length}V18`;
  return spread.length > 0 && (
    <svg class="spreads" viewBox={`0 0 ${spread.length} 18`} preserveAspectRatio="none" role="img" aria-label="Distribution of the values: filled for this range, outlined for the baseline">
      <path class="now" d={`M0 18${path(spread)}z`} /><path class="then" d={`M0 18${path(otherSpread)}`} />
    </svg>
  );
}

// without is the query that leaves out what a row is about, to see what else differs.
function without(query: string, { kind, logql }: Row): string {
  const [, parser = '', filter] = /(\| (?:json|logfmt|regexp "(?:[^"\\]|\\.)*") )?((?:\| \w+=~?|\|= |\|> )"(?:[^"\\]|\\.)*")$/.exec(logql) ?? [];
  if (!filter || kind === 'number') return '';
  return `${query} ${kind === 'pattern' ? filter.replace(/^\|/, '!') : parser + filter.replace(/=(~?)"/, (_, re) => (re ? '!~"' : '!="'))}`;
}

// mostFolded is how many rows a service shows until it is unfolded.
const mostFolded = 3;

// byService groups rows, in the order of the first row of each service.
function byService(rows: Row[]): Row[][] {
  const all = new Map<string, Row[]>();
  for (const r of rows) all.set(r.service, [...all.get(r.service) ?? [], r]);
  return [...all.values()];
}

type Order = 'new' | 'since';

interface Props { asked: Compared; answer: Answer; find: (query: string) => void; again: (query: string) => void }

export function Table({ asked, answer: { rows, progress, done }, find, again }: Props) {
  const order = sortOf<Order>(['new', 'since'], 'new').by;
  const [open, setOpen] = useState<Record<string, boolean>>({});
  const groups = order === 'new' ? byService(rows) : [...rows].sort((a, b) => a.since - b.since).map((r) => [r]);
  const joined = asked.otherTo === asked.from;
  const scaleOf = ({ otherFrom, otherTo }: Row['earlier'] = asked) => (asked.to - asked.from) / (otherTo - otherFrom), scale = scaleOf();
  const sort = (by: Order, text: string) => <button type="button" onClick={() => setSort(by, by === 'new')}>{text}</button>;
  return (
    <div class="scroll" tabIndex={0} aria-label="Differences" role="region">
      <table>
        <thead><tr>
          <th>Service</th><th aria-sort={order === 'since' ? 'ascending' : 'none'}>{sort('since', 'Since')}</th><th>What</th><th>{joined ? <Axis start={asked.otherFrom} end={asked.to} /> : <span class="unseen">Over time</span>}</th>
          <th aria-sort={order === 'new' ? 'descending' : 'none'} title="Largest changes first">{sort('new', 'Change')}</th>
          <th class="num"><span class="side">This range</span></th><th class="num"><span class="side then">Baseline</span></th>
        </tr></thead>
        <tbody>
          {groups.flatMap((all) => all.slice(0, open[all[0].service] ? mostRows : mostFolded).map((r, i) => (
            <tr key={keyOf(r)} class={i ? 'also' : ''} style={{ '--from': `${100 * nowFrom({ ...asked, ...r.earlier })}%` }}>
              <td class="service"><span class={i ? 'unseen' : ''}>{r.service}</span></td>
              <td class="since">{r.since ? sinceText(r, { ...asked, ...r.earlier }) : ''}</td>
              <td class="what">
                <button type="button" title={(r.tail ?? r).logql} onClick={() => find((r.tail ?? r).logql)}><What row={r} /></button>
                <Details row={r} find={find} />
                {i === mostFolded - 1 && all.length > mostFolded && <button type="button" class="others" aria-expanded={!!open[r.service]} onClick={() => setOpen({ ...open, [r.service]: !open[r.service] })}>{open[r.service] ? 'Show less' : `Show ${all.length - mostFolded} more in ${r.service}`}</button>}
                {logPart(r.logql) && (r.kind !== 'number' || isMetric(r.logql)) && <span class="acts">{without(asked.query, r) && <button type="button" class="b tiny quiet" aria-label="Exclude these lines" title="Compare again without these lines" onClick={() => again(without(asked.query, r))}><Icon name="equal-not" /></button>}<button type="button" class="b tiny quiet" aria-label="Show as chart" title="Show as chart" onClick={() => find(r.kind === 'number' && !r.tail ? r.logql : `sum(count_over_time(${logPart((r.tail ?? r).logql)} [$__auto]))`)}><Icon name="chart-column" /></button></span>}
              </td>
              <td class="course"><Spark values={r.course} kind={sparkKind(r)} label="over time" /></td>
              <Figures row={r} scale={scaleOf(r.earlier)} />
            </tr>
          )))}
          {!done && [62, 48, 71, 55].map((w) => <tr class="wait" key={w}><td colSpan={7}><div class="skeleton" style={{ width: `${w}%` }} /></td></tr>)}
        </tbody>
      </table>
      <p class="small quiet foot">
        {done ? 'The services that changed most come first, but the cause may be elsewhere. Changes within the normal variation are hidden.' : 'Reading lines…'}
        {Math.abs(scale - 1) >= 0.01 && ' Baseline counts are scaled to the length of this range.'}
        {rows.length >= mostRows && ` These are the first ${mostRows} differences: narrow the query to see others.`}
        {progress.leftOut.length > 0 && <> {progress.leftOut.map((f, i) => <>{i > 0 && ', '}<code key={f}>{f}</code></>)} {progress.leftOut.length === 1 ? 'has' : 'have'} too many values to compare.</>}
        {progress.of > progress.read && done && ` The sample contains ${count(progress.read)} of the ${count(progress.of)} lines in both ranges.`}
      </p>
    </div>
  );
}
