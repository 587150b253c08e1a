// The table of a search. Each control writes another search into the query bar.
import { useState } from 'preact/hooks';
import { type Cell, type Column, searchTable } from '../../api';
import { Icon } from '../../icons/icon';
import { fromNs, inAddress } from '../../instants';
import { anyError } from '../../level';
import { Loading, Notice } from '../../parts';
import {
  chartable,
  figure,
  groupText,
  isSort,
  type Stats,
  seriesGroups,
  sortedBy,
  statisticsOf,
  statsOf,
  withStats,
} from '../../search/pipes';
import { hasSubsearch, type Search, withPipes } from '../../search/refine';
import { nameText } from '../../search/write';
import { plural } from '../../units';
import { zoneOffsets } from '../../zone';
import type { Asked } from '../asked';
import { figures as functions } from '../charts/figures';
import { unitNamed } from '../charts/measure';
import { type Field, isGroup, isNumber, pipeName, reading } from '../fields/catalogue';
import { conversion } from '../fields/clicks';
import { FieldPick, fieldOptions } from '../fields/fieldpick';
import { allLines } from '../lines/export';
import { spanOf } from '../lines/pages';
import { Pick } from '../pick';
import type { Shown } from '../shown';
import { Grid, type Head, saveTable } from './grid';
import { linesOfRow } from './rowlines';

interface Props {
  shown: Shown;
  // edited is the search that clicks change. It is ahead of the table while that loads.
  edited: Search;
  stale: boolean;
  fields: Field[];
  run: (query: string, change?: Partial<Asked>) => void;
}

export function PipedTable({ shown, edited, stale, fields, run }: Props) {
  const search = shown.search!;
  const { histogram, steps, figures, groups: by } = search.pipes!;
  const { columns, rows, groups, cut, intervals } = shown.table!;
  const [status, setStatus] = useState<{ busy?: boolean; error?: string }>({});
  // finish does the rest of a click, unless the user has gone elsewhere meanwhile.
  const finish = <T,>(loading: Promise<T>, act: (loaded: T) => void) => {
    const { hash } = location;
    setStatus({ busy: true });
    loading
      .then((loaded) => {
        setStatus({});
        if (location.hash === hash) act(loaded);
      })
      .catch((error) => setStatus({ error: error.message }));
  };

  const isList = !histogram && !figures.length;
  const stats = statsOf(edited);
  const heads = columns.map(({ name, unit }): Head => {
    const group = by.find((g) => g.name === name);
    const without = group
      ? { by: stats.by.filter((text) => text !== groupText(group)) }
      : { figures: stats.figures.filter((f) => f.name !== name) };
    const isRemovable = !histogram && !search.pipes!.fields && (group || stats.figures.length > 1);
    return {
      name,
      unit: group || isList ? undefined : unitNamed(unit),
      isTime: unit === 'time',
      remove: isRemovable ? () => run(withStats(edited, without)) : undefined,
    };
  });
  const position = ({ name }: Column) => columns.findIndex((column) => column.name === name);
  // The pipe fields may have left out a group, or the bounds of a bucket.
  const hasLines = histogram ? !search.pipes!.fields : !isList && by.every((group) => position(group) >= 0);
  const showLines = (row: Cell[]) => {
    const [start, end] = intervals?.[row[heads.findIndex((head) => head.isTime)]!]?.map(fromNs) ?? [];
    const range = end ? { range: { from: inAddress(start), to: inAddress(end) } } : null;
    const values = histogram ? row : seriesGroups(search.pipes).map((group) => row[position(group)]);
    // In a shorter range a subsearch would find other values.
    const source = range && hasSubsearch(search.logql) ? { ...search, terms: [search.logql], staged: true } : search;
    finish(linesOfRow(source, values, range ? { start, end } : shown, columns), (q) =>
      run(q, { tab: 'lines', ...range }),
    );
  };
  const order = steps.findLast(isSort);
  const set = (name: string, down: boolean) => {
    const next = sortedBy(steps, name, down);
    const ofHistogram = [`histogram ${nameText(histogram ?? '')}`, ...next.map((step) => step.text)].join(' | ');
    run(histogram ? withPipes(search.terms, ofHistogram) : withStats(edited, { steps: next }));
  };
  // allRows exports the rows of a list in the order of time, since the route of tables returns only so many.
  const allRows = async () => {
    const { resolved, sort_by, descending, limit = Infinity } = search.pipes!;
    const direction = sort_by ? (descending ? 'backward' : 'forward') : shown.direction;
    const { start, end } = shown;
    const span = { ...spanOf(start, end, direction), q: resolved ?? search.text, tz: zoneOffsets(start, end) };
    const all = { rows: [] as Cell[][], warnings: [] as string[], cut: false };
    const [{ hash }, job] = [location, new AbortController()];
    for await (const part of allLines(search.logql, span, [], job.signal, rows.length)) {
      if (location.hash !== hash) break;
      all.warnings.push(...part.warnings);
      for (const { meta } of part.entries as { meta: { row?: Cell[] } }[]) {
        if (!meta.row) return table(); // The store or its gateway cannot export rows.
        if (all.rows.length < limit) all.rows.push(meta.row);
      }
    }
    job.abort();
    return all;
  };
  const table = () => searchTable({ q: search.text, direction: shown.direction }, shown);
  const byTime = isList && (search.pipes!.sort_by ?? '_time') === '_time';
  const download = () =>
    finish(!cut ? Promise.resolve(shown.table!) : byTime ? allRows() : table(), (all) => {
      saveTable(heads, all.rows, all.cut || all.warnings.length > 0);
      if (all.cut)
        setStatus({
          error: `The file contains only the first ${plural(all.rows.length, 'row')}. Narrow the search or the time range.`,
        });
    });
  // A number may name a thing or measure it, so the values of one field and its statistics lead to each other.
  const [field, ...others] = new Set([
    ...by.map(groupText),
    ...figures.flatMap((f) => (f.field ? nameText(f.field) : [])),
  ]);
  const hasNumbers = !intervals && rows.some(([value]) => conversion(String(value).replace(' ', '')) !== null);
  const hasOtherTable = field && !others.length && figures.length > 0 && (!by.length || hasNumbers);
  const [otherTitle, otherPipe] = by.length ? ['Statistics', statisticsOf(field)] : ['Top values', `top ${field}`];
  const most = Math.max(...rows.map((row) => Number(row[2])));
  const noun = histogram ? 'bucket' : intervals ? 'row' : 'group';
  const extent = isList
    ? `${cut ? 'Showing only the first ' : ''}${plural(rows.length, 'line')}.`
    : `${rows.length < groups ? `${rows.length} of ` : ''}${plural(groups, noun)} in the whole time range.`;
  return (
    <>
      <div class="tools grouping">
        {figures.length > 0 && <Columns edited={edited} fields={fields} run={run} />}
        <FieldPick
          icon="chart-column"
          label="Histogram of"
          text={histogram && `Histogram of ${histogram}`}
          fields={fields.filter(isNumber)}
          none={histogram && 'No histogram'}
          pick={(field) =>
            run(withPipes(reading(search.terms, field), field ? `histogram ${pipeName(field)}` : 'stats count()'))
          }
        />
        <span class="grow" />
        {hasOtherTable && (
          <button type="button" class="b quiet" onClick={() => run(withPipes(search.terms, otherPipe))}>
            <Icon name="table-2" />
            {otherTitle}
          </button>
        )}
        {chartable(search.pipes).length > 0 && (
          <button type="button" class="b quiet" onClick={() => run(edited.text, { tab: 'chart' })}>
            <Icon name="chart-line" />
            Chart
          </button>
        )}
        <button type="button" class="b quiet" title="Download the table as CSV" onClick={download}>
          <Icon name="download" />
          CSV
        </button>
      </div>
      <Loading on={!!status.busy} />
      {status.error && <Notice kind="bad">{status.error}</Notice>}
      <p class="extent quiet" role="status">
        {by.length || !figures.length
          ? `${extent}${hasLines ? ' Click a row to see its lines.' : ''}`
          : 'Choose a field under “Group by” to get a row for each of its values.'}
        {cut && ' Download the CSV for more.'}
      </p>
      <Grid
        heads={heads}
        rows={rows}
        sort={isList ? undefined : { by: order?.columns[0] ?? '', down: !!order?.descending, set }}
        busy={stale}
        bar={histogram && hasLines ? (row) => Number(row[2]) / most : undefined}
        pick={hasLines ? showLines : undefined}
      />
    </>
  );
}

