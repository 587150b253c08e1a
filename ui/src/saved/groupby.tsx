// The labels and fields by which a rule tells its alerts apart.
import { detectedFields } from '../api';
import { isGroup, isMeasure, loadLabels } from '../explore/fields/catalogue';
import { knownFields } from '../explore/fields/fieldpick';
import { useLoad } from '../explore/load';
import { Icon } from '../icons/icon';
import { selectorOf } from '../logql';

// useLabels returns the labels of the streams of a log query and its fields.
export function useLabels(log: string, start: number, end: number) {
  const selector = selectorOf(log);
  const streams = useLoad(async (signal) => (selector ? loadLabels(log, start, end, signal) : []), [log, start]);
  const lines = useLoad(async () => {
    const known = await knownFields(log);
    if (known)
      return [...(known.parts ?? []), ...known.fields]
        .filter((f) => isGroup(f) && !isMeasure(f))
        .map((field) => field.title);
    return selector ? (await detectedFields(log, start, end, true)).map((field) => field.label) : [];
  }, [log, start]);
  // A load keeps its former data, which are those of another query.
  const names = (!streams.loading && streams.data) || [];
  const labels = names.map(({ name }) => name).filter((name) => !name.startsWith('__'));
  return { labels, fields: (!lines.loading && lines.data) || [], error: streams.error ?? lines.error };
}

interface Props {
  by: string[];
  labels: string[];
  fields: string[];
  set: (by: string[]) => void;
}

export function GroupBy({ by, labels, fields, set }: Props) {
  const others = [...new Set([...labels, ...fields])].filter((name) => !by.includes(name));
  return (
    <fieldset class="groupby">
      <legend>{by.length ? 'One alert for each' : 'One alert for all lines'}</legend>
      {by.map((name) => (
        <button
          key={name}
          type="button"
          class="b"
          aria-label={`Do not group by ${name}`}
          onClick={() => set(by.filter((other) => other !== name))}
        >
          {name}
          <Icon name="x" />
        </button>
      ))}
      {others.length > 0 && (
        <select aria-label="Group by" value="" onChange={(e) => set([...by, e.currentTarget.value])}>
          <option value="">Group by…</option>
          {others.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      )}
    </fieldset>
  );
}
