// What was on the screen at each entry of the browser's history, so that Back returns to the same place. The address
// cannot hold it: "the last hour" has other lines a minute later.
import type { Entry } from './api';
import type { Shown } from './explore/shown';

export interface Visit {
  // linked is true if a link led here, and not a control of the page.
  linked: boolean;
  // returns is true if the entry before this one is the list that a trace or a context was opened from.
  returns?: boolean;
  shown?: Shown;
  open?: Entry | null;
}

const remembered = 20;
const visits = new Map<string, Visit>();

// newState returns the state of a new entry of the history.
export const newState = () => ({ visit: crypto.getRandomValues(new Uint32Array(2)).join('-') });

// visit returns the record of the current entry of the history.
export function visit(): Visit {
  const linked = !history.state?.visit;
  if (linked) history.replaceState(newState(), '');
  const key: string = history.state.visit;
  const found = visits.get(key) ?? { linked };
  visits.delete(key);
  visits.set(key, found);
  if (visits.size > remembered) visits.delete(visits.keys().next().value!);
  return found;
}
