import { useEffect, useState } from 'preact/hooks';
import { json } from '../api';
import { loadFeatures, useFeatures } from '../features';
import { Icon } from '../icons/icon';
import { Notice } from '../parts';
import { openAlert } from '../saved/alert';
import { changeRule, listRules, ruleName, rulesChanged, whyReadOnly, type ListedRule } from '../saved/rulestore';
import { loadHistory } from '../store';
import { ago, never } from '../time';
import { seconds } from '../units';
import { orNone, usePoll, type Poll } from './poll';
import { RuleRows, stateOf, states, type RuleStatus } from './rulerows';
import { Section } from './section';

interface Group { name: string; file: string; interval: number; rules: RuleStatus[]; evaluationTime?: number; lastEvaluation?: string }
export interface Rules { groups: Group[]; warnings: string[]; stored?: ListedRule[] }

// loadRules gets the state of the rules and, for a user who may change them, the rules as they are written.
async function loadRules(signal: AbortSignal): Promise<Rules> {
  const [status, stored] = await Promise.all([
    json<{ data: { groups: Group[] }; warnings?: string[] }>('/prometheus/api/v1/rules', {}, signal),
    loadFeatures().then((features) => (whyReadOnly(features) ? undefined : listRules(signal))).catch(() => undefined),
  ]);
  return { groups: status.data.groups ?? [], warnings: status.warnings ?? [], stored };
}

export function useRules() {
  const poll = usePoll((s) => orNone(loadRules(s), { groups: [], warnings: [] }), 10000);
  useEffect(() => {
    // The ruler takes a moment to load a change.
    const on = () => { setTimeout(poll.again, 300); };
    addEventListener(rulesChanged, on);
    return () => removeEventListener(rulesChanged, on);
  }, []);
  return poll;
}

const preview = { from: 'now-6h', to: 'now' };

// rulesState says in a word how the rules are, for the head of the page.
export function rulesState({ groups }: Rules): [string, string] {
  const all = groups.flatMap((g) => g.rules.map(stateOf));
  for (const [s, look] of states.slice(0, 3)) { const n = all.filter((x) => x === s).length; if (n) return [`${n} ${s}`, look]; }
  return all.length ? ['0 firing', 'good'] : ['none', ''];
}

export function RulesPart({ poll }: { poll: Poll<Rules> }) {
  const [only, setOnly] = useState(''), [error, setError] = useState('');
  const features = useFeatures(), unheard = features?.alertmanager === false, mayChange = features && !whyReadOnly(features);
  const groups = poll.data?.groups ?? [];
  const rows = groups.flatMap((g) => g.rules.map((r, i) => {
    // Rules of a group may share a name, so the place counts.
    const stored = poll.data?.stored?.filter((s) => s.namespace === g.file && s.group === g.name)[i];
    return { g, r, i, state: stateOf(r), stored: stored && ruleName(stored.rule) === r.name ? stored : undefined };
  }));
  rows.sort((a, b) => states.findIndex(([s]) => s === a.state) - states.findIndex(([s]) => s === b.state));
  const latest = groups.map((g) => g.lastEvaluation ?? '').sort().pop(), every = new Set(groups.map((g) => g.interval));
  const about = rows.length > 0 && `${never(latest ?? '') ? 'not evaluated yet' : `last evaluated ${ago(latest!)}`}${every.size === 1 ? `, interval ${seconds([...every][0])}` : ''}`;
  const remove = (stored: ListedRule) => {
    if (confirm(`Delete the rule ${ruleName(stored.rule)}?`)) changeRule(stored).then(() => setError(''), (e) => setError(e.message));
  };
  const actions = (stored: ListedRule, name = ruleName(stored.rule)) => (stored.read_only ? <span class="quiet" title="Edit this rule in its file">File</span> : <>
    <button type="button" class="b tiny quiet" aria-label={`Edit ${name}`} title="Edit" onClick={() => openAlert({ query: stored.rule.expr, range: preview, edit: stored })}><Icon name="pencil" /></button>{' '}
    <button type="button" class="b tiny quiet" aria-label={`Delete ${name}`} title="Delete" onClick={() => remove(stored)}><Icon name="trash-2" /></button>
  </>);
  const act = (
    <>
      {rows.length > 5 && <select aria-label="Filter by state" value={only} onChange={(e) => setOnly(e.currentTarget.value)}><option value="">All {rows.length}</option>{states.filter(([s]) => rows.some((r) => r.state === s)).map(([s]) => <option key={s} value={s}>{rows.filter((r) => r.state === s).length} {s}</option>)}</select>}
      {mayChange && <button type="button" class="b quiet" onClick={() => openAlert({ query: loadHistory()[0]?.query ?? '', range: preview })}><Icon name="plus" />New alert rule</button>}
    </>
  );
  return (
    <Section id="rules" title="Rules" about={about} act={act} scope="read" poll={poll}>
      {poll.data?.warnings.map((w) => <Notice kind="odd" key={w}>{w}</Notice>)}
      {unheard && rows.some(({ r }) => r.type !== 'recording') && <Notice kind="odd">Nobody is notified of these alerts: no Alertmanager is configured (<code>ruler.alertmanager_url</code>).</Notice>}
      {error && <Notice kind="bad">Failed to delete the rule: {error}</Notice>}
      {rows.length === 0 ? <p class="none">No rules yet.</p> : (
        <table class="rules"><thead><tr><th>State</th><th>Rule</th><th>Query</th><th class="num">Value</th><th class="num">Since</th><th><span class="unseen">Actions</span></th></tr></thead><tbody>
          {rows.filter((r) => !only || r.state === only).map(({ g, r, i, stored }) => (
            <RuleRows key={`${g.file}/${g.name}/${i}`} rule={r} namespace={g.file} group={g.name} index={i}>{stored && actions(stored)}</RuleRows>
          ))}
        </tbody></table>
      )}
    </Section>
  );
}
