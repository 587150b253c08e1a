// The labels by which a rule tells its alerts apart.
import { labelNames } from '../api';
import { useLoad } from '../explore/load';
import { Icon } from '../icons/icon';
import { selectorOf } from '../logql';
import serviceLabels from '../servicelabels.json';

// useLabels returns the labels of the streams that a query reads, and the one among them that names the service.
export function useLabels(query: string, start: number, end: number) {
  const selector = selectorOf(query);
  const { data = [] } = useLoad(
    async (signal) => (selector ? labelNames(start, end, selector, signal) : []),
    [selector],
  );
  const labels = data.filter((name) => !name.startsWith('__'));
  return { labels, service: serviceLabels.find((name) => labels.includes(name)) ?? serviceLabels[0] };
}

export function GroupBy({ by, labels, set }: { by: string[]; labels: string[]; set: (by: string[]) => void }) {
  const others = labels.filter((name) => !by.includes(name));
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
