import { type Field, json, ns, type Series } from '../../api';
import { Icon } from '../../icons/icon';
import { Spark } from '../../parts';
import { niceStep } from '../../time';
import { unitOf, written } from '../charts/measure';
import { Note, useLoad, Waiting } from '../load';
import { type Value, withParser } from './clicks';

const conversions: Record<string, string> = { int: '', float: '', duration: 'duration', bytes: 'bytes' };
const codes = /(^|_)(id|pid|uid|status|code|port|version|level|line|user|attempt)$|[a-z]I[dD]$/;

// isMeasure tells numbers that measure something from numbers that name something, of which the top values matter.
export const isMeasure = ({ label, type, cardinality }: Field) =>
  type in conversions && !codes.test(label) && cardinality > 6;

// numberQuery aggregates the numbers of a field in each range.
export function numberQuery(call: string, log: string, field: Value, type: string, range: string): string {
  const unwrap = conversions[type] ? `${conversions[type]}(${field.name})` : field.name;
  return `${call}${withParser(log, field)} | unwrap ${unwrap} | __error__="" ${range}) by ()`;
}

const median = 'quantile_over_time(0.5, ';
const figures = [
  ['Minimum', 'min_over_time('],
  ['Median', median],
  ['Maximum', 'max_over_time('],
];

interface Props {
  log: string;
  field: Value;
  type: string;
  start: number;
  end: number;
  run: (query: string) => void;
}

type Answer = { data: { result: (Series & { value?: [number, string] })[] } };

// Numbers shows the minimum, median and maximum of a field, and the course of its median. A click draws a figure.
export function Numbers({ log, field, type, start, end, run }: Props) {
  const query = (call: string, range: string) => numberQuery(call, log, field, type, range);
  const loaded = useLoad(
    async (signal) => {
      const ask = (path: string, params: Record<string, string | number>) =>
        json<Answer>(`/loki/api/v1/${path}`, params, signal, 'Source=ui').then((answer) => answer.data.result[0]);
      const step = niceStep(end - start, 48);
      const times = { start: ns(start), end: ns(end), step: step / 1e3 };
      const [steps, ...all] = await Promise.all([
        ask('query_range', { query: query(median, `[${step}ms]`), ...times }),
        ...figures.map(([, call]) =>
          ask('query', { query: query(call, `[${end - start}ms] offset 1ns`), time: ns(end) }),
        ),
      ]);
      const course = new Array<number>(Math.floor((end - start) / step) + 1).fill(0);
      for (const [t, value] of steps?.values ?? []) {
        course[Math.max(0, Math.min(course.length - 1, Math.round((t * 1e3 - start) / step)))] = Number(value);
      }
      return { course, values: all.map((series) => Number(series?.value?.[1])) };
    },
    [log, start, end],
  );
  if (!loaded.data) return loaded.loading ? <Waiting rows={3} /> : <Note state={loaded} />;
  const { course, values } = loaded.data;
  if (Number.isNaN(values[0])) return <p class="quiet">No numbers.</p>;
  const unit = unitOf(query(median, '[1m]'));
  return (
    <ul class="numbers">
      {figures.map(([text, call], i) => (
        <li key={text}>
          <button
            type="button"
            title={`Draw the ${text.toLowerCase()} of ${field.name} over time`}
            data-adds={`→ ${query(call, '[$__step]')}`}
            onClick={() => run(query(call, '[$__step]'))}
          >
            <Icon name="chart-line" />
            {text}
            <span class="num">{written(values[i], unit)}</span>
          </button>
        </li>
      ))}
      <li>
        <Spark values={course} kind="i" label={`Median of ${field.name} over time`} />
      </li>
    </ul>
  );
}
