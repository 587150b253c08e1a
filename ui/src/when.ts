// Times as people write them, or copy them from a log. See understood for the forms.
import { fromAddress, inAddress } from './instants';
import { clock, instant } from './zone';

// When is what a text means: an instant in milliseconds, and how to keep it so that it means the same tomorrow:
// "now-2h" stays relative, "14:00" becomes the milliseconds.
export interface When { at: number; keep: string }

export const understood = 'Use a time such as -2h, now, today, yesterday, 14:00, 2026-12-01, now-1d/d, a Unix timestamp, or a timestamp from a log line.';

const fixed: Record<string, number> = { ms: 1, s: 1e3, m: 60e3, h: 3600e3 };
const names: Record<string, string> = { sec: 's', second: 's', min: 'm', minute: 'm', hr: 'h', hour: 'h', day: 'd', week: 'w', month: 'M', year: 'y' };

// move goes n units on from an instant. Days and longer are those of the calendar, so a day may have 23 hours.
function move(at: number, n: number, unit: string): number {
  if (unit in fixed) return at + n * fixed[unit];
  if (!Number.isInteger(n)) return at + n * ({ d: 1, w: 7, M: 30, y: 365 }[unit] ?? NaN) * 86400e3;
  const c = clock(at);
  if (unit === 'd' || unit === 'w') c.setUTCDate(c.getUTCDate() + n * (unit === 'w' ? 7 : 1));
  else {
    const months = n * (unit === 'y' ? 12 : 1), day = c.getUTCDate();
    c.setUTCDate(1);
    c.setUTCMonth(c.getUTCMonth() + months);
    c.setUTCDate(Math.min(day, new Date(Date.UTC(c.getUTCFullYear(), c.getUTCMonth() + 1, 0)).getUTCDate()));
  }
  return instant(+c);
}

// begin returns where the minute, hour, day, week, month or year of an instant begins.
function begin(at: number, unit: string): number {
  const c = clock(at);
  const [y, mo, d, h, mi, s] = [c.getUTCFullYear(), c.getUTCMonth(), c.getUTCDate(), c.getUTCHours(), c.getUTCMinutes(), c.getUTCSeconds()];
  switch (unit) {
    case 's': return instant(Date.UTC(y, mo, d, h, mi, s));
    case 'm': return instant(Date.UTC(y, mo, d, h, mi));
    case 'h': return instant(Date.UTC(y, mo, d, h));
    case 'd': return instant(Date.UTC(y, mo, d));
    case 'w': return instant(Date.UTC(y, mo, d - ((c.getUTCDay() + 6) % 7)));
    case 'M': return instant(Date.UTC(y, mo));
    default: return instant(Date.UTC(y, 0));
  }
}

// relative reads "now-1h30m/d", "-2h", "2h" and "2 hours ago". What is rounded is the end of its unit if it ends a
// range.
function relative(text: string, now: number, end: boolean): When | null {
  const past = /^((?:\d+(?:\.\d+)?\s*[a-z]+?\s*)+?)(?:\s+ago)?$/i.exec(text);
  const m = /^(?:now)?\s*((?:[+-]\s*(?:\d+(?:\.\d+)?\s*[a-z]+\s*)+)*)(?:\/\s*([smhdwMy]))?$/i.exec(past ? '-' + past[1] : text);
  if (!m || text === '') return null;
  let at = now, keep = 'now', sign = 1;
  for (const [, s, n, word] of m[1].matchAll(/([+-]?)\s*(\d+(?:\.\d+)?)\s*([a-z]+)/gi)) {
    if (s) sign = s === '-' ? -1 : 1;
    const unit = /^(ms|[smhdwMy])$/.test(word) ? word : names[word.toLowerCase().replace(/s$/, '')] ?? word.toLowerCase();
    if (!/^(ms|[smhdwMy])$/.test(unit)) return null;
    at = move(at, sign * Number(n), unit);
    keep += (sign < 0 ? '-' : '+') + n + unit;
  }
  if (m[2]) {
    at = begin(at, m[2]);
    if (end) at = move(at, 1, m[2]);
    keep += '/' + m[2];
  }
  return Number.isFinite(at) ? { at, keep } : null;
}

const months = 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ');
const monthOf = (name: string) => months.indexOf(name.toLowerCase());
const dayFirst = new RegExp(`\\b(\\d\\d?)[-/ ](${months.join('|')})[a-z]*[-/ ](\\d{4})(?::|\\b)`, 'i');
const monthFirst = new RegExp(`\\b(${months.join('|')})[a-z]*\\.? +(\\d\\d?)\\b`, 'i');
const weekdays = 'sun mon tue wed thu fri sat'.split(' ');
const zoneHours: Record<string, number> = { z: 0, utc: 0, gmt: 0, cet: 1, cest: 2, eet: 2, eest: 3, est: -5, edt: -4, cst: -6, cdt: -5, mst: -7, mdt: -6, pst: -8, pdt: -7 };

