import { useMemo, useState } from 'preact/hooks';
import { keyOf, type Series } from '../../api';
import { Icon } from '../../icons/icon';
import { addMatcher, addStage, logPart, quote, selectorOf } from '../../logql';
import { Name } from '../../parts';
import { seriesGroups } from '../../search/pipes';
import type { Search } from '../../search/refine';
import { SortHead, sortOf } from '../../sort';
import { local } from '../../time';
import { amend, param } from '../../url';
import type { Asked } from '../asked';
import { linesOfRow } from '../table/rowlines';
import type { Shown } from '../shown';
import type { Field } from '../fields/catalogue';
import { Chart, colorOf, labelsOf, maxLines, seriesName } from './chart';
import { change } from './compare';
import { csvCell } from '../lines/csv.mjs';
import { save } from '../lines/download';
import { unitNamed, written } from './measure';
import { Pick } from '../pick';
import { Controls } from './controls';
import { intervalText, titleOf } from './title';

interface Row { i: number; name: string; min: number; mean: number; max: number; last: number; at: number; change: number; before: number | null }
type By = 'name' | 'min' | 'mean' | 'max' | 'last' | 'change';

const maxRows = 2000;

const heads: [By, string][] = [['min', 'Min'], ['mean', 'Average'], ['max', 'Max'], ['last', 'Last'], ['change', 'Change']];

const meanOf = (s: Series) => { const all = s.values.map(([, v]) => Number(v)).filter(Number.isFinite); return all.reduce((a, b) => a + b, 0) / (all.length || 1); };

function rowsOf(series: Series[], was: Series[] | null, names: string[]): Row[] {
  const before = new Map((was ?? []).map((s) => [keyOf(s), meanOf(s)]));
  return series.map((s, i) => {
    const all = s.values.map(([, v]) => Number(v)), finite = all.filter(Number.isFinite), mean = meanOf(s), old = was ? before.get(keyOf(s)) ?? 0 : null;
    return { i, name: seriesName(s.metric, names), min: finite.reduce((a, b) => Math.min(a, b), Infinity), mean, max: finite.reduce((a, b) => Math.max(a, b), -Infinity), last: all.at(-1) ?? NaN, at: s.values.at(-1)?.[0] ?? 0, before: old, change: old === null ? 0 : old > 0 ? mean / old : Infinity };
  });
}

// linesOf are the lines that a series was made of, as far as the query says it.
function linesOf(query: string, s: Series): string {
  let log = (logPart(query) ?? '{}').replace(/\s*\|\s*unwrap[\s\S]*$/, '');
  for (const [name, value] of Object.entries(s.metric)) log = new RegExp(`[{,]\\s*${name}\\s*[=!]`).test(selectorOf(log) ?? '') || name === 'service_name' ? addMatcher(log, name, '=', value) : addStage(log, `| ${name}=${quote(value)}`);
  return log;
}

const csv = (series: Series[]) => {
  const names = [...new Set(series.flatMap((s) => Object.keys(s.metric)))].sort();
  return [['time', ...names.map(csvCell), 'value'].join(','), ...series.flatMap((s) => s.values.map(([t, v]) => [new Date(t * 1e3).toISOString(), ...names.map((n) => csvCell(s.metric[n] ?? '')), v].join(',')))].join('\n') + '\n';
};

// filled puts zeros where series have no value, from the first to the last step. Where the clocks change, the days of a
// table are an hour off these steps. A table has no interval that begins at the end.
export function filled(all: Series[], start: number, end: number, step: number, ofTable?: number): Series[] {
  const one = all[0]?.values[0]?.[0] * 1e3, times = new Map<number, number>();
  if (!(one && step > 0)) return all;
  const last = Math.min(end, Date.now()) - (ofTable ? step / 12 : 0);
  for (let i = Math.ceil((start - one) / step); one + i * step <= last; i++) times.set(i, Math.round(one + i * step) / 1e3);
  if (ofTable) for (const s of all) for (const [t] of s.values) times.set(Math.round((t * 1e3 - one) / step), t);
  const sorted = [...times.values()].sort((a, b) => a - b);
  return all.map((s) => { const there = new Map(s.values); return { ...s, values: sorted.map((t): [number, string] => [t, there.get(t) ?? '0']) }; });
}

interface Props { shown: Shown; edited: Search | null; fields: Field[]; was: Series[] | null; compare: preact.ComponentChildren; actions?: preact.ComponentChildren; panel: () => Promise<boolean>; zoom: (start: number, end: number) => void; run: (query: string, change?: Partial<Asked>) => void }

