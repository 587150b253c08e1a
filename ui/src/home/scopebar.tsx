import { useState } from 'preact/hooks';
import { useFiring } from '../alerts/firing';
import { labelNames, labelValues } from '../api';
import { Note, useLoad } from '../explore/load';
import { Icon } from '../icons/icon';
import { quote } from '../logql';
import { clockText } from '../span';
import { type Range, resolveRange } from '../time';
import { amend } from '../url';
import { scopeMatchers, scopeSelector } from './scope';
import './scopebar.css';

// usualLabel matches the labels that are proposed first.
const usualLabel = /(^|_)(namespace|env|environment|cluster)(_name)?$/;

// ScopeBar shows the scope of the first page with its alerts, and changes it.
export function ScopeBar({ range }: { range: Range }) {
  const [adding, setAdding] = useState(false);
  const matchers = scopeMatchers();
  const set = (next: string[]) => {
    setAdding(false);
    amend({ scope: scopeSelector(next) }, false);
  };
  // Another value of a label replaces the present one, since no stream has both.
  const add = (label: string, value: string) =>
    set([...matchers.filter((m) => !m.startsWith(`${label}=`)), `${label}=${quote(value)}`]);
  return (
    <section class="scopebar" aria-label="Scope">
      <span class="quiet">Scope</span>
      {!matchers.length && <span>All logs</span>}
      {matchers.map((m) => (
        <span class="matcher" key={m}>
          <code class="cut">{m}</code>
          <button
            type="button"
            class="b quiet tiny"
            aria-label={`Remove ${m}`}
            onClick={() => set(matchers.filter((other) => other !== m))}
          >
            <Icon name="x" />
          </button>
        </span>
      ))}
      <button type="button" class="b quiet" aria-expanded={adding} onClick={() => setAdding(!adding)}>
        <Icon name="plus" />
        Narrow by label
      </button>
      {adding && <Picker range={range} add={add} />}
      <Firing scope={matchers} />
    </section>
  );
}

// Firing names the oldest alert of the scope.
function Firing({ scope }: { scope: string[] }) {
  const { alerts, undelivered, missed, doubt } = useFiring(scope);
  if (!alerts.length) {
    return doubt ? (
      <a class="state odd" href="#/alerts" title={doubt}>
        {missed ? 'An alert ended and was not delivered' : 'Check the alerts'}
      </a>
    ) : null;
  }
  const { alertname, service_name: service } = alerts[0].labels;
  return (
    <a class="state bad" href="#/alerts" title={doubt}>
      {alertname} firing{service && ` in ${service}`} since {clockText(Date.parse(alerts[0].activeAt))}
      {alerts.length > 1 && `, ${alerts.length - 1} more`}
      {undelivered && ', not delivered'}
    </a>
  );
}

function Picker({ range, add }: { range: Range; add: (label: string, value: string) => void }) {
  const [chosen, choose] = useState('');
  const { start, end } = resolveRange(range);
  const names = useLoad((signal) => labelNames(start, end, undefined, signal), [range.from, range.to]);
  const labels = names.data?.filter((name) => !name.startsWith('__')) ?? [];
  const label = chosen || labels.find((name) => usualLabel.test(name)) || labels[0];
  const values = useLoad(
    async (signal) => ({ label, list: label ? await labelValues(label, start, end, undefined, signal) : [] }),
    [label, range.from, range.to],
  );
  if (!label) return <Note state={names} empty="No labels in this time range." />;

  const options = (list: string[]) =>
    list.map((text) => (
      <option key={text} value={text}>
        {text}
      </option>
    ));
  return (
    <span class="picker">
      <select aria-label="Label" value={label} onChange={(e) => choose(e.currentTarget.value)}>
        {options(labels)}
      </select>
      =
      <select aria-label="Value" value="" onChange={(e) => add(label, e.currentTarget.value)}>
        <option value="">{values.error ?? 'Select a value'}</option>
        {values.data?.label === label && options(values.data.list)}
      </select>
    </span>
  );
}
