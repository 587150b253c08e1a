// How an alert would have behaved in a past time range.
import { useMemo } from 'preact/hooks';
import { keyOf, type Labels, type Series } from '../api';
import { unitNamed, written } from '../explore/charts/measure';
import { useLoad } from '../explore/load';
import { Icon } from '../icons/icon';
import { Axis } from '../parts';
import { spanText } from '../span';
import { emptyGroup } from '../text';
import { local } from '../time';
import { useZone } from '../zone';
import { type Audit, inZone } from './audit';
import { loadValues, type Meaning } from './meaning';
import './alerttrial.css';

interface Props {
  rule: Meaning;
  series?: Series[];
  // found is missing until the store has replayed the rule.
  found?: Audit;
  start: number;
  end: number;
  step: number;
  onlyFiring?: boolean;
}

// mostDrawn is how many series the chart has, which is the number of its colours.
const mostDrawn = 8;

const nameOf = (metric: Labels, { groups = [] }: Meaning) =>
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
function Chart({ rule, series = [], found, start, end, step }: Props) {
  const firings = found?.firings ?? [];
  const order = rule.op?.[0] === '<' ? -1 : 1;
  const peaks = new Map(series.map((s) => [s, peakOf(s)]));
  const few = series.toSorted((a, b) => order * (peaks.get(b)! - peaks.get(a)!)).slice(0, mostDrawn);
  const { limit } = rule;
  const hasThreshold = rule.op && rule.form.when !== 'none';
  const most = axisTop(Math.max(limit * 1.25, ...few.map(peakOf)));
  const text = (value: number) => written(value, unitNamed(rule.unit));
  const x = (ms: number) => Math.round((1000 * (Math.min(ms, end) - start)) / (end - start));
  const y = (value: number) => (100 - (100 * Math.max(0, value || 0)) / most).toFixed(1);
  // With round ends, a segment of no length shows a lone value as a dot.
  const path = ({ values }: Series) =>
    values.map(
      ([t, v], i) => `${i && (t - values[i - 1][0]) * 1e3 < 2 * step ? 'L' : 'M'}${x(t * 1e3)} ${y(Number(v))}h0`,
    );
  // Over days a whole incident is narrower than a pixel, so the values of such short runs get larger dots.
  const dots = (s: Series) =>
    path(s)
      .join('')
      .match(/M[^M]+/g)
      ?.filter((run) => run.split('L').length * step < (end - start) / 200)
      .join('');
  return (
    <figure class="trial">
      <div class="values">
        {[most, most / 2, 0].map((value) => (
          <span key={value}>{text(value)}</span>
        ))}
      </div>
      <svg viewBox="0 0 1000 100" preserveAspectRatio="none" role="img" aria-label="Values with the threshold">
        {firings.map(({ from, to }, i) => {
          const [left, right] = [from, to].map((time) => x(Date.parse(time)));
          return <rect key={i} x={left} width={Math.max(8, right - left)} y="0" height="100" />;
        })}
        <path class="grid" d="M0 0H1000M0 50H1000" />
        {few.map((s, i) => (
          <path key={i} style={{ stroke: colour(i) }} d={path(s).join('')} />
        ))}
        {few.map((s, i) => (
          <g key={i} style={{ stroke: colour(i) }}>
            <path class="dots" d={dots(s)} />
          </g>
        ))}
        {hasThreshold && <path class="above" d={`M0 ${y(limit)}H1000`} />}
      </svg>
      <Axis start={start} end={end} />
      <ul aria-label="Legend">
        {few.map((s, i) => (
          <li key={i} title={nameOf(s.metric, rule)}>
            <i style={{ background: colour(i) }} />
            <span class="cut">{nameOf(s.metric, rule) || rule.quantity || 'value'}</span>
          </li>
        ))}
        {series.length > few.length && <li>{series.length - few.length} more not drawn</li>}
        {hasThreshold && (
          <li>
            <i class="above" />
            threshold {text(limit)}
          </li>
        )}
        {firings.length > 0 && (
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
function Ages({ rule, series = [], end, step, onlyFiring }: Props) {
  const ages = series.flatMap((s) => {
    const [time, age] = s.values.at(-1)!;
    if (onlyFiring && time * 1e3 < end - step) return []; // It has stopped firing, so its age is unknown.
    return { name: nameOf(s.metric, rule) || 'All lines', age: Math.max(0, Number(age) + end / 1e3 - time) };
  });
  if (onlyFiring && !ages.length) return null;
  if (!ages.length) return <p class="why">No lines match within the window, so this alert cannot fire yet.</p>;
  return (
    <ul class="ages" aria-label="Watched groups">
      {ages
        .sort((a, b) => b.age - a.age)
        .map(({ name, age }) => (
          <li key={name} class={age > rule.limit ? 'why' : ''}>
            {name} <span>last logged {written(Math.round(age), 's')} ago</span>
          </li>
        ))}
    </ul>
  );
}

// Trial goes through all values, which a key in another field of the form must not repeat.
export const Trial = (props: Props) =>
  useMemo(() => <Outcome {...props} />, [props.rule, props.series, props.found, useZone()]);

const dated = (time: string) => local(Date.parse(time)).slice(0, 16);

// verdict says what the store's replay has found. Only firings need other words than the store's, for the user's zone.
function verdict({ rule, found }: Props) {
  if (!found) return 'Checking…';
  const { replayed, firings = [], summary = 'The replay failed.' } = found;
  const last = firings.at(-1);
  if (!replayed || !last) return inZone(summary);
  const once = replayed.count === 1;
  const names = [...new Set(firings.map(({ labels }) => nameOf(labels, rule)))];
  const side = { '>': 'above', '<': 'below' }[rule.op ?? ''];
  const open = firings.find((firing) => firing.still_firing);
  return (
    <span>
      It would have fired <b>{once ? 'once' : `${replayed.count} times`}</b>
      {side && rule.form.when !== 'none' && ` ${side} ${written(rule.limit, unitNamed(rule.unit))}`}
      {names[0] && ` for ${names.slice(0, 3).join(', ')}`}
      {names.length > 3 && ' and others'}, {once ? 'from' : 'last at'} {dated(last.from)}
      {last.already_active && ' or earlier'}
      {open ? `, and was still firing at ${dated(open.to)}` : once && ` to ${dated(last.to)}`}.
      {firings.some((firing) => firing.already_active) && ' Its condition already held at the start of this range.'}
    </span>
  );
}

// useFired adds the values at which the rule has fired, for each minute. A whole burst may lie between two longer steps.
function useFired({ rule, series, found, step }: Props) {
  const times = found?.firings?.flatMap(({ from, to }) => [from, to].map(Date.parse)) ?? [];
  const { data, loading } = useLoad(
    async (signal) => {
      if (!times.length || step <= 60e3 || ['none', 'silent'].includes(rule.form.when!)) return [];
      const range = { start: Math.min(...times), end: Math.max(...times), step: 60e3 };
      return (await loadValues(rule, rule.expr, range, signal)).series;
    },
    [found, step],
  );
  if (loading || !data?.length) return series;
  const all = new Map<string, Series>();
  for (const s of [...(series ?? []), ...data]) {
    all.set(keyOf(s), { ...s, values: s.values.concat(all.get(keyOf(s))?.values ?? []).sort((a, b) => a[0] - b[0]) });
  }
  return [...all.values()];
}

function Outcome(props: Props) {
  const { rule, found, start, step } = props;
  const series = useFired(props);
  // The first evaluation comes a little after the start, even if the whole range was replayed.
  const since = found?.replayed?.since ?? '';
  return (
    <>
      {!!series?.length && <Chart {...props} series={series} />}
      <p class={found?.firings?.length ? 'would bad' : 'would'} role="status">
        <Icon name="bell-ring" />
        {verdict(props)}
      </p>
      {Date.parse(since) > start + 300e3 && <p class="small quiet">Only the time since {dated(since)} was replayed.</p>}
      {step > 60e3 && (
        <p class="small quiet">
          The chart has a value only every {spanText(step)}
          {series !== props.series && ', and every minute while the rule fires'}.
        </p>
      )}
      {series && rule.form.when === 'silent' && <Ages {...props} />}
    </>
  );
}