// Metric shows the answer of a metric query: a chart, and each series in a table with its name, its numbers and a way to its lines.
export function Metric({ shown, edited, fields, was: other, compare, actions, panel, zoom, run }: Props) {
  const { query, answer, start, end, step, interval, search, column, meaning, rule } = shown, groups = seriesGroups(search?.pipes);
  const [copied, setCopied] = useState('');
  const [series, was] = useMemo(() => (meaning?.counts ? [filled(answer.series, start, end, step, interval), other && filled(other, start, end, step, interval)] : [answer.series, other]), [answer.series, other]);
  const sort = sortOf<By>(['name', ...heads.map(([by]) => by)], 'max'), picked = param('series');
  const unit = unitNamed(meaning?.unit), names = useMemo(() => labelsOf(series, meaning?.groups), [series]), color = useMemo(() => colorOf(series), [series]);
  const rows = useMemo(() => {
    const way = sort.down ? -1 : 1, by = sort.by;
    return rowsOf(series, was, names).sort((a, b) => (by === 'name' ? way * (a.name < b.name ? -1 : a.name > b.name ? 1 : 0) : way * ((a[by] || 0) - (b[by] || 0)) || a.i - b.i));
  }, [series, was, sort.by, sort.down]);
  // The address names the series, since another time range has them at other positions.
  const only = useMemo(() => {
    const keys = new Set(picked.split('\n')), found = series.flatMap((s, i) => (keys.has(keyOf(s)) ? [i] : []));
    return found.length ? new Set(found) : null;
  }, [series, picked]);
  // A click leaves one series, the next all; with Ctrl it switches one alone.
  const pick = (i: number, single: boolean) => {
    const next = new Set(single ? only ?? series.keys() : only?.size === 1 && only.has(i) ? [i] : []);
    if (!next.delete(i)) next.add(i);
    amend({ series: next.size === series.length ? '' : [...next].map((k) => keyOf(series[k])).join('\n') });
  };
  const head = (by: By, text: string, num: boolean) => <SortHead key={by} sort={sort} column={by} class={num ? 'num' : ''}>{text}</SortHead>;
  // A rule with OR draws whichever aggregate fired.
  const drawn = (!rule?.op && rule?.aggregate) || column?.name;
  const grouped = groups.map((g) => g.name).join(' and '), title = column ? drawn + (grouped && ` by ${grouped}`) : titleOf(query);
  const showLines = async (s: Series) => run(search ? await linesOfRow(search, groups.map((g) => s.metric[g.label!] ?? ''), shown) : linesOf(query, s), search ? { tab: 'lines' } : {});
  return (
    <div class="scroll metric" tabIndex={0} role="region" aria-label="Chart and series">
      <header class="top"><h2>{title || 'Series'} <span class="quiet">{intervalText(query)}</span></h2><span class="grow" />{actions}<Controls asked={shown.asked} search={edited} fields={fields} run={run} />{compare}
        <button class="b quiet" title="Copy as a Grafana panel" onClick={() => panel().then((done) => { setCopied(done ? 'Copied' : 'Copy failed'); setTimeout(() => setCopied(''), 4000); })}><Icon name="layout-dashboard" /><span aria-live="polite">{copied || 'Panel'}</span></button>
        <Pick icon="download" label="Download" title="Download as CSV or JSON" pick={(form) => (form === 'csv' ? save('series.csv', 'text/csv', csv(series)) : save('series.json', 'application/json', JSON.stringify(series)))}><option value="csv">CSV</option><option value="json">JSON</option></Pick></header>
      {rule?.condition && (
        <p class="quiet">
          Alert condition: {rule.condition}.{' '}
          {param('group') && rule.groups && <button class="b quiet" onClick={() => amend({ group: '' }, false)}>Show all groups</button>}
        </p>
      )}
      <Chart limit={rule?.op ? rule.limit : undefined} series={series} was={was} only={only} unit={unit} start={start} end={end} onZoom={zoom} />
      {series.length > maxLines && <p class="quiet">The chart shows {maxLines} of {series.length} series. The table lists {series.length > maxRows ? `the first ${maxRows}, and the download contains ` : ''}all of them.</p>}
      <table class="values">
        <thead><tr>{head('name', names.map((n) => groups.find((g) => g.label === n)?.name ?? n).join(', ') || 'series', false)}{heads.filter(([by]) => by !== 'change' || was).map(([by, text]) => head(by, text, true))}<th><span class="unseen">Lines</span></th></tr></thead>
        <tbody>
          {rows.slice(0, maxRows).map((r) => {
            const by = r.before === null ? null : change(r.mean, r.before);
            const value = (v: number, title?: string) => <td class="num" title={title ?? String(v)}>{Number.isFinite(v) ? written(v, unit) : '–'}</td>;
            return (
              <tr key={r.i} style={{ '--c': `var(${color(r.i)})` }}>
                <td><button class="series" aria-pressed={!only || only.has(r.i)} title={`${JSON.stringify(series[r.i].metric)}\nShow only this series. Click again to show all.`} onClick={(e) => pick(r.i, e.ctrlKey || e.metaKey)}><Name>{r.name}</Name></button></td>
                {value(r.min)}{value(r.mean)}{value(r.max)}{value(r.last, local(r.at * 1e3))}
                {by && <td class={`num ${by.up ? 'up' : 'quiet'}`}>{by.text}</td>}
                <td class="num">{(search || logPart(query)) && <button class="b quiet" title="Show the lines of this series" data-adds={search ? undefined : `→ ${linesOf(query, series[r.i])}`} onClick={() => showLines(series[r.i])}><Icon name="text-search" />Lines</button>}</td>
              </tr>
            );
          })}
        </tbody>
      </table>
    </div>
  );
}
