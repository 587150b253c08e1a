import { useRef } from 'preact/hooks';
import type { Cell } from '../../api';
import { Loading, Notice } from '../../parts';
import { sortOf } from '../../sort';
import { count } from '../../units';
import { aggregate, type Figure, figures } from '../charts/figures';
import { unitOf } from '../charts/measure';
import { clicked, type Field, isGroup, isNumber, unwrapped, withParsers } from '../fields/catalogue';
import type { Acts } from '../fields/choices';
import { FieldPick, type Scope } from '../fields/fieldpick';
import { useLoad, Waiting } from '../load';
import { showTable, view } from './address';
import { Grid, type Head, Removable, SaveTable, saveTable } from './grid';
import { counted, type Group, groupingBy, loadGroups, whole } from './groups';

export { PipedTable } from './piped';

const summaries: Figure[] = ['avg', 'p50', 'p95', 'p99', 'max', 'sum'];
const titles: Record<string, string> = { count: 'Count', ...figures };

interface Props {
  log: string;
  scope: Scope;
  acts: Acts;
}

// Table groups all lines of LogQL in the time range by fields. The address says by which.
export function Table({ fields, ...props }: Props & { fields: Field[] }) {
  const asked = view();
  const ids = [...new Set(asked.by.split(',').filter(Boolean))];
  const by = ids.flatMap((id) => fields.find((field) => field.id === id && isGroup(field)) ?? []);
  const of = fields.find((field) => field.id === asked.of && isNumber(field));
  const missing = [...ids, asked.of].filter((id) => id && ![...by, of].some((field) => field?.id === id));
  const group = (next: Field[]) => showTable({ by: next.map((field) => field.id).join() });
  return (
    <>
      <div class="tools grouping">
        {by.map((field) => (
          <Removable
            key={field.id}
            what="grouping by"
            name={field.title}
            remove={() => group(by.filter((other) => other !== field))}
          />
        ))}
        <FieldPick
          icon="plus"
          label="Group by"
          fields={fields.filter((field) => isGroup(field) && !by.some(({ name }) => name === field.name))}
          pick={(field) => group([...by, field!])}
        />
        <FieldPick
          icon="timer"
          label="Percentiles of"
          text={of && `Percentiles of ${of.title}`}
          fields={fields.filter(isNumber)}
          none="(none)"
          pick={(field) => showTable({ of: field?.id ?? '' })}
        />
      </div>
      {missing.length > 0 && <Notice kind="odd">Not found in these lines: {missing.join(', ')}.</Notice>}
      <Rows key={[...by, of].map((field) => field?.id).join()} {...props} by={by} of={of} />
    </>
  );
}

const byText = new Intl.Collator('en', { numeric: true }).compare;

function Rows({ log, scope, acts, by, of }: Props & { by: Field[]; of?: Field }) {
  const names = by.map((field) => field.name);
  const parsed = withParsers(log, by);
  const columns: Record<string, string> = { count: counted(parsed, names, scope) };
  for (const figure of of ? summaries : []) {
    columns[figure] = aggregate(figure, `${unwrapped(parsed, of!)} ${whole(scope)}`, groupingBy(names));
  }
  // The columns of the groups are called by their position, because a field may be called "count".
  const keys = [...names.map((_, i) => String(i)), ...Object.keys(columns)];
  const sort = sortOf(keys, 'count');
  const { by: column, down } = sort;
  const ranking = column in columns ? { column, down } : { column: 'count', down: true };
  // Another order needs other rows only if the table is cut.
  const ranked = useRef(ranking);
  const cut = useRef(false);
  if (cut.current) ranked.current = ranking;
  const { data, error, loading } = useLoad(
    async (signal) => ({ ...(await loadGroups(names, columns, scope, signal, ranking)), ranking }),
    [columns.count, columns.max, scope.tag, ranked.current.column, ranked.current.down],
  );
  if (error) return <Notice kind="bad">The table could not be loaded: {error}</Notice>;
  if (!data) return <Waiting rows={12} />;
  cut.current = data.total > data.rows.length;

  const lacks = (row: Group) => Number(column in columns && !(column in row.numbers));
  const compare = (a: Group, b: Group) =>
    column in columns ? a.numbers[column] - b.numbers[column] : byText(a.values[+column], b.values[+column]);
  const rows = data.rows.toSorted(
    (a, b) => lacks(a) - lacks(b) || (down ? -1 : 1) * compare(a, b) || byText(a.values.join(), b.values.join()),
  );
  const unit = of ? unitOf(columns.max) : '';
  const heads = keys.map(
    (key, i): Head =>
      by[i] ? { key, title: by[i].title } : { key, title: titles[key], unit: key === 'count' ? '' : unit },
  );
  const cells = rows.map((row) => [...row.values, ...Object.keys(columns).map((key) => row.numbers[key] ?? null)]);
  const filter = (values: Cell[]) =>
    acts.filter(
      '=',
      by.map((field, i) => clicked(field, String(values[i]))),
      (query) => withParsers(query, by),
    );
  return (
    <>
      <Loading on={loading} />
      {data.warnings.map((warning) => (
        <Notice kind="odd" key={warning}>
          {warning}
        </Notice>
      ))}
      <p class="extent quiet" role="status">
        {cut.current
          ? `Showing ${rows.length} of ${count(data.total)} groups: those with the ${data.ranking.down ? 'highest' : 'lowest'} ${titles[data.ranking.column].toLowerCase()}.`
          : by.length
            ? `${rows.length} ${rows.length === 1 ? 'group' : 'groups'} in the whole time range. Click a row to see its lines.`
            : 'Choose a field under “Group by” to get a row for each of its values.'}
        <SaveTable act={() => saveTable(heads, cells, cut.current || data.warnings.length > 0)} />
      </p>
      <Grid heads={heads} rows={cells} sort={sort} busy={loading} pick={by.length ? filter : undefined} />
    </>
  );
}
