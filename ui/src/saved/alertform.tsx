// The form that makes an alert of a query, or edits a rule.
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { searched } from '../explore/fields/fields';
import { useLoad } from '../explore/load';
import { useFeatures } from '../features';
import { Icon } from '../icons/icon';
import { anyError } from '../level';
import { addStage, isMetric, logPart, windowOf, withWindow } from '../logql';
import { Loading, Locked, Notice } from '../parts';
import { withoutRanking, withStats } from '../search/pipes';
import { withWorseLevels } from '../search/refine';
import { nameText } from '../search/write';
import { niceStep, type Range, rangeText, resolveRange, untilNow } from '../time';
import { address } from '../url';
import { Trial } from './alerttrial';
import { Findings, useAudit } from './audit';
import { copy } from './copy';
import { asFile } from './export';
import { GroupBy, useLabels } from './groupby';
import { Choice, Duration, LabelsInput } from './inputs';
import { type Condition, type Form, type Meaning, meaningOf, unexplained } from './meaning';
import { conflict } from './messages.json';
import { type Asked, openAlert } from './openalert';
import { draft, hasWhere, usePreview } from './preview';
import { compares, type Details, durationMs, fromStored, mayGroup, missesSingleLine, ruleYAML, toStored } from './rule';
import { proposeName } from './rulename';
import { changeRule, type ListedRule, listRules, ruleName, whyReadOnly } from './rulestore';
import { TestAlert } from './testalert';

type Place = Pick<ListedRule, 'namespace' | 'group'>;

const durations = ['1m', '5m', '15m', '1h'];

const usualRanges = ['1h', '6h', '24h', '7d'].map((length) => ({ from: `now-${length}`, to: 'now' }));

// anHourAtLeast widens a short range. In a few minutes around an incident, a rare event would look usual.
function anHourAtLeast(range: Range): Range {
  const { start, end } = untilNow(resolveRange(range));
  if (end - start >= 3600e3) return range;
  return range.to === 'now' ? usualRanges[0] : { from: `${end - 3600e3}`, to: `${end}` };
}

type Props = Asked & { close: () => void };

// AlertForm waits until the store has read the edited rule back.
export function AlertForm(props: Props) {
  const rule = props.edit?.rule;
  const { data } = useLoad(async () => rule && (rule.alert ? meaningOf : unexplained)(rule.expr), []);
  return rule && !data ? null : <Fields {...props} original={data} />;
}

