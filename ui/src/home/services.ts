// What each service wrote and how many errors it had, in a range and in another time of the same length.
import { json, ns, type Series } from '../api';
import { onlyServerErrors } from '../explore/fields/access';
import { commonLabel } from '../explore/services';
import { niceStep, resolveRange, type Range } from '../time';

// Service is a row of the page. access says that some of its errors are responses of 5xx in an access log.
export interface Service { name: string; access?: boolean; errors: number[]; count: number; countBefore: number; sizes: number[]; size: number; sizeBefore: number }

// Overview is what the page shows; label is the one that names the services. Errors are counted after the volumes are there.
// Against is the other time: the one just before, or the same time on another day.
export type Against = '' | 'yesterday' | 'week';
const day = 86400e3;
export const shiftOf = (a: Against, length: number) => (a === 'yesterday' ? day : a === 'week' ? 7 * day : length);

export interface Overview { label: string; start: number; end: number; shift: number; length: number; lines: number; size: number; known: boolean; services: Service[]; counted: boolean; partial?: boolean; warnings: string[] }

export const errorLevels = 'detected_level=~"error|critical|fatal"';

// mostServices is how many services are listed. It is the default of max_query_series.
export const mostServices = 500;

interface Answer { data?: { result?: (Series & { value?: [number, string] })[] }; warnings?: string[] }

export const stepOf = (start: number, end: number) => niceStep(end - start, 90);

const add = (a: number[]) => a.reduce((x, y) => x + y, 0);

export async function loadOverview(range: Range, against: Against, tell: (o: Overview) => void, signal: AbortSignal) {
  const asked = resolveRange(range);
  if (!(asked.start < asked.end)) throw new Error(`From ${range.from} to ${range.to} is no time range.`);
  // Both times consist of whole steps, so that they are equally long.
  const step = stepOf(asked.start, asked.end);
  const start = Math.floor(asked.start / step) * step, end = Math.ceil(asked.end / step) * step;
  const bins = Math.round((end - start) / step), length = end - start, shift = shiftOf(against, length);
  const label = await commonLabel(start, asked.end, signal) || await commonLabel(start - shift, end - shift, signal);
  const none: Overview = { label, start, end, shift, length: asked.end - asked.start, lines: 0, size: 0, known: false, services: [], counted: true, warnings: [] };
  if (!label) { tell(none); return; }
  const all = `{${label}=~".+"}`, ask = (path: string, params: Record<string, string | number>) => json<Answer>(path, params, signal, 'Source=ui');
  const [volume, before, stats] = await Promise.all([
    ask('/loki/api/v1/index/volume_range', { query: all, start: ns(start), end: ns(asked.end), step: step / 1e3, targetLabels: label, limit: mostServices }),
    ask('/loki/api/v1/index/volume', { query: all, start: ns(start - shift), end: ns(end - shift), targetLabels: label, limit: 1000 }),
    json<{ entries: number }>('/loki/api/v1/index/stats', { query: all, start: ns(start), end: ns(asked.end) }, signal),
  ]);
  const sizesBefore = new Map((before.data?.result ?? []).map((s) => [s.metric[label], Number(s.value![1])]));
  const services = (volume.data?.result ?? []).map((s): Service => {
    const sizes = Array<number>(bins).fill(0);
    for (const [t, v] of s.values) sizes[Math.min(bins - 1, Math.max(0, Math.floor((t * 1e3 - start) / step)))] += Number(v);
    const name = s.metric[label];
    return { name, errors: [], count: 0, countBefore: 0, sizes, size: add(sizes), sizeBefore: sizesBefore.get(name) ?? 0 };
  });
  // A service that has stopped has no lines in this time. It cannot be told from a small one if the list is cut.
  const writing = new Set(services.map((s) => s.name));
  for (const [name, sizeBefore] of writing.size < mostServices ? sizesBefore : []) {
    if (!writing.has(name)) services.push({ name, errors: [], count: 0, countBefore: 0, sizes: Array<number>(bins).fill(0), size: 0, sizeBefore });
  }
  const known = sizesBefore.size > 0;
  const first: Overview = { ...none, lines: stats.entries, size: add(services.map((s) => s.size)), known, services, counted: false };
  tell(first);
  const countErrors = (stages: string) => {
    const query = (ms: number) => `sum by (${label}) (count_over_time(${all} ${stages} [${ms}ms] offset 1ns))`;
    return Promise.all([
      ask('/loki/api/v1/query_range', { query: query(step), start: ns(start + step), end: ns(end), step: step / 1e3 }),
      known ? ask('/loki/api/v1/query', { query: query(length), time: ns(end - shift) }) : null,
    ]);
  };
  const withErrors = (to: Overview, [now, then]: [Answer, Answer | null], access: boolean): Overview => {
    const found = new Map((now.data?.result ?? []).map((s) => [s.metric[label], s.values]));
    const old = new Map((then?.data?.result ?? []).map((s) => [s.metric[label], Number(s.value![1])]));
    return {
      ...to, counted: true, warnings: [...new Set([...to.warnings, ...now.warnings ?? [], ...then?.warnings ?? []])],
      services: to.services.map((s) => {
        const errors = Array.from({ length: bins }, (_, i) => s.errors[i] ?? 0);
        for (const [t, v] of found.get(s.name) ?? []) errors[Math.min(bins - 1, Math.max(0, Math.round((t * 1e3 - start) / step) - 1))] += Number(v);
        return { ...s, errors, access: access && found.has(s.name), count: add(errors), countBefore: s.countBefore + (old.get(s.name) ?? 0) };
      }),
    };
  };
  // The levels are counted by the skip indexes. The responses of 5xx in access logs take lines to be read, so they come later.
  const byLevel = withErrors(first, await countErrors(`| ${errorLevels}`), false);
  tell({ ...byLevel, partial: true });
  tell(withErrors(byLevel, await countErrors(onlyServerErrors), true));
}

// changeText says how a number moved: "new", "14×", "+7 %".
export function changeText(now: number, before: number): string {
  if (before === 0) return now === 0 ? '–' : 'new';
  const ratio = now / before;
  if (ratio >= 2) return `${ratio < 10 ? ratio.toFixed(1).replace('.0', '') : Math.round(ratio)}×`;
  const percent = Math.round((ratio - 1) * 100);
  return percent === 0 ? '±0 %' : `${percent > 0 ? '+' : '−'}${Math.abs(percent)} %`;
}
