// What the menus of a line offer, with the search term or LogQL that each choice writes.
import type { Entry } from '../../api';
import { copy as copyText } from '../../saved/copy';
import { withTerm } from '../../search/refine';
import { fieldText, labelTerm, phrase, termOf } from '../../search/write';
import services from '../../servicelabels.json';
import { plain } from '../lines/ansi';
import { accessFields } from './access';
import { conversion, countBy, countText, draw, isIdentifier, titleOf, valuesOf, type Op, type Value } from './clicks';
import { narrowed } from './rewritten';
import type { Choice } from '../menu';

// Selection narrows lines to one service, if it names one, and then by stages of LogQL.
export interface Selection { service?: string; stages: string }

export interface Acts {
  // query is the LogQL that gave the lines; apply runs the LogQL that it is turned into.
  query: string;
  apply: (change: (query: string) => string) => void;
  // filter narrows the lines by a word or by a value, as narrowed does. adds is the text that it would write, for data-adds.
  filter: (op: Op, by: Value | string, parsers?: (query: string) => string) => void;
  adds: (op: Op, by: Value | string) => string;
  // narrow adds a selection to the search or the LogQL in the bar. The pipes stay, unless it is given others.
  narrow: (by: Selection, pipes?: string, tab?: string) => void;
  // terms is set while the bar holds a search without stages. source is what pipes follow: these terms, or the log query.
  // pipe runs it, or other terms, with other pipes.
  terms?: string[];
  source: string[];
  pipe: (pipes: string, tab?: string, terms?: string[]) => void;
  // follow looks for an identifier in the lines of all services.
  follow: (id: string) => void;
  columns: string[];
  column: (name: string) => void;
}

const short = (text: string) => { const t = plain(text).replace(/\s+/g, ' '); return t.length > 40 ? t.slice(0, 39) + '…' : t; };
export const copy = (text: string) => copyText(plain(text));

const filterChoice = (icon: Choice['icon'], text: string, op: Op, by: Value | string, acts: Acts): Choice =>
  ({ icon, text, code: acts.adds(op, by), act: () => acts.filter(op, by) });

function follow(value: string, acts: Acts): Choice[] {
  return isIdentifier(value) ? [{ text: 'Search all services for this ID', icon: 'waypoints', code: phrase(value), act: () => acts.follow(value) }] : [];
}

// chartOfSearch is a choice that draws some pipes. The lines of one request would be a single point, so the service
// that wrote the value takes the place of an ID.
function chartOfSearch(e: Entry, { terms = [], pipe }: Acts, pipes: string, more = '') {
  const kept = terms.filter((term) => !isIdentifier(term.replace(/^[\w.]+:|"/g, ''))), label = services.find((s) => e.labels[s]);
  const service = kept.length < terms.length && label ? labelTerm(label, e.labels[label]) : '';
  return { code: `| ${pipes}`, act: () => pipe(pipes, 'chart', [...kept, service, more]) };
}

// counting is the choice that counts the lines by a value over time.
export const counting = (e: Entry, v: Value, acts: Acts) => (acts.terms
  ? chartOfSearch(e, acts, `top 10 ${fieldText(v)}`, v.from === 'label' || v.from === 'metadata' ? '' : `${fieldText(v)}:*`)
  : { code: `sum by (${v.name}) (count_over_time(…))`, act: () => acts.apply((q) => countBy(q, v, e)) });

function filters(e: Entry, v: Value, acts: Acts): Choice[] {
  const number = conversion(v.value), { apply } = acts;
  // A field of an access log keeps its unit when the query has parsed it already.
  const compared: Value = accessFields(e).get(v.name) === v.value ? { ...v, from: 'access' } : v;
  return [
    filterChoice('equal', `Filter for ${titleOf(v)} = ${short(v.value)}`, '=', v, acts),
    filterChoice('equal-not', `Filter out ${titleOf(v)} = ${short(v.value)}`, '!=', v, acts),
    ...(number === null ? [] : [filterChoice('chevron-right', `Greater than ${v.value}`, '>', compared, acts), filterChoice('chevron-left', `Less than ${v.value}`, '<', compared, acts)]),
    { icon: 'chart-column', text: `Count by ${titleOf(v)} over time`, ...counting(e, v, acts) },
    ...(number === null ? [] : [{ icon: 'chart-line' as const, text: `Chart ${titleOf(v)} over time`, code: `avg_over_time(… | unwrap ${number ? `${number}(${v.name})` : v.name})`, act: () => apply((q) => draw(q, v, e)), ...(acts.terms && chartOfSearch(e, acts, `stats avg(${fieldText(v)})`)) }]),
  ];
}

// valueChoices is for the value of a field or label.
export const valueChoices = (e: Entry, v: Value, acts: Acts): Choice[] => [
  ...follow(v.value, acts),
  ...filters(e, v, acts),
  { icon: 'columns-3', text: acts.columns.includes(titleOf(v)) ? 'Remove column' : `Show ${titleOf(v)} as a column`, act: () => acts.column(titleOf(v)) },
  { icon: 'copy', text: 'Copy value', act: () => copy(v.value) },
];

// wordChoices is for a word of the line, which may be the value of a field, too.
export function wordChoices(e: Entry, word: string, acts: Acts): Choice[] {
  const { apply } = acts;
  const field = valuesOf(e).find((v) => v.value === word && v.from !== 'label');
  // A line filter misses a word that the line has only with escapes, such as caf\u00e9 in JSON. A term finds it.
  const needsTerm = !e.line.includes(word), isSearch = acts.terms || needsTerm;
  const adds = (op: Op) => (needsTerm ? termOf(op, word) : acts.adds(op, word));
  const filter = (op: Op) => ({ code: adds(op), act: () => (needsTerm ? apply(() => withTerm(acts.source, adds(op))) : acts.filter(op, word)) });
  return [
    ...follow(word, acts),
    ...(field ? filters(e, field, acts) : []),
    { icon: 'search', text: `Filter for “${short(word)}”`, ...filter('=') },
    { icon: 'equal-not', text: `Filter out “${short(word)}”`, ...filter('!=') },
    { icon: 'chart-column', text: 'Count matching lines over time', code: isSearch ? '| stats count()' : 'sum(count_over_time(…))', act: () => (isSearch ? acts.pipe('stats count()', 'chart', needsTerm ? [...acts.source, adds('=')] : narrowed(acts.source, '=', word)) : apply((q) => countText(q, word))) },
    { icon: 'copy', text: 'Copy word', act: () => copy(word) },
  ];
}
