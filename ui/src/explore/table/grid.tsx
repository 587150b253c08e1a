// What the tables of searches and of LogQL have in common.
import type { Cell } from '../../api';
import { Icon } from '../../icons/icon';
import { type Sort, SortHead } from '../../sort';
import { shown } from '../../text';
import { type Unit, written } from '../charts/measure';
import { csvCell } from '../lines/csv.mjs';
import { save } from '../lines/download';
import './table.css';

// Head describes a column. Only a column of numbers has a unit, which may be empty.
export interface Head {
  key: string;
  title: string;
  unit?: Unit;
}

interface Props {
  heads: Head[];
  rows: Cell[][];
  sort: Sort<string>;
  busy: boolean;
  // bar returns the length of a row's bar, from 0 to 1.
  bar?: (row: Cell[]) => number;
  pick?: (row: Cell[]) => void;
}

export function Grid({ heads, rows, sort, busy, bar, pick }: Props) {
  const cell = (value: Cell, i: number) => {
    const { key, unit } = heads[i];
    const isText = typeof value === 'string';
    const text = isText ? shown(value) || '(none)' : value === null ? '–' : written(value, unit ?? '');
    return (
      <td key={key} class={isText ? '' : 'num'} title={String(value ?? '')}>
        {isText || (pick && !i) ? (
          <button type="button" class={value === '' ? 'quiet' : 'cut'} tabIndex={i ? -1 : 0}>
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
            {heads.map(({ key, title, unit }) => (
              <SortHead key={key} sort={sort} column={key} class={unit === undefined ? '' : 'num'}>
                {title}
              </SortHead>
            ))}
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

// Removable is a part of a table that a click removes.
export const Removable = ({ what, name, remove }: { what: string; name: string; remove: () => void }) => (
  <button type="button" class="b" aria-label={`Remove the ${what} ${name}`} onClick={remove}>
    {name}
    <Icon name="x" />
  </button>
);

export const SaveTable = ({ act }: { act: () => void }) => (
  <button type="button" class="b quiet" title="Download the table as CSV" onClick={act}>
    <Icon name="download" />
    CSV
  </button>
);

export function saveTable(heads: Head[], rows: Cell[][], incomplete: boolean) {
  const line = (row: Cell[]) => `${row.map((cell) => csvCell(String(cell ?? ''))).join()}\n`;
  const text = [heads.map(({ title }) => title), ...rows].map(line).join('');
  save(incomplete ? 'table-incomplete.csv' : 'table.csv', 'text/csv', text);
}
