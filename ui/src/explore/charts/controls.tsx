import { Icon } from '../../icons/icon';
import { chartable, chosen, figure, groupText, statsOf, withStats } from '../../search/pipes';
import type { Search } from '../../search/refine';
import { param } from '../../url';
import type { Asked } from '../asked';
import { type Field, isGroup, pipeName, reading } from '../fields/catalogue';
import { FieldPick } from '../fields/fieldpick';
import { Pick } from '../pick';
import { type Figure, figures } from './figures';
import { canSplit, splitBy, withFigure } from './split';

// A field that is known to have more values than this would give too many series.
const mostValues = 40;

interface Props {
  asked: string;
  search: Search | null;
  fields: Field[];
  run: (query: string, change?: Partial<Asked>) => void;
}

// Controls choose the function of a chart, and the label or field by which the chart is split. They edit the search or
// the LogQL, whichever the query bar has.
export function Controls({ asked, search, fields, run }: Props) {
  if (!search && !canSplit(asked)) return null;
  const columns = chartable(search?.pipes);
  const column = chosen(columns, param('column'));
  const setFunction = (to: string) => {
    if (!search || !column) return run(withFigure(asked, to as Figure)!);
    const text = column.text.replace(/^[\w.]+\s*\((\s*[\d.]+\s*,\s*)?/, `${to}(`);
    const next = figure(text, column.name === column.text ? text : column.name);
    const { figures, steps } = statsOf(search);
    // The pipes that read the column follow it.
    const rename = (words: string) => words.split(column.name).join(next.name);
    const change = {
      figures: figures.map((f) => (f === column ? next : f)),
      steps: steps.map((step) => ({ text: rename(step.text), columns: step.columns.map(rename) })),
    };
    run(withStats(search, change), { column: next.name });
  };
  // Another split keeps the interval.
  const byTime = search?.pipes?.groups.filter(({ label }) => !label).map(groupText) ?? [];
  const split = (field: Field | null) =>
    run(
      search
        ? withStats(
            { ...search, terms: reading(search.terms, field) },
            { by: [...byTime, ...(field ? [pipeName(field)] : [])] },
          )
        : splitBy(asked, field),
    );
  return (
    <>
      {search && (
        <button type="button" class="b quiet" onClick={() => run(search.text, { tab: 'lines' })}>
          <Icon name="table-2" />
          Table
        </button>
      )}
      {search && columns.length > 1 && (
        <Pick icon="columns-3" label="Column" text="Column" pick={(column) => run(search.text, { column })}>
          {columns.map(({ name }) => (
            <option key={name} value={name}>
              {name}
            </option>
          ))}
        </Pick>
      )}
      {(search ? column?.field : withFigure(asked, 'avg')) && (
        <Pick icon="chart-line" label="Function" text="Function" pick={setFunction}>
          {Object.entries(figures).map(([figure, text]) => (
            <option key={figure} value={figure}>
              {text}
            </option>
          ))}
        </Pick>
      )}
      <FieldPick
        icon="layers"
        label="Group by"
        fields={fields.filter((field) => isGroup(field) && (search || field.values <= mostValues))}
        none="No grouping"
        pick={split}
      />
    </>
  );
}
