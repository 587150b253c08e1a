// The rate, errors and latency of each service, in a time range and in a comparison range of the same length.
import { ns } from '../api';
import { type Unit, unitOf } from '../explore/charts/measure';
import { onlyServerErrors } from '../explore/fields/access';
import { commonLabel } from '../explore/services';
import { onlyErrors } from '../level';
import { escapeRegExp, quote } from '../logql';
import { type Duration, findDuration, p95Query } from './latency';
import { lastSilence, lastSlowdown, type Run, type Slowdown } from './marks';
import { asker, type History, loadHistories, type Steps } from './steps';

// Counts has the lines in each step of the range, their sum, and their sum in the comparison range.
export interface Counts {
  steps: number[];
  sum: number;
  before: number;
}

// Latency has the p95 of each step of the range. last is the newest step with a value, a complete one if possible.
export interface Latency extends Duration {
  unit: Unit;
  steps: number[];
  last: number;
}

// Service is a row of the page. The steps of its marks count from the start of the range, so they can be negative.
export interface Service {
  name: string;
  size: number;
  lines: Counts;
  errors: Counts;
  latency?: Latency;
  slow?: Slowdown;
  silent?: Run;
}

// Overview is what the page shows.
export interface Overview extends Steps {
  // label names the services, and shift is the time between the comparison range and the range.
  label: string;
  shift: number;
  // known is true if the comparison range has lines.
  known: boolean;
  // pending is true while latencies and the errors of access logs are still being read.
  pending: boolean;
  services: Service[];
  warnings: string[];
}

// Durations remembers the latency field of each service between refreshes, and when it was looked up.
export type Durations = Map<string, { at: number; duration?: Duration }>;

// durationsLast is the time after which the latency field of a service is looked up again.
const durationsLast = 600e3;

// month is about the longest range that a store allows by default.
const month = 30 * 86400e3;

const tenMilliseconds: Partial<Record<Unit, number>> = { s: 0.01, ms: 10, us: 1e4, ns: 1e7 };

// mostServices is how many services are listed. It is the default of max_query_series.
export const mostServices = 500;

export const sum = (values: number[]) => values.reduce((a, b) => a + b, 0);

export const selectorFor = (label: string, names: string[]) =>
  names.length === 1 ? `{${label}=${quote(names[0])}}` : `{${label}=~${quote(names.map(escapeRegExp).join('|'))}}`;

// loadOverview reads the services. The skip indexes answer the counts at once, and early gets these. Latencies and
// the responses of 5xx may need lines to be read. If only they fail, the overview has a warning.
export async function loadOverview(
  steps: Steps,
  shift: number,
  durations: Durations,
  early: (overview: Overview) => void,
  signal: AbortSignal,
): Promise<Overview> {
  const { start, end, step, length } = steps;
  const warnings = new Set<string>();
  const ask = asker(signal, warnings);
  // The steps may be longer than the range, and so longer than the store allows for a lookup in the index.
  const from = Math.max(start, end - Math.max(length, month));
  const label = (await commonLabel(from, end, signal)) || (await commonLabel(from - shift, end - shift, signal));
  const empty = { ...steps, label, shift, known: false, pending: false, services: [], warnings: [] };
  if (!label) return empty;

  const all = `{${label}=~".+"}`;
  const [sizes, sizesBefore] = await Promise.all(
    [0, shift].map(async (back) => {
      const times = { start: ns(from - back), end: ns(end - back) };
      const found = await ask('index/volume', { query: all, ...times, targetLabels: label, limit: mostServices });
      return new Map(found.map((s) => [s.metric[label], Number(s.value?.[1])]));
    }),
  );
  const names = [...new Set([...sizes.keys(), ...sizesBefore.keys()])].slice(0, mostServices);
  const selector = names.length < mostServices ? all : selectorFor(label, [...names].sort());
  const range = `[${step}ms] offset 1ns`;
  const load = (query: string, none = 0) => loadHistories(ask, query, label, steps, shift, none);
  const count = (stages: string) => load(`sum by (${label}) (count_over_time(${selector} ${stages} ${range}))`);
  const [lines, errors] = await Promise.all([count(''), count(onlyErrors)]);

  let serverErrors = new Map<string, History>();
  const p95 = new Map<string, History>();
  const overview = (pending: boolean): Overview => {
    const services = [...lines].map(([name, history]) => ({
      name,
      size: sizes.get(name) ?? 0,
      lines: countsOf(steps, history),
      errors: countsOf(steps, errors.get(name), serverErrors.get(name)),
      silent: silenceOf(steps, history),
      ...latencyOf(steps, p95.get(name), durations.get(name)?.duration),
    }));
    return { ...empty, known: services.some((s) => s.lines.before > 0), pending, services, warnings: [...warnings] };
  };
  early(overview(true));

  const warn = (what: string) => (error: Error) => {
    signal.throwIfAborted();
    warnings.add(`Failed to load ${what}: ${error.message}`);
  };
  const loadLatencies = async () => {
    const writing = [...sizes.keys()].sort();
    const queue = writing.filter((name) => Date.now() - (durations.get(name)?.at ?? 0) > durationsLast);
    const lookUp = async () => {
      for (let name = queue.pop(); name; name = queue.pop()) {
        const at = Date.now();
        await findDuration(selectorFor(label, [name]), { ...steps, start: from }, signal).then(
          (duration) => durations.set(name, { at, duration }),
          warn('latencies'),
        );
      }
    };
    await Promise.all([lookUp(), lookUp(), lookUp()]);
    // The services with the same field share a query.
    const stagesOf = (name: string) => durations.get(name)?.duration?.stages;
    for (const stages of new Set(writing.map(stagesOf))) {
      if (!stages) continue;
      const group = writing.filter((name) => stagesOf(name) === stages);
      const query = p95Query(selectorFor(label, group), stages, range, label);
      for (const [name, history] of (await load(query, Number.NaN).catch(warn('latencies'))) ?? []) {
        p95.set(name, history);
      }
    }
  };
  const [found] = await Promise.all([count(onlyServerErrors).catch(warn('the 5xx of access logs')), loadLatencies()]);
  serverErrors = found ?? serverErrors;
  return overview(false);
}

