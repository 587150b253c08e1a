// The status of rules and their alerts, as the store reports it.
import { useEffect } from 'preact/hooks';
import { json, type Labels } from '../api';
import { loadFeatures } from '../features';
import { orNone, usePoll } from '../operate/poll';
import type { Audit } from '../saved/audit';
import { type Meaning, unexplained } from '../saved/meaning';
import { type ListedRule, listRules, rulesChanged, whyReadOnly } from '../saved/rulestore';
import { type Alert, wasUndelivered } from './firing';

export interface Incident {
  firedAt: string;
  resolvedAt?: string;
  // undelivered counts the alerts that fired and ended without reaching Alertmanager. The last ended at undeliveredAt.
  undelivered?: number;
  undeliveredAt?: string;
}

export interface RuleStatus {
  name: string;
  query: string;
  meaning: Meaning;
  // labelNames are those that any alert of the rule may have.
  labelNames: Set<string>;
  type: string;
  health: string;
  state?: string;
  labels?: Labels;
  annotations?: Labels;
  // duration is the pending period in seconds.
  duration?: number;
  keepFiringFor?: number;
  lastError?: string;
  warning?: string;
  alerts?: Alert[];
  // history has the latest incidents, the newest first.
  history?: Incident[];
}

interface Group {
  name: string;
  file: string;
  interval: number;
  limit?: number;
  rules: RuleStatus[];
  lastEvaluation?: string;
  // working is the number of other Alertmanagers that do get the alerts.
  undelivered?: { since: string; reason: string; working: number };
}

export interface Rules {
  groups: Group[];
  warnings: string[];
  stored?: ListedRule[];
  // unlisted is why the stored rules could not be loaded.
  unlisted?: string;
}

// loadRules gets the state of the rules and, for a user who may change them, the rules as they are written.
async function loadRules(signal: AbortSignal): Promise<Rules> {
  const [status, listed] = await Promise.all([
    json<{ data: { groups: Group[]; meanings?: Record<string, Meaning> }; warnings?: string[] }>(
      '/prometheus/api/v1/rules',
      { meanings: 'true' },
      signal,
    ),
    loadFeatures()
      .then(async (features) => (whyReadOnly(features) ? {} : { stored: await listRules(signal) }))
      .catch((error) => ({ unlisted: error.message })),
  ]);
  const groups = status.data.groups ?? [];
  for (const rule of groups.flatMap((group) => group.rules)) {
    rule.meaning = status.data.meanings?.[rule.query] ?? unexplained(rule.query);
    const present = (rule.alerts ?? []).flatMap((alert) => Object.keys(alert.labels));
    rule.labelNames = new Set(present.concat(rule.meaning.groups ?? []));
  }
  return { groups, warnings: status.warnings ?? [], ...listed };
}

export function useRules() {
  const poll = usePoll((signal) => orNone(loadRules(signal), { groups: [], warnings: [] }), 10000);
  useEffect(() => {
    // The ruler takes a moment to load a change.
    const on = () => setTimeout(poll.again, 300);
    addEventListener(rulesChanged, on);
    return () => removeEventListener(rulesChanged, on);
  }, []);
  return poll;
}

// looks has the states of rules in the order of their urgency.
export const looks: Record<string, string> = {
  failing: 'bad',
  firing: 'bad',
  pending: 'odd',
  warning: 'odd',
  unchecked: '',
  inactive: 'good',
  recording: 'good',
};

export const urgency = (state: string) => Object.keys(looks).indexOf(state);

export function stateOf(rule: RuleStatus, found?: Audit): string {
  if (rule.health === 'err') return 'failing';
  const state = rule.type === 'recording' ? 'recording' : (rule.state ?? 'inactive');
  if (looks[state] !== 'good') return state;
  if (found?.warnings.length) return 'warning';
  return found?.unchecked ? 'unchecked' : state;
}

// alertsState says in a few words what is most urgent, and how that looks.
export function alertsState({ groups, warnings }: Rules): [string, string] {
  if (groups.some((group) => group.undelivered)) return ['not delivered', 'bad'];
  const rules = groups.flatMap((group) => group.rules);
  const failing = rules.filter((rule) => rule.health === 'err').length;
  if (failing) return [`${failing} ${failing === 1 ? 'rule' : 'rules'} failing`, 'bad'];
  for (const state of ['firing', 'pending']) {
    const n = rules.flatMap((rule) => rule.alerts ?? []).filter((alert) => alert.state === state).length;
    if (n) return [`${n} ${state}`, looks[state]];
  }
  if (warnings.some(wasUndelivered)) return ['some not delivered', 'odd'];
  if (warnings.length) return [rules.length ? 'some rules may not run' : 'rules not running', 'odd'];
  return rules.length ? ['0 firing', 'good'] : ['no rules', ''];
}
