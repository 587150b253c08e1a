import { useEffect, useRef, useState } from 'preact/hooks';
import { levels, type Level } from '../../level';
import { openChanged, type Compared } from '../../changed/open';
import { beforeText, ticks, tickText } from '../../span';
import { between, local } from '../../time';
import { count, plural, short } from '../../units';
import { useZone } from '../../zone';
import { levelName, linesOf, sum, totals, type Bar } from './bars';
import { Menu } from '../menu';
import { isBad, rise } from './rise';
import { perText } from './title';
import './histogram.css';

const said = (counts: Bar['counts'], bars: Bar[]) => levels.filter((l) => counts[l]).map((l) => `${levelName(l, bars)} ${count(counts[l]!)}`).join(', ') || 'no lines';

// during says a time of today without its date.
const during = (start: number, end: number) => between(start, end).replace(new RegExp(`^${local(Date.now()).slice(0, 10)} `), '').replace(/:00(?= to|$)/g, '');

// only leaves the levels that are shown.
const only = (counts: Bar['counts'], kept: Level[] | null): Bar['counts'] => (kept ? Object.fromEntries(Object.entries(counts).filter(([l]) => kept.includes(l as Level))) : counts);

// clickDistance is how many pixels a pointer must move so that a click becomes a drag. Browsers take a finger that
// moved up to 15 pixels for a tap, and send its click so late that the click would close the menu of a drag.
const clickDistance = (e: PointerEvent) => (e.pointerType === 'mouse' ? 4 : 16);

interface Props {
  adds: (level: Level) => string;
  // was are the bars of the time to compare with; kept are the levels that the query keeps, null for all.
  bars: Bar[]; was: Bar[] | null; kept: Level[] | null;
  pick: (level: Level, single: boolean) => void; zoom: (start: number, end: number) => void; changed: (start: number, end: number) => void;
  // compared are the two times between which differences are shown.
  compared: Compared | null; compare: preact.ComponentChildren;
}

