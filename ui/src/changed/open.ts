// Which two times are compared stands in the address, so that the answer can be shared, and so that Back closes it.
import { fromAddress, inAddress, snapped } from '../instants';
import { shiftOf } from '../steps';
import { untilNow } from '../time';
import { amend, go, place, type Place } from '../url';

// Compared says which lines are compared between which times, in milliseconds.
export interface Compared { query: string; from: number; to: number; otherFrom: number; otherTo: number }

const span = (from: number, to: number) => `${inAddress(snapped(from))}-${inAddress(snapped(to))}`;
const ends = (text: string | null) => (text?.split('-') ?? []).map(fromAddress);

const minute = 60e3;

// openChanged opens the tab "What changed?". Long times begin and end with a minute, as they are shown, unless they are exact.
export function openChanged(asked: Omit<Compared, 'otherFrom' | 'otherTo'> & Partial<Compared>, exact = false) {
  const { query } = asked, whole = (t: number) => (exact || asked.to - asked.from < 30 * minute ? t : Math.round(t / minute) * minute + snapped(t) - Math.round(t));
  // Unless the baseline is given, a range that has not ended is compared as far as it has passed.
  const times = { start: whole(asked.from), end: whole(asked.to) }, from = times.start, shift = shiftOf('', times);
  const isAhead = asked.otherTo === undefined && times.end > Date.now() + minute, to = isAhead ? whole(untilNow(times).end) : times.end;
  const otherFrom = whole(asked.otherFrom ?? from - shift), otherTo = whole(asked.otherTo ?? (isAhead ? to - shift : from));
  const { page, params } = place();
  const here = page === 'explore' ? Object.fromEntries(params) : { q: query, from: String(Math.round(otherFrom)), to: String(Math.round(Math.min(Math.max(to, Date.now()), to + (to - from)))) };
  go('explore', { ...here, changed: span(from, to), before: span(otherFrom, otherTo), what: query === here.q ? '' : query });
}

// overlapProblem says why two ranges cannot be compared. Lines that are in both would hide their own change.
export const overlapProblem = ({ from, to, otherFrom, otherTo }: Omit<Compared, 'query'>) =>
  (Math.min(to, otherTo, Date.now()) - Math.max(from, otherFrom) > 1e3 ? 'The baseline overlaps the range. Choose a baseline that ends before the range starts.' : '');

export const closeChanged = () => amend({ changed: '', before: '', what: '' }, false);

// comparedBy reads what an address compares; null if it compares nothing.
export function comparedBy({ params }: Place): Compared | null {
  const [from, to] = ends(params.get('changed'));
  if (!(from < to)) return null;
  const [otherFrom, otherTo] = ends(params.get('before'));
  const said = otherFrom < otherTo;
  return { query: params.get('what') || params.get('q') || '{}', from, to, otherFrom: said ? otherFrom : from - (to - from), otherTo: said ? otherTo : from };
}
