// The order of a table. It stands in the address, so links and saved queries keep it.
import { amend, param } from './url';

export interface Sort<Column extends string> {
  by: Column;
  down: boolean;
  // set changes an order that does not stand in the parameter sort.
  set?: (by: string, down: boolean) => void;
}

// sortOf reads the parameter sort: a column, behind a minus if the order is descending. The usual order applies if the
// parameter names a column of another table.
export function sortOf<Column extends string>(columns: Column[], usual: Column): Sort<Column> {
  const text = param('sort');
  const by = columns.find((column) => column === text.replace(/^-/, ''));
  return by ? { by, down: text[0] === '-' } : { by: usual, down: true };
}

export const setSort = (by: string, down: boolean) => amend({ sort: down ? `-${by}` : by });

interface Props {
  sort: Sort<string>;
  column: string;
  // A column of the class num has numbers, and its first click puts the highest on top.
  class: string;
  title?: string;
  children: string;
  after?: preact.ComponentChildren;
}

// SortHead is the head of a column. A click sorts by the column, and the next click reverses the order.
export function SortHead({ sort: { by, down, set = setSort }, column, children, after, ...attributes }: Props) {
  const nextDown = by === column ? !down : attributes.class.split(' ').includes('num');
  return (
    <th {...attributes} aria-sort={by !== column ? 'none' : down ? 'descending' : 'ascending'}>
      <button type="button" onClick={() => set(column, nextDown)}>
        {children}
      </button>
      {after}
    </th>
  );
}
