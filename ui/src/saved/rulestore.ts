// The rules that the store has, and changes of single rules.
import { json, request } from '../api';
import type { Features } from '../features';

type Texts = Record<string, string | undefined>;

export interface StoredRule {
  alert?: string;
  record?: string;
  expr: string;
  for?: string;
  keep_firing_for?: string;
  labels?: Texts;
  annotations?: Texts;
}

export interface ListedRule {
  namespace: string;
  group: string;
  rule: StoredRule;
  read_only?: boolean;
  // These are settings of the group.
  interval?: string;
  query_offset?: string;
  limit?: number;
}

const path = '/loki/api/v1/rules';

// rulesChanged is the event that follows each attempt to change a rule.
export const rulesChanged = 'logstore-rules';

export const ruleName = (rule: StoredRule) => rule.alert ?? rule.record ?? '';

export const listRules = (signal?: AbortSignal) =>
  json<{ rules: ListedRule[] }>(path, { format: 'json' }, signal).then(({ rules }) => rules);

// changeRule puts a rule in the place of the one at a place; either may be missing. The store answers 409 if that would
// overwrite a change or take a name that the page has not seen.
export async function changeRule(at: Omit<ListedRule, 'rule'> & { rule?: StoredRule }, rule?: StoredRule) {
  const body = JSON.stringify({ group: at.group, old: at.rule, new: rule });
  const init = { method: 'PATCH', headers: { 'Content-Type': 'application/json' }, body };
  await request(`${path}/${encodeURIComponent(at.namespace)}`, {}, init).finally(() =>
    dispatchEvent(new Event(rulesChanged)),
  );
}

// whyReadOnly says why the user cannot change rules, or returns '' if the user can.
export function whyReadOnly(features: Features): string {
  if (features.restricted) return 'Your access is restricted by labels, so you cannot save rules.';
  if (!features.manage) return 'You need the manage scope to save rules.';
  if (features.tenant?.includes('|')) return 'Select a single tenant to save rules.';
  return features.writable_rules ? '' : 'This server reads its rules from files.';
}
