// The rows of one rule: its condition, its history and its problems.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { useFeatures } from '../features';
import { Icon } from '../icons/icon';
import { Name } from '../parts';
import { type Audit, factsOf, inZone } from '../saved/audit';
import { durationMs } from '../saved/rule';
import { useTestAlert } from '../saved/testalert';
import { withTypedSearches } from '../search/refine';
import { address } from '../url';
import { Silence, State, timeText } from './parts';
import { type Incident, type RuleStatus, stateOf } from './status';

const marginMs = 15 * 60e3;

interface Props {
  rule: RuleStatus;
  namespace: string;
  group: string;
  // index is the position of the rule in its group.
  index: number;
  // found is set once the user has had the rule checked.
  found?: Audit;
  // children are the buttons that change the rule.
  children: ComponentChildren;
}

export function RuleRows({ rule, namespace, group, index, found, children }: Props) {
  const features = useFeatures();
  const alertmanager = rule.type === 'alerting' && features?.alertmanager_url;
  const test = useTestAlert(namespace, group, index + 1);
  const [wholeHistory, setWholeHistory] = useState(false);
  const { name } = rule;
  const [last, ...earlier] = rule.history ?? [];
  const missed = (rule.history ?? []).filter(({ undelivered }) => undelivered);
  const { form, condition, groups: by = [], compares_count } = rule.meaning;
  const query = form.q;
  const windowMs = durationMs(form.when === 'silent' ? form.threshold : form.window);
  // The lines explain a count. Any other value is drawn with the window and the threshold of the rule.
  const incident = compares_count && form.when !== 'where' ? { q: query, as: '' } : { q: rule.query, as: 'search' };

  const under = (content: ComponentChildren, look = '') => (
    <tr class="under">
      <td />
      <td colSpan={4} class={look}>
        {content}
      </td>
    </tr>
  );
  const incidentLink = ({ firedAt, resolvedAt }: Incident) => {
    const from = Date.parse(firedAt) - (rule.duration ?? 0) * 1e3 - windowMs - marginMs;
    const to = resolvedAt ? String(Date.parse(resolvedAt) + marginMs) : 'now';
    return (
      <a key={firedAt} class="link" href={address('explore', { ...incident, from: String(from), to })}>
        {timeText(firedAt)} to {resolvedAt ? timeText(resolvedAt) : 'now'}
      </a>
    );
  };

  return (
    <>
      <tr>
        <td>
          <State state={stateOf(rule, found)} />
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
            <span class="quiet">{condition && [condition, by.join(', ')].filter(Boolean).join(', by ')}</span>
          </div>
        </td>
        <td class="last">
          {last && incidentLink(last)}
          {earlier.length > 0 && (
            <button
              type="button"
              class="b quiet"
              aria-expanded={wholeHistory}
              onClick={() => setWholeHistory(!wholeHistory)}
            >
              {earlier.length} earlier
            </button>
          )}
        </td>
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
          {alertmanager && <Silence labels={{ alertname: name }} what={name} />} {children}
        </td>
      </tr>
      {test.answers && under(test.answers)}
      {rule.lastError && under(rule.lastError, 'why')}
      {rule.lastError &&
        rule.state === 'firing' &&
        under('Its alerts keep firing if the query fails or data is missing.')}
      {missed.length > 0 && under(<div class="history">Not delivered: {missed.map(incidentLink)}</div>, 'doubt')}
      {rule.warning && under(`Warning: ${rule.warning}.`, 'doubt')}
      {found?.warnings.map((warning) => under(inZone(warning), 'doubt'))}
      {found && under(`${inZone(found.summary ?? '')} ${factsOf(found)}`, 'quiet')}
      {wholeHistory && under(<div class="history">Fired before: {earlier.map(incidentLink)}</div>)}
    </>
  );
}
