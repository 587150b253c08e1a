// Numbers with as many digits as one reads, and their units.

export const count = (n: number) => n.toLocaleString('en');

export const plural = (n: number, noun: string) => `${count(n)} ${noun}${n === 1 ? '' : 's'}`;

// digits writes a number with so many digits that matter; whole ones stay whole.
const digits = (n: number, most: number) => n.toLocaleString('en', { maximumFractionDigits: Math.max(0, most - 1 - Math.floor(Math.log10(Math.abs(n) || 1))) });

// number writes any value: whole numbers in full, others with four digits, very small and very large ones by their
// power.
export function number(n: number): string {
  if (!Number.isFinite(n)) return Number.isNaN(n) ? 'NaN' : n > 0 ? '+Inf' : '-Inf';
  const size = Math.abs(n);
  if (n !== 0 && (size < 1e-4 || size >= 1e15)) return String(Number(n.toPrecision(4)));
  return Number.isInteger(n) ? count(n) : digits(n, 4);
}

const compact = Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 3 });

// short is for the sides of charts.
export const short = (n: number) => (n !== 0 && Math.abs(n) < 0.01 ? String(Number(n.toPrecision(2))) : compact.format(n).replace('K', 'k'));

export function bytes(n: number, most?: number): string {
  const u = ['B', 'kB', 'MB', 'GB', 'TB', 'PB'];
  let i = 0;
  while (Math.abs(n) >= 999.5 && i < u.length - 1) { n /= 1000; i++; }
  return `${digits(n, most ?? (i > 0 ? 2 : 3))} ${u[i]}`;
}

export function seconds(s: number, most?: number): string {
  const size = Math.abs(s);
  if (size >= 172800) return `${digits(s / 86400, most ?? 2)} days`;
  if (size >= 7200) return `${digits(s / 3600, most ?? 2)} h`;
  if (size >= 90) return `${digits(s / 60, most ?? 2)} min`;
  if (size >= 1 || s === 0) return `${digits(s, most ?? 3)} s`;
  return size >= 1e-3 ? `${digits(s * 1e3, most ?? 3)} ms` : `${digits(s * 1e6, most ?? 3)} µs`;
}

const unitMs: Record<string, number> = { ms: 1, s: 1e3, m: 60e3, h: 3600e3, d: 86400e3, w: 604800e3, y: 31536e6 };

// durationMs reads a duration such as 1h30m.
export const durationMs = (text = '') =>
  [...text.matchAll(/([\d.]+)(ms|[smhdwy])/g)].reduce((sum, [, n, unit]) => sum + Number(n) * unitMs[unit], 0);
