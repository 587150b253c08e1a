// Queries that were saved under a name, in this browser. Colleagues get them by a link, which has the name, too.
import { useEffect, useState } from 'preact/hooks';
import { address } from '../url';
import { viewIn } from './view';

// team marks a query that is saved in the store, which also says who saved it and when.
export interface Saved { name: string; query: string; from: string; to: string; columns?: string[]; view?: Record<string, string>; team?: boolean; saved_by?: string; saved_at?: string }

const key = 'logstore.saved', changed = 'logstore-saved';

export function loadSaved(): Saved[] {
  try {
    const all = JSON.parse(localStorage.getItem(key) ?? '[]');
    return Array.isArray(all) ? all.filter((s) => typeof s?.name === 'string' && typeof s.query === 'string') : [];
  } catch { return []; }
}

function write(all: Saved[]) {
  localStorage.setItem(key, JSON.stringify(all));
  dispatchEvent(new Event(changed));
}

// save keeps a query under a name, in the place of one that has it already.
export const save = (s: Saved) => write([...loadSaved().filter((o) => o.name !== s.name), s].sort((a, b) => a.name.localeCompare(b.name)));
export const forget = (name: string) => write(loadSaved().filter((o) => o.name !== name));

// useSaved lists them, and again when another part of the page or another tab saves one.
export function useSaved(): Saved[] {
  const [all, set] = useState(loadSaved);
  useEffect(() => {
    const on = () => set(loadSaved());
    addEventListener(changed, on);
    addEventListener('storage', on);
    return () => { removeEventListener(changed, on); removeEventListener('storage', on); };
  }, []);
  return all;
}

export const paramsOf = ({ name, query, from = '', to = '', columns = [], view = {} }: Saved) => ({ q: query, from, to, cols: columns.join(','), name, ...viewIn(view) });
export const placeOf = (s: Saved) => address('explore', paramsOf(s));
