// The rows of one rule: its condition, its problems, its alerts and its history.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { Labels } from '../api';
import { useFeatures } from '../features';
import { Icon } from '../icons/icon';
import { Name } from '../parts';
import { describe } from '../saved/rule';
import { useTestAlert } from '../saved/testalert';
import { withTypedSearches } from '../search/refine';
import { clockText } from '../span';
import { local } from '../time';
import { number } from '../units';
import { address } from '../url';

interface Alert {
  labels: Labels;
  annotations: Labels;
  state: string;
  activeAt: string;
  value: string;
}

interface Incident {
  firedAt: string;
  resolvedAt?: string;
}

export interface RuleStatus {
  name: string;
  query: string;
  type: string;
  health: string;
  state?: string;
  // duration is the pending period in seconds.
  duration?: number;
  lastError?: string;
  warning?: string;
  alerts?: Alert[];
  // history has the latest incidents, the newest first.
  history?: Incident[];
}

// states are in the order of their urgency, with their looks.
export const states: [string, string][] = [
  ['failing', 'bad'],
  ['firing', 'bad'],
  ['pending', 'odd'],
  ['inactive', 'good'],
  ['recording', 'good'],
];

export function stateOf(rule: RuleStatus): string {
  if (rule.health === 'err') return 'failing';
  return rule.type === 'recording' ? 'recording' : (rule.state ?? 'inactive');
}

const State = ({ state }: { state: string }) => (
  <span class={`state ${states.find(([name]) => name === state)?.[1] ?? ''}`}>{state}</span>
);

// timeText leaves out the date of today.
function timeText(time: string): string {
  const text = local(Date.parse(time));
  return text.slice(0, 10) === local(Date.now()).slice(0, 10) ? clockText(Date.parse(time)) : text.slice(0, 16);
}

// silenceLink opens Alertmanager's form for a new silence, with a matcher for each label.
function silenceLink(alertmanager: string, labels: Labels): string {
  const matchers = Object.entries(labels).map(([name, value]) => `${name}=${JSON.stringify(value)}`);
  return `${alertmanager}/#/silences/new?filter=${encodeURIComponent(`{${matchers.join(',')}}`)}`;
}

const shownAlerts = 20;
const marginMs = 15 * 60e3;
const none = <span class="quiet">–</span>;

interface Props {
  rule: RuleStatus;
  namespace: string;
  group: string;
  // index is the position of the rule in its group.
  index: number;
  // children are the buttons that change the rule.
  children: ComponentChildren;
}

export function RuleRows({ rule, namespace, group, index, children }: Props) {
  const features = useFeatures();
  const alertmanager = rule.type === 'alerting' && features?.alertmanager_url;
  const test = useTestAlert(namespace, group, index + 1);
  const [wholeHistory, setWholeHistory] = useState(false);
  const { name, history = [] } = rule;
  const { query, condition, windowMs } = describe(rule.query);
  const state = stateOf(rule);
  const alerts = [...(rule.alerts ?? [])].sort((a, b) => a.activeAt.localeCompare(b.activeAt));
  const several = alerts.length > 1;

  const under = (content: ComponentChildren, look = '') => (
    <tr class="under">
      <td />
      <td colSpan={5} class={look}>
        {content}
      </td>
    </tr>
  );
  const silence = (labels: Labels, what: string) =>
    alertmanager && (
      <a
        class="b tiny quiet"
        href={silenceLink(alertmanager, labels)}
        target="_blank"
        rel="noreferrer"
        aria-label={`Silence ${what}`}
        title="Silence in Alertmanager"
      >
        <Icon name="bell-off" />
      </a>
    );
  const alertRow = (alert: Alert) => {
    const pairs = Object.entries(alert.labels).filter(([label]) => label !== 'alertname');
    const labels = pairs.map((pair) => pair.join('=')).join(' ');
    const annotations = Object.values(alert.annotations).join(' · ');
    if (!several && !labels && !annotations) return null;
    return under(
      <>
        {several && <State state={alert.state} />} <code>{labels}</code>
        {several && ` = ${number(Number(alert.value))}, since ${timeText(alert.activeAt)}`}{' '}
        <span class="quiet">{annotations}</span> {several && silence(alert.labels, labels)}
      </>,
    );
  };
  const incidentLink = ({ firedAt, resolvedAt }: Incident, i: number) => {
    const from = Date.parse(firedAt) - (rule.duration ?? 0) * 1e3 - windowMs - marginMs;
    const to = resolvedAt ? String(Date.parse(resolvedAt) + marginMs) : 'now';
    return (
      <a key={firedAt} class="link" href={address('explore', { q: query, from: String(from), to })}>
        {i ? 'Fired' : 'Last fired'} {timeText(firedAt)},{' '}
        {resolvedAt ? `resolved ${timeText(resolvedAt)}` : 'still firing'}
      </a>
    );
  };

  return (
    <>
      <tr>
        <td>
          <State state={state} />
        </td>
        <td title={`${namespace} / ${group} / ${name}`}>
          <b>
            <Name>{name}</Name>
          </b>
        </td>
        <td>
          <div class="watched">
            <a class="cut" href={address('explore', { q: query })} title={withTypedSearches(query)}>
              <code>{withTypedSearches(query)}</code>
            </a>
            <span class="quiet">{condition}</span>
          </div>
        </td>
        <td class="num">{several ? `${alerts.length} alerts` : alerts[0] ? number(Number(alerts[0].value)) : none}</td>
        <td class="num">{alerts[0] ? timeText(alerts[0].activeAt) : none}</td>
        <td class="num">
          {alertmanager && (
            <button
              type="button"
              class="b tiny quiet"
              aria-label={`Send test alert for ${name}`}
              title="Send test alert"
              onClick={test.send}
            >
              <Icon name="send" />
            </button>
          )}{' '}
          {silence({ alertname: name }, name)} {children}
        </td>
      </tr>
      {test.answers && under(test.answers)}
      {rule.lastError && under(rule.lastError, 'why')}
      {rule.lastError && rule.state === 'firing' && under('Its alerts keep firing until an evaluation succeeds.')}
      {rule.warning && under(`Warning: ${rule.warning}.`, 'doubt')}
      {alerts.slice(0, shownAlerts).map(alertRow)}
      {alerts.length > shownAlerts && under(`and ${alerts.length - shownAlerts} more`, 'quiet')}
      {history.length > 0 &&
        under(
          <div class="history">
            {history.slice(0, wholeHistory ? undefined : 1).map(incidentLink)}
            {history.length > 1 && (
              <button
                type="button"
                class="b quiet"
                aria-expanded={wholeHistory}
                onClick={() => setWholeHistory(!wholeHistory)}
              >
                {wholeHistory ? 'Show less' : `${history.length - 1} earlier`}
              </button>
            )}
          </div>,
        )}
    </>
  );
}
