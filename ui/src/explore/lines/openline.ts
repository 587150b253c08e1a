import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Entry } from '../../api';
import { linkedLine } from '../../links';
import { type Visit, visit } from '../../visit';
import type { Asked } from '../asked';
import type { Shown } from '../shown';

// useOpenLine holds the line that stands beside the list. It stays open while filters are added, as long as it is
// among the results. A link closes it, and Back opens the line that was open there.
export function useOpenLine(here: Visit, asked: Asked, shown: Shown | null) {
  const [open, set] = useState<Entry | null>(here.open ?? null);
  const setOpen = (entry: Entry | null) => {
    visit().open = entry;
    set(entry);
  };
  useLayoutEffect(() => {
    if (here.open === undefined) here.open = here.linked ? null : open;
    set(here.open);
  }, [here]);

  // An answer is looked at once, so that its return by Back does not open a line that the user has closed.
  const query = useRef(shown?.asked);
  useLayoutEffect(() => {
    const other = query.current !== shown?.asked;
    query.current = shown?.asked;
    if (!shown || seen.has(shown.counts)) return;
    seen.add(shown.counts);
    const { entries } = shown.answer;
    const linked = asked.marked && !asked.trace && linkedLine(entries, asked.marked, asked.hash);
    // On a phone the line covers the list, so only the link of a line opens it there.
    if (linked && (asked.hash || innerWidth > 760)) setOpen(linked);
    else if (open && other && !entries.some((e) => e.ts === open.ts && e.line === open.line)) setOpen(null);
  }, [shown?.tag]);
  return [open, setOpen] as const;
}

const seen = new WeakSet<object>();
