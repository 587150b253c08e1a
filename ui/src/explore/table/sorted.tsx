import type { ComponentProps } from 'preact';
import { useMemo } from 'preact/hooks';
import type { Entry } from '../../api';
import { LogList } from '../lines/loglist';
import './table.css';

interface Props extends Pick<ComponentProps<typeof LogList>, 'settings' | 'change' | 'open' | 'show' | 'sortBy'> {
  log: string;
  entries: Entry[];
  field: string;
  cut: boolean;
  end: 'highest' | 'lowest';
}

// SortedList shows lines that are sorted by a field, which stands in the first column.
export function SortedList({ log, entries, field, cut, end, settings, change, open, show, sortBy }: Props) {
  const own = (name: string) => name !== field || settings.columns.includes(name);
  const withColumn = useMemo(
    () => ({ ...settings, columns: [...new Set([field, ...settings.columns])] }),
    [settings, field],
  );
  return (
    <>
      <p class="extent quiet" role="status">
        {cut
          ? `The ${entries.length > 1 ? `${entries.length} lines` : 'line'} with the ${end} ${field} in the whole time range.`
          : entries.length
            ? `All lines with a number in ${field}, the ${end} first.`
            : `No matching lines have a number in ${field}.`}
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
