// The table of rules, the most urgent first.
import { useEffect, useRef, useState } from 'preact/hooks';
import { useFeatures } from '../features';
import { Icon } from '../icons/icon';
import { Notice } from '../parts';
import { type Audit, audit } from '../saved/audit';
import { openAlert } from '../saved/openalert';
import { changeRule, type ListedRule, ruleName, whyReadOnly } from '../saved/rulestore';
import { loadHistory } from '../store';
import { ago, never } from '../time';
import { seconds } from '../units';
import { RuleRows } from './rulerows';
import { looks, type RuleStatus, type Rules, stateOf, urgency } from './status';

const preview = { from: 'now-6h', to: 'now' };

// Actions are the buttons that change a rule.
function Actions({ stored, report }: { stored: ListedRule; report: (error: string) => void }) {
  const name = ruleName(stored.rule);
  const edit = () => openAlert({ query: stored.rule.expr, range: preview, edit: stored });
  const remove = async () => {
    if (confirm(`Delete the rule ${name}?`)) report((await changeRule(stored).catch((e: Error) => e.message)) ?? '');
  };
  return stored.read_only ? (
    <span class="quiet" title="Edit this rule in its file">
      File
    </span>
  ) : (
    <>
      <button type="button" class="b tiny quiet" aria-label={`Edit ${name}`} title="Edit" onClick={edit}>
        <Icon name="pencil" />
      </button>{' '}
      <button type="button" class="b tiny quiet" aria-label={`Delete ${name}`} title="Delete" onClick={remove}>
        <Icon name="trash-2" />
      </button>
    </>
  );
}

function evaluationText({ groups }: Rules): string {
  const latest = groups.map((group) => group.lastEvaluation ?? '').sort()[groups.length - 1];
  const [interval, ...others] = new Set(groups.map((group) => group.interval));
  const last = never(latest) ? 'not evaluated yet' : `last evaluated ${ago(latest)}`;
  return others.length ? last : `${last}, interval ${seconds(interval)}`;
}

const isExempt = ({ annotations, labels }: RuleStatus) => annotations?.audit === 'skip' || labels?.audit === 'skip';

// audited returns the parameters of a rule's audit, as JSON.
function audited(rule: RuleStatus, { interval, limit }: Rules['groups'][number]): string {
  const time = (seconds = 0) => `${Math.round(seconds * 1e3)}ms`;
  const settings = { alert: rule.name, for: time(rule.duration), keep_firing_for: time(rule.keepFiringFor) };
  const rules = [{ ...(rule.type === 'recording' ? { record: rule.name } : settings), labels: rule.labels }];
  return JSON.stringify({ expr: rule.query, group: JSON.stringify({ interval: time(interval), limit, rules }) });
}

// useAudits checks all rules on request, one after the other. Results are kept by parameters, so an edit drops its own.
function useAudits({ groups }: Rules) {
  const [audits, setAudits] = useState<Record<string, Audit>>({});
  const [progress, setProgress] = useState('');
  const stop = useRef(new AbortController()).current;
  useEffect(() => () => stop.abort(), []);
  const checkAll = async () => {
    const queries = new Set(groups.flatMap((g) => g.rules.flatMap((rule) => (isExempt(rule) ? [] : audited(rule, g)))));
    const found: Record<string, Audit> = {};
    for (const [i, query] of [...queries].entries()) {
      setProgress(`Checking ${i + 1} of ${queries.size}…`);
      found[query] = await audit(JSON.parse(query), stop.signal);
      setAudits({ ...found });
    }
    setProgress('');
  };
  // The checks fail only when the page is left.
  return { audits, progress, check: () => progress || checkAll().catch(() => undefined) };
}

export function RulesPart({ rules }: { rules: Rules }) {
  const [only, setOnly] = useState('');
  const [error, setError] = useState('');
  const features = useFeatures();
  const { audits, progress, check } = useAudits(rules);
  const rows = rules.groups.flatMap(({ file: namespace, name: group, rules: all }, at) =>
    all.map((rule, index) => {
      // Rules of a group may share a name, so the place counts.
      const listed = rules.stored?.filter((s) => s.namespace === namespace && s.group === group)[index];
      const stored = listed && ruleName(listed.rule) === rule.name ? listed : undefined;
      const found = isExempt(rule) ? undefined : audits[audited(rule, rules.groups[at])];
      return { namespace, group, rule, index, found, state: stateOf(rule, found), stored };
    }),
  );
  rows.sort((a, b) => urgency(a.state) - urgency(b.state));
  const having = (state: string) => rows.filter((row) => !state || row.state === state);
  // A filter ends with its last rule, and when the rules are too few to offer one.
  if (only && (rows.length <= 5 || !having(only).length)) setOnly('');
  const create = () => openAlert({ query: loadHistory()[0]?.query ?? '', range: preview });
  return (
    <section id="rules" aria-label="Rules">
      <header>
        <h2>Rules</h2>
        {rows.length > 0 && <p class="quiet">{evaluationText(rules)}</p>}
        <span class="grow" />
        {rows.length > 5 && (
          <select aria-label="Filter by state" value={only} onChange={(e) => setOnly(e.currentTarget.value)}>
            <option value="">All {rows.length}</option>
            {Object.keys(looks)
              .filter((state) => having(state).length)
              .map((state) => (
                <option key={state} value={state}>
                  {having(state).length} {state}
                </option>
              ))}
          </select>
        )}
        {rows.length > 0 && (
          <button type="button" class="b quiet" onClick={check}>
            {progress || 'Check rules'}
          </button>
        )}
        {features && !whyReadOnly(features) && (
          <button type="button" class="b quiet" onClick={create}>
            <Icon name="plus" />
            New alert rule
          </button>
        )}
      </header>
      {rules.unlisted && <Notice kind="odd">Failed to load the stored rules: {rules.unlisted}</Notice>}
      {error && <Notice kind="bad">Failed to delete the rule: {error}</Notice>}
      {rows.length === 0 ? (
        <p class="none">
          {rules.warnings.length ? 'No rules are known to be running. See the warning above.' : 'No rules yet.'}
        </p>
      ) : (
        <table class="rules">
          <thead>
            <tr>
              <th>State</th>
              <th>Rule</th>
              <th>Query</th>
              <th>Last fired</th>
              <th>
                <span class="unseen">Actions</span>
              </th>
            </tr>
          </thead>
          <tbody>
            {having(only).map((row) => (
              <RuleRows {...row} key={`${row.namespace}/${row.group}/${row.index}`}>
                {row.stored && <Actions stored={row.stored} report={setError} />}
              </RuleRows>
            ))}
          </tbody>
        </table>
      )}
    </section>
  );
}
