// How an alert would have behaved in a past time range.
import { useMemo } from 'preact/hooks';
import type { Series } from '../api';
import { unitNamed, written } from '../explore/charts/measure';
import { Icon } from '../icons/icon';
import { Axis } from '../parts';
import { clockText, spanText } from '../span';
import { emptyGroup } from '../text';
import { useZone } from '../zone';
import { union } from './export';
import type { Meaning } from './meaning';
import { firings, holds, type Schedule } from './rule';
import './alerttrial.css';

type Interval = [from: number, to: number];

interface Props extends Schedule {
  rule: Meaning;
  series: Series[];
  start: number;
  onlyFiring?: boolean;
}

// mostDrawn is how many series the chart has, which is the number of its colours.
const mostDrawn = 8;

const nameOf = ({ metric }: Series, { groups = [] }: Meaning) =>
  [...new Set([...groups, ...Object.keys(metric)])]
    .sort()
    .map((name) => metric[name] ?? emptyGroup)
    .join(' ');
const peakOf = ({ values }: Series) => values.reduce((peak, [, v]) => Math.max(peak, Number(v) || 0), 0);
const colour = (i: number) => `var(--series-${i + 1})`;

// axisTop returns the least round number that is at least a value, and whose half is round, too.
function axisTop(value: number): number {
  if (!(value > 0 && value < Infinity)) return 1;
  const power = 10 ** Math.floor(Math.log10(value));
  return power * ([1, 2, 4, 6, 8].find((digit) => digit * power >= value) ?? 10);
}

// Chart draws the values of the query with the threshold, and shades the times in which the alert would have fired.
// Of many series it has those that come closest to firing.
function Chart({ rule, series, start, end, step, times }: Props & { times: Interval[] }) {
  const order = rule.op?.[0] === '<' ? -1 : 1;
  const peaks = new Map(series.map((s) => [s, peakOf(s)]));
  const few = series.toSorted((a, b) => order * (peaks.get(b)! - peaks.get(a)!)).slice(0, mostDrawn);
  const { limit } = rule;
  const hasThreshold = rule.op && rule.form.when !== 'none';
  const most = axisTop(Math.max(limit * 1.25, ...few.map(peakOf)));
  const text = (value: number) => written(value, unitNamed(rule.unit));
  const x = (ms: number) => Math.round((1000 * (ms - start)) / (end - start));
  const y = (value: number) => (100 - (100 * Math.max(0, value || 0)) / most).toFixed(1);
  // With round ends, a segment of no length shows a lone value as a dot.
  const path = ({ values }: Series) =>
    values.map(
      ([t, v], i) => `${i && (t - values[i - 1][0]) * 1e3 < 2 * step ? 'L' : 'M'}${x(t * 1e3)} ${y(Number(v))}h0`,
    );
  return (
    <figure class="trial">
      <div class="values">
        {[most, most / 2, 0].map((value) => (
          <span key={value}>{text(value)}</span>
        ))}
      </div>
      <svg viewBox="0 0 1000 100" preserveAspectRatio="none" role="img" aria-label="Values with the threshold">
        {times.map(([from, to]) => (
          <rect key={from} x={x(from)} width={Math.max(2, x(to) - x(from))} y="0" height="100" />
        ))}
        <path class="grid" d="M0 0H1000M0 50H1000" />
        {few.map((s, i) => (
          <path key={i} style={{ stroke: colour(i) }} d={path(s).join('')} />
        ))}
        {hasThreshold && <path class="above" d={`M0 ${y(limit)}H1000`} />}
      </svg>
      <Axis start={start} end={end} />
      <ul aria-label="Legend">
        {few.map((s, i) => (
          <li key={i} title={nameOf(s, rule)}>
            <i style={{ background: colour(i) }} />
            <span class="cut">{nameOf(s, rule) || rule.quantity || 'value'}</span>
          </li>
        ))}
        {series.length > few.length && <li>{series.length - few.length} more not drawn</li>}
        {hasThreshold && (
          <li>
            <i class="above" />
            threshold {text(limit)}
          </li>
        )}
        {times.length > 0 && (
          <li>
            <i class="fired" />
            firing
          </li>
        )}
      </ul>
    </figure>
  );
}

// Ages lists the groups that are watched for silence, the longest silence first.
function Ages({ rule, series, end, step, onlyFiring }: Props) {
  const ages = series.flatMap((s) => {
    const [time, age] = s.values.at(-1)!;
    if (onlyFiring && time * 1e3 < end - step) return []; // It has stopped firing, so its age is unknown.
    return { name: nameOf(s, rule) || 'All lines', age: Math.max(0, Number(age) + end / 1e3 - time) };
  });
  if (onlyFiring && !ages.length) return null;
  if (!ages.length) return <p class="why">No lines match within the window, so this alert cannot fire yet.</p>;
  return (
    <ul class="ages" aria-label="Watched groups">
      {ages
        .sort((a, b) => b.age - a.age)
        .map(({ name, age }) => (
          <li key={name} class={holds(age, rule) ? 'why' : ''}>
            {name} <span>last logged {written(Math.round(age), 's')} ago</span>
          </li>
        ))}
    </ul>
  );
}

// Trial goes through all values, which a key in another field of the form must not repeat.
export const Trial = (props: Props) => useMemo(() => <Outcome {...props} />, [...Object.values(props), useZone()]);

function Outcome(props: Props) {
  const { rule, series, start, end, step } = props;
  const fired = series
    .map((s) => ({ name: nameOf(s, rule), at: firings(s.values, rule, props) }))
    .filter(({ at }) => at.length > 0);
  const times = union(fired.flatMap(({ at }) => at));
  const [first] = times;
  const names = fired
    .slice(0, 3)
    .map(({ name }) => name)
    .join(', ');
  const side = { '>': 'above', '<': 'below' }[rule.op ?? ''];
  const once = times.length === 1;
  return (
    <>
      {series.length > 0 && <Chart {...props} times={times} />}
      <p class={first ? 'would bad' : 'would'} role="status">
        <Icon name="bell-ring" />
        {first ? (
          <span>
            It would have fired <b>{once ? 'once' : `${times.length} times`}</b>
            {side && rule.form.when !== 'none' && ` ${side} ${written(rule.limit, unitNamed(rule.unit))}`}
            {names && ` for ${names}`}
            {fired.length > 3 && ` and ${fired.length - 3} more`}
            {once ? `, from ${clockText(first[0])} to ${clockText(first[1])}.` : `, first at ${clockText(first[0])}.`}
          </span>
        ) : (
          `It would not have fired in the ${Date.now() - end < 600e3 ? 'last' : 'selected'} ${spanText(end - start)}.`
        )}
      </p>
      {step > 60e3 && (
        <p class="small quiet">
          This preview evaluates the rule only every {spanText(step)}, so it may miss or join short incidents.
        </p>
      )}
      {rule.form.when === 'silent' && <Ages {...props} />}
    </>
  );
}
