import { useState } from 'preact/hooks';
import { queryRange, type Times } from '../../api';
import { Icon } from '../../icons/icon';
import { onlyErrors } from '../../level';
import { addFirst, addMatcher, quote } from '../../logql';
import { count, plural, short } from '../../units';
import { Note, useLoad, Waiting } from '../load';
import { counted, loadGroups, loadNumber } from '../table/groups';
import { asInPipes, clicked, type Field, isGroup, isLabel, pipeName, reading, withParsers } from './catalogue';
import type { Acts } from './choices';
import type { Scope } from './fieldpick';

interface Counted {
  value: string;
  lines: number;
  errors: number;
}

// Values are the top values of a field. total is the number of all its values, or NaN if that is unknown.
interface Values {
  values: Counted[];
  total: number;
}

const top = 6;

const byLines = (a: Counted, b: Counted) => b.lines - a.lines || (a.value < b.value ? -1 : 1);

// countValues counts the lines of a field's values, and the errors among them.
export async function countValues(log: string, field: Field, times: Times, signal: AbortSignal) {
  const names = [field.name];
  const lines = isLabel(field)
    ? addMatcher(log, field.name, '!=', '')
    : `${withParsers(log, [asInPipes(log, field)])} | ${field.name}!=""`;
  const columns = {
    count: counted(lines, names, times),
    errors: counted(addFirst(lines, onlyErrors), names, times),
  };
  const { rows, total } = await loadGroups(names, columns, times, signal);
  const all = new Map<string, Counted>();
  for (const { values, numbers } of rows) {
    // The lines are grouped by their whole arrays, and count once for each value in them.
    for (const value of isGroup(field) ? values : new Set<string>(JSON.parse(values[0]))) {
      const { lines = 0, errors = 0 } = all.get(value) ?? {};
      const more = numbers.errors ?? 0;
      all.set(value, { value, lines: lines + (numbers.count ?? 0), errors: errors + more });
    }
  }
  const values = [...all.values()].sort(byLines);
  if (isGroup(field)) return { values, total };
  if (total === rows.length) return { values, total: values.length };
  // There are too many different arrays, so the values that are frequent in the newest lines are counted one by one.
  const { entries } = await queryRange(
    { query: lines, start: times.start, end: times.end, limit: 500 },
    'Source=ui',
    signal,
  );
  const seen = new Map<string, number>();
  for (const value of entries.flatMap((entry): string[] => JSON.parse(entry.meta.parsed![field.name]))) {
    seen.set(value, (seen.get(value) ?? 0) + 1);
  }
  const frequent = [...seen].sort((a, b) => b[1] - a[1]).slice(0, top);
  const exact = frequent.map(async ([value]) => {
    const query = counted(`${lines} | ${field.name}=${quote(value)}`, [], times);
    return { value, errors: 0, lines: await loadNumber(query, times, signal) };
  });
  return { values: (await Promise.all(exact)).sort(byLines), total: NaN };
}

export const useValues = (log: string, field: Field | null, scope: Scope) =>
  useLoad<Values | undefined>(
    async (signal) => (field ? countValues(log, field, scope, signal) : undefined),
    [log, field?.sources.join(), scope.tag],
  );

interface Props {
  field: Field;
  loaded: ReturnType<typeof useValues>;
  // find is a text that the listed values contain, in small letters.
  find: string;
  acts: Acts;
  // leave is called when a click has changed the results.
  leave: () => void;
}

// TopValues lists the most frequent values of a field. A click filters by a value.
export function TopValues({ field, loaded, find, acts, leave }: Props) {
  const [all, setAll] = useState(false);
  if (!loaded.data?.values.length)
    return loaded.loading ? <Waiting rows={3} /> : <Note state={loaded} empty="No values." />;
  const { values, total } = loaded.data;
  const sum = values.reduce((n, { lines }) => n + lines, 0);
  const matching = values.filter(({ value }) => value.toLowerCase().includes(find));
  const listed = all || find ? matching : matching.slice(0, top);
  const filter = (op: '=' | '!=', value: string) => ({
    'data-adds': acts.adds(op, clicked(field, value)),
    onClick: () => acts.filter(op, clicked(field, value), (query) => withParsers(query, [field])),
  });
  const table = () => {
    acts.pipe(`stats count() by ${pipeName(field)} | sort count() desc`, 'lines', reading(acts.source, field));
    leave();
  };
  return (
    <>
      <ul>
        {listed.map(({ value, lines, errors }) => (
          <li key={value}>
            <button
              type="button"
              title={`Filter for ${field.title}="${value}": ${plural(lines, 'line')}${errors ? `, ${count(errors)} with errors` : ''}`}
              {...filter('=', value)}
            >
              <span class="cut">{value}</span>
              <span class="num">{short(lines)}</span>
            </button>
            <button
              type="button"
              class="not"
              aria-label={`Filter out ${field.title}="${value}"`}
              title={`Filter out ${value}`}
              {...filter('!=', value)}
            >
              <Icon name="equal-not" />
            </button>
            <i style={{ width: `${(100 * lines) / sum}%` }}>
              <b style={{ width: `${(100 * errors) / lines}%` }} />
            </i>
          </li>
        ))}
      </ul>
      <div class="under">
        {listed.length < matching.length && (
          <button type="button" onClick={() => setAll(true)}>
            Show more
          </button>
        )}
        {isGroup(field) && total > 1 && acts.query && (
          <button type="button" title={`Group by ${field.title} in a table`} onClick={table}>
            <Icon name="table-2" />
            Table
          </button>
        )}
      </div>
      {Number.isNaN(total) && (
        <p class="quiet small">
          These values are the most frequent in the newest lines. The counts cover the whole time range.
        </p>
      )}
      {(all || find) && total > values.length && (
        <p class="quiet small">
          {find ? 'Searched' : 'Showing'} the top {values.length} of {count(total)} values.
        </p>
      )}
    </>
  );
}
