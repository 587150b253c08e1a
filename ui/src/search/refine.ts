// A search that the store has translated, and the searches that clicks make of it.
import { type Translation, translate } from '../api';
import { anyError, type Level, levels, onlyErrors, toLevel } from '../level';
import { isMetric, selectorOf } from '../logql';
import { endOfFilters, isSearch, strings } from './terms';
import { labelTerm } from './write';

// Search is the text in the bar with its translation. Its pipes count as its last term, so that they outlast a change of
// the other terms. A run of stages counts as a term, too, and the terms after it are those of a where.
export interface Search extends Translation {
  text: string;
  // advice has the notes on its terms and on the fields of its pipes, once they have come.
  advice?: string[];
}

// everything is the search without a term. An empty bar shows no lines.
const everything = '*';

// translated has the translations of this visit by their stage of LogQL.
const translated = new Map<string, Translation>();
const searchStage = /\| __search__=~(?:"(?:[^"\\]|\\.)*"|`[^`]*`)/g;

// searchesIn returns what the store has said about the searches in a query.
export const searchesIn = (logql: string) =>
  (logql.match(searchStage) ?? []).flatMap((stage) => translated.get(stage) ?? []);

export const withoutSearches = (logql: string) => logql.replace(searchStage, '').trim();

const allStreams = '{service_name=~".+|"}';
export const quoted = /"(?:[^"\\]|\\.)*"|`[^`]*`/.source;
const translatedSearch = `(\\{(?:${quoted}|[^}"\`])*\\})\\s*\\| __search__=~(${quoted})`;

// typed returns the search that the store translates into a selector and the string of a search stage.
export function typed(selector: string, literal: string): string | undefined {
  try {
    const terms = (literal[0] === '`' ? literal.slice(1, -1) : (JSON.parse(literal) as string)).slice(1).trim();
    const text = selector === allStreams ? terms : `${selector} ${terms}`;
    return isSearch(text) ? text : undefined;
  } catch {
    return undefined; // LogQL has escapes that JSON lacks.
  }
}

