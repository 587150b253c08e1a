import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { keyOf, type Labels, type Series } from '../../api';
import { levelOfLabels } from '../../level';
import { emptyGroup } from '../../text';
import { local, untilNow } from '../../time';
import { useZone } from '../../zone';
import { axes, css, dateIn } from './axes';
import { written, type Unit } from './measure';
import './chart.css';

// namesOf lists the labels in which series differ; all of them if there is one series.
export function labelsOf(series: Series[], groups: string[] = []): string[] {
  const all = [...new Set(series.flatMap((s) => Object.keys(s.metric)).concat(groups))].sort();
  const apart = all.filter((n) => new Set(series.map((s) => s.metric[n] ?? '')).size > 1);
  return apart.length ? apart : all;
}

// seriesName has the values in which a series differs from the others.
export const seriesName = (m: Labels, names: string[]) => names.map((n) => m[n] || emptyGroup).join(', ') || 'all';

const colors = 8; // of series in the style sheet

// colorOf names the colours of series: those that levels have elsewhere, if each has one of its own.
export function colorOf(series: Series[]): (i: number) => string {
  const levels = series.map((s) => levelOfLabels(s.metric));
  const apart = levels.some((l) => l !== 'unknown') && new Set(levels).size === levels.length;
  return (i) => (apart ? `--fill-${levels[i]}` : `--series-${(i % colors) + 1}`);
}

// maxLines is how many series a chart draws; the table has them all.
export const maxLines = 100;

// columns puts series that have samples at different times on one axis; missing samples are gaps.
export function columns(series: Series[]): (number | null)[][] {
  const times = [...new Set(series.flatMap((s) => s.values.map(([t]) => t)))].sort((a, b) => a - b);
  const at = new Map(times.map((t, i) => [t, i]));
  return [times, ...series.map((s) => {
    const ys = new Array<number | null>(times.length).fill(null);
    for (const [t, v] of s.values) { const y = Number(v); ys[at.get(t)!] = Number.isFinite(y) ? y : null; }
    return ys;
  })];
}

// alone returns the points of a series that no line reaches.
const alone = ({ data }: uPlot, series: number) => [...data[0].keys()].filter((i) => data[series][i] != null && (i === 0 || data[series][i - 1] === null) && (i === data[0].length - 1 || data[series][i + 1] === null));

interface Props {
  // limit is the threshold of an alert.
  limit?: number;
  // partial has the times of the points whose step is cut short.
  partial?: Map<number, number>;
  // was has the series of the time to compare with, drawn as dashes; only are the series that are shown, null for all.
  series: Series[]; was: Series[] | null; only: Set<number> | null; unit: Unit; start: number; end: number; onZoom: (start: number, end: number) => void;
}

