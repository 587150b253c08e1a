// What the address asks the page for queries to show.
import type { Direction } from '../api';
import { isMetric } from '../logql';
import { asSearch, continued } from '../search/refine';
import type { Range } from '../time';
import { go, param, type Place } from '../url';
import { view } from './table/address';

export interface Asked {
  query: string;
  range: Range;
  limit: number;
  direction: Direction;
  tab: string;
  // column is the one that the chart of a search draws.
  column: string;
  // rule is the expression of an alert whose chart is shown, and group has the labels of that alert.
  rule: string;
  group: string;
  // versus is the time that is drawn over this one; trace is an identifier whose lines stand on one time axis.
  versus: '' | 'before' | 'yesterday';
  trace: string;
  // marked is the time of a line that the address points at; turn changes when the same is to be asked again.
  marked: string;
  // hash tells the marked line from others of its time.
  hash: string;
  // around is the query of the lines that are shown as the context of the line with the time at and the hash of.
  around: string;
  at: string;
  of: string;
  // columns replace those that the browser remembers, unless they are null.
  columns: string[] | null;
  turn: number;
}

const rangeKey = 'logstore.range';

function lastRange(): Range | null {
  try { return JSON.parse(sessionStorage.getItem(rangeKey) ?? 'null'); } catch { return null; }
}

export const keepRange = (r: Range) => sessionStorage.setItem(rangeKey, JSON.stringify({ from: r.from, to: r.to }));

export function askedBy({ params }: Place): Asked {
  const get = (name: string, usual: string) => params.get(name) || usual;
  const instant = (name: string) => /^\d{7,19}$/.exec(get(name, ''))?.[0] ?? '';
  const versus = get('vs', '');
  // A place without a query and a time, such as a link to this page, is at the time that was looked at last.
  const last = params.get('q') || params.get('from') ? null : lastRange();
  const ofAlert = get('as', '') === 'search';
  return {
    query: ofAlert && get('q', '') ? continued(null, asSearch(get('q', ''))) : get('q', ''), range: last ?? { from: get('from', 'now-1h'), to: get('to', 'now') }, limit: Number(get('limit', '')) || 500,
    direction: get('dir', '') === 'forward' ? 'forward' : 'backward', tab: get('tab', 'lines'), marked: instant('line'), turn: Number(get('run', '')) || 0,
    versus: versus === 'before' || versus === 'yesterday' ? versus : '', trace: get('trace', ''), column: get('column', ''),
    rule: get(ofAlert && isMetric(get('q', '')) ? 'q' : 'rule', ''), group: get('group', ''),
    hash: get('hash', ''), around: instant('at') && get('around', ''), at: instant('at'), of: get('of', ''), columns: params.get('cols') ? get('cols', '').split(',') : null,
  };
}

const usual = { limit: 500, direction: 'backward', tab: 'lines', turn: 0, versus: '' };

// ask changes the address, and with it what is shown. What is as usual stays out of it.
export function ask(a: Asked, replace = false) {
  const said = (name: keyof typeof usual) => (a[name] === usual[name] ? '' : String(a[name]));
  const hasSameChart = a.query === param('q') && a.column === param('column') && said('tab') === param('tab');
  go('explore', {
    ...(hasSameChart && { rule: a.rule, group: a.group }),
    q: a.query, from: a.range.from, to: a.range.to, limit: said('limit'), dir: said('direction'), tab: said('tab'), line: a.marked, run: said('turn'), vs: said('versus'), trace: a.trace,
    hash: a.marked && a.hash, around: a.around, at: a.around && a.at, of: a.around && a.of, cols: a.columns?.join(',') ?? '', column: a.tab === 'chart' ? a.column : '', ...view(),
  }, replace);
}
