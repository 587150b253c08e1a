// The time zone in which the page shows and reads times: the browser's, UTC or a named one.
import { useEffect, useState } from 'preact/hooks';
import { loadSettings, saveSettings } from './store';

const own = Intl.DateTimeFormat().resolvedOptions().timeZone;
const changed = 'logstore-zone';
const clocks = new Map<string, Intl.DateTimeFormat | null>();

// clockOf returns what tells the time of a zone, or null if there is no such zone.
function clockOf(name: string): Intl.DateTimeFormat | null {
  let c = clocks.get(name);
  if (c === undefined) {
    try {
      c = new Intl.DateTimeFormat('en-US', { timeZone: name, hourCycle: 'h23', year: 'numeric', month: 'numeric', day: 'numeric', hour: 'numeric', minute: 'numeric', second: 'numeric' });
    } catch { c = null; }
    clocks.set(name, c);
  }
  return c;
}

const known = (name: string) => (name && clockOf(name) ? name : '');
let chosen = known(loadSettings().zone);
let offsets = new Map<number, number>();

// zone is the name of the chosen zone; it is empty for the browser's.
export const zone = () => chosen;

export function setZone(name: string) {
  chosen = known(name);
  offsets = new Map();
  saveSettings({ zone: chosen });
  dispatchEvent(new Event(changed));
}

// useZone draws its component anew when another zone is chosen.
export function useZone(): string {
  const [name, set] = useState(chosen);
  useEffect(() => {
    const on = () => set(chosen);
    addEventListener(changed, on);
    return () => removeEventListener(changed, on);
  }, []);
  return name;
}

// zones are the names to choose from, with what is shown for each.
export const zones = (): [string, string][] => [['', `Browser (${own})`], ['UTC', 'UTC'], ...Intl.supportedValuesOf('timeZone').filter((z) => z !== 'UTC').map((z): [string, string] => [z, z.replaceAll('_', ' ')])];

// offsetAt is how far the clocks of the zone are ahead of UTC, in milliseconds. No zone changes within a quarter of an
// hour.
function offsetAt(ms: number): number {
  if (!chosen) return -new Date(ms).getTimezoneOffset() * 60e3;
  const quarter = Math.floor(ms / 900e3);
  let offset = offsets.get(quarter);
  if (offset === undefined) {
    const at = quarter * 900e3;
    const p = Object.fromEntries(clockOf(chosen)!.formatToParts(at).map((x) => [x.type, Number(x.value)]));
    offset = Date.UTC(p.year, p.month - 1, p.day, p.hour, p.minute, p.second) - at;
    offsets.set(quarter, offset);
  }
  return offset;
}

// zoneOffsets describes the zone around a time range to the store, whose own data on zones may be older than the
// browser's. pkg/analysis/search/zone.go reads it. The first interval of a table may begin a year before the range.
export function zoneOffsets(start: number, end: number): string {
  const year = 367 * 86400e3, at = (quarter: number) => offsetAt(quarter * 900e3) / 1e3;
  let quarter = Math.floor(Math.max(0, start - year) / 900e3);
  const list = [at(quarter)], last = (Math.min(end, Date.now() + 9 * year) + 2 * 86400e3) / 900e3;
  // Strides of five days find each change, and are then halved.
  for (let stride = 512; quarter < last; ) {
    if (at(quarter + stride) === list.at(-1)) quarter += stride;
    else if (stride > 1) stride /= 2;
    else { quarter++; list.push(quarter * 900, at(quarter)); stride = 512; }
  }
  return `offsets:${list}`;
}

// clock returns a date whose UTC fields are what the clocks of the zone show at an instant.
export const clock = (ms: number) => new Date(ms + offsetAt(ms));

// instant returns when the clocks of the zone show what the UTC fields of a date say.
export function instant(shown: number): number {
  const near = shown - offsetAt(shown);
  return shown - offsetAt(near);
}
