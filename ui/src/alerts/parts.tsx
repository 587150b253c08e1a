// What the rows of alerts and of rules share.
import type { Labels } from '../api';
import { useFeatures } from '../features';
import { Icon } from '../icons/icon';
import { clockText } from '../span';
import { local } from '../time';
import { looks } from './status';

export const State = ({ state }: { state: string }) => <span class={`state ${looks[state] ?? ''}`}>{state}</span>;

// timeText leaves out the date of today.
export function timeText(time: string): string {
  const text = local(Date.parse(time));
  return text.slice(0, 10) === local(Date.now()).slice(0, 10) ? clockText(Date.parse(time)) : text.slice(5, 16);
}

// Silence opens Alertmanager's form for a new silence, with a matcher for each label and for the tenant.
export function Silence({ labels, what }: { labels: Labels; what: string }) {
  const { alertmanager_url: alertmanager, tenant } = useFeatures() ?? {};
  // The store ignores what follows a colon in the ID of a tenant.
  const sent = { ...labels, ...(tenant && { __tenant_id__: tenant.split(':')[0] }) };
  const matchers = Object.entries(sent).map(([name, value]) => `${name}=${JSON.stringify(value)}`);
  return alertmanager ? (
    <a
      class="b tiny quiet"
      href={`${alertmanager}/#/silences/new?filter=${encodeURIComponent(`{${matchers.join(',')}}`)}`}
      target="_blank"
      rel="noreferrer"
      aria-label={`Silence ${what}`}
      title="Silence in Alertmanager"
    >
      <Icon name="bell-off" />
    </a>
  ) : null;
}
