// The time that is compared with the one on the screen: the same length before it, or the same time a day before.
import { useEffect, useState } from 'preact/hooks';
import { queryRange, type Series } from '../../api';
import { logPart } from '../../logql';
import { spanText } from '../../span';
import type { Shown } from '../shown';
import type { Asked } from '../asked';
import { loadBars, type Bar } from './bars';
import { loadByTime } from './bytime';
import { allLevels } from '../fields/levels';

const day = 86400e3;

export const offsetOf = (versus: Asked['versus'], start: number, end: number) => (versus === 'yesterday' ? Math.ceil(Math.round(end - start) / day) * day : Math.round(end - start));

export const versusText = (versus: Asked['versus'], start: number, end: number) =>
  (versus === 'yesterday' ? (offsetOf(versus, start, end) > day ? `${offsetOf(versus, start, end) / day} days earlier` : 'Same time yesterday') : `Previous ${spanText(end - start)}`);

// useBefore loads what the other time had, moved to where it is compared.
export function useBefore(shown: Shown | null, versus: Asked['versus']): { bars: Bar[] | null; series: Series[] | null } {
  const [found, set] = useState<{ tag: string; bars: Bar[] | null; series: Series[] | null } | null>(null);
  const tag = `${shown?.tag} ${shown?.query}`;
  useEffect(() => {
    if (!shown || !versus) { set(null); return; }
    const stop = new AbortController(), { start, end, step, query, interval } = shown;
    // The intervals of both times must lie on each other.
    const by = Math.ceil(offsetOf(versus, start, end) / (interval ?? 1)) * (interval ?? 1), times = { start: start - by, end: end - by };
    const log = logPart(query);
    if (shown.answer.kind === 'series') {
      (interval ? loadByTime(shown.search!, shown.column!, times, stop.signal) : queryRange({ query, ...times, step: `${step / 1e3}` }, 'Source=ui', stop.signal)).then((a) => set({
        tag, bars: null, series: a.series.map((s) => ({ ...s, values: s.values.map(([t, v]): [number, string] => [t + by / 1e3, v]) })),
      }), () => undefined);
    } else if (log) {
      loadBars(allLevels(log), start - by, end - by, step, 'Source=logvolhist', stop.signal).then((bars) => set({
        tag, series: null, bars: bars.map((b) => ({ ...b, start: b.start + by, end: b.end + by })),
      }), () => undefined);
    }
    return () => stop.abort();
  }, [tag, versus]);
  return found && found.tag === tag ? found : { bars: null, series: null };
}

// change says how a number moved: "new", "7×" or "+4 %". up marks what rose so much that one should look at it.
export function change(now: number, before: number): { text: string; up: boolean } {
  if (!(before > 0)) return now > 0 ? { text: 'new', up: true } : { text: '–', up: false };
  const by = now / before;
  if (by >= 2) return { text: `${by >= 10 ? Math.round(by) : Math.round(by * 10) / 10}×`, up: true };
  const percent = Math.round((by - 1) * 100);
  return { text: percent ? `${percent > 0 ? '+' : '−'}${Math.abs(percent)} %` : '±0 %', up: false };
}
