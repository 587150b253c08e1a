// The page counts time in milliseconds. The lines of a bar of the histogram begin and end a nanosecond after a
// millisecond, which a number that large cannot hold. So one small fraction stands for that nanosecond. Code that
// rounds a time, or makes a Date of it, gets the millisecond.
export const nanosecond = 2 ** -10;

const isLate = (at: number) => at % 1 === nanosecond;

// ns turns milliseconds into the nanoseconds of the API without losing digits.
export const ns = (at: number | string) =>
  typeof at === 'string' ? at : `${Math.round(at)}00000${isLate(at) ? 1 : 0}`;

// fromNs is the inverse of ns.
export const fromNs = (text: string) => Number(text.slice(0, -6)) + (text.endsWith('000001') ? nanosecond : 0);

// inAddress is the text of a time in an address.
export const inAddress = (at: number) => (isLate(at) ? ns(at) : String(at));

// fromAddress is the inverse of inAddress.
export const fromAddress = (text: string) => (/^\d{12,}000001$/.test(text) ? fromNs(text) : Number(text));

// snapped rounds a time to a millisecond, and keeps the nanosecond after one.
export const snapped = (at: number) => (isLate(at) ? at : Math.round(at));

// rfc3339 is the text of a time in a command.
export const rfc3339 = (at: number) => new Date(at).toISOString().replace('Z', isLate(at) ? '000001Z' : 'Z');

// lengthOf is the duration between two times in LogQL.
export function lengthOf(start: number, end: number): string {
  const length = BigInt(ns(end)) - BigInt(ns(start));
  return length % 1000000n === 0n ? `${length / 1000000n}ms` : `${length}ns`;
}
