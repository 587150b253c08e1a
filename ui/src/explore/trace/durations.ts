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
// longestBorrowed bounds a duration whose unit is that of other services. Longer ones may be Go's nanoseconds.
const longestBorrowed = 130 * second;

const within = (factor: number, a: number, b: number) => a <= b * factor && b <= a * factor;
const numberOf = (line: Timed) => Number(line.duration?.value);

// waited tells whether a line's work closely surrounds the next longest, if both are in a unit. A slow call and its
// callers end almost together, so only the difference of their numbers can be checked.
function waited(line: Timed, unit: number, lines: Timed[]): boolean {
  const [inner] = lines
    .filter((other) => other.duration?.seconds === undefined && other.at <= line.at && numberOf(other) < numberOf(line))
    .sort((a, b) => numberOf(b) - numberOf(a));
  if (!inner) return false;
  const longer = (numberOf(line) - numberOf(inner)) * unit;
  const later = line.at - inner.at || millisecond; // Many clocks have whole milliseconds.
  return longer * slack >= later && longer <= later * sameMagnitude;
}

const startsOf = (lines: Timed[], took: number[]) => lines.map(({ at }, i) => at - (took[i] || 0));

// fitsCaller tells whether a line's number can have a unit. Work cannot begin before its caller's.
function fitsCaller(line: Timed, unit: number, lines: Timed[], starts: number[]): boolean {
  const later = new Set(lines.filter(({ at, who }) => at > line.at && who !== line.who).map(({ who }) => who));
  const hasCaller = lines.some(({ who }, i) => later.has(who) && starts[i] < line.at);
  return !hasCaller || numberOf(line) * unit <= (line.at - Math.min(...starts)) * slack + millisecond;
}

// unitOf returns the unit of a line's number, or NaN. took has the durations that are known so far.
function unitOf(line: Timed, lines: Timed[], took: number[]): number {
  const value = numberOf(line);
  const starts = startsOf(lines, took);
  const start = Math.min(...starts);
  const length = Math.max(...lines.map(({ at }) => at)) - start;
  const elapsed = line.at - start;

  const fits = (unit: number) => fitsCaller(line, unit, lines, starts);
  if (fits(millisecond) && waited(line, millisecond, lines)) return millisecond;

  // Work that began with the trace shows its unit. A small whole number would often do so by chance, and so would a
  // fraction as microseconds, which loggers write as whole numbers.
  const exact = [nanosecond, microsecond, millisecond, second].find((unit) => within(slack, value * unit, elapsed));
  const precise = Number.isInteger(value) ? value >= 100 : exact !== microsecond;
  if (exact && precise) return exact;

  // Most loggers write milliseconds, and Go writes nanoseconds.
  const plausible = (unit: number) => fits(unit) && within(sameMagnitude, value * unit, length);
  if (value >= 1 && plausible(millisecond)) return millisecond;
  const tooLongOtherwise = value >= manyNanoseconds || !fits(microsecond);
  const isNanoseconds = plausible(nanosecond) || (tooLongOtherwise && value >= 1e6 && fits(nanosecond));
  return isNanoseconds ? nanosecond : Number.NaN;
}

// sharedUnit returns the unit that some service shows for a field name, or NaN. largest has a line of each service.
function sharedUnit(largest: Timed[], lines: Timed[], took: number[]): number {
  if (largest.length < 2) return Number.NaN;
  const shown = largest.map((line) => ({ unit: unitOf(line, lines, took), value: numberOf(line) }));
  // As microseconds, the milliseconds of a slow caller often match the short gap behind its last call by chance.
  const units = shown.filter(({ unit, value }) => unit !== microsecond || value > longestBorrowed).map((s) => s.unit);
  return [millisecond, nanosecond, microsecond, second].find((unit) => units.includes(unit)) ?? Number.NaN;
}

// mayBorrow tells whether a line that shows no unit itself can have the unit of other services.
function mayBorrow(line: Timed, unit: number, lines: Timed[], took: number[]): boolean {
  if (Number.isNaN(unit)) return false;
  const value = numberOf(line);
  const fits = (tried: number) => fitsCaller(line, tried, lines, startsOf(lines, took));
  const suits = (tried: number) => fits(tried) && value * tried <= longestBorrowed;
  if (!suits(unit)) return false;

  // Seconds are written with a fraction.
  const mayBeSeconds = !Number.isInteger(value) && suits(second);
  if (unit === second) return mayBeSeconds;
  if (unit === millisecond) return value >= 1 && !mayBeSeconds;
  // A finer unit must not make a slow service that logs milliseconds look fast.
  return !fits(millisecond);
}