// start and end, in milliseconds, are what was asked for: the axis shows all of it up to the present, also where there is nothing.
export function Chart({ series, was, only, unit, start, end, onZoom, limit, partial }: Props) {
  const host = useRef<HTMLDivElement>(null), zoom = useRef(onZoom);
  zoom.current = onZoom;
  const shown = useMemo(() => series.slice(0, maxLines), [series]);
  const names = useMemo(() => labelsOf(series), [series]), color = useMemo(() => colorOf(series), [series]);
  const before = useMemo(() => {
    const all = new Map((was ?? []).map((s) => [keyOf(s), s]));
    return shown.map((s, i) => [all.get(keyOf(s)), i] as const).filter((x): x is readonly [Series, number] => !!x[0]);
  }, [shown, was]);
  const data = useMemo(() => {
    const own = columns(shown), times = own[0] as number[];
    // Each series is drawn twice: without its partial steps, and as a dotted line with a ring for each of them.
    const only = (kept: (i: number) => unknown) => [times, ...own.slice(1).map((ys) => ys.map((y, i) => (kept(i) ? y : null)))];
    const isPartial = (i: number) => partial?.has(times[i]);
    return uPlot.join([only((i) => !isPartial(i)), columns(before.map(([s]) => s)), only((i) => [i - 1, i, i + 1].some(isPartial))] as uPlot.AlignedData[]);
  }, [shown, before]);
  const [at, setAt] = useState<{ i: number; left: number } | null>(null);
  const zone = useZone(), theme = document.documentElement.dataset.theme;
  useEffect(() => {
    const visible = (i: number) => !only || only.has(i);
    const rings = [...data[0].keys()].filter((i) => partial?.has(data[0][i]));
    const height = host.current!.clientHeight;
    // The padding at the right has room for half of the last time, which is centred below its tick.
    const plot = new uPlot({
      width: host.current!.clientWidth, height, padding: [8, 28, 0, 0], legend: { show: false },
      cursor: { drag: { x: true, y: false, setScale: false }, y: false, points: { size: 6 } },
      axes: axes(unit), tzDate: dateIn(zone),
      scales: { x: { range: [Math.min(start / 1e3, data[0][0] ?? Infinity), untilNow({ start, end }).end / 1e3] }, y: { range: (_u, min, max) => uPlot.rangeNum(Math.min(0, min ?? 0), Math.max(max, limit ?? max) || 1, { min: { pad: 0, soft: 0, mode: 2 }, max: { pad: 0.1 } }) as [number, number] } },
      series: [{}, ...shown.map((_s, i) => ({ stroke: css(color(i)), width: 1.75, show: visible(i), points: { show: false, filter: alone }, spanGaps: false })),
        ...before.map(([, i]) => ({ stroke: css(color(i)), width: 1.25, dash: [3, 3], show: visible(i), points: { show: false } })),
        ...shown.map((_s, i) => ({ stroke: css(color(i)), dash: [1, 2], show: visible(i), points: { show: false, fill: css('--bg'), filter: () => rings } }))],
      hooks: {
        draw: limit === undefined ? [] : [(u) => {
          const { left, width } = u.bbox, y = u.valToPos(limit, 'y', true), dot = devicePixelRatio;
          u.ctx.save();
          u.ctx.fillStyle = css('--error');
          for (let x = 0; x < width; x += 8 * dot) u.ctx.fillRect(left + x, y, 4 * dot, dot);
          u.ctx.restore();
        }],
        setCursor: [(u) => setAt(u.cursor.idx == null || (u.cursor.left ?? -1) < 0 ? null : { i: u.cursor.idx, left: u.cursor.left! + u.bbox.left / devicePixelRatio })],
        setSelect: [(u) => { if (u.select.width >= 4) zoom.current(Math.round(u.posToVal(u.select.left, 'x') * 1e3), Math.round(u.posToVal(u.select.left + u.select.width, 'x') * 1e3)); }],
      },
    }, data, host.current!);
    const resize = new ResizeObserver(() => host.current && plot.setSize({ width: host.current.clientWidth, height }));
    resize.observe(host.current!);
    return () => { resize.disconnect(); plot.destroy(); };
  }, [data, only, start, end, unit, zone, theme, limit]);
  const tips = at === null ? [] : shown.map((s, i) => ({ i, name: seriesName(s.metric, names), v: data[i + 1]?.[at.i] ?? data.at(i - shown.length)?.[at.i] })).filter((x) => x.v != null && (!only || only.has(x.i))).sort((a, b) => b.v! - a.v!);
  return (
    <figure class="chart" aria-label="Chart. The table below lists its values.">
      <div ref={host} class="plot" />
      {at && tips.length > 0 && (
        <div class="menu tip" style={at.left > (host.current?.clientWidth ?? 0) / 2 ? { right: `calc(100% - ${at.left - 12}px)` } : { left: `${at.left + 12}px` }}>
          <h3>{local(data[0][at.i]! * 1e3)}{partial?.has(data[0][at.i]) && ', partial step'}</h3>
          <ul>{tips.slice(0, 12).map((x) => <li key={x.i} style={{ '--c': `var(${color(x.i)})` }}><span class="cut">{x.name}</span><b class="num">{written(x.v!, unit)}</b></li>)}</ul>
          {tips.length > 12 && <p class="quiet">{tips.length - 12} more</p>}
        </div>
      )}
    </figure>
  );
}
