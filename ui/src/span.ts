// Words for a length of time, and for the time before one.
import { local } from './time';
import { clock, instant } from './zone';

const units: [number, string][] = [[86400e3, 'day'], [3600e3, 'hour'], [60e3, 'minute'], [1e3, 'second']];

// spanText says a length as people do: "hour", "6 hours", "90 minutes", "9.4 minutes".
export function spanText(ms: number): string {
  const [size, name] = units.find(([u]) => ms >= u && ms < 100 * u && Math.abs(ms / u - Math.round(ms / u)) < 0.02) ?? units.find(([u]) => ms >= u * 1.6) ?? units[3];
  const n = Math.max(1, Number((ms / size).toFixed(ms < 10 * size && size > 1e3 ? 1 : 0)));
  return n === 1 ? name : `${n} ${name}s`;
}

export const beforeText = (ms: number) => `the ${spanText(ms)} before`;

// clockText is the time of day, with seconds where they matter.
export const clockText = (ms: number, exact = false) => local(ms).slice(11, exact ? 19 : 16);

// dayText is the time of day, and also the date if it is one of a span of more than a day.
export const dayText = (ms: number, span: number, exact = false) => (span > 86400e3 ? local(ms).slice(5, 16) : clockText(ms, exact));

// ticks are the times to write below the bars: round ones of the zone's clocks, about so many.
export function ticks(start: number, end: number, n: number): number[] {
  const day = 86400e3;
  const steps = [1, 2, 5, 10, 50, 100, 200, 500, 1e3, 2e3, 5e3, 10e3, 15e3, 30e3, 60e3, 120e3, 300e3, 600e3, 900e3, 1800e3, 3600e3, 2 * 3600e3, 3 * 3600e3, 6 * 3600e3, 12 * 3600e3, day, 2 * day, 7 * day, 14 * day, 30 * day, 90 * day, 365 * day];
  const step = steps.find((s) => (end - start) / s <= n) ?? 365 * day;
  const out = [];
  for (let shown = Math.ceil(+clock(start) / step) * step; instant(shown) <= end; shown += step) if (instant(shown) >= start) out.push(instant(shown));
  return out;
}

// tickText is as short as the span allows; where a day begins, it is the date.
export function tickText(ms: number, span: number): string {
  const text = local(ms, true);
  if (text.slice(11) === '00:00:00.000') return text.slice(5, 10);
  return span < 5e3 ? text.slice(17) : span < 600e3 ? text.slice(11, 19) : text.slice(11, 16);
}
