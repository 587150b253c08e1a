import type { Cell } from '../../api';
import { Icon } from '../../icons/icon';
import { type Sort, SortHead } from '../../sort';
import { emptyGroup, shown } from '../../text';
import { local } from '../../time';
import { type Unit, written } from '../charts/measure';
import { plain } from '../lines/ansi';
import { csvCell } from '../lines/csv.mjs';
import { save } from '../lines/download';
import './table.css';

// Head describes a column. Only a column of numbers has a unit, which may be empty.
export interface Head {
  name: string;
  unit?: Unit;
  isTime: boolean;
  remove?: () => void;
}

interface Props {
  heads: Head[];
  rows: Cell[][];
  // sort is missing if the rows are lines, and not groups.
  sort?: Sort<string>;
  busy: boolean;
  // bar returns the length of a row's bar, from 0 to 1.
  bar?: (row: Cell[]) => number;
  pick?: (row: Cell[]) => void;
}

// A unit costs a cell no digit: numbers without one have four, too.
const cellDigits = 4;

export function Grid({ heads, rows, sort, busy, bar, pick }: Props) {
  const head = ({ name, unit, remove }: Head) => {
    if (!sort) return <th key={name}>{name}</th>;
    const label = `Remove the ${unit === undefined ? 'grouping by' : 'column'} ${name}`;
    const after = remove && (
      <button type="button" class="b tiny quiet" aria-label={label} title={label} onClick={remove}>
        <Icon name="x" />
      </button>
    );
    return (
      <SortHead key={name} sort={sort} column={name} class={unit === undefined ? '' : 'num'} after={after}>
        {name}
      </SortHead>
    );
  };
  const textOf = (value: Cell, { unit = '', isTime }: Head) => {
    if (typeof value !== 'string') return value === null ? '–' : written(value, unit, false, cellDigits);
    if (isTime) return local(Date.parse(value), !sort || value.includes('.'));
    return shown(plain(value)) || (sort ? emptyGroup : '');
  };
  const cell = (value: Cell, i: number) => {
    const isText = typeof value === 'string';
    const text = textOf(value, heads[i]);
    return (
      <td key={i} class={isText ? '' : 'num'} title={String(value ?? '')}>
        {pick && (isText || !i) ? (
          <button type="button" class={value === '' ? 'quiet' : heads[i].isTime ? '' : 'cut'} tabIndex={i ? -1 : 0}>
            {text}
          </button>
        ) : (
          text
        )}
      </td>
    );
  };
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must reach a region that scrolls.
    <section class="scroll groups" tabIndex={0} aria-label="Table" aria-busy={busy}>
      <table>
        <thead>
          <tr>
            {heads.map(head)}
            {bar && <td />}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, i) => (
            <tr key={i} onClick={() => pick?.(row)}>
              {row.map(cell)}
              {bar && <td class="bucket">{bar(row) > 0 && <i style={{ width: `${100 * bar(row)}%` }} />}</td>}
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

export function saveTable(heads: Head[], rows: Cell[][], incomplete: boolean) {
  const line = (row: Cell[]) => `${row.map((cell) => csvCell(String(cell ?? ''))).join()}\n`;
  const text = [heads.map(({ name }) => name), ...rows].map(line).join('');
  save(incomplete ? 'table-incomplete.csv' : 'table.csv', 'text/csv', text);
}
