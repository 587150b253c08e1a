// The pipes that clicks write. The store has taken the search apart, and it alone translates the result.
import { type Cell, type Column, type Figure, type Pipes, searchTable, type Times } from '../api';
import { logPart, quote } from '../logql';
import { comparesLabels, type Search, withPipes } from './refine';
import { nameText } from './write';

// Stats is the pipe stats with those behind it. by has the fields as they are written.
export interface Stats {
  figures: Pick<Figure, 'text' | 'name'>[];
  by: string[];
  steps: Pipes['steps'];
}

export const figure = (text: string, name = text) => ({ text, name });

// statisticsOf is the pipe for the distribution and the sum of a field's numbers.
export const statisticsOf = (field: string) =>
  `stats count(), ${['p50', 'p95', 'p99', 'max', 'sum'].map((name) => `${name}(${field})`).join(', ')}`;

export const isTable = (pipes?: Pipes) => !!(pipes?.count || pipes?.histogram || pipes?.fields);

export const groupText = ({ name, text }: Pipes['groups'][0]) => text ?? nameText(name);

// seriesGroups leaves out a grouping by time, which has no label.
export const seriesGroups = (pipes?: Pipes) => pipes?.groups.filter(({ label }) => label) ?? [];

// columnText writes the name of a column in a pipe that follows stats.
export const columnText = (name: string) => (/^(_time|[\w.]+\([^"()]*\))$/.test(name) ? name : nameText(name));

export const statsOf = ({ pipes }: Search): Stats =>
  pipes?.count ? { ...pipes, by: pipes.groups.map(groupText) } : { figures: [figure('count()')], by: [], steps: [] };

// withStats returns the search with another table. The pipes that read a removed column go with it, and so
// does a choice of columns, which would hide a new one.
export function withStats(search: Search, change: Partial<Stats>): string {
  const { figures, by, steps } = { ...statsOf(search), ...change };
  const { groups = [], fields } = search.pipes ?? {};
  const kept = [...groups.filter((group) => by.includes(groupText(group))), ...figures];
  const has = (name: string) => kept.some((column) => column.name === name);
  const columns = new Set(figures.map(({ text, name }) => (text === name ? text : `${text} as ${nameText(name)}`)));
  const stats = `stats ${[...columns].join(', ')}${by.length ? ` by ${by.join(', ')}` : ''}`;
  const rest = steps.filter((step) => step.columns.every(has)).map((step) => step.text);
  if (fields && !change.by && !change.figures) rest.push(`fields ${fields.map(columnText).join(', ')}`);
  return withPipes(search.terms, [stats, ...rest].join(' | '));
}

export const isSort = (step: Pipes['steps'][0]) => step.text.startsWith('sort');

// sortedBy replaces the last order of some steps, so that a limit behind it ranks all groups anew.
export function sortedBy(steps: Pipes['steps'], name: string, down: boolean): Pipes['steps'] {
  const text = `sort ${columnText(name)}${down ? ' desc' : ''}`;
  const at = steps.findLastIndex(isSort);
  return steps.toSpliced(Math.max(at, 0), at < 0 ? 0 : 1, { text, columns: [name] });
}

// chartable returns the columns that have a course over time.
export const chartable = (pipes?: Pipes) => pipes?.figures.filter(({ unit }) => unit !== 'timestamp') ?? [];

// chosen returns the column of a name. Without one it takes the last, as tables mostly begin with a count.
export const chosen = (figures: Figure[], name?: string) => figures.find((f) => f.name === name) ?? figures.at(-1);

// forAlert returns the search with one column. Any other pipes stay, so that the store applies or refuses them.
export function forAlert(search: Search, column: string): string {
  const one = chosen(search.pipes?.figures ?? [], column);
  if (!one || !search.pipes!.steps.every(isSort)) return search.text;
  // The form counts the lines of a search by itself, for each service.
  const onlyCounts = one.logql === search.pipes?.count && !search.pipes?.groups.length && !comparesLabels(search);
  return !onlyCounts ? withStats(search, { figures: [figure(one.text)], steps: [] }) : withPipes(search.terms);
}

// withoutRanking returns the search without top, limit, a histogram or pipes that list lines, if it has any.
export function withoutRanking(search: Search) {
  const { pipes } = search;
  if (!pipes?.count) return pipes && withPipes(search.terms);
  if (!pipes.steps.some(({ text }) => text.startsWith('limit'))) return;
  const steps = pipes.steps.filter(({ text }) => text.startsWith('where'));
  return withStats(search, { steps, figures: pipes.figures.slice(steps.length ? 0 : -1) });
}

// groupFilter is the filter of LogQL for the lines of a row.
export const groupFilter = (groups: Column[], row: Cell[]) =>
  groups.map(({ label }, i) => `${label}=${quote(String(row[i]))}`).join(' and ');

const mostSeries = 50;

// loadChart draws a column over time. If pipes choose among the groups, or if these are more than the store returns,
// the chart has the first rows of the table.
export async function loadChart<T>(
  search: Search,
  column: Figure,
  times: Times,
  signal: AbortSignal,
  load: (query: string) => Promise<T>,
): Promise<[T, warnings: string[]]> {
  const { text, logql, pipes } = search;
  const groups = seriesGroups(pipes);
  // Pipes that choose among rows by time do not choose series.
  const byTime = groups.length < pipes!.groups.length;
  const steps = byTime ? [] : pipes!.steps;
  try {
    if (!groups.length || steps.every(isSort)) return [await load(column.logql), []];
  } catch (error) {
    if (!/maximum number of series/.test((error as Error).message)) throw error;
  }
  const whole =
    byTime || pipes!.fields ? withStats(search, { by: groups.map(groupText), steps }) : (pipes!.resolved ?? text);
  const q = steps.length ? whole : `${whole} | ${sortedBy([], column.name, true)[0].text}`;
  const { rows, cut, warnings } = await searchTable({ q, limit: mostSeries }, times, signal);
  const extraction = logPart(pipes!.count!)!.slice(logql.length);
  const filter = rows.map((row) => `(${groupFilter(groups, row)})`).join(' or ') || `${groups[0].label}!~".*"`;
  const found = await load(column.logql.split(extraction).join(`${extraction} | ${filter}`));
  const which = steps.length ? 'first' : 'top';
  return [found, cut ? [...warnings, `The chart shows only the ${which} ${mostSeries} groups.`] : warnings];
}

// fieldsOf names the fields that pipes read. The store's notes on two searches differ only by these and the terms.
export const fieldsOf = (pipes?: Pipes) =>
  pipes &&
  `${[pipes.groups.map((g) => g.name), pipes.figures.map((f) => f.text), pipes.histogram, pipes.sort_by, pipes.fields]}`;
