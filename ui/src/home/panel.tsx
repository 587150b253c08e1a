// The chart of a saved metric query or search on the first page. Its code is loaded only if there is such a query.
import { useState } from 'preact/hooks';
import type { Series } from '../api';
import { intervalOf, loadByTime } from '../explore/charts/bytime';
import { Chart, colorOf, labelsOf, seriesName } from '../explore/charts/chart';
import { type Unit, unitNamed, written } from '../explore/charts/measure';
import { filled } from '../explore/charts/metric';
import { intervalText } from '../explore/charts/title';
import { withWindow } from '../logql';
import { meaningOf } from '../saved/meaning';
import { placeOf, type Saved } from '../saved/saved';
import { chosen, loadChart } from '../search/pipes';
import { searchOf } from '../search/refine';
import { type Range, resolveRange, untilNow } from '../time';
import { useRefresh } from './refresh';
import { asker, askSteps, type Steps, stepsOf } from './steps';

// mostNamed is how many series the legend names.
const mostNamed = 4;

export interface PanelProps {
  saved: Saved;
  range: Range;
  // turn changes when the user asks for a refresh.
  turn: number;
  zoom: (from: number, to: number) => void;
}

export function Panel({ saved, range, turn, zoom }: PanelProps) {
  const { name, query } = saved;
  const [shown, setShown] = useState<{ series: Series[]; unit: Unit; per: string; steps: Steps; warnings: string[] }>();
  const { error } = useRefresh(range, [query, turn], () => async (signal) => {
    const all = stepsOf(range);
    const { start, step, elapsed } = all;
    // The step that has not ended yet would draw a count that falls.
    const steps = { ...all, end: start + Math.max(1, Math.floor(elapsed / step)) * step };
    const warnings = new Set<string>();
    const search = await searchOf(query, start, steps.end, signal);
    const column = chosen(search?.pipes?.figures ?? [], saved.view?.column);
    const times = untilNow(resolveRange(range));
    const interval = intervalOf(search, times);
    const load = async (logql: string) => {
      const [found, { counts, unit }] = await Promise.all([
        interval
          ? loadByTime(search!, column!, times, signal)
          : askSteps(asker(signal, warnings), logql, steps).then((series) => ({ series, warnings: [] })),
        meaningOf(logql, signal),
      ]);
      for (const warning of found.warnings) warnings.add(warning);
      const [first, last] = interval ? [times.start, times.end] : [start + step, steps.end];
      const series = counts ? filled(found.series, first, last, interval || step, interval) : found.series;
      return { series, unit: unitNamed(unit), per: intervalText(logql) };
    };
    const loadColumn = (logql: string) => load(withWindow(logql, `${interval || step}ms`));
    const [found, more] = column
      ? await loadChart(search!, column, steps, signal, loadColumn)
      : [await load(query.replace(/\$__(step|auto|interval)/g, `${step}ms`)), []];
    setShown({ ...found, steps: all, warnings: [...new Set([...warnings, ...more])] });
  });
  const series = shown?.series ?? [];
  const unit = shown?.unit ?? '';
  const names = labelsOf(series);
  const color = colorOf(series);
  const legend = series.map((s, i) => ({ s, i, last: Number(s.values.at(-1)?.[1]) })).sort((a, b) => b.last - a.last);
  return (
    <li>
      <h3 class="cut">
        <a href={placeOf({ ...saved, ...range })} title={query}>
          {name}
        </a>
      </h3>
      {[error, ...(shown?.warnings ?? [])].map(
        (text) =>
          text && (
            <p key={text} class="up" role="status">
              {text}
            </p>
          ),
      )}
      {shown && series.length ? (
        <Chart
          series={series}
          was={null}
          only={null}
          unit={unit}
          start={shown.steps.start}
          end={shown.steps.end}
          onZoom={zoom}
        />
      ) : (
        !error && <p class="blank quiet">{shown ? 'No data' : 'Loading…'}</p>
      )}
      <ul class="legend small">
        {legend.slice(0, mostNamed).map(({ s, i, last }) => (
          <li key={i} style={{ '--c': `var(${color(i)})` }}>
            <span class="cut">{names.length ? seriesName(s.metric, names) : 'Last'}</span>
            <b>{written(last, unit, true)}</b>
          </li>
        ))}
        {series.length > mostNamed && <li class="quiet">{series.length - mostNamed} more</li>}
        {shown?.per && <li class="quiet">{shown.per}</li>}
      </ul>
    </li>
  );
}
