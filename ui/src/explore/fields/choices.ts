// What the menus of a line offer, with the LogQL that each choice writes.
import type { Entry } from '../../api';
import { quote } from '../../logql';
import { copy as copyText } from '../../saved/copy';
import { plain } from '../lines/ansi';
import { conversion, countBy, countText, draw, filterText, filterValue, isIdentifier, parserStage, valuesOf, type Value } from './clicks';
import type { Choice } from '../menu';

export interface Acts {
  // query gave the lines; apply runs what it is turned into.
  query: string;
  apply: (change: (query: string) => string) => void;
  // follow looks for an identifier in the lines of all services.
  follow: (id: string) => void;
  columns: string[];
  column: (name: string) => void;
}

const short = (text: string) => { const t = plain(text).replace(/\s+/g, ' '); return t.length > 40 ? t.slice(0, 39) + '…' : t; };
export const copy = (text: string) => copyText(plain(text));

// stage writes a filter as it will stand in the query, with the parser if that comes along.
export function stage(query: string, op: '=' | '!=', v: Value): string {
  const filter = `${v.name}${op}${quote(short(v.value))}`;
  if (v.from === 'label') return `{${filter}}`;
  const bare = filterValue(query, op, { ...v, from: 'parsed' }).length;
  return `${filterValue(query, op, v).length > bare ? `${parserStage(v)} ` : ''}| ${filter}`;
}

function follow(value: string, acts: Acts): Choice[] {
  return isIdentifier(value) ? [{ text: 'Follow it through all services', icon: 'waypoints', code: `|= ${quote(short(value))}`, act: () => acts.follow(value) }] : [];
}

function filters(e: Entry, v: Value, { query, apply }: Acts): Choice[] {
  const number = conversion(v.value);
  return [
    { icon: 'equal', text: `Only ${v.name} = ${short(v.value)}`, code: stage(query, '=', v), act: () => apply((q) => filterValue(q, '=', v)) },
    { icon: 'equal-not', text: `Without ${v.name} = ${short(v.value)}`, code: stage(query, '!=', v), act: () => apply((q) => filterValue(q, '!=', v)) },
    { icon: 'chart-column', text: `Count by ${v.name} over time`, code: `sum by (${v.name}) (count_over_time(…))`, act: () => apply((q) => countBy(q, v, e)) },
    ...(number === null ? [] : [{ icon: 'chart-line' as const, text: `Draw ${v.name} over time`, code: `avg_over_time(… | unwrap ${number ? `${number}(${v.name})` : v.name})`, act: () => apply((q) => draw(q, v, e)) }]),
  ];
}

// valueChoices is for the value of a field or label.
export const valueChoices = (e: Entry, v: Value, acts: Acts): Choice[] => [
  ...follow(v.value, acts),
  ...filters(e, v, acts),
  { icon: 'columns-3', text: acts.columns.includes(v.name) ? 'Remove the column' : `Show ${v.name} as a column`, act: () => acts.column(v.name) },
  { icon: 'copy', text: 'Copy the value', act: () => copy(v.value) },
];

// wordChoices is for a word of the line, which may be the value of a field, too.
export function wordChoices(e: Entry, word: string, acts: Acts): Choice[] {
  const { apply } = acts;
  const field = valuesOf(e).find((v) => v.value === word && v.from !== 'label');
  return [
    ...follow(word, acts),
    ...(field ? filters(e, field, acts) : []),
    { icon: 'search', text: `Only lines with “${short(word)}”`, code: `|= ${quote(short(word))}`, act: () => apply((q) => filterText(q, '|=', word)) },
    { icon: 'equal-not', text: `Without “${short(word)}”`, code: `!= ${quote(short(word))}`, act: () => apply((q) => filterText(q, '!=', word)) },
    { icon: 'chart-column', text: 'Count such lines over time', code: 'sum(count_over_time(…))', act: () => apply((q) => countText(q, word)) },
    { icon: 'copy', text: 'Copy the word', act: () => copy(word) },
  ];
}
