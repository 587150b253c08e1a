// The page Alerts: whether notifications arrive, the alerts that are active, and the rules.
import { useState } from 'preact/hooks';
import { useFeatures } from '../features';
import '../operate/operate.css';
import { Section } from '../operate/section';
import { Notice } from '../parts';
import { AlertRow } from './alertrow';
import './alerts.css';
import { isUndelivered, wasUndelivered } from './firing';
import { timeText } from './parts';
import { RulesPart } from './rules';
import { type Rules, urgency, useRules } from './status';

// mostFolded is how many alerts the list shows until it is unfolded, so that the rules stay in reach.
const mostFolded = 12;

function Notices({ groups, warnings }: Rules) {
  // This is the last alert that fired and ended without a notification.
  const [last] = groups
    .flatMap((group) => group.rules)
    .flatMap(({ name, history = [] }) => history.map(({ undeliveredAt: at }) => ({ name, at: at ?? '' })))
    .filter(({ at }) => at)
    .sort((a, b) => Date.parse(b.at) - Date.parse(a.at));
  const missed = warnings.some(wasUndelivered) && last;
  const unheard = useFeatures()?.alertmanager === false;
  const failures = groups.flatMap((group) => group.undelivered ?? []);
  const [failure] = failures.sort((a, b) => a.working - b.working || Date.parse(a.since) - Date.parse(b.since));
  const others = warnings.filter(
    (warning) => !(failure && isUndelivered(warning)) && !(missed && wasUndelivered(warning)),
  );
  return (
    <>
      {failure && (
        <Notice kind={failure.working ? 'odd' : 'bad'}>
          <strong>Notifications are not delivered{failure.working > 0 && ' to every Alertmanager'}.</strong> Sending has
          failed since {timeText(failure.since)}: {failure.reason}. Check <code>ruler.alertmanager_url</code> and the
          store’s log.
        </Notice>
      )}
      {missed && (
        <Notice kind="odd">
          <strong>Nobody was notified.</strong> Alerts fired and ended while Alertmanager could not be reached. The last
          was {last.name} at {timeText(last.at)}. The rules below mark them as not delivered.
        </Notice>
      )}
      {unheard && groups.some((group) => group.rules.some((rule) => rule.type !== 'recording')) && (
        <Notice kind="odd">
          Nobody is notified of these alerts: no Alertmanager is configured (<code>ruler.alertmanager_url</code>).
        </Notice>
      )}
      {others.map((warning) => (
        <Notice kind="odd" key={warning}>
          {warning}
        </Notice>
      ))}
    </>
  );
}

export function AlertsPage() {
  const poll = useRules();
  const [unfolded, setUnfolded] = useState(false);
  const rows = (poll.data?.groups ?? []).flatMap(({ file, name, rules }) =>
    rules.flatMap((rule, i) =>
      (rule.alerts ?? []).map((alert) => ({ key: JSON.stringify([file, name, i, alert.labels]), rule, alert })),
    ),
  );
  rows.sort(
    ({ alert: a }, { alert: b }) =>
      urgency(a.state) - urgency(b.state) || Date.parse(b.activeAt) - Date.parse(a.activeAt),
  );
  const counts = ['firing', 'pending']
    .map((state) => `${rows.filter(({ alert }) => alert.state === state).length} ${state}`)
    .filter((text) => text[0] !== '0');
  return (
    <main class="operate alerts">
      <h1 class="unseen">Alerts</h1>
      {poll.data && <Notices {...poll.data} />}
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard scrolls the region. */}
      <section class="scroll inside" tabIndex={0} aria-label="Alerts and rules">
        <Section id="alerts" title="Alerts" about={counts.join(', ')} scope="read" poll={poll}>
          {rows.length === 0 && <p class="none">No alerts are firing.</p>}
          <ul class="active">
            {rows.slice(0, unfolded ? undefined : mostFolded).map((row) => (
              <AlertRow {...row} key={row.key} />
            ))}
          </ul>
          {rows.length > mostFolded && (
            <button type="button" class="b quiet rest" onClick={() => setUnfolded(!unfolded)}>
              {unfolded ? 'Show fewer' : `${rows.length - mostFolded} more`}
            </button>
          )}
        </Section>
        {poll.data && <RulesPart rules={poll.data} />}
      </section>
    </main>
  );
}