const timeGroups = { '_time:1m': 'minute', '_time:1h': 'hour', '_time:1d': 'day', '_time:1w': 'week' };

// Columns adds groups and figures to a table.
function Columns({ edited: search, fields, run }: Pick<Props, 'edited' | 'fields' | 'run'>) {
  const { by, figures, steps } = statsOf(search);
  const edit = (change: Partial<Stats>, field?: Field | null) =>
    run(withStats({ ...search, terms: reading(search.terms, field) }, change));
  const add = (more: string[], field?: Field | null) =>
    edit({ figures: [...figures, ...more.map((text) => figure(text))] }, field);
  // Rows by time are in the order of time, and others begin with the largest group.
  const group = (id: string) => {
    const field = fields.find((f) => f.id === id);
    const others = seriesGroups(search.pipes).map(groupText);
    if (!field) return edit({ by: [id, ...others], steps: steps.every(isSort) ? [] : steps });
    const hasOrder = steps.length > 0 || others.length < by.length;
    edit({ by: [...by, pipeName(field)], steps: hasOrder ? steps : sortedBy([], figures[0].name, true) }, field);
  };
  const measured = new Set(search.pipes!.figures.flatMap(({ field }) => field ?? []));
  const offers = [
    ['Share of errors', `share(${anyError})`],
    ['Count', 'count()'],
    ['First seen', 'first_seen()'],
    ['Last seen', 'last_seen()'],
    ...[...measured].flatMap((field) =>
      Object.entries(functions).map(([name, title]) => [`${title} of ${field}`, `${name}(${nameText(field)})`]),
    ),
  ].filter(([, text]) => !figures.some((f) => f.text === text));
  return (
    <>
      <Pick icon="plus" label="Group by" text="Group by" pick={group}>
        {Object.entries(timeGroups).map(([text, title]) => (
          <option key={text} value={text}>
            Time: {title}
          </option>
        ))}
        {fieldOptions(fields.filter((field) => isGroup(field) && !by.includes(pipeName(field))))}
      </Pick>
      <Pick icon="plus" label="Function" text="Function" pick={(text) => add([text])}>
        {offers.map(([title, text]) => (
          <option key={text} value={text}>
            {title}
          </option>
        ))}
      </Pick>
      <FieldPick
        icon="timer"
        label="Percentiles of"
        fields={fields.filter(isNumber)}
        pick={(field) =>
          add(
            ['p50', 'p95', 'p99'].map((name) => `${name}(${pipeName(field!)})`),
            field,
          )
        }
      />
    </>
  );
}