// asSearch returns the search of which a query is the translation, or else the query. The link of an alert adds a filter
// for each of its labels, which becomes a term.
export function asSearch(logql: string): string {
  const whole = new RegExp(`^${translatedSearch}((?: \\| [a-z]\\w*="[^"\\\\]+")*)$`);
  const [, selector, literal, filters] = whole.exec(logql.trim()) ?? [];
  const search = selector && typed(selector, literal);
  if (!search) return logql;
  const terms = [...filters.matchAll(/(\w+)=("[^"]+")/g)].map(
    ([, name, value]) => `${name}:${value.replace(/^"([a-z][\w.-]*)"$/, '$1')}`,
  );
  return [search, ...terms].join(' ');
}

// withTypedSearches shows the searches within a query as they were typed. The result is only for reading.
export const withTypedSearches = (logql: string) =>
  logql
    .replace(new RegExp(translatedSearch, 'g'), (whole, selector, literal) => `‹${typed(selector, literal) ?? whole}›`)
    .replace(new RegExp(`\\| __search__=~(?=["\`]\\+)(${quoted})`, 'g'), (whole, literal) => {
      const terms = typed(allStreams, literal);
      return terms ? `| where ‹${terms}›` : whole;
    });

// searchOf asks the store what a text means. It returns null for LogQL.
export async function searchOf(text: string, start: number, end: number, signal?: AbortSignal): Promise<Search | null> {
  if (!isSearch(text)) return null;
  const translation = await translate(text, start, end, signal);
  for (const stage of translation.logql.match(searchStage) ?? []) translated.set(stage, translation);
  if (translation.pipes) translation.pipes.text = translation.pipes.text.replace(/^\|\s*/, '| ');
  const terms = translation.terms.filter((term) => term !== everything).concat(translation.pipes?.text ?? []);
  return { ...translation, text, terms };
}

// logqlOf returns the LogQL of a search, or the text itself if it is LogQL.
export const logqlOf = async (text: string, start: number, end: number, signal?: AbortSignal) =>
  (await searchOf(text, start, end, signal))?.logql ?? text;

export const hasSubsearch = (logql: string) => /[:=]\[found(\]| \\?")/.test(logql);
export const needsRange =
  'A live tail or an alert cannot use in(…), because a subsearch takes its values from one time range. Remove it, or list the values.';

export const isPipe = (term: string) => /^\|\s/.test(term) && endOfFilters(term) === 0;
export const isStage = (term: string) => /^(\|\s|([|!][=~>])[\s"])/.test(term) && !isPipe(term);

// hasStages is true for a run of stages, and for a log query that is more than a selector, if only by a comment.
export const hasStages = (term: string) =>
  isStage(term) || (!isSearch(term) && (term.trim().indexOf('{') > 0 || /\}\s*\S/.test(term.replace(strings, '""'))));

// comparesLabels is true if a stage compares a number. Such a search may find more lines without its pipes, because only
// before pipes is a comparison false for a value that it cannot read.
export const comparesLabels = ({ terms }: Search) =>
  terms.some((term) => hasStages(term) && /[<=>]\s*[-+]?\.?\d/.test(term.replace(strings, '""')));

// gapAfter separates a term from the next one. A comment of LogQL would take the rest of its line.
const gapAfter = (term: string) => (hasStages(term) && /#|\/\//.test(term.replace(strings, '""')) ? '\n' : ' ');

const lastOf = (terms: string[]) => terms.findLast((term) => term && !isPipe(term)) ?? '';

// filtersOf writes some terms. Those that follow stages get a where, so that they see the labels of the stages.
function filtersOf(terms: string[]): string {
  const parts: string[] = [];
  const seen = new Set<string>();
  for (const term of terms.filter((term) => term && !isPipe(term))) {
    const last = parts.at(-1);
    if (isStage(term)) {
      if (!last) parts.push(everything);
      // No stage can directly follow a log query in parentheses.
      else if (last[0] === '(' && hasStages(last)) parts.push('| where *');
      // Before != or !~, a word would become the name of a field.
      else if (/^![=~]/.test(term) && !hasStages(last) && !/([)}]|[:=<>]\S+)$/.test(last.replace(strings, '""')))
        parts[parts.length - 1] = `(${last})`;
      seen.clear();
      // The filter !> is text unless it follows a stage. After drop or keep, != and !~ would test their last label.
      const isMisread = hasStages(last ?? '')
        ? /^![=~]/.test(term) && /\|\s*(drop|keep)\s[^|]*$/.test(last!.replace(strings, '""'))
        : term.startsWith('!>');
      parts.push(isMisread ? `|= "" ${term}` : term);
    } else if (!seen.has(term)) {
      if (last && hasStages(last)) parts.push('| where');
      seen.add(term);
      parts.push(term);
    }
  }
  return parts.map((part, i) => (i ? gapAfter(parts[i - 1]) : '') + part).join('') || everything;
}

// withPipes returns the search for some terms with other pipes, or with none.
export function withPipes(terms: string[], pipes = ''): string {
  return filtersOf(terms) + (pipes && `${gapAfter(lastOf(terms))}| ${pipes}`);
}

// forTyping is withPipes for the result of a click, at whose end the user may type a term. LogQL would take status>=500
// for a part of a label filter, and refuse it after a parser, so these get a where.
export function forTyping(terms: string[], pipes = ''): string {
  const text = withPipes(terms);
  const last = lastOf(terms);
  const takesTerm = pipes || !hasStages(last) || isSearch(`${isSearch(text) ? `{a="b"} ${last}` : text} a>1`);
  return withPipes(takesTerm ? terms : [...terms, everything], pipes);
}

const joined = (terms: string[]) => withPipes(terms, terms.find(isPipe)?.slice(2));

// withLog puts another log query before the pipes of a staged search, if there is one.
export const withLog = (search: Search | null, log: string) => withPipes([log], search?.pipes?.text.slice(2));

// continued writes a log query as a search, if the store has made it from the LogQL of that search by one more matcher
// and by more stages. Any other query stays LogQL. Terms can be typed after either.
export function continued(search: Pick<Search, 'terms' | 'logql' | 'staged'> | null, query: string): string {
  if (isMetric(query)) return query;
  if (!search || search.staged) return forTyping([query]);
  const [selector, own] = [search.logql, query].map((text) => selectorOf(text) ?? '');
  const start = own + search.logql.slice(selector.length);
  const [, name, value] = (own !== selector && /(\w+)="([^"\\]+)"\}$/.exec(own)) || [];
  if (!query.startsWith(start) || (own !== selector && name !== 'service_name')) return forTyping([query]);
  return forTyping([...search.terms, name ? labelTerm(name, value) : '', query.slice(start.length).trim()]);
}

export const withTerm = (terms: string[], ...more: string[]) => joined([...terms, ...more]);
// addition returns the text that more terms append to a search or a log query, or else the last of them.
export function addition(terms: string[], more: string[]): string {
  const [before, after] = [withPipes(terms), withPipes(more)];
  return (after.startsWith(before) && after.slice(before.length).trim()) || more.at(-1)!;
}

export const withoutTerm = (terms: string[], term: string) => joined(terms.filter((other) => other !== term));

// levelTerm is the term that the legend of the histogram writes. It is empty for all levels.
export const levelTerm = (levels: Level[]) =>
  levels.length > 1 ? `level:(${levels.join(' OR ')})` : levels.map((level) => `level:${level}`).join();

// compared returns the levels that stand in a relation to one level. The list of levels begins with the worst.
function compared(operator: string, level: Level): Level[] {
  const known = levels.filter((other) => other !== 'unknown');
  const at = (known as Level[]).indexOf(level);
  return known.filter((_, i) => (i === at ? operator.endsWith('=') : i < at === operator.startsWith('>')));
}

// levelsOf returns the levels that a term keeps, or null if the term is no plain list or comparison of levels.
export function levelsOf(term: string): Level[] | null {
  const [, operator, bound] = /^level:?\s*([<>]=?)\s*([a-zA-Z]+)$/.exec(term) ?? [];
  if (bound) return toLevel(bound) === 'unknown' ? null : compared(operator, toLevel(bound));
  const names = /^level[:=]\(?([a-zA-Z]+(?: OR [a-zA-Z]+)*)\)?$/.exec(term)?.[1].split(' OR ');
  return names?.every((name) => name === 'unknown' || toLevel(name) !== 'unknown') ? names.map(toLevel) : null;
}

// withLevels replaces the levels that a search keeps.
export const withLevels = (terms: string[], levels: Level[]) =>
  joined([...terms.filter((term) => !levelsOf(term)), levelTerm(levels)]);

const errorTerm = /(?<=^|[\s(])(?<!NOT )level[:=](?:err(?:or)?|"error")(?=$|[\s)"`])/gi;
const errorStage = /\|\s*detected_level\s*=~?\s*["`]error["`](?=\s*(?:$|[|[)]))/g;

// withWorseLevels returns a query that also finds critical and fatal lines, in place of one that keeps only the level
// error. For any other query it returns undefined.
export function withWorseLevels(query: string): string | undefined {
  if (/level\W+(critical|fatal)\b/i.test(query)) return undefined;
  const widened = (search: string) => search.replace(errorTerm, anyError);
  // A phrase is matched as a whole, so that the text within it stays.
  const wider = isSearch(query)
    ? query.replace(/(?<=^|[\s(-])"(?:[^"\\]|\\.)*"|(?:NOT )?\S+/g, (part) => (part[0] === '"' ? part : widened(part)))
    : query.replace(searchStage, widened).replace(errorStage, onlyErrors);
  return wider === query ? undefined : wider;
}
