// What the table below a chart, and the legend of a saved one, say about a series.
import type { Series } from '../../api';
import type { Course } from '../../steps';

// filled puts zeros where the series of a count have no value.
export function filled({ series, points = [] }: Course): Series[] {
  const times = [...new Set([...points, ...series.flatMap((s) => s.values.map(([t]) => t))])].sort((a, b) => a - b);
  return series.map((s) => {
    const there = new Map(s.values);
    return { ...s, values: times.map((t) => [t, there.get(t) ?? '0']) };
  });
}

// summaryOf takes the partial steps of a count or a sum. Such a step may show a rise, but never a fall.
export function summaryOf({ values }: Series, partial?: Course['partial']) {
  const points = values.map(([at, v]) => ({ at, v: Number(v), share: partial?.get(at) ?? 1 }));
  const all = points.filter(({ v }) => Number.isFinite(v));
  const whole = all.some(({ share }) => share === 1) ? all.filter(({ share }) => share === 1) : all;
  const newest = points.at(-1);
  const last = newest && newest.share < 1 && newest.v < (whole.at(-1)?.v ?? 0) ? whole.at(-1) : newest;
  return {
    min: whole.reduce((least, { v }) => Math.min(least, v), Infinity),
    mean: all.reduce((sum, { v }) => sum + v, 0) / all.reduce((sum, { share }) => sum + share, 0),
    max: all.reduce((most, { v }) => Math.max(most, v), -Infinity),
    last: last?.v ?? Number.NaN,
    at: last?.at ?? 0,
  };
}
