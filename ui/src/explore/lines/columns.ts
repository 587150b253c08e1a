// The columns of the list of lines: which there are, how wide, and whether they have numbers.
import { useState } from 'preact/hooks';
import type { Entry } from '../../api';
import { valueOf } from '../fields/fields';

const key = 'logstore.widths';

const load = (): Record<string, number> => { try { return JSON.parse(localStorage.getItem(key) ?? '{}'); } catch { return {}; } };

export interface Column { name: string; width: number; number: boolean }

const digit = 7.3, least = 40, most = 800; // pixels

const looked = 50; // lines that decide how a column looks

// useWidths remembers the widths that somebody chose. Others follow from what is in the column.
export function useWidths() {
  const [widths, set] = useState(load);
  return {
    widths,
    setWidth: (name: string, width: number) => set((old) => {
      const next = { ...old, [name]: Math.round(Math.min(most, Math.max(least, width))) };
      localStorage.setItem(key, JSON.stringify(next));
      return next;
    }),
  };
}

export function columnsOf(names: string[], entries: Entry[], widths: Record<string, number>): Column[] {
  return names.map((name) => {
    const values = entries.slice(0, looked).map((e) => valueOf(e, name)).filter((v) => v);
    const wide = Math.min(24, Math.max(name.length * 0.9, ...values.map((v) => v.length)));
    return { name, width: widths[name] ?? Math.max(56, Math.ceil(wide * digit) + 4), number: values.length > 0 && values.every((v) => /^-?\d+(\.\d+)?$/.test(v)) };
  });
}

// fitted shortens the name of a file in its middle, since names differ at their ends. The style sheet cuts other values.
export function fitted(name: string, value = '', width: number): string {
  const room = Math.floor(width / digit), head = room >> 2;
  return /file/i.test(name) && value.length > room ? `${value.slice(0, head)}…${value.slice(head + 1 - room)}` : value;
}

// moved puts a column one place further.
export function moved(names: string[], name: string, by: number): string[] {
  const out = names.filter((n) => n !== name);
  out.splice(Math.max(0, names.indexOf(name) + by), 0, name);
  return out;
}
