import { labelNames } from '../../api';
import { selectorOf } from '../../logql';
import { loadLabels, loadSchema } from '../../search/schema';
import type { Shown } from '../answer';
import type { Value } from '../fields/clicks';
import { useLoad } from '../load';
import { Pick } from '../pick';
import { canSplit, splitBy } from './split';

// A field with more values than this in the sample would give too many series.
const mostValues = 40;

async function loadChoices(selector: string, start: number, end: number): Promise<Value[]> {
  const scope = { start, end };
  const [labels, { fields }] = await Promise.all([
    labelNames(start, end, selector),
    loadLabels(scope).then(({ service }) => loadSchema(selector, service, scope)),
  ]);
  const few = [...fields].filter(([name, field]) => field.values.size <= mostValues && !labels.includes(name));
  return [
    ...labels.map((name): Value => ({ name, from: 'label', value: '' })),
    ...few.sort(([a], [b]) => a.localeCompare(b)).map(([name, { from }]) => ({ name, from: [...from][0], value: '' })),
  ];
}

// SplitPick offers the labels and fields by which a chart can be split.
export function SplitPick({ shown: { asked, start, end }, run }: { shown: Shown; run: (query: string) => void }) {
  const selector = canSplit(asked) ? selectorOf(asked) : null;
  const { data = [] } = useLoad(
    async () => (selector ? loadChoices(selector, start, end) : []),
    [selector, start, end],
  );
  if (!selector) return null;
  const pick = (name: string) => run(splitBy(asked, data.find((field) => field.name === name) ?? null));
  return (
    <Pick icon="layers" label="Split by" text="Split by" title="One series for each value" pick={pick}>
      {data.map(({ name }) => (
        <option key={name}>{name}</option>
      ))}
      <option value="-">(nothing)</option>
    </Pick>
  );
}
