// The form that makes an alert of a query, or edits a rule.
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { searched } from '../explore/fields/fields';
import { useFeatures } from '../features';
import { Icon } from '../icons/icon';
import { anyError } from '../level';
import { addStage, isMetric, logPart, windowOf, withWindow } from '../logql';
import { Loading, Locked, Notice } from '../parts';
import { withStats } from '../search/pipes';
import { withWorseLevels } from '../search/refine';
import { nameText } from '../search/write';
import { niceStep, resolveRange } from '../time';
import { Trial } from './alerttrial';
import { copy } from './copy';
import { asFile } from './export';
import { GroupBy, useLabels } from './groupby';
import { Choice, Duration, LabelsInput } from './inputs';
import { type Asked, openAlert } from './openalert';
import { type Input, keyOf, usePreview } from './preview';
import {
  asTyped,
  type Condition,
  compares,
  countsAsZero,
  defaultSummary,
  drawn,
  durationMs,
  durationText,
  fromStored,
  groupsOf,
  missesSingleLine,
  proposeThreshold,
  type Rule,
  ruleYAML,
  thresholdUnit,
  toStored,
  withGroups,
} from './rule';
import { proposeName } from './rulename';
import { changeRule, type ListedRule, listRules, ruleName, whyReadOnly } from './rulestore';
import { TestAlert } from './testalert';

type Place = Pick<ListedRule, 'namespace' | 'group'>;

// mayGroup tells whether a condition can hold for single series. A series without lines is missing, and not low.
const mayGroup = (when: Condition) => when !== 'below' && when !== 'none';

const durations = ['1m', '5m', '15m', '1h'];