function Fields({ query, range, edit, close, original }: Props & { original?: Meaning }) {
  const features = useFeatures();
  const readOnly = features && whyReadOnly(features);
  // edited follows the rule through each save.
  const [edited, setEdited] = useState(edit);
  // The store fills in what the user has not entered. The condition where is a part of the query.
  const [input, setInput] = useState<Form>(() => {
    const form = original?.form ?? { q: query };
    return form.when === 'where' ? { q: form.q, window: form.window } : form;
  });
  // The window already smooths the values, and a pending period as long as the window would miss every short burst.
  const [details, setDetails] = useState<Details>(() =>
    edit ? fromStored(edit.rule, original?.summary) : { wait: '0s', severity: 'warning', labels: {}, lines: true },
  );
  const [status, setStatus] = useState<{ busy?: boolean; saved?: Place; copied?: boolean; error?: string }>({});
  const change = (changed: Partial<Form>) => {
    setInput((now) => ({ ...now, ...changed }));
    setStatus((now) => ({ busy: now.busy }));
  };
  const amend = (changed: Partial<Details>) => {
    setDetails((now) => ({ ...now, ...changed }));
    setStatus((now) => ({ busy: now.busy }));
  };
  const [existing, setExisting] = useState<ListedRule[]>();
  // Without the list the store still refuses a name that is taken.
  const [unlisted, setUnlisted] = useState('');
  const loadExisting = async () => setUnlisted((await listRules().then(setExisting, (e) => e.message)) ?? '');
  useEffect(() => {
    if (readOnly === '') loadExisting();
  }, [readOnly]);
  const box = useRef<HTMLElement>(null);
  useEffect(() => box.current!.querySelector<HTMLElement>(query ? 'input' : 'textarea')!.focus(), []);

  const [ranges] = useState(() => new Map([anHourAtLeast(range), ...usualRanges].map((r) => [rangeText(r), r])));
  const [tried, setTried] = useState([...ranges.keys()][0]);
  const { start, end } = useMemo(() => untilNow(resolveRange(ranges.get(tried)!)), [tried]);
  const step = Math.max(60e3, niceStep(end - start, 1500));
  const preview = usePreview(input, edit?.rule.expr, start, end, step);
  const previewed = preview?.of === input;
  const { rule, search } = preview ?? {};
  // While the store refuses the input, the form keeps the proposals that it has shown.
  const accepted = useRef(original);
  accepted.current = rule ?? accepted.current;
  const { form, quantity, unit, expr = '' } = accepted.current ?? {};
  const implied = form?.when === 'where' ? undefined : form?.when;
  const when = hasWhere(search) ? 'where' : (input.when ?? implied ?? 'above');
  const threshold = input.threshold ?? (form?.when === when ? form.threshold! : '');
  const metric = isMetric(input.q);
  const window = metric ? windowOf(input.q).replace(/^\$.*/, '5m') : (input.window ?? form?.window);
  // A job that is silent has no lines in the range of the preview.
  const since = Math.min(start, end - durationMs(window));
  const { labels, fields, error } = useLabels(search?.logql ?? logPart(expr) ?? '', since, end);
  const taken = (existing ?? []).map((r) => ruleName(r.rule));
  const typedName = details.name ?? (accepted.current ? proposeName(accepted.current, taken) : '');
  const name = typedName.trim();
  const stored = toStored({ ...details, name }, rule ?? unexplained(''), edited?.rule);
  const overwritten = rule?.groups?.find((label) => stored.labels?.[label] && !edit?.rule.labels?.[label]);
  const records = !!edit?.rule.record;
  // Only labels with templates can change which alerts fire.
  const templates = Object.fromEntries(Object.entries(details.labels).filter(([, text]) => text?.includes('{{')));
  const rules = [{ for: details.wait, keep_firing_for: stored.keep_firing_for, labels: templates }];
  const settings = { interval: edit?.interval, query_offset: edit?.query_offset, limit: edit?.limit, rules };
  const found = useAudit(records ? undefined : rule?.expr, settings, Math.max(start, end - durationMs('7d')), end);

  // A new alert replaces the only alert of its name, if the user agrees. In all other cases the name must be free.
  const renamed = !edited || ruleName(edited.rule) !== name;
  const sameName = renamed ? (existing ?? []).filter((r) => ruleName(r.rule) === name) : [];
  const [other] = sameName;
  const replaces = !edit && sameName.length === 1 && other.rule.alert && !other.read_only;
  const newPlace = replaces ? other : { namespace: 'alerts', group: name };
  const file = asFile(ruleYAML((edited ?? newPlace).group, stored));
  const save = async (place: Place) => {
    setStatus({ busy: true });
    box.current!.focus(); // A disabled button would swallow Escape.
    // The proposed name must not change when the list has this rule.
    setDetails((now) => ({ ...now, name }));
    const error = await changeRule(place, stored).catch((e: Error) => e.message);
    if (!error) setEdited({ ...place, rule: stored });
    await loadExisting();
    setStatus(error ? { error } : { saved: place });
  };
  const isReady = previewed && rule && !overwritten && (!features || existing || unlisted);
  const maySave = isReady && !status.busy && !status.saved && (!other || replaces);
  const replacing = replaces && !status.busy && 'Replace rule';
  const newer =
    edited &&
    status.error?.startsWith(conflict) &&
    !other &&
    existing?.find(
      (r) => r.namespace === edited.namespace && r.group === edited.group && ruleName(r.rule) === ruleName(edited.rule),
    );

  const { severity: typedSeverity, ...otherLabels } = details.labels;
  const title = edit ? 'Edit rule' : 'New alert rule';
  const inWindow = (v: string) => (metric ? { q: withWindow(input.q, v) } : { window: v });
  const setCondition = (next: string) => {
    const other = (next === 'silent') !== (when === 'silent') && inWindow(next === 'silent' ? '7d' : '5m');
    change({ when: next as Condition, threshold: undefined, ...(other && { ...other, by: undefined }) });
  };
  const piped = search?.pipes?.count && (when !== 'silent' || search.pipes.groups.length > 0);
  const by = metric ? form?.by : mayGroup(when) ? (input.by ?? form?.by) : undefined;
  const groups = piped ? search.pipes!.groups.map((group) => group.name) : by;
  const setGroups = (names: string[]) => {
    // A field needs a stage that makes a label of it.
    const field = names.find((name) => !labels.includes(name) && !by?.includes(name));
    if (search && (piped || field)) return change({ q: withStats(search, { by: names.map(nameText) }) });
    const before = metric ? form!.q : input.q;
    const q = field ? addStage(before, searched(field).stage) : before;
    const next = names.map((name) => (name === field ? searched(field).name : name));
    if (!metric) return change({ q, by: next });
    draft({ q, by: next }).then(
      ({ form }) => change({ q: form.q }),
      (e) => setStatus({ error: e.message }),
    );
  };
  // Another range tries the same rule, so a proposed threshold stays.
  const tryOver = (text: string) => {
    setTried(text);
    setInput((now) => ({ ...now, ...(compares(when) && threshold && { threshold }) }));
  };
  const simpler = !rule && search && withoutRanking(search);
  const wider = records ? undefined : withWorseLevels(input.q);
  const closeOnEscape = (e: KeyboardEvent) => {
    if (e.key !== 'Escape') return;
    e.stopPropagation();
    close();
  };
  return (
    <aside class="sidepanel" ref={box} tabIndex={-1} aria-label={title} onKeyDown={closeOnEscape}>
      <header>
        <h2 class="grow">{title}</h2>
        <button type="button" class="b quiet icon" aria-label="Close" title="Close (Esc)" onClick={close}>
          <Icon name="x" />
        </button>
      </header>
      <Loading on={!previewed && !!input.q.trim()} />
      <form
        onSubmit={(e) => {
          e.preventDefault();
          save(edited && e.submitter?.id !== 'as-new' ? edited : newPlace);
        }}
      >
        <div class="scroll">
          <label>
            Name
            <input required value={typedName.trimStart()} onInput={(e) => amend({ name: e.currentTarget.value })} />
          </label>
          <label>
            Query
            <textarea
              required
              rows={3}
              spellcheck={false}
              value={input.q}
              onInput={(e) => change({ q: e.currentTarget.value })}
            />
          </label>
          {wider && (
            <Notice kind="odd" label={`Use ${anyError}`} act={() => change({ q: wider })}>
              This query misses critical and fatal lines.
            </Notice>
          )}
          {previewed && preview.error && (
            <Notice kind="bad" label="Remove these pipes" act={simpler ? () => change({ q: simpler }) : undefined}>
              Preview failed: {preview.error}
            </Notice>
          )}
          {!records && (
            <>
              <div class="when">
                <Choice
                  label="Condition"
                  value={when}
                  values={when === 'where' ? [] : ['above', 'below', 'none', 'silent', 'any']}
                  set={setCondition}
                />
                {when === 'silent' && (
                  <Duration label="Silence" value={threshold} set={(threshold) => change({ threshold })} />
                )}
                {when === 'where' && (
                  <p class="small quiet">Fires for each row of the table. Edit the thresholds in the query.</p>
                )}
                {compares(when) && (
                  <label>
                    Threshold{quantity && ` (${quantity})`}
                    <input
                      placeholder="20, 5% or 500ms"
                      required
                      value={threshold}
                      onInput={(e) => change({ threshold: e.currentTarget.value })}
                    />
                  </label>
                )}
              </div>
              {compares(when) && unit?.endsWith('seconds') && !!Number(threshold) && (
                <Notice kind="odd">
                  Without a unit, this threshold is {threshold} {unit}. You can add one, as in {threshold}ms.
                </Notice>
              )}
              <div class="when">
                {window && <Duration label="Window" value={window} set={(v) => change(inWindow(v))} />}
                <Choice
                  label="Pending period"
                  value={details.wait}
                  values={['0s', ...durations]}
                  set={(wait) => amend({ wait })}
                />
                <Choice
                  label="Severity"
                  value={typedSeverity ?? details.severity}
                  values={['info', 'warning', 'critical']}
                  set={(severity) => amend({ severity, labels: otherLabels })}
                />
              </div>
              {piped && (unit === 'percent' || input.min_lines !== undefined) && compares(when) && (
                <label>
                  Minimum number of lines in the window
                  <input
                    type="number"
                    min="1"
                    placeholder="1"
                    value={input.min_lines ?? ''}
                    onInput={(e) => change({ min_lines: e.currentTarget.value })}
                  />
                </label>
              )}
              {groups && (when !== 'none' || groups.length > 0) && (
                <GroupBy by={groups} labels={labels} fields={fields} set={setGroups} />
              )}
              {when === 'silent' && (
                <p class="small quiet">
                  The window must be longer than the silence. A group that stays silent for the whole window is
                  considered retired, and its alert resolves.
                </p>
              )}
              {rule && missesSingleLine(rule, details.wait) && (
                <Notice kind="odd">
                  A single line never fires this alert: it leaves the window before the pending period ends. Choose
                  “None” if one line should be enough.
                </Notice>
              )}
              {(when === 'below' || when === 'where') && rule?.op?.[0] === '<' && !/or vector\(0/.test(expr) && (
                <p class="small quiet">
                  A group without lines has no value, so it is never below the threshold. To be alerted when a service
                  or a job stops logging, use “Has not logged for”.
                </p>
              )}
              <Choice label="Preview range" value={tried} values={[...ranges.keys()]} set={tryOver} />
              {rule && <Trial {...{ rule, found, start, end, step }} {...preview?.chart} />}
              <Findings
                {...{ found, search, start: since, end }}
                warnings={preview?.chart?.warnings}
                errors={[error, unlisted]}
              />
              <LabelsInput labels={details.labels} set={(labels) => amend({ labels })} />
              <label>
                Summary
                <input
                  value={stored.annotations?.summary ?? ''}
                  onInput={(e) => amend({ summary: e.currentTarget.value })}
                />
              </label>
              {when !== 'none' && (
                <label class="check">
                  <input type="checkbox" checked={details.lines} onChange={() => amend({ lines: !details.lines })} />
                  Include the newest lines in the notification
                </label>
              )}
              {features?.alertmanager ? (
                <p class="small quiet">
                  Notifications are sent by the Alertmanager that is configured for this server.
                </p>
              ) : (
                features && (
                  <Notice kind="odd">
                    Alertmanager sends notifications, but none is configured (<code>ruler.alertmanager_url</code>).
                    Nobody will be notified.
                  </Notice>
                )
              )}
            </>
          )}
          {rule && (
            <details>
              <summary>YAML</summary>
              <pre>{file}</pre>
            </details>
          )}
        </div>
        <footer>
          {status.error && (
            <Notice
              kind="bad"
              label="Load latest"
              act={newer ? () => openAlert({ query, range, edit: newer }) : undefined}
            >
              Not saved: {status.error.replace(conflict, '')}
            </Notice>
          )}
          {other && !status.busy && (
            <Notice kind="odd">
              A rule named {name} already exists. {replaces ? 'Replace it, or choose' : 'Choose'} another name.
              <code class="cut" title={other.rule.expr}>
                {other.rule.expr}
              </code>
            </Notice>
          )}
          {overwritten && (
            <Notice kind="bad">
              The rule’s label “{overwritten}” would overwrite the “Group by” field of that name. Remove either.
            </Notice>
          )}
          {readOnly && <Locked>{readOnly} You can copy the rule as YAML.</Locked>}
          {status.saved && (
            <p role="status" class="done">
              {records || features?.alertmanager ? 'Saved.' : 'Saved, but nobody will be notified.'}{' '}
              <a class="link" href={address('alerts', {})} onClick={close}>
                View alerts
              </a>
            </p>
          )}
          {status.saved && !records && features?.alertmanager && <TestAlert {...status.saved} rule={name} />}
          <div class="do">
            {!readOnly && (
              <button type="submit" class="b primary" disabled={!maySave || (edited && !!other)}>
                {edit ? 'Save rule' : edited ? 'Save changes' : replacing || 'Save rule'}
              </button>
            )}
            {edited && !edit && (
              <button type="submit" id="as-new" class="b" disabled={!maySave || !renamed}>
                {replacing || 'Save as new'}
              </button>
            )}
            <button
              type="button"
              class="b"
              disabled={!previewed || !rule}
              onClick={() => copy(file).then((copied) => setStatus((now) => ({ ...now, copied })))}
            >
              <Icon name="copy" />
              {status.copied ? 'Copied' : status.copied === false ? 'Copy failed' : 'Copy YAML'}
            </button>
          </div>
        </footer>
      </form>
    </aside>
  );
}