// epoch reads seconds, milliseconds, microseconds or nanoseconds since 1970, told apart by their length.
function epoch(text: string): number {
  const m = /^(\d{9,19})(\.\d+)?$/.exec(text);
  if (!m) return NaN;
  const n = m[1].length;
  if (n > 17 && m[1].endsWith('000001')) return fromAddress(m[1]);
  return n <= 11 ? Math.floor(Number(text) * 1e3) : Number(n <= 14 ? m[1] : m[1].slice(0, n <= 17 ? -3 : -6));
}

// absolute reads a date, a time or both, in any order in which logs have them.
function absolute(text: string, now: number, end: boolean): number {
  let rest = text.replace(/^\w+=/, '').replace(/["'[\](),]+/g, (s, i: number) => (s === ',' && /\d,\d/.test(text.slice(i - 1, i + 2)) ? '.' : ' ')).trim();
  const number = epoch(rest);
  if (!Number.isNaN(number)) return number;
  const take = (form: RegExp) => { const m = form.exec(rest); if (m) rest = `${rest.slice(0, m.index)} ${rest.slice(m.index + m[0].length)}`; return m; };

  const today = clock(now);
  let year = today.getUTCFullYear(), month = today.getUTCMonth(), day = today.getUTCDate(), dated = true, yearless = false;
  let m = take(/\b(\d{4})([-/.])(\d\d?)\2(\d\d?)(?:[T_]|\b)/i);
  if (m) [year, month, day] = [Number(m[1]), Number(m[3]) - 1, Number(m[4])];
  else if ((m = take(dayFirst))) [year, month, day] = [Number(m[3]), monthOf(m[2]), Number(m[1])];
  else if ((m = take(monthFirst))) {
    [month, day] = [monthOf(m[1]), Number(m[2])];
    const y = take(/(?<![+\-:.\d])\d{4}(?![:.\d])/);
    if (y) year = Number(y[0]); else yearless = true;
  } else if ((m = take(/\b(today|yesterday|tomorrow)\b/i))) day += { today: 0, yesterday: -1, tomorrow: 1 }[m[1].toLowerCase()]!;
  else dated = false;
  const weekday = take(new RegExp(`\\b(${weekdays.join('|')})[a-z]*\\b`, 'i'));
  if (weekday && !dated) {
    day -= (today.getUTCDay() - weekdays.indexOf(weekday[1].toLowerCase()) + 7) % 7;
    dated = true;
  }

  const time = take(/\b(\d\d?):(\d\d)(?::(\d\d)(?:\.(\d+))?)?\s*([ap]m\b)?/i);
  if (!time && !dated) return NaN;
  let offset: number | null = null;
  const z = time && take(/^\s*([+-])(\d\d):?(\d\d)?(?=\s|$)|\s([+-])(\d\d):?(\d\d)?(?=\s|$)/);
  if (z) offset = ((z[1] ?? z[4]) === '-' ? -1 : 1) * (Number(z[2] ?? z[5]) * 60 + Number(z[3] ?? z[6] ?? 0)) * 60e3;
  const word = rest.trim().toLowerCase();
  if (time && word in zoneHours) offset = zoneHours[word] * 3600e3;
  else if (word !== '') return NaN;

  let hour = Number(time?.[1] ?? 0);
  if (time?.[5]) hour = (hour % 12) + (/p/i.test(time[5]) ? 12 : 0);
  const [minute, second, milli] = [Number(time?.[2] ?? 0), Number(time?.[3] ?? 0), Math.floor(Number(`0.${time?.[4] ?? 0}`) * 1e3 + 1e-6)];
  if (month > 11 || day > new Date(Date.UTC(year, month + 1, 0)).getUTCDate() && !weekday || hour > 24 || minute > 59 || second > 60) return NaN;
  const shown = (y: number, d: number) => Date.UTC(y, month, d, hour, minute, second, milli);
  const at = (y: number, d: number) => (offset === null ? instant(shown(y, d)) : shown(y, d) - offset);
  // A date alone ends where its day does. A date without a year is one that was.
  if (!time) return at(year, end ? day + 1 : day);
  return yearless && at(year, day) > now + 86400e3 ? at(year - 1, day) : at(year, day);
}

// readTime returns what a text means, or null. end says that it ends a range: "yesterday" then is the end of yesterday.
export function readTime(text: string, end = false, now = Date.now()): When | null {
  const t = text.trim();
  const day = { today: 'now/d', yesterday: 'now-1d/d' }[t.toLowerCase()];
  const found = relative(day ?? t, now, end);
  if (found) return found;
  const at = absolute(t, now, end);
  return Number.isFinite(at) ? { at, keep: inAddress(at) } : null;
}
