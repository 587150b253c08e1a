// The LogQL of a search. Labels go into the selector and words into line filters, where the store finds them fastest.
import { accessParser, serverErrors } from '../explore/fields/access';
import { conversion } from '../explore/fields/clicks';
import { levelFilter } from '../explore/fields/levels';
import { toLevel } from '../level';
import { addMatcher, escapeRegExp, quote } from '../logql';
import { misspelt } from './nearest';
import type { Field, Labels } from './schema';
import type { Clause, Term } from './terms';

type Fields = Map<string, Field>;

// Known is what was found out about the lines. attributes has the attributes in which a word occurs.
export interface Known {
  labels: Labels;
  fields: Fields;
  attributes: Map<string, string[]>;
}

// aliasesOf maps the names that other tools have to those of the store.
export const aliasesOf = ({ service, names }: Labels) =>
  new Map([
    ...(names.includes('service') ? [] : [['service', service] as const]),
    ['level', 'detected_level'],
    ['severity', 'detected_level'],
  ]);

function nameOf(term: Term, labels: Labels, fields?: Fields): string {
  const name = term.field!.name.replace(/\W/g, '_');
  const alias = aliasesOf(labels).get(name.toLowerCase());
  // A store that detects no levels has them in the label or field itself.
  const own = fields?.has(name) || labels.names.includes(name);
  if (alias === 'detected_level' && fields && own && !fields.has(alias)) return name;
  // A level that the store does not know, such as level=30, is the value of a field.
  if (alias === 'detected_level' && fields?.get(name)?.values.has(term.field!.value)) {
    return toLevel(term.field!.value) === 'unknown' ? name : alias;
  }
  return alias ?? name;
}

const opposite: Record<string, string> = { '=': '!=', '!=': '=', '=~': '!~', '!~': '=~' };
const complement: Record<string, string> = { '>': '<=', '>=': '<', '<': '>=', '<=': '>' };

// matchOf returns the operator and the value of a term that compares texts. pay* and 5xx become expressions.
function matchOf({ not, field }: Term): [op: string, value: string] {
  let { op, value } = field!;
  if (op === ':') op = '=';
  if ((op === '=' || op === '!=') && !field!.quoted && /\*|^[1-5]xx$/i.test(value)) {
    value = /^[1-5]xx$/i.test(value) ? `${value[0]}..` : value.split('*').map(escapeRegExp).join('.*');
    if (value === '.*') value = '.+';
    op = op === '=' ? '=~' : '!~';
  }
  return [not ? opposite[op] : op, value];
}

// narrow moves the clauses about one label into the selector, and returns the other clauses.
export function narrow(selector: string, clauses: Clause[], labels: Labels): [string, Clause[]] {
  const rest: Clause[] = [];
  let narrowed = selector;
  for (const clause of clauses) {
    const names = clause.map((term) => (term.field && !complement[term.field.op] ? nameOf(term, labels) : ''));
    const [name] = names;
    const matches = labels.names.includes(name) && names.every((n) => n === name) ? clause.map(matchOf) : [];
    if (matches.length === 1) narrowed = addMatcher(narrowed, name, ...matches[0]);
    else if (matches.length > 1 && matches.every(([op]) => op[0] === '=')) {
      const values = matches.map(([op, value]) => (op === '=' ? escapeRegExp(value) : value));
      narrowed = addMatcher(narrowed, name, '=~', values.join('|'));
    } else rest.push(clause);
  }
  return [narrowed, rest];
}

// isWord tells whether a term is searched for as text. A colon also stands in URLs and messages, so it makes a field
// only behind a name that exists, or nearly does.
export function isWord(term: Term, labels: Labels, fields: Fields): boolean {
  if (!term.field) return true;
  if (complement[term.field.op]) return conversion(term.field.value) === null;
  if (term.field.op !== ':') return false;
  const names = [...labels.names, ...[...aliasesOf(labels)].flat(), ...fields.keys()];
  return /^(\/\/|:)/.test(term.field.value) || !misspelt(nameOf(term, labels), names);
}

export const wordExpression = (term: Term) => (term.exact ? '' : '(?i)') + escapeRegExp(term.text);

// inAttribute is the filter for an attribute that contains a word, or that does not.
export const inAttribute = (name: string, term: Term, not: boolean) =>
  `${name}${not ? '!~' : '=~'}${quote(`${term.exact ? '' : '(?i)'}.*${escapeRegExp(term.text)}.*`)}`;

// numberFor writes a number in the unit that the values of a field have.
function numberFor(name: string, value: string, field?: Field): string {
  const withUnits = field && [...field.values].every((v) => conversion(v) === 'duration');
  if (conversion(value) === '') return withUnits ? `${value}ms` : value;
  const [, digits, unit] = /^([\d.]+)(ms|s)$/.exec(value) ?? [];
  const millis = Number(digits) * (unit === 's' ? 1e3 : 1);
  if (!unit || withUnits) return value;
  return /_(ms|millis)$/.test(name) ? String(millis) : field?.from.has('access') ? String(millis / 1e3) : value;
}