// Histogram shows how many lines there are: errors and warnings above with a scale of their own, all others below. The names of the levels
// filter. A click on a bar zooms into it; a time that was drawn over has a menu. Arrow keys go from bar to bar, with Shift they choose
// a time, and Enter does what a click does.
export function Histogram({ bars, was, kept, adds, pick, zoom, changed, compared, compare }: Props) {
  const plot = useRef<HTMLDivElement>(null), chosen = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(1000);
  const [at, setAt] = useState(-1);
  const [drag, setDrag] = useState<[number, number] | null>(null);
  const [menu, setMenu] = useState(false);
  const pressed = useRef(false), from = useRef(0);
  useZone();
  useEffect(() => {
    const seen = new ResizeObserver(([e]) => setWidth(e.contentRect.width));
    seen.observe(plot.current!);
    return () => seen.disconnect();
  }, []);
  useEffect(() => { setDrag(null); setMenu(false); }, [bars[0].start, bars.at(-1)!.end]);
  const start = bars[0].start, end = bars[bars.length - 1].end, span = end - start;
  const shown = bars.map((b) => only(b.counts, kept));
  const lane = (counts: Bar['counts'], bad: boolean) => levels.reduce((n, l) => n + (isBad(l) === bad ? counts[l] ?? 0 : 0), 0);
  const before = was?.map((b) => only(b.counts, kept)) ?? [];
  const most = [true, false].map((bad) => Math.max(0, ...shown.map((c) => lane(c, bad)), ...before.map((c) => lane(c, bad))));
  const share = (ms: number) => (100 * (ms - start)) / span;
  const timeOf = (e: PointerEvent) => {
    const box = plot.current!.getBoundingClientRect();
    return start + span * Math.min(1, Math.max(0, (e.clientX - box.left) / box.width));
  };
  // What is drawn over ends where a bar does, so that its number of lines is known.
  const round = (ms: number) => bars.find((b) => ms < (b.start + b.end) / 2)?.start ?? end;
  const barAt = (ms: number) => { const i = bars.findIndex((b) => ms < b.end); return i < 0 ? bars.length - 1 : i; };
  const zoomBar = (i: number) => { if (bars[i]) zoom(...linesOf(bars, bars[i].start, bars[i].end)); };
  const key = (e: KeyboardEvent) => {
    const moves: Record<string, number> = { ArrowLeft: Math.max(0, at - 1), ArrowRight: Math.min(bars.length - 1, at + 1), Home: 0, End: bars.length - 1 };
    if (e.key in moves) {
      const to = moves[e.key];
      if (e.shiftKey && at >= 0) { const anchor = drag ? drag[0] : bars[at].start; setDrag([anchor, bars[to].start < anchor ? bars[to].start : bars[to].end]); } else setDrag(null);
      setAt(to);
    } else if (e.key === 'Enter' && drag) setMenu(true);
    else if (e.key === 'Enter' && at >= 0) zoomBar(at);
    else if (e.key === 'Escape' && (drag || at >= 0)) { setAt(-1); setDrag(null); } else return;
    e.preventDefault();
    e.stopPropagation();
  };
  const all = totals(bars), then = was && totals(was), bar = bars[at];
  const [a, b] = drag ? [Math.min(...drag), Math.max(...drag)] : [0, 0];
  const tip = drag ? during(a, b) : bar ? `${during(bar.start, bar.end)}: ${said(shown[at], bars)}` : '';
  const up = kept ? null : rise(bars);
  const inside = bars.reduce((n, x, i) => (x.start >= a && x.end <= b ? n + sum(shown[i]) : n), 0);
  return (
    <section class="histogram" aria-label="Lines over time: errors and warnings above, all others below">
      <div class="levels" role="group" aria-label="Levels">
        {levels.filter((l) => all[l] || then?.[l]).map((l) => (
          <button key={l} class={`lvl ${l}`} aria-pressed={!kept || kept.includes(l)} data-adds={adds(l)} title="Show only this level. Click again to show all." onClick={(e) => pick(l, e.ctrlKey || e.metaKey)}>
            {levelName(l, bars)}<span>{count(all[l] ?? 0)}</span>{then && <span class="then">was {count(then[l] ?? 0)}</span>}
          </button>
        ))}
        <span class="tip">{tip || `Lines ${perText(Math.round(Math.max(...bars.map((x) => x.end - x.start))))}`}</span>
        {compare}
      </div>
      <div class="plot" ref={plot} tabIndex={0} role="slider" aria-label="Bars of the histogram. Press Enter to zoom in." aria-orientation="horizontal" title="Drag to select a time range"
        aria-valuemin={0} aria-valuemax={bars.length - 1} aria-valuenow={Math.max(0, at)} aria-valuetext={tip || `${between(start, end)}: ${said(all, bars)}`} onKeyDown={key} onBlur={() => { if (!menu) setAt(-1); }}
        onPointerDown={(e) => { if (e.button === 0) { plot.current!.setPointerCapture(e.pointerId); pressed.current = true; from.current = e.clientX; setMenu(false); setDrag([round(timeOf(e)), round(timeOf(e))]); } }}
        onPointerMove={(e) => { const t = timeOf(e); setAt(barAt(t)); if (pressed.current && drag) setDrag([drag[0], round(t)]); }}
        onPointerLeave={() => { if (!drag) setAt(-1); }} onPointerCancel={() => { pressed.current = false; setDrag(null); }}
        onPointerUp={(e) => {
          if (!pressed.current || !drag) return;
          pressed.current = false;
          const to = timeOf(e);
          if (Math.abs(e.clientX - from.current) < clickDistance(e) || round(to) === drag[0]) {
            setDrag(null);
            zoomBar(barAt(to));
            return;
          }
          setDrag([drag[0], round(to)]);
          // The browser sends a click right after this event, and a click beside a popover closes the popover.
          // So the menu opens in a later task.
          setTimeout(() => setMenu(true));
        }}>
        {most.map((n, i) => n > 0 && <span key={i} class={`most${i ? ' low' : ''}`}>{short(n)}</span>)}
        {bars.map((x, i) => (
          <div key={x.start} class={`column${i === at ? ' on' : ''}${x.end > Date.now() ? ' partial' : ''}`} data-start={x.start} data-end={x.end} data-lines={sum(shown[i])} style={{ left: `${share(x.start)}%`, width: `${share(x.end) - share(x.start)}%` }}>
            {[true, false].map((bad, k) => most[k] > 0 && <Stack key={k} counts={shown[i]} bad={bad} most={most[k]} all={lane(shown[i], bad)} />)}
          </div>
        ))}
        {was && most.map((n, k) => n > 0 && <Outline key={k} bars={was} heights={before.map((c) => lane(c, k === 0) / n)} share={share} half={most[0] > 0 && most[1] > 0 ? k : -1} />)}
        {compared && !drag && <><Band from={compared.otherFrom} to={compared.otherTo} share={share} kind="other" /><Band from={compared.from} to={compared.to} share={share} kind="" /></>}
        {drag && <div class="chosen" ref={chosen} style={{ left: `${share(a)}%`, width: `${share(b) - share(a)}%` }} />}
      </div>
      {up && !drag && !compared && (
        <div class="marks"><div style={{ left: `${share(up.start)}%`, width: `${share(up.end) - share(up.start)}%` }}>
          <button class={share(up.start) < 12 ? 'inner' : ''} title={`Errors started rising at ${local(up.onset).slice(11, 16)}`} onClick={() => changed(up.start, up.end)}>What changed?</button>
        </div></div>
      )}
      <div class="ticks" aria-hidden="true">{ticks(start, end, width / 80).filter((t) => ((end - t) / span) * width > 7 * tickText(t, span).length + 4).map((t) => <span key={t} data-time={t} style={{ left: `${share(t)}%` }}>{tickText(t, span)}</span>)}</div>
      {menu && chosen.current && (
        <Menu close={() => { setMenu(false); setDrag(null); }} menu={{
          anchor: chosen.current, title: `${during(a, b)}, ${plural(inside, 'line')}`, choices: [
            { text: 'Zoom', icon: 'zoom-in', note: '↵', act: () => zoom(...linesOf(bars, a, b)) },
            { text: 'What changed?', icon: 'git-compare-arrows', note: `compared with ${beforeText(b - a)}`, act: () => changed(...linesOf(bars, a, b)) },
            ...(compared ? [{ text: 'Compare with this range', icon: 'clock' as const, note: 'use as the baseline', act: () => { const [otherFrom, otherTo] = linesOf(bars, a, b); openChanged({ ...compared, otherFrom, otherTo }); } }] : []),
          ],
        }} />
      )}
    </section>
  );
}

