import type { ComponentProps } from 'preact';
import { useEffect, useMemo } from 'preact/hooks';
import { type Entry, searchTable } from '../../api';
import { Loading, Notice } from '../../parts';
import { converted, type Field, withNumbers } from '../fields/catalogue';
import type { Scope } from '../fields/fieldpick';
import { LogList } from '../lines/loglist';
import { useLoad, Waiting } from '../load';
import './table.css';

const mostLines = 100;

interface ListProps extends Pick<ComponentProps<typeof LogList>, 'settings' | 'change' | 'open' | 'show' | 'sortBy'> {
  log: string;
}

interface Props extends ListProps {
  scope: Scope;
  field: Field;
  // listed tells the page through which lines the keys and the buttons of an open line go.
  listed: (entries?: Entry[]) => void;
}

// Sorted lists the lines of LogQL with the largest values of a field.
export function Sorted({ scope, field, listed, ...list }: Props) {
  const { log } = list;
  const { data, error, loading } = useLoad(
    async (signal) => {
      const params = { query: withNumbers(log, field), sort: converted(field), limit: mostLines };
      const found = await searchTable(params, scope, signal);
      // The page finds the fields of a line itself, and then knows which parser a filter on them needs.
      const isOwn = ([label]: string[]) => RegExp(`[<\\s,]${label}[>=]`).test(log);
      for (const { meta } of found.entries) {
        meta.parsed = Object.fromEntries(Object.entries(meta.parsed ?? {}).filter(isOwn));
      }
      return found;
    },
    [log, scope.tag, field.type, field.sources.join()],
  );
  useEffect(() => {
    listed(data?.entries);
    return () => listed();
  }, [data]);
  if (error) return <Notice kind="bad">The lines could not be sorted: {error}</Notice>;
  if (!data) return <Waiting rows={16} />;
  const { entries, warnings } = data;
  return (
    <>
      <Loading on={loading} />
      {warnings.map((warning) => (
        <Notice kind="odd" key={warning}>
          {warning}
        </Notice>
      ))}
      <SortedList {...list} entries={entries} field={field} cut={data.cut} end="highest" />
    </>
  );
}

interface Found {
  entries: Entry[];
  field: Pick<Field, 'name' | 'title'>;
  cut: boolean;
  end: 'highest' | 'lowest';
}

// SortedList shows lines that are sorted by a field, which stands in the first column.
export function SortedList({ log, entries, field, cut, end, settings, change, open, show, sortBy }: ListProps & Found) {
  const own = (name: string) => name !== field.name || settings.columns.includes(name);
  const withColumn = useMemo(
    () => ({ ...settings, columns: [...new Set([field.name, ...settings.columns])] }),
    [settings, field.name],
  );
  return (
    <>
      <p class="extent quiet" role="status">
        {cut
          ? `The ${entries.length > 1 ? `${entries.length} lines` : 'line'} with the ${end} ${field.title} in the whole time range.`
          : entries.length
            ? `All lines with a number in ${field.title}, the ${end} first.`
            : `No matching lines have a number in ${field.title}.`}
      </p>
      {entries.length > 0 && (
        <LogList
          query={log}
          entries={entries}
          settings={withColumn}
          change={(to) => change(to.columns ? { ...to, columns: to.columns.filter(own) } : to)}
          marked=""
          open={open}
          show={show}
          sortBy={sortBy}
        />
      )}
    </>
  );
}