// Pipeline gathers the stages of a search in the order in which they must run.
class Pipeline {
  private lineFilters: string[] = [];
  private formats = new Set<string>();
  private expressions = new Set<string>();
  private filters: string[] = [];
  private captures: string[] = [];
  private compares = false;

  constructor(private known: Known) {}

  add(clause: Clause) {
    const { labels, fields, attributes } = this.known;
    const words = clause.filter((term) => isWord(term, labels, fields));
    const [first] = clause;
    if (words.length === 1 && clause.length === 1 && first.not) {
      this.lineFilters.push(`!~ ${quote(wordExpression(first))}`);
      for (const name of attributes.get(first.text) ?? []) this.filters.push(inAttribute(name, first, true));
    } else if (words.length === clause.length && words.every((w) => !w.not && !attributes.get(w.text)?.length)) {
      const any = `(?i)${words.map((word) => escapeRegExp(word.text)).join('|')}`;
      this.lineFilters.push(first.exact ? `|= ${quote(first.text)}` : `|~ ${quote(any)}`);
    } else {
      this.filters.push(clause.map((term) => (words.includes(term) ? this.word(term) : this.field(term))).join(' or '));
    }
  }

  // word returns a label filter for a word, since a line filter cannot be one of several alternatives.
  private word(term: Term): string {
    const capture = `in_text${this.captures.length ? this.captures.length + 1 : ''}`;
    this.captures.push(capture);
    this.expressions.add(`| regexp ${quote(`(?P<${capture}>${wordExpression(term)})`)}`);
    const others = (this.known.attributes.get(term.text) ?? []).map((name) => inAttribute(name, term, term.not));
    return term.not ? `(${[`${capture}=""`, ...others].join(' and ')})` : [`${capture}!=""`, ...others].join(' or ');
  }

  private field(term: Term): string {
    const { labels, fields } = this.known;
    const name = nameOf(term, labels, fields);
    const { op, value } = term.field!;
    if (name === 'detected_level' && !complement[op]) return this.level(term);
    if (!labels.names.includes(name)) this.parse(name);
    if (!complement[op]) {
      const [operator, text] = matchOf(term);
      return `${name}${operator}${quote(text)}`;
    }
    this.compares = true;
    const number = numberFor(name, value, fields.get(name));
    return term.not ? `${name}="" or ${name} ${complement[op]} ${number}` : `${name} ${op} ${number}`;
  }

  private level(term: Term): string {
    const [op, value] = matchOf(term);
    const level = toLevel(value);
    if (level === 'unknown' || op.includes('~')) return `detected_level${op}${quote(value)}`;
    const filter = levelFilter([level]);
    const withAccessLog = level === 'error' && this.known.fields.get('status')?.from.has('access');
    if (withAccessLog) this.expressions.add(serverErrors.marker);
    if (op === '=') return withAccessLog ? `${filter} ${serverErrors.included}` : filter;
    const other = filter.replace('=~', '!~').replace('="', '!="');
    return withAccessLog ? `${other} ${serverErrors.excluded}` : other;
  }

  // parse adds the parsers that may find a field. A sample can miss a rare field, so every format that the lines have
  // is parsed, unless the field was seen as an attribute only.
  private parse(name: string) {
    const { fields } = this.known;
    const from = fields.get(name)?.from;
    if (from?.has('access')) this.expressions.add(accessParser(name));
    if (from?.size === 1 && from.has('metadata')) return;
    for (const format of ['json', 'logfmt'] as const) {
      if (!from || [...fields.values()].some((field) => field.from.has(format))) this.formats.add(format);
    }
  }

  stages(): string[] {
    // Lines that are no JSON get an error, with which they would pass every comparison of numbers.
    const mixed = this.formats.has('json');
    const onlyJSON = [...this.known.fields].every(
      ([name, { from }]) => name === 'detected_level' || (from.size === 1 && from.has('json')),
    );
    return [
      ...this.lineFilters,
      ...['json', 'logfmt'].filter((format) => this.formats.has(format)).map((format) => `| ${format}`),
      ...(mixed && !onlyJSON ? ['| drop __error__, __error_details__'] : []),
      ...this.expressions,
      ...this.filters.map((filter) => `| ${filter}`),
      ...(this.compares ? ['| __error__=""'] : []),
      ...(this.captures.length ? [`| drop ${this.captures.join(', ')}`] : []),
    ];
  }
}

// compile returns the query for clauses that narrow has left.
export function compile(selector: string, clauses: Clause[], known: Known): string {
  const pipeline = new Pipeline(known);
  for (const clause of clauses) pipeline.add(clause);
  return [selector, ...pipeline.stages()].join(' ');
}