function Stack({ counts, bad, most, all }: { counts: Bar['counts']; bad: boolean; most: number; all: number }) {
  return (
    <div class={bad ? 'bad' : 'others'}>
      {all > 0 && <div style={{ height: `max(2px, ${(100 * all) / most}%)` }}>{levels.filter((l) => isBad(l) === bad && counts[l]).map((l) => <i key={l} class={l} style={{ flexGrow: counts[l] }} />)}</div>}
    </div>
  );
}

// Band marks a time that is compared, as far as it is in sight.
function Band({ from, to, share, kind }: { from: number; to: number; share: (ms: number) => number; kind: string }) {
  const [a, b] = [Math.max(0, share(from)), Math.min(100, share(to))];
  return b > a ? <div class={`chosen ${kind}`} style={{ left: `${a}%`, width: `${b - a}%` }}>{kind && <b>before</b>}</div> : null;
}

// Outline draws the other time as a line over the bars.
function Outline({ bars, heights, share, half }: { bars: Bar[]; heights: number[]; share: (ms: number) => number; half: number }) {
  const d = bars.map((b, i) => `${i ? 'L' : 'M'}${share(b.start)} ${100 - 100 * heights[i]}H${share(b.end)}`).join('');
  return <svg class={`was${half === 0 ? ' upper' : half === 1 ? ' lower' : ''}`} viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true"><path d={d} /></svg>;
}
