import type { ComponentChildren } from 'preact';
import { useCallback, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { Entry } from '../../api';
import { levelOf } from '../../level';
import { linkedLine } from '../../links';
import type { Settings } from '../../store';
import { localNs } from '../../time';
import { param } from '../../url';
import { useZone } from '../../zone';
import services from '../../servicelabels.json';
import { conversion } from '../fields/clicks';
import { compareInStreams } from './attributes';
import { columnsOf, moved, useWidths, type Column } from './columns';
import { namesOf, valueOf } from '../fields/fields';
import { LogRow, type Look } from './logrow';
import { matcher } from './matches';
import { meaningOf, saidBy } from './message';
import { requestIn } from './request';
import { Menu, type MenuAt } from '../menu';
import { Pick } from '../pick';
import { Virtual } from './virtual';
import './lines.css';

interface Props {
  // query is the one that gave the lines; open is the id of the line that stands beside the list. marked is the time of
  // the line that the address points at, and hash tells it from others of that time.
  query: string; entries: Entry[]; settings: Settings; change: (s: Partial<Settings>) => void; marked: string; open: string; show: (e: Entry) => void;
  hash?: string; foot?: ComponentChildren; sortBy: (name: string) => void;
}

// A narrow row has its text below the time; see lines.css.
const narrow = (width: number) => width < 500 || matchMedia('(max-width: 760px)').matches;
const character = 7.25; // pixels
const shortest = 2000; // characters of a line that is not folded
const looked = 200; // lines whose names are offered as columns

// LogList shows lines. Up and Down, or K and J, go from line to line, and Enter opens one beside the list.
export function LogList({ query, entries, settings, change, marked, hash = param('hash'), open, show, foot, sortBy }: Props) {
  const [whole, setWhole] = useState<Set<string>>(new Set());
  const [last, setLast] = useState(''); // the line that had the focus last
  const [menu, setMenu] = useState<MenuAt | null>(null);
  const { widths, setWidth } = useWidths();
  const zone = useZone();
  const names = useMemo(() => [...new Set(entries.slice(0, looked).flatMap(namesOf))].sort(), [entries]);
  // Where lines come from several services, each line says from which.
  const who = useMemo(() => {
    const streams = [...new Set(entries.map((e) => e.labels))];
    return services.find((s) => new Set(streams.map((l) => l[s])).size > 1) ?? '';
  }, [entries]);
  const current = useMemo(() => Math.max(0, last ? entries.findIndex((e) => e.id === last) : 0), [entries, last]);
  const shown = useMemo(() => (open ? entries.findIndex((e) => e.id === open) : -1), [entries, open]);
  const linked = useMemo(() => linkedLine(entries, marked, hash), [entries, marked, hash]);
  const isMarked = (e: Entry) => (hash ? e === linked : e.ts === marked);
  const find = useMemo(() => matcher(query), [query]);
  const { wrap, time, columns } = settings;
  const cols = useMemo(() => columnsOf(columns, entries, widths), [columns, entries, widths]);
  const whoWidth = widths.service ?? Math.min(160, 12 + 7.3 * Math.max(4, who.length * 0.85, ...entries.slice(0, looked).map((e) => e.labels[who]?.length ?? 0)));
  const date = useMemo(() => new Set([entries[0], entries.at(-1)].map((e) => (e ? localNs(e.ts).slice(0, 10) : ''))).size > 1, [entries, zone]);
  const whoShown = columns.includes(who) ? '' : who;
  // Only "critical" has more than five letters.
  const levelWidth = useMemo(() => (entries.some((e) => levelOf(e) === 'critical') ? 60 : 44), [entries]);
  const sizes = [time ? (date ? 132 : 88) : 6, levelWidth, ...(whoShown ? [whoWidth] : []), ...cols.map((c) => c.width)].map(Math.round);
  const grid = sizes.map((w) => `${w}px`).join(' ');

  const box = useRef<HTMLElement>(null), [width, setListWidth] = useState(innerWidth);
  useLayoutEffect(() => {
    const el = box.current!, measure = () => setListWidth(el.clientWidth), seen = new ResizeObserver(() => requestAnimationFrame(measure));
    measure();
    seen.observe(el);
    return () => seen.disconnect();
  }, []);
  const small = narrow(width);
  // The padding of a row and the scroll bar take 36 pixels. The text of a narrow row has two lines.
  const room = wrap ? Infinity : Math.max(16, Math.floor((small ? 2 * (width - 36) : sizes.reduce((left, w) => left - w - 12, width - 36)) / character));
  const target = useMemo(() => Math.max(0, ...entries.slice(0, looked).map((e) => requestIn(e.line, e)?.target.length ?? 0)), [entries]);
  const inStream = useMemo(() => compareInStreams(entries, query), [entries, query]);
  const look: Look = useMemo(() => ({
    wrap, time, date, who: whoShown, whoWidth, columns: cols, find, room, shown: [who, ...columns], inStream,
    // Behind the path there is room for the duration and the client's address.
    target: wrap || small ? 0 : Math.min(target, 48, Math.max(20, room - 35)),
  }), [wrap, time, date, who, whoWidth, cols, find, room, small, target, zone, inStream]);

  // Rows are drawn anew only if something in them changed, and not whenever the page around them did.
  const latest = useRef(show);
  latest.current = show;
  const row = useCallback((e: Entry, i: number) => (
    <LogRow entry={e} look={look} open={e.id === open} whole={whole.has(e.id)} marked={isMarked(e)} current={i === current}
      show={() => { setLast(e.id); latest.current(e); }} unfold={() => setWhole((old) => new Set([...old, e.id]))} />
  ), [look, open, whole, linked, hash, current]);
  const low = (e: Entry) => !wrap && !small && e.line.length <= shortest && !(saidBy(e)?.message || e.line).includes('\n') && !meaningOf(e).exception && !meaningOf(e).error;
  const choose = (c: Column, anchor: Element) => setMenu({
    anchor, title: c.name, choices: [
      ...(entries.some((e) => conversion(valueOf(e, c.name)) !== null) ? [{ text: 'Sort by highest value', icon: 'arrow-down-wide-narrow' as const, act: () => sortBy(c.name) }] : []),
      ...(columns.indexOf(c.name) > 0 ? [{ text: 'Move left', act: () => change({ columns: moved(columns, c.name, -1) }) }] : []),
      ...(columns.indexOf(c.name) < columns.length - 1 ? [{ text: 'Move right', act: () => change({ columns: moved(columns, c.name, 1) }) }] : []),
      { text: 'Remove column', icon: 'x' as const, act: () => change({ columns: columns.filter((n) => n !== c.name) }) },
    ],
  });
  const drop = (name: string, before: string) => { if (name !== before && columns.includes(name)) change({ columns: moved(columns, name, columns.indexOf(before) - columns.indexOf(name)) }); };
  return (
    <section class={small ? 'loglist stacked' : 'loglist'} ref={box} aria-label="Lines" style={{ '--grid': `${grid} minmax(0, 1fr)` }}>
      <div class="heads">
        <span>{time ? 'Time' : ''}{time && zone && <span class="quiet"> {zone}</span>}</span>
        <span>Level</span>
        {look.who && <span>{look.who}<Grip name={look.who} width={whoWidth} set={(w) => setWidth('service', w)} /></span>}
        {cols.map((c) => (
          <span key={c.name} class={c.number ? 'num' : ''} draggable onDragStart={(e) => e.dataTransfer?.setData('text/plain', c.name)} onDragOver={(e) => e.preventDefault()} onDrop={(e) => { e.preventDefault(); drop(e.dataTransfer?.getData('text/plain') ?? '', c.name); }}>
            <button aria-haspopup="menu" title={`${c.name}: move or remove`} onClick={(e) => choose(c, e.currentTarget)}>{c.name}</button>
            <Grip name={c.name} width={c.width} set={(w) => setWidth(c.name, w)} />
          </span>
        ))}
        <span class="message">Message
          <Pick icon="plus" label="Add a column" class="tiny" pick={(name) => (name === '-time' ? change({ time: !time }) : change({ columns: [...columns, name] }))}>
            {names.filter((n) => !columns.includes(n)).map((n) => <option key={n}>{n}</option>)}
            <option value="-time">{time ? '(hide time)' : '(show time)'}</option>
          </Pick>
        </span>
      </div>
      <Virtual items={entries} estimate={small ? 47 : 20} low={low} idOf={(e) => e.id} label="Log lines" reveal={marked ? isMarked : undefined}
        current={current} onCurrent={(i) => setLast(entries[i].id)} follow={shown} onMove={(i) => { if (open && entries[i].id !== open) show(entries[i]); }} foot={foot}
        row={row} />
      {menu && <Menu menu={menu} close={() => setMenu(null)} />}
    </section>
  );
}

// Grip is the edge of a column, which is dragged or moved by the arrow keys.
function Grip({ name, width, set }: { name: string; width: number; set: (width: number) => void }) {
  const from = useRef<{ x: number; width: number } | null>(null);
  return (
    <span class="grip" role="separator" aria-orientation="vertical" aria-label={`Width of ${name}`} aria-valuenow={Math.round(width)} tabIndex={0} draggable={false}
      onPointerDown={(e) => { e.preventDefault(); e.stopPropagation(); e.currentTarget.setPointerCapture(e.pointerId); from.current = { x: e.clientX, width }; }}
      onPointerMove={(e) => { if (from.current) set(from.current.width + e.clientX - from.current.x); }}
      onPointerUp={() => { from.current = null; }} onPointerCancel={() => { from.current = null; }}
      onKeyDown={(e) => { const by = { ArrowLeft: -10, ArrowRight: 10 }[e.key]; if (by) { e.preventDefault(); set(width + by); } }} />
  );
}