export function AlertForm({ query, range, edit, close }: Asked & { close: () => void }) {
  const features = useFeatures();
  const readOnly = features && whyReadOnly(features);
  // edited follows the rule through each save.
  const [edited, setEdited] = useState(edit);
  const original = useMemo(() => edit && fromStored(edit.rule), []);
  // The window already smooths the values, and a pending period as long as the window would miss every short burst.
  const [input, setInput] = useState<Input>(() =>
    original
      ? { ...original, ...(edit?.rule.alert && asTyped(original)) }
      : {
          query,
          wait: '0s',
          severity: 'warning',
          labels: {},
          lines: true,
          ...(query.includes('| stats last_seen') ? { when: 'silent', window: '7d' } : { when: 'above' }),
        },
  );
  const [status, setStatus] = useState<{ busy?: boolean; saved?: Place; copied?: boolean; error?: string }>({});
  const change = (changed: Partial<Input>) => {
    setInput((now) => ({ ...now, ...changed }));
    setStatus((now) => ({ busy: now.busy }));
  };
  const [existing, setExisting] = useState<ListedRule[]>();
  // Without the list the store still refuses a name that is taken.
  const loadExisting = () => listRules().then(setExisting, () => setExisting([]));
  useEffect(() => {
    if (readOnly === '') loadExisting();
  }, [readOnly]);
  const box = useRef<HTMLElement>(null);
  useEffect(() => box.current!.querySelector<HTMLElement>(query ? 'input' : 'textarea')!.focus(), []);

  const { start: selected, end } = useMemo(() => resolveRange(range), [range]);
  // In a few minutes around an incident, a rare event would look usual.
  const start = Math.min(selected, end - 3600e3);
  const step = Math.max(60e3, niceStep(end - start, 500));
  const { when } = input;
  const [counted, setCounted] = useState('');
  // A job that is silent has no lines in the range of the preview.
  const since = Math.min(start, end - durationMs(input.window ?? ''));
  const { labels, fields, service } = useLabels(counted, since, start, end);
  const sources = ['job', 'host'].filter((name) => labels.includes(name));
  // A metric query has its own grouping.
  const countBy = mayGroup(when) ? (input.by ?? (when === 'silent' && sources.length ? sources : [service])) : [];
  const by = isMetric(input.query) ? groupsOf(input.query) : countBy;
  const asked = { ...input, by };
  const preview = usePreview(asked, original?.query, start, end, step);
  const previewed = preview?.key === keyOf(asked);
  const metric = preview?.query ?? '';
  const search = preview?.search;
  useEffect(() => setCounted(search?.logql ?? logPart(metric) ?? ''), [metric]);
  const values = (preview?.series ?? []).flatMap((s) => s.values.map(([, v]) => Number(v)));
  const points = ((preview?.series?.length ?? 0) * (end - start)) / step;
  const limit = input.threshold ?? proposeThreshold(metric, when, values, points);
  const name =
    input.name ??
    (metric &&
      proposeName(
        metric,
        when,
        (existing ?? []).map((r) => ruleName(r.rule)),
      ));
  const rule: Rule = { ...input, name: name.trim(), query: metric, threshold: Number(limit) };
  const stored = toStored(rule, edited?.rule);

  // A new alert replaces the only alert of its name, if the user agrees. In all other cases the name must be free.
  const renamed = !edited || ruleName(edited.rule) !== rule.name;
  const sameName = renamed && !status.saved ? (existing ?? []).filter((r) => ruleName(r.rule) === rule.name) : [];
  const [other] = sameName;
  const replaces = !edited && sameName.length === 1 && other.rule.alert && !other.read_only;
  const place = edited ?? (replaces ? other : { namespace: 'alerts', group: rule.name });
  const file = asFile(ruleYAML(place.group, stored));
  const save = async () => {
    setStatus({ busy: true });
    box.current!.focus(); // A disabled button would swallow Escape.
    // The proposals must not change when the list has this rule.
    setInput((now) => ({ ...now, name, threshold: limit }));
    const error = await changeRule(place, stored).catch((e: Error) => e.message);
    if (edited && !error) setEdited({ ...edited, rule: stored });
    await loadExisting();
    setStatus(error ? { error } : { saved: place });
  };
  const newer =
    edited &&
    status.error?.startsWith('conflict') &&
    !other &&
    existing?.find(
      (r) => r.namespace === edited.namespace && r.group === edited.group && ruleName(r.rule) === ruleName(edited.rule),
    );

  const records = !!edit?.rule.record;
  const title = edit ? 'Edit rule' : 'New alert rule';
  const window = isMetric(input.query) ? windowOf(input.query) : metric && (input.window ?? '5m');
  const unit = thresholdUnit(metric);
  const inWindow = (v: string) => (isMetric(input.query) ? { query: withWindow(input.query, v) } : { window: v });
  const setCondition = (next: string) => {
    const other = (next === 'silent') !== (when === 'silent') && inWindow(next === 'silent' ? '7d' : '5m');
    change({ when: next as Condition, threshold: undefined, ...other });
  };
  const groups = search?.pipes ? search.pipes.groups.map((group) => group.name) : mayGroup(when) && by;
  const setGroups = (names: string[]) => {
    // A field needs a stage that makes a label of it.
    const field = names.find((name) => !labels.includes(name) && !by?.includes(name));
    if (search && (search.pipes || field)) return change({ query: withStats(search, { by: names.map(nameText) }) });
    const query = field ? addStage(input.query, searched(field).stage) : input.query;
    const next = names.map((name) => (name === field ? searched(field).name : name));
    change(isMetric(query) ? { query: withGroups(query, next) } : { query, by: next });
  };
  const neverFires = when === 'silent' && !!metric && rule.threshold * 1e3 >= durationMs(window);
  const wider = records ? undefined : withWorseLevels(input.query);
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
      <Loading on={!previewed && !!input.query.trim()} />
      <form
        onSubmit={(e) => {
          e.preventDefault();
          save();
        }}
      >
        <div class="scroll">
          <label>
            Name
            <input required value={name} onInput={(e) => change({ name: e.currentTarget.value })} />
          </label>
          <label>
            Query
            <textarea
              required
              rows={3}
              spellcheck={false}
              value={input.query}
              onInput={(e) => change({ query: e.currentTarget.value })}
            />
          </label>
          {wider && (
            <Notice kind="odd" label={`Use ${anyError}`} act={() => change({ query: wider })}>
              This misses critical and fatal lines.
            </Notice>
          )}
          {previewed && preview.error && <Notice kind="bad">Preview failed: {preview.error}</Notice>}
          {!records && (
            <>
              <div class="when">
                <Choice
                  label="Condition"
                  value={when}
                  values={['above', 'below', 'none', 'silent', 'any']}
                  set={setCondition}
                />
                {when === 'silent' && (
                  <Duration
                    label="Silence"
                    value={durationText(rule.threshold)}
                    set={(v) => change({ threshold: durationMs(v) / 1e3 })}
                  />
                )}
                {compares(when) && (
                  <label>
                    Threshold{unit && ` (${unit})`}
                    <input
                      type="number"
                      step="any"
                      required
                      value={limit}
                      onInput={(e) => change({ threshold: e.currentTarget.value })}
                    />
                  </label>
                )}
              </div>
              <div class="when">
                {window && <Duration label="Window" value={window} set={(v) => change(inWindow(v))} />}
                <Choice
                  label="Pending period"
                  value={input.wait}
                  values={['0s', ...durations]}
                  set={(wait) => change({ wait })}
                />
                <Choice
                  label="Severity"
                  value={input.severity}
                  values={['info', 'warning', 'critical']}
                  set={(severity) => change({ severity })}
                />
              </div>
              {search?.pipes?.figures[0]?.unit === 'ratio' && compares(when) && (
                <label>
                  Least number of lines in the window
                  <input
                    type="number"
                    min="1"
                    placeholder="1"
                    value={input.least ?? ''}
                    onInput={(e) => change({ least: e.currentTarget.value })}
                  />
                </label>
              )}
              {groups && when !== 'none' && <GroupBy by={groups} labels={labels} fields={fields} set={setGroups} />}
              {when === 'silent' && (
                <p class={neverFires ? 'why' : 'small quiet'}>
                  The window must be longer than the silence. Whatever is silent for the whole window counts as retired,
                  and its alert ends.
                </p>
              )}
              {metric && missesSingleLine(rule) && (
                <Notice kind="odd">
                  A single line never fires this alert: it leaves the window before the pending period ends. Choose
                  “None” if one line should be enough.
                </Notice>
              )}
              {when === 'below' && !countsAsZero(metric) && (
                <p class="small quiet">
                  A series without lines has no value, so it is never below the threshold. Use “Has no lines” for that
                  case.
                </p>
              )}
              {preview?.series && (
                <Trial
                  rule={
                    preview.when === 'silent' ? drawn({ ...rule, when: 'silent' }) : { ...rule, when: preview.when }
                  }
                  series={preview.series}
                  start={start}
                  end={end}
                  step={step}
                />
              )}
              <LabelsInput labels={input.labels} set={(labels) => change({ labels })} />
              <label>
                Summary
                <input
                  value={rule.summary ?? defaultSummary(rule)}
                  onInput={(e) => change({ summary: e.currentTarget.value })}
                />
              </label>
              {when !== 'none' && (
                <label class="check">
                  <input type="checkbox" checked={input.lines} onChange={() => change({ lines: !input.lines })} />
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
          {metric && (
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
              Not saved: {status.error.replace(/^conflict: /, '')}
            </Notice>
          )}
          {other && !status.busy && (
            <Notice kind="odd">
              A rule named {rule.name} already exists. {replaces ? 'Replace it, or choose' : 'Choose'} another name.
              <code class="cut" title={other.rule.expr}>
                {other.rule.expr}
              </code>
            </Notice>
          )}
          {readOnly && <Locked>{readOnly} You can copy the rule as YAML.</Locked>}
          {status.saved && (
            <p role="status" class="done">
              {records || features?.alertmanager ? 'Saved.' : 'Saved, but nobody will be notified.'}{' '}
              <a class="link" href="#/alerts">
                View alerts
              </a>
            </p>
          )}
          {status.saved && !records && features?.alertmanager && <TestAlert {...status.saved} rule={rule.name} />}
          <div class="do">
            {!readOnly && (
              <button
                type="submit"
                class="b primary"
                disabled={
                  !previewed ||
                  !metric ||
                  neverFires ||
                  (features && !existing) ||
                  status.busy ||
                  !!status.saved ||
                  (other && !replaces)
                }
              >
                {replaces && !status.busy ? 'Replace rule' : 'Save rule'}
              </button>
            )}
            <button
              type="button"
              class="b"
              disabled={!previewed || !metric}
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