const keyOf = (line: Timed) => `${line.who} ${line.duration?.field}`;

// fittingAsSeconds returns the keys of the fields whose fractions may be seconds. largest has the largest line of each
// field, in descending order, so that callers come first. All such fields are tried as seconds together: a caller that
// is guessed to be in milliseconds would leave no room for the seconds of its calls.
function fittingAsSeconds(largest: Timed[], lines: Timed[], took: number[], units: Map<string, number>): Set<string> {
  // Fastify writes responseTime with a fraction, and the loggers of Node.js never write seconds under that name.
  const isFraction = ({ duration }: Timed) =>
    /\.|e-/i.test(duration?.value ?? '') && duration?.field !== 'responseTime';
  const fractions = largest.filter((line) => lines.some((other) => keyOf(other) === keyOf(line) && isFraction(other)));
  // Long work shows its seconds by the differences between the numbers of nested calls.
  const nested = new Set(fractions.filter((line) => waited(line, second, lines)).map((line) => line.duration?.field));
  const likely = fractions.filter((l) => numberOf(l) * second <= longestBorrowed || nested.has(l.duration?.field));
  const keys = new Set(likely.map(keyOf));
  for (const line of likely) {
    const lengths = lines.map((other, i) => {
      if (took[i] >= 0 || other === line) return took[i];
      return numberOf(other) * (keys.has(keyOf(other)) ? second : (units.get(keyOf(other)) ?? Number.NaN));
    });
    if (!fitsCaller(line, second, lines, startsOf(lines, lengths))) keys.delete(keyOf(line));
  }
  return keys;
}

// durationsOf returns the milliseconds of each line, or NaN. A field has one unit throughout a service, which its
// largest number decides. If services share the name of a field, one unit is tried for all of them. A service keeps
// another unit only if its timestamps still show that unit beside the durations of the others.
export function durationsOf(lines: Timed[]): number[] {
  const took = lines.map(({ duration }) => Math.round((duration?.seconds ?? Number.NaN) * 1e9) / 1e6);
  const unitless = lines.filter((line, i) => Number.isNaN(took[i]) && numberOf(line) >= 0);
  const largest = new Map<string, Timed>();
  for (const line of unitless.sort((a, b) => numberOf(b) - numberOf(a))) {
    if (!largest.has(keyOf(line))) largest.set(keyOf(line), line);
  }

  const units = new Map<string, number>();
  const drawn = () =>
    lines.map((line, i) => (took[i] >= 0 ? took[i] : numberOf(line) * (units.get(keyOf(line)) ?? Number.NaN)));
  const shared = new Map<string, number>();
  for (const [key, line] of largest) {
    const namesakes = [...largest.values()].filter((other) => other.duration?.field === line.duration?.field);
    const unit = shared.get(keyOf(namesakes[0])) ?? sharedUnit(namesakes, lines, took);
    shared.set(key, unit);
    if (mayBorrow(line, unit, lines, took)) units.set(key, unit);
  }
  for (const [key, line] of largest) {
    units.delete(key);
    const others = drawn();
    const unit = shared.get(key) ?? Number.NaN;
    const borrowed = mayBorrow(line, unit, lines, others) ? unit : Number.NaN;
    const own = unitOf(line, lines, others);
    // Microseconds or seconds that show only beside guessed durations are no likelier than the others' milliseconds.
    const isRival = own === second ? unit === millisecond : own === microsecond && borrowed === millisecond;
    const isAmbiguous = isRival && unitOf(line, lines, took) !== own;
    if (!isAmbiguous) units.set(key, own || borrowed);
  }
  // Loggers write both seconds and milliseconds with a fraction, and short gaps between lines fit either by chance.
  for (const key of fittingAsSeconds([...largest.values()], lines, took, units)) {
    if (units.get(key) !== second) units.delete(key);
  }
  return drawn();
}
