// The time that is compared with the one on the screen: the same length before it, or the same time a day before.
import type { Times } from '../../api';
import { logPart } from '../../logql';
import { spanText } from '../../span';
import { type Course, loadSteps, shiftOf, shiftText } from '../../steps';
import { untilNow } from '../../time';
import type { Shown } from '../shown';
import type { Asked } from '../asked';
import { useLoad } from '../load';
import { loadBars, type Bar } from './bars';
import { loadByTime } from './bytime';
import { ofAllLevels } from '../fields/levels';

export const versusText = (versus: Asked['versus'], times: Times) =>
  (versus === 'yesterday' ? shiftText(versus, times).replace('the s', 'S') : `Previous ${spanText(times.end - times.start)}`);

// Before is what the other time had. problems are the warnings of the store, or why it gave no answer.
interface Before { bars?: Bar[]; course?: Course; problems?: string[] }

async function loadBefore(shown: Shown, versus: Asked['versus'], signal: AbortSignal): Promise<Before> {
  const { step, interval } = shown, { start, end } = untilNow(shown), log = logPart(shown.query);
  // The intervals of a table must lie on each other, also where the clocks change.
  const shift = shiftOf(versus, shown.whole), by = interval ? Math.ceil((shift - interval / 12) / interval) * interval : shift;
  const times = { start: start - by, end: end - by }, moved = (t: number) => Math.round(t * 1e3 + by) / 1e3;
  if (shown.answer.kind === 'series') {
    const found: Course = await (interval ? loadByTime(shown.search!, shown.column!, times, signal) : loadSteps(shown.asked, times, step, 'Source=ui', signal));
    const series = found.series.map((s) => ({ ...s, values: s.values.map(([t, v]): [number, string] => [moved(t), v]) }));
    const partial = new Map([...found.partial!].map(([t, share]) => [moved(t), share]));
    return { course: { ...found, series, points: found.points!.map(moved), partial }, problems: found.warnings };
  }
  if (!log) return {};
  const { bars, warnings } = await loadBars(await ofAllLevels(shown, signal), times.start, times.end, step, 'Source=logvolhist', signal);
  return { bars: bars.map((b) => ({ ...b, start: b.start + by, end: b.end + by })), problems: warnings };
}

// useBefore loads what the other time had, moved to where it is compared.
export function useBefore(shown: Shown, versus: Asked['versus']): Before {
  const tag = `${shown.tag} ${shown.query} ${versus}`;
  const { data } = useLoad(async (signal) => {
    const found: Before = versus ? await loadBefore(shown, versus, signal).catch((e) => ({ problems: [e.message] })) : {};
    signal.throwIfAborted();
    return { ...found, tag };
  }, [tag]);
  return data?.tag === tag ? data : {};
}

// change says how a number moved: "new", "7×" or "+4 %". up marks what rose so much that one should look at it.
export function change(now: number, before: number): { text: string; up: boolean } {
  if (!(before > 0)) return now > 0 ? { text: 'new', up: true } : { text: '–', up: false };
  const by = now / before;
  if (by >= 2) return { text: `${by >= 10 ? Math.round(by) : Math.round(by * 10) / 10}×`, up: true };
  const percent = Math.round((by - 1) * 100);
  return { text: percent ? `${percent > 0 ? '+' : '−'}${Math.abs(percent)} %` : '±0 %', up: false };
}
