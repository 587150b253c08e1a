// How long the work of each line of a trace took. The store names the duration, and its unit if the line has one. Other
// numbers get a unit only if the timestamps of the trace support it.
import type { Duration } from '../../api';

// Timed is a line of a service. Its time is in milliseconds, and its work ended then.
interface Timed {
  who: string;
  at: number;
  duration?: Duration;
}

const nanosecond = 1e-6;
const microsecond = 1e-3;
const millisecond = 1;
const second = 1e3;

// Units are a factor of 1,000 apart, so at most one brings a number within this factor of the length of the trace.
const sameMagnitude = 30;
// slack is the factor by which a duration may miss the time between two lines.
const slack = 1.25;
// In any other unit, a number above this one lasts minutes at least.
const manyNanoseconds = 1e8;

const within = (factor: number, a: number, b: number) => a <= b * factor && b <= a * factor;
const numberOf = (line: Timed) => Number(line.duration?.value);

// waitedInMilliseconds tells whether a line's work closely surrounds the next longest, if both are in milliseconds. A
// slow call and its callers end almost together, so only the difference of their numbers can be checked.
function waitedInMilliseconds(line: Timed, lines: Timed[]): boolean {
  const [inner] = lines
    .filter((other) => other.duration?.seconds === undefined && other.at <= line.at && numberOf(other) < numberOf(line))
    .sort((a, b) => numberOf(b) - numberOf(a));
  if (!inner) return false;
  const longer = numberOf(line) - numberOf(inner);
  const later = line.at - inner.at || millisecond; // Many clocks have whole milliseconds.
  return longer * slack >= later && longer <= later * sameMagnitude;
}

// unitOf returns the unit of a line's number, or NaN. took has the durations that are known so far.
function unitOf(line: Timed, lines: Timed[], took: number[]): number {
  const value = numberOf(line);
  const starts = lines.map(({ at }, i) => at - (took[i] || 0));
  const start = Math.min(...starts);
  const length = Math.max(...lines.map(({ at }) => at)) - start;
  const elapsed = line.at - start;

  // Work cannot begin before its caller's.
  const later = new Set(lines.filter(({ at, who }) => at > line.at && who !== line.who).map(({ who }) => who));
  const hasCaller = lines.some(({ who }, i) => later.has(who) && starts[i] < line.at);
  const fits = (unit: number) => !hasCaller || value * unit <= elapsed * slack + millisecond;
  if (fits(millisecond) && waitedInMilliseconds(line, lines)) return millisecond;

  // Work that began with the trace shows its unit. A small whole number would often do so by chance.
  const precise = value >= 100 || !Number.isInteger(value);
  const exact = [nanosecond, microsecond, millisecond, second].find((unit) => within(slack, value * unit, elapsed));
  if (exact && precise) return exact;

  // Most loggers write milliseconds, and Go writes nanoseconds.
  const plausible = (unit: number) => fits(unit) && within(sameMagnitude, value * unit, length);
  if (value >= 1 && plausible(millisecond)) return millisecond;
  const tooLongOtherwise = value >= manyNanoseconds || !fits(microsecond);
  const isNanoseconds = plausible(nanosecond) || (tooLongOtherwise && value >= 1e6 && fits(nanosecond));
  return isNanoseconds ? nanosecond : Number.NaN;
}

// durationsOf returns the milliseconds of each line, or NaN. A field has one unit throughout a service, which its
// largest number decides.
export function durationsOf(lines: Timed[]): number[] {
  const took = lines.map(({ duration }) => Math.round((duration?.seconds ?? Number.NaN) * 1e9) / 1e6);
  const unitless = [...lines.keys()].filter((i) => Number.isNaN(took[i]) && numberOf(lines[i]) >= 0);
  const units = new Map<string, number>();
  for (const i of unitless.sort((a, b) => numberOf(lines[b]) - numberOf(lines[a]))) {
    const field = `${lines[i].who} ${lines[i].duration?.field}`;
    const unit = units.get(field) ?? unitOf(lines[i], lines, took);
    units.set(field, unit);
    took[i] = numberOf(lines[i]) * unit;
  }
  return took;
}
