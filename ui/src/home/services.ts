// The rate, errors and latency of each service, in a time range and in a comparison range of the same length.
import { json, ns } from '../api';
import type { Unit } from '../explore/charts/measure';
import { escapeRegExp, quote } from '../logql';
import { type Coverage, loadCoverage } from './coverage';
import { lastSilence, lastSlowdown, type Run, type Slowdown } from './marks';
import { scopeSelector } from './scope';
import type { History, Steps } from './steps';

// Duration is the field that holds the latency of a service, and the stages that unwrap it.
interface Duration {
  name: string;
  stages: string;
}

// Row is a service as the store sends it.
interface Row {
  name: string;
  bytes: number;
  lines: History;
  errors: History | null;
  latency?: Duration & { p95: (number | null)[]; unit?: Unit };
}

// Counts has the lines in each step of the range, their sum, and their sum in the comparison range.
export interface Counts {
  steps: number[];
  sum: number;
  before: number;
  // usual is before, scaled up if the oldest line lies within the comparison range.
  usual: number;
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
  // errorsUnknown is true if no line has a level, and no request is recognised.
  errorsUnknown: boolean;
  latency?: Latency;
  slow?: Slowdown;
  silent?: Run;
}

// Overview is what the page shows.
export interface Overview extends Steps, Coverage {
  // label names the services, and shift is the time between the comparison range and the range.
  label: string;
  shift: number;
  // scope has the matchers that all streams meet.
  scope: string[];
  // known is true if the comparison range has lines.
  known: boolean;
  // pending is true while latencies are still being read.
  pending: boolean;
  services: Service[];
  warnings: string[];
}

const tenMilliseconds: Partial<Record<Unit, number>> = { s: 0.01, ms: 10, us: 1e4, ns: 1e7 };

// mostServices is how many services are listed.
export const mostServices = 500;

export const sum = (values: number[]) => values.reduce((a, b) => a + b, 0);

export const selectorFor = (label: string, names: string[]) =>
  names.length === 1 ? `{${label}=${quote(names[0])}}` : `{${label}=~${quote(names.map(escapeRegExp).join('|'))}}`;

export const p95Query = (selector: string, stages: string, range: string) =>
  `quantile_over_time(0.95, ${selector} ${stages} | __error__="" ${range}) by ()`;

function askServices(only: string, steps: Steps, shift: number, scope: string[], signal: AbortSignal) {
  type Answer = { label: string; services: Row[]; warnings?: string[] };
  const times = { start: ns(steps.start), end: ns(steps.end), step: `${steps.step}ms`, shift: `${shift}ms` };
  const params = { ...times, scope: scopeSelector(scope), only };
  return json<Answer>('/logstore/api/v1/services', params, signal, 'Source=ui');
}

// loadCounts reads the services without their latencies. The skip indexes answer that at once.
export async function loadCounts(steps: Steps, shift: number, scope: string[], signal: AbortSignal): Promise<Overview> {
  const { label, services: rows, warnings = [] } = await askServices('counts', steps, shift, scope, signal);
  const histories = rows.map((row) => row.lines);
  const coverage = await loadCoverage(steps, shift, scope, histories, signal);
  const services = rows.map(({ name, bytes, lines, errors }) => ({
    name,
    size: bytes,
    lines: countsOf(steps, coverage, lines),
    errors: countsOf(steps, coverage, errors ?? lines.map(() => 0)),
    errorsUnknown: !errors,
    silent: silenceOf(steps, lines),
  }));
  const known = services.some((s) => s.lines.before > 0);
  return { ...steps, ...coverage, label, shift, scope, known, pending: services.length > 0, services, warnings };
}

// addLatencies completes an overview, which may need lines to be read. If that fails, the overview has a warning.
export async function addLatencies(counts: Overview, signal: AbortSignal): Promise<Overview> {
  const { shift, scope, services, warnings } = counts;
  if (!counts.pending) return counts;

  const latencies = await askServices('latency', counts, shift, scope, signal).catch((error: Error) => {
    signal.throwIfAborted();
    return { services: [], warnings: [`Failed to load latencies: ${error.message}`] };
  });
  const byName = new Map(latencies.services.map((row) => [row.name, row.latency]));
  return {
    ...counts,
    pending: false,
    services: services.map((s) => ({ ...s, ...latencyOf(counts, byName.get(s.name)) })),
    warnings: [...warnings, ...(latencies.warnings ?? [])],
  };
}

function countsOf({ count, start, end }: Steps, { coveredBefore }: Coverage, history: History): Counts {
  const steps = history.slice(count);
  const before = sum(history.slice(0, count));
  return { steps, sum: sum(steps), before, usual: (before * (end - start)) / coveredBefore };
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

function latencyOf(steps: Steps, duration: Row['latency']): Pick<Service, 'latency' | 'slow'> {
  if (!duration) return {};
  const p95 = duration.p95.map((v) => v ?? Number.NaN);
  const values = p95.slice(steps.count);
  const complete = values.slice(0, completeSteps(steps)).findLastIndex((v) => v >= 0);
  const last = complete < 0 ? values.findLastIndex((v) => v >= 0) : complete;
  if (last < 0) return {};
  const unit = duration.unit ?? '';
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
