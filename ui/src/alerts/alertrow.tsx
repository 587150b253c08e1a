// The row of one alert. It says what fires and where, and opens to the lines that the alert has counted.
import { useState } from 'preact/hooks';
import { queryRange } from '../api';
import { unitNamed, written } from '../explore/charts/measure';
import { headline } from '../explore/lines/message';
import { Note, useLoad } from '../explore/load';
import { Icon } from '../icons/icon';
import { levelOf } from '../level';
import { lineParams } from '../links';
import { Notice } from '../parts';
import type { Meaning } from '../saved/meaning';
import { clockText } from '../span';
import { emptyGroup } from '../text';
import { nsToMs } from '../time';
import { address } from '../url';
import type { Alert } from './firing';
import { Silence, State, timeText } from './parts';
import type { RuleStatus } from './status';

const shownLines = 5;

const pairsText = (pairs: string[][]) => pairs.map(([name, value]) => `${name}=${value || emptyGroup}`).join(' ');

// Lines shows the newest lines of a query, and loads them again when the alert's value changes.
function Lines({ query, start, end, value }: { query: string; start: number; end: number; value: string }) {
  const loaded = useLoad(
    (signal) => queryRange({ query, start, end, limit: shownLines }, 'Source=ui', signal),
    [query, end, value],
  );
  const { entries = [], warnings = [] } = loaded.data ?? {};
  return (
    <>
      {warnings.length > 0 && <Notice kind="odd">{warnings.join(' ')}</Notice>}
      {!entries.length && <Note state={loaded} empty="No lines were found." />}
      <ol class="counted" hidden={!entries.length}>
        {entries.map((entry) => (
          <li key={entry.id}>
            <a href={address('explore', { ...lineParams(query, entry, []), as: 'search' })}>
              <time>{clockText(nsToMs(entry.ts), true)}</time>
              <b class={levelOf(entry)}>{levelOf(entry).replace('unknown', '')}</b>
              <span>{headline(entry).slice(0, 400) || entry.line.slice(0, 400)}</span>
            </a>
          </li>
        ))}
      </ol>
    </>
  );
}

function Details({ alert: { link, labels, annotations, value } }: { alert: Alert }) {
  const [start, end] = [Date.parse(link?.from ?? ''), Date.parse(link?.to ?? '')];
  // The annotation has the same lines, as raw text.
  const notes = Object.entries(annotations).filter(([name]) => name !== 'lines' || !link?.lines);
  const place = link && {
    q: link.lines ?? link.expr,
    group: link.group ?? '',
    from: String(start),
    to: String(end),
    as: 'search',
  };
  return (
    <div class="details">
      {link?.lines && <Lines query={link.lines} start={start} end={end} value={value} />}
      <dl>
        {[...notes, ['labels', pairsText(Object.entries(labels))]].map(([name, text]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{text}</dd>
          </div>
        ))}
      </dl>
      {place && (
        <a class="b" href={address('explore', place)}>
          <Icon name={link.lines ? 'text-search' : 'chart-line'} />
          {link.lines ? 'Show all lines' : 'Show the chart'}
        </a>
      )}
    </div>
  );
}

// Value reads like "20 lines in 5m, above 3".
function Value({ value, rule: { unit, condition = '', form } }: { value: number; rule: Meaning }) {
  if (form.when === 'none') return <>{condition}</>;
  const [lines = ''] = / lines? in \w+/.exec(condition) ?? [];
  return (
    <>
      {written(value, unitNamed(unit))}
      <span class="quiet">
        {condition && `${lines.replace(/lines?/, value === 1 ? 'line' : 'lines')}, ${condition.replace(lines, '')}`}
      </span>
    </>
  );
}

export function AlertRow({ rule, alert }: { rule: RuleStatus; alert: Alert }) {
  const [open, setOpen] = useState(false);
  // Without a matcher for each label that this alert lacks, its silence would mute the other groups, too.
  const labels = { ...alert.labels };
  for (const name of rule.labelNames) labels[name] ??= '';
  const { alertname, service_name, ...others } = labels;
  const service = service_name === '' ? emptyGroup : service_name;
  // A label that the rule gives to all its alerts does not say where.
  const own = Object.entries(others).filter(([name, value]) => rule.labels?.[name] !== value);
  const where = [service, pairsText(own)].filter(Boolean).join(' ');
  return (
    <li>
      <button type="button" aria-expanded={open} onClick={() => setOpen(!open)}>
        <Icon name={open ? 'chevron-down' : 'chevron-right'} />
        <State state={alert.state} />
        <b class="cut" title={rule.name}>
          {rule.name}
        </b>
        <span class="cut where" title={where}>
          {service} <span class="quiet">{pairsText(own)}</span>
        </span>
        <span class="cut value">
          <Value value={Number(alert.value)} rule={rule.meaning} />
        </span>
        <span class="num quiet">since {timeText(alert.activeAt)}</span>
      </button>
      <Silence labels={labels} what={`the alert ${rule.name} ${where}`.trim()} />
      {open && <Details alert={alert} />}
    </li>
  );
}
