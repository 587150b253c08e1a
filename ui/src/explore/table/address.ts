// The parameters of the address that describe tables, rows and their order. They outlast a change of the query
// or of the time range.
import { amend, param } from '../../url';

export interface View {
  // by has the fields that group the table, separated by commas, and of is the field whose numbers it summarizes.
  by: string;
  of: string;
  // sort is the column that sorts the table, behind a minus if the order is descending.
  sort: string;
  // top is the field whose largest values are listed in the place of the newest lines.
  top: string;
  // rows is the look of the rows, series lists the series that a chart is reduced to, and every has the seconds
  // between two refreshes.
  rows: string;
  series: string;
  every: string;
}

export function view(): View {
  const [by, of, sort, top, rows, series, every] = ['by', 'of', 'sort', 'top', 'rows', 'series', 'every'].map(param);
  return { by, of, sort, top, rows, series, every };
}

function show(change: Record<string, string>) {
  const closed = { changed: '', before: '', what: '', line: '', hash: '', around: '', at: '' };
  amend({ ...closed, ...change }, false);
}

export const showTable = (change: Partial<View>) => show({ tab: 'table', ...change });

export const showLargest = (top: string) => show({ tab: '', top });
