// The axes of a chart: 24-hour time of the chosen zone with the date where a day begins, and short numbers with their
// unit.
import uPlot from 'uplot';
import { written, type Unit } from './measure';

const minute = 60, hour = 3600, day = 86400, year = 365 * day;

// Rows of uPlot: from which spacing on, the text, then what is added where the year, the month, the day, ... changes.
const times: uPlot.Axis.Values = [
  [year, '{YYYY}', null, null, null, null, null, null, 1],
  [day, '{MMM} {DD}', '\n{YYYY}', null, null, null, null, null, 1],
  [minute, '{HH}:{mm}', '\n{MMM} {DD}', null, '\n{MMM} {DD}', null, null, null, 1],
  [1, '{HH}:{mm}:{ss}', '\n{MMM} {DD}', null, '\n{MMM} {DD}', null, null, null, 1],
  [0.001, '{ss}.{fff}', '\n{HH}:{mm}', null, '\n{HH}:{mm}', null, '\n{HH}:{mm}', null, 1],
];

export const css = (name: string) => getComputedStyle(document.documentElement).getPropertyValue(name);

// dateIn gives uPlot dates that show the clocks of a zone; without one they show those of the browser.
export const dateIn = (zone: string) => (seconds: number) => { const d = new Date(Math.round(seconds * 1e3)); return zone ? uPlot.tzDate(d, zone) : d; };

export function axes(unit: Unit): uPlot.Axis[] {
  const look = { font: `11px ${css('--sans')}`, stroke: css('--text-3'), grid: { stroke: css('--line'), width: 1 }, ticks: { show: false } };
  return [
    { ...look, grid: { show: false }, size: 40, values: times, space: 60, incrs: [0.001, 0.01, 0.1, 1, 5, 15, 30, minute, 5 * minute, 15 * minute, 30 * minute, hour, 3 * hour, 6 * hour, 12 * hour, day, 7 * day, 30 * day, year] },
    { ...look, size: 64, values: (_u, vs) => vs.map((v) => written(v, unit, true)) },
  ];
}
