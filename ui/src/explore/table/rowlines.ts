// The query for the lines that a row or a bar has counted.
import { type Cell, type Column, searchTable, type Times } from '../../api';
import { logPart } from '../../logql';
import { groupFilter, seriesGroups } from '../../search/pipes';
import { comparesLabels, continued, forTyping, type Search, withPipes } from '../../search/refine';
import { labelTerm, nameText } from '../../search/write';
import { unitNamed } from '../charts/measure';
import { counted, loadNumber } from './groups';

// isExact tells whether a search finds as many lines as a log query. A term may find more than a label filter, because
// a line counts under its first value only, but matches each of its values.
export const isExact = (terms: string[], exact: string, times: Times) =>
  Promise.all([
    searchTable({ q: withPipes(terms, 'stats count') }, times),
    loadNumber(counted(exact, [], times), times),
  ]).then(
    ([{ rows }, lines]) => rows[0][0] === (lines || 0),
    () => false,
  );

// linesOfRow adds terms to the search if they find exactly the lines, and else stages. columns are those of a
// histogram.
export async function linesOfRow(table: Search, row: Cell[], times: Times, columns: Column[] = []) {
  const source = comparesLabels(table) ? { ...table, terms: [table.logql], staged: true } : table;
  const { terms, pipes } = source;
  const { histogram, count } = pipes!;
  const groups = seriesGroups(pipes);
  const unit = columns[0]?.unit.endsWith('seconds') ? unitNamed(columns[0].unit) : '';
  const own = histogram
    ? [`${nameText(histogram)}:[${row[0]}${unit} TO ${row[1]}${unit}}`]
    : groups.map(({ name }, i) => labelTerm(nameText(name), String(row[i])));
  if (!own.length) return forTyping(terms);

  const exact = histogram
    ? `${logPart(columns[2].logql!)} | ${columns[0].label} == ${row[0]}`
    : `${logPart(count!)} | ${groupFilter(groups, row)}`;
  const search = [...terms, ...own];
  return (await isExact(search, exact, times)) ? withPipes(search) : continued(source, exact);
}