function countsOf({ count }: Steps, a: History = [], b: History = []): Counts {
  const both = Array.from({ length: 2 * count }, (_, i) => (a[i] ?? 0) + (b[i] ?? 0));
  const steps = both.slice(count);
  return { steps, sum: sum(steps), before: sum(both.slice(0, count)) };
}

export const completeSteps = ({ elapsed, step }: Steps) => Math.max(0, Math.floor(elapsed / step));

// inRange counts the steps of a run from the start of the range, and drops a run that ended before the range.
const inRange = <T extends Run>({ count }: Steps, run?: T) =>
  run && run.to > count ? { ...run, from: run.from - count, to: run.to - count } : undefined;

// A silence lasts two steps and two minutes at least, since agents send their lines with a delay.
function silenceOf(steps: Steps, lines: History) {
  const complete = steps.count + completeSteps(steps);
  const run = lastSilence(lines.slice(0, complete), Math.max(2, 120e3 / steps.step));
  return inRange(steps, run);
}

function latencyOf(steps: Steps, p95?: History, duration?: Duration): Pick<Service, 'latency' | 'slow'> {
  if (!p95 || !duration) return {};
  const values = p95.slice(steps.count);
  const complete = values.slice(0, completeSteps(steps)).findLastIndex((v) => v >= 0);
  const last = complete < 0 ? values.findLastIndex((v) => v >= 0) : complete;
  if (last < 0) return {};
  const unit = unitOf(p95Query('{a="b"}', duration.stages, '[1m]'));
  // A rise by less than 10 ms is no slowdown. Without a unit, the rise must only be more than the rounding.
  const leastRise = tenMilliseconds[unit] ?? (p95.some((v) => v % 1) ? 0.002 : 2);
  return { latency: { ...duration, unit, steps: values, last }, slow: inRange(steps, lastSlowdown(p95, leastRise)) };
}

// changeText says how a number moved: "new", "14×", "+7 %".
export function changeText(now: number, before: number): string {
  if (before === 0) return now === 0 ? '–' : 'new';
  const ratio = now / before;
  if (ratio >= 2) return `${ratio < 10 ? ratio.toFixed(1).replace('.0', '') : Math.round(ratio)}×`;
  const percent = Math.round((ratio - 1) * 100);
  return percent === 0 ? '±0 %' : `${percent > 0 ? '+' : '−'}${Math.abs(percent)} %`;
}
