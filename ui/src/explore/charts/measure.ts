// Values with the unit that the store has named.
import { local } from '../../time';
import { bytes, number, seconds, short } from '../../units';

export type Unit = '' | 's' | 'ms' | 'us' | 'ns' | 'B' | '/s' | 'B/s' | 'ratio' | '%' | 'timestamp';

const symbols: Record<string, Unit> = {
  seconds: 's', milliseconds: 'ms', microseconds: 'us', nanoseconds: 'ns', bytes: 'B',
  per_second: '/s', bytes_per_second: 'B/s', ratio: 'ratio', percent: '%', timestamp: 'timestamp',
};

// unitNamed is the unit of a column or a query of the store.
export const unitNamed = (name = ''): Unit => symbols[name] ?? '';

// written is a value with its unit; brief is for axes. most overrides the digits of a size or a duration.
export function written(v: number, unit: Unit, brief = false, most?: number): string {
  if (!Number.isFinite(v)) return number(v);
  switch (unit) {
    case 'ratio': return written(100 * v, '%');
    case '%': return `${Number(v.toPrecision(v > 99.9 ? 7 : 3))} %`;
    case 'timestamp': return local(v * 1e3);
    case 'B': return bytes(v, most);
    case 'B/s': return `${bytes(v)}/s`;
    case 's': return seconds(v, most);
    case 'ms': return seconds(v / 1e3, most);
    case 'us': return seconds(v / 1e6, most);
    case 'ns': return seconds(v / 1e9, most);
    default: return (brief ? short(v) : number(v)) + unit;
  }
}
