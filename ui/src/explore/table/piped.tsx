// The table of a search. Each control writes another search into the query bar.
import { useState } from 'preact/hooks';
import { type Cell, searchTable } from '../../api';
import { Icon } from '../../icons/icon';
import { anyError } from '../../level';
import { Loading, Notice } from '../../parts';
import { chartable, figure, isSort, type Stats, sortedBy, statsOf, withStats } from '../../search/pipes';
import { type Search, withPipes } from '../../search/refine';
import { nameText } from '../../search/write';
import { count } from '../../units';
import type { Asked } from '../asked';
import { figures as functions } from '../charts/figures';
import { unitNamed } from '../charts/measure';
import { type Field, isGroup, isNumber, pipeName } from '../fields/catalogue';
import { FieldPick } from '../fields/fieldpick';
import { Pick } from '../pick';
import type { Shown } from '../shown';
import { Grid, Removable, SaveTable, saveTable } from './grid';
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
  const { histogram, steps } = search.pipes!;
  const { columns, rows, groups, cut, warnings } = shown.table!;
  const { by } = statsOf(search);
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

  const heads = columns.map(({ name, unit }, i) => ({
    key: name,
    title: name,
    unit: i < by.length ? undefined : unitNamed(unit),
  }));
  const order = steps.findLast(isSort);
  const set = (name: string, down: boolean) => {
    const next = sortedBy(steps, name, down);
    const ofHistogram = [`histogram ${nameText(histogram ?? '')}`, ...next.map((step) => step.text)].join(' | ');
    run(histogram ? withPipes(search.terms, ofHistogram) : withStats(edited, { steps: next }));
  };
  const download = () =>
    finish(cut ? searchTable({ q: search.text }, shown) : Promise.resolve({ rows, warnings }), (all) =>
      saveTable(heads, all.rows, all.warnings.length > 0),
    );
  const most = Math.max(...rows.map((row) => Number(row[2])));
  const extent = `${rows.length < groups ? `${rows.length} of ` : ''}${count(groups)} ${histogram ? 'bucket' : 'group'}`;
  return (
    <>
      <div class="tools grouping">
        {!histogram && <Columns edited={edited} fields={fields} run={run} />}
        <FieldPick
          icon="chart-column"
          label="Histogram of"
          text={histogram && `Histogram of ${histogram}`}
          fields={fields.filter(isNumber)}
          none={histogram && '(none)'}
          pick={(field) => run(withPipes(search.terms, field ? `histogram ${pipeName(field)}` : 'stats count()'))}
        />
        <span class="grow" />
        {chartable(search.pipes).length > 0 && (
          <button type="button" class="b quiet" onClick={() => run(edited.text, { tab: 'chart' })}>
            <Icon name="chart-line" />
            Chart
          </button>
        )}
        <SaveTable act={download} />
      </div>
      <Loading on={!!status.busy} />
      {status.error && <Notice kind="bad">{status.error}</Notice>}
      <p class="extent quiet" role="status">
        {by.length || histogram
          ? `${extent}${groups === 1 ? '' : 's'} in the whole time range. Click a row to see its lines.`
          : 'Choose a field under “Group by” to get a row for each of its values.'}
        {cut && ' The download has the other rows.'}
      </p>
      <Grid
        heads={heads}
        rows={rows}
        sort={{ by: order?.columns[0] ?? '', down: !!order?.descending, set }}
        busy={stale}
        bar={histogram ? (row) => Number(row[2]) / most : undefined}
        pick={(row: Cell[]) => finish(linesOfRow(search, row, shown, columns), (q) => run(q, { tab: 'lines' }))}
      />
    </>
  );
}

// Columns adds and removes the groups and the figures of a table.
function Columns({ edited: search, fields, run }: Pick<Props, 'edited' | 'fields' | 'run'>) {
  const { by, figures, steps } = statsOf(search);
  const edit = (change: Partial<Stats>) => run(withStats(search, change));
  const add = (...more: Stats['figures']) => edit({ figures: [...figures, ...more] });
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
      {by.map((name) => (
        <Removable
          key={name}
          what="grouping by"
          name={name}
          remove={() => edit({ by: by.filter((n) => n !== name) })}
        />
      ))}
      <FieldPick
        icon="plus"
        label="Group by"
        fields={fields.filter((field) => isGroup(field) && !by.includes(pipeName(field)))}
        pick={(field) =>
          edit({ by: [...by, pipeName(field!)], steps: steps.length ? steps : sortedBy([], figures[0].name, true) })
        }
      />
      {figures.length > 1 &&
        figures.map((f) => (
          <Removable
            key={f.name}
            what="column"
            name={f.name}
            remove={() => edit({ figures: figures.filter((other) => other !== f) })}
          />
        ))}
      <Pick icon="plus" label="Function" text="Function" pick={(text) => add(figure(text))}>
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
        pick={(field) => add(...['p50', 'p95', 'p99'].map((name) => figure(`${name}(${pipeName(field!)})`)))}
      />
    </>
  );
}
