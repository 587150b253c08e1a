import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { Heights } from './heights';
import { keysOn } from '../keys';

interface Props<T> {
  items: T[]; estimate: number; idOf: (item: T) => string; row: (item: T, index: number) => ComponentChildren; label: string;
  // low tells that a row surely has the estimated height, so that the browser needs not lay it out to know.
  low?: (item: T) => boolean;
  // reveal accepts the item at which a new list begins.
  reveal?: (item: T) => boolean;
  // current is the row that has the focus if the list has it. It stays in the document when it is out of sight.
  current: number; onCurrent: (index: number) => void;
  // onMove tells that keys went to another row; follow is a row that comes into sight when it changes, or -1.
  onMove?: (index: number) => void; follow?: number;
  // foot stands below the last row.
  foot?: ComponentChildren;
}

const spare = 12; // rows above and below those in sight

// places remembers where each list was scrolled to, for when it is shown again.
const places = new WeakMap<object, { id: string; above: number }>();

// Virtual is a scrolling list that has only the rows in sight in the document. Rows may be of any height: they are measured
// when they are shown. What is in sight stays in its place when rows above it turn out higher, or when other rows come before it.
//
// The browser stacks the rows, so they cannot overlap. Measured heights only size the gaps that stand for the absent rows, and an
// outdated height is corrected when its row is shown again.
export function Virtual<T>({ items, estimate, idOf, row, label, low, reveal, current, onCurrent, onMove, follow = -1, foot }: Props<T>) {
  const box = useRef<HTMLDivElement>(null);
  const [view, setView] = useState({ first: 0, last: 60 });
  const [, setMeasured] = useState(0);
  const known = useRef(new Map<string, number>());
  const heights = useMemo(() => {
    const h = new Heights(items.length, estimate);
    const before = known.current;
    if (before.size) items.forEach((item, i) => { const height = before.get(idOf(item)); if (height) h.set(i, height); });
    return h;
  }, [items, estimate]);

  // anchor is the first row in sight, and how much of it is above the edge.
  const anchor = useRef({ id: '', above: 0 });
  const focused = useRef(false);
  const look = () => {
    // The event of a scroll comes with the next frame, when the list may be gone.
    const el = box.current;
    if (!el) return;
    const top = heights.at(el.scrollTop);
    anchor.current = items.length && el.scrollTop > 0 ? { id: idOf(items[top]), above: el.scrollTop - heights.top(top) } : { id: '', above: 0 };
    places.set(items, anchor.current);
    const first = Math.max(0, top - spare);
    const last = Math.min(items.length, heights.at(el.scrollTop + el.clientHeight) + 1 + spare);
    setView((v) => (v.first === first && v.last === last ? v : { first, last }));
  };

  // measure notes the heights of the rows. Where those above the first row in sight change, what is in sight is scrolled back to its place.
  const measure = () => {
    const el = box.current;
    if (!el) return;
    const top = heights.at(el.scrollTop);
    let above = 0, changed = false;
    for (const r of el.querySelectorAll<HTMLElement>('[data-row]')) {
      const i = Number(r.dataset.row), height = r.matches('.low') ? estimate : r.offsetHeight;
      const d = height ? heights.set(i, height) : 0;
      if (!d) continue;
      known.current.set(idOf(items[i]), height);
      changed = true;
      if (i < top) above += d;
    }
    if (!changed) return;
    if (above) el.scrollTop += above;
    setMeasured((n) => n + 1);
    look();
  };
  const latest = useRef({ measure, look });
  latest.current = { measure, look };
  const observed = useRef(new WeakSet<Element>());
  const observer = useRef<ResizeObserver | null>(null);
  useLayoutEffect(() => {
    const el = box.current!;
    const seen = new ResizeObserver((all) => {
      if (all.some((x) => x.target === el)) latest.current.look();
      latest.current.measure();
    });
    observer.current = seen;
    seen.observe(el);
    return () => seen.disconnect();
  }, []);

  useLayoutEffect(() => {
    const el = box.current!;
    const place = places.get(items);
    if (place) anchor.current = place;
    const shown = reveal && !place ? items.findIndex(reveal) : -1;
    const same = anchor.current.id ? items.findIndex((item) => idOf(item) === anchor.current.id) : -1;
    if (shown >= 0) el.scrollTop = Math.max(0, heights.top(shown) - el.clientHeight / 2);
    else el.scrollTop = same >= 0 ? heights.top(same) + anchor.current.above : 0;
    look();
  }, [heights]);

  const first = Math.min(view.first, items.length), last = Math.min(view.last, items.length);
  const shown = Array.from({ length: last - first }, (_, i) => first + i);
  if (current < first) shown.unshift(current); else if (current >= last && current < items.length) shown.push(current);

  useLayoutEffect(() => {
    // Rows are measured before they are painted; the observer tells when they change without a render.
    const fresh = [...box.current!.querySelectorAll('[data-row]:not(.low)')].filter((r) => !observed.current.has(r));
    measure();
    for (const r of fresh) { observed.current.add(r); observer.current!.observe(r); }
    // The row that had the focus may be gone, because the list is a new one.
    if (focused.current && document.activeElement === document.body) focus(current);
  });

  const focus = (i: number) => box.current?.querySelector<HTMLElement>(`[data-row="${i}"] .mark`)?.focus({ preventScroll: true });
  const inSight = (i: number) => {
    const el = box.current!, top = heights.top(i), bottom = heights.top(i + 1);
    if (top < el.scrollTop) el.scrollTop = top; else if (bottom > el.scrollTop + el.clientHeight) el.scrollTop = Math.min(top, bottom - el.clientHeight);
  };
  useLayoutEffect(() => { if (follow >= 0) inSight(follow); }, [follow]);
  const goTo = (i: number) => {
    const to = Math.max(0, Math.min(items.length - 1, i));
    inSight(to);
    onCurrent(to);
    onMove?.(to);
    requestAnimationFrame(() => focus(to));
  };
  const keys = (e: KeyboardEvent) => {
    if (e.key === 'Escape') focus(current);
    if (!(e.target as Element).matches('[data-row] .mark') || e.ctrlKey || e.altKey || e.metaKey) return;
    const page = Math.max(1, Math.floor(box.current!.clientHeight / estimate) - 1);
    const to = { ArrowDown: current + 1, ArrowUp: current - 1, j: current + 1, k: current - 1, PageDown: current + page, PageUp: current - page, Home: 0, End: items.length - 1 }[e.key];
    if (to === undefined) return;
    if (e.key.length === 1 && !keysOn()) return;
    e.preventDefault();
    goTo(to);
  };
  // Rows that stay in the document while it scrolls are not drawn anew.
  const drawn = useRef({ row, rows: new Map<string, ComponentChildren>() });
  if (drawn.current.row !== row) drawn.current = { row, rows: new Map() };
  const draw = (i: number) => {
    const id = idOf(items[i]);
    const old = drawn.current.rows.get(id);
    if (old) return old;
    const made = row(items[i], i);
    drawn.current.rows.set(id, made);
    return made;
  };
  return (
    <div class="virtual" ref={box} role="region" aria-label={label} onScroll={look} onKeyDown={keys}
      onFocusIn={(e) => { focused.current = true; const r = (e.target as Element).closest<HTMLElement>('[data-row]'); if (r) onCurrent(Number(r.dataset.row)); }}
      onFocusOut={(e) => { const el = e.target as Element; setTimeout(() => { if (el.isConnected && !box.current?.contains(document.activeElement)) focused.current = false; }); }}>
      <div role="list" style={{ minHeight: `${heights.top(items.length)}px`, display: 'flow-root' }}>
        {shown.map((i, k) => (
          <div key={idOf(items[i])} data-row={i} class={low?.(items[i]) ? 'low' : undefined} role="listitem" aria-posinset={i + 1} aria-setsize={items.length} style={{ marginTop: `${heights.top(i) - heights.top(k ? shown[k - 1] + 1 : 0)}px` }}>{draw(i)}</div>
        ))}
      </div>
      {foot}
    </div>
  );
}
