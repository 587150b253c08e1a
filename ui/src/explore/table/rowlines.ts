// The query for the lines that a row or a bar has counted.
import { type Cell, type Column, searchTable, type Times } from '../../api';
import { logPart } from '../../logql';
import { groupFilter, seriesGroups } from '../../search/pipes';
import { comparesLabels, continued, type Search, withPipes } from '../../search/refine';
import { labelTerm, nameText } from '../../search/write';
import { unitNamed } from '../charts/measure';
import { counted, loadNumber } from './groups';

// linesOfRow adds terms to the search if they find exactly the lines, and else stages. A term may find more, because a line
// counts under its first value only, but matches each of its values. So both are counted. columns are those of a
// histogram.
export async function linesOfRow(table: Search, row: Cell[], times: Times, columns: Column[] = []) {
  const source = comparesLabels(table) ? { ...table, terms: [table.logql], staged: true } : table;
  const { terms, pipes, staged } = source;
  const { histogram, count } = pipes!;
  const groups = seriesGroups(pipes);
  const unit = columns[0]?.unit.endsWith('seconds') ? unitNamed(columns[0].unit) : '';
  const own = histogram
    ? [`${nameText(histogram)}:[${row[0]}${unit} TO ${row[1]}${unit}}`]
    : groups.map(({ name }, i) => labelTerm(nameText(name), String(row[i])));
  if (!own.length) return withPipes(terms);

  const exact = histogram
    ? `${logPart(columns[2].logql!)} | ${columns[0].label} == ${row[0]}`
    : `${logPart(count!)} | ${groupFilter(groups, row)}`;
  // Terms cannot follow stages, but these have mostly set the labels already.
  if (staged && histogram) return exact;
  const search = staged ? withPipes(terms, groupFilter(groups, row)) : withPipes([...terms, ...own]);
  const agrees = await Promise.all([
    searchTable({ q: `${search} | stats count` }, times),
    loadNumber(counted(exact, [], times), times),
  ]).then(
    ([{ rows }, lines]) => rows[0][0] === (lines || 0),
    () => false,
  );
  return agrees ? search : continued(source, exact);
}
