import { queryRange } from '../../api';
import { Icon } from '../../icons/icon';
import { Spark } from '../../parts';
import { meaningOf } from '../../saved/meaning';
import { niceStep } from '../../time';
import { plural } from '../../units';
import { aggregate, type Figure, figures } from '../charts/figures';
import { unitNamed, written } from '../charts/measure';
import { Note, useLoad, Waiting, Warnings } from '../load';
import { counted, loadNumber, whole } from '../table/groups';
import { asInPipes, conversions, type Field, pipeName, reading, unreadable, unwrapped, withParsers } from './catalogue';
import type { Acts } from './choices';
import type { Scope } from './fieldpick';

const listed: Figure[] = ['min', 'avg', 'p50', 'p95', 'p99', 'max'];

interface Props {
  log: string;
  field: Field;
  scope: Scope;
  acts: Acts;
  // leave is called when a click has changed the results.
  leave: () => void;
  // mixed is called if many values of the field are text.
  mixed: () => void;
}

// Numbers summarizes a field over the whole time range, and shows the course of its p95. A click draws a figure.
export function Numbers({ log, field, scope, acts, leave, mixed }: Props) {
  const { start, end } = scope;
  const read = acts.terms ? asInPipes(log, field) : field;
  const samples = unwrapped(log, read);
  const query = (figure: Figure, range = '[$__step]') => aggregate(figure, `${samples} ${range}`);
  const loaded = useLoad(
    async (signal) => {
      const step = niceStep(end - start, 48);
      const count = (lines: string) => loadNumber(counted(lines, [], scope), scope, signal);
      const [left, { unit }, { series }, ...values] = await Promise.all([
        count(unreadable(log, read)),
        meaningOf(query('max', '[1m]'), signal),
        queryRange({ query: query('p95', `[${step}ms]`), start, end, step: `${step / 1e3}` }, 'Source=ui', signal),
        ...listed.map((figure) => loadNumber(query(figure, whole(scope)), scope, signal)),
      ]);
      const hasText = left > 0 && !conversions[field.type];
      if (hasText && 4 * left > (await count(`${withParsers(log, [read])} | ${field.name}!=""`))) mixed();
      const course = new Array<number>(Math.floor((end - start) / step) + 1).fill(0);
      for (const [t, value] of series[0]?.values ?? []) {
        course[Math.max(0, Math.min(course.length - 1, Math.round((t * 1e3 - start) / step)))] = Number(value);
      }
      return { course, values, left, unit: unitNamed(unit) };
    },
    [samples, scope.tag],
  );
  if (!loaded.data) return loaded.loading ? <Waiting rows={3} /> : <Note state={loaded} />;
  const { course, values, left, unit } = loaded.data;
  if (Number.isNaN(values[0]) && !loaded.warnings?.length) return <p class="quiet">No numbers.</p>;
  const omitted = left ? [`Left out: ${plural(left, 'value')} of another form.`] : [];
  const name = pipeName(field);
  const pipe = (pipes: string) => () => {
    acts.pipe(pipes, 'lines', reading(acts.source, field));
    leave();
  };
  return (
    <ul class="numbers">
      <li>
        <Warnings of={{ ...loaded, warnings: [...omitted, ...loaded.warnings!] }} />
      </li>
      {listed.map((figure, i) => (
        <li key={figure}>
          <button
            type="button"
            title={`Show the ${figures[figure].toLowerCase()} of ${field.title} over time`}
            data-adds={acts.terms ? `| stats ${figure}(${name})` : `→ ${query(figure)}`}
            onClick={() =>
              acts.terms ? acts.pipe(`stats ${figure}(${name})`, 'chart') : acts.apply(() => query(figure))
            }
          >
            <Icon name="chart-line" />
            {figures[figure]}
            <span class="num">{written(values[i], unit)}</span>
          </button>
        </li>
      ))}
      <li>
        <Spark values={course} kind="i" label={`p95 of ${field.title} over time`} />
      </li>
      <li>
        <button type="button" onClick={pipe(`sort ${name} desc`)}>
          <Icon name="arrow-down-wide-narrow" />
          {/^[mun]?s$/.test(unit) ? 'Slowest first' : 'Highest first'}
        </button>
      </li>
      <li>
        <button type="button" onClick={pipe(`histogram ${name}`)}>
          <Icon name="chart-column" />
          Histogram
        </button>
      </li>
    </ul>
  );
}
