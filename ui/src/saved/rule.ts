// A rule as its form shows it: its stored form, and the threshold to propose.
import { unitNamed } from '../explore/charts/measure';
import { durationMs } from '../units';
import { threshold as highThreshold } from './export';
import type { Condition, Meaning } from './meaning';
import { ruleName, type StoredRule } from './rulestore';

// Details are the parts of a rule beside its expression. The form proposes a name and a summary until there are some.
export interface Details {
  name?: string;
  wait: string;
  severity: string;
  // labels are the other labels of the alert.
  labels: Record<string, string | undefined>;
  // lines puts the newest lines into the notification.
  lines: boolean;
  summary?: string;
}

// compares tells whether a condition has a threshold.
export const compares = (when?: Condition) => when === 'above' || when === 'below';

// mayGroup tells whether a condition can hold for single series. A series without lines is missing, and not low.
export const mayGroup = (when?: Condition) => when !== 'below' && when !== 'none';

const newestLines = '{{ range lines 3 }}{{ . }}\n{{ end }}';

// formerSummary matches the defaults of earlier releases, with @ for each template. They follow the threshold, too.
const formerSummary =
  /^( in( @)+)?: ((expected (\S+ \S+ )?(at most|at least|no lines|(less|more) than|anything but) [^,]*, found |the value is )?@( %| .s|B|B\/s|, (above|below) \S+)?|no lines( in \w+)?|last logged @ ago)$/;

// asText returns the template that prints a name as it is.
const asText = (name = '') => name.replaceAll('{{', '{{ "{{" }}');

// fromStored returns what the form shows of a stored rule, whose default summary would end in usual.
export function fromStored(stored: StoredRule, usual?: string): Details {
  const { severity = '', ...labels } = stored.labels ?? {};
  const { summary = '', lines } = stored.annotations ?? {};
  const name = ruleName(stored);
  const rest = summary.slice(asText(name).length);
  const isDefault =
    summary.startsWith(asText(name)) && (rest === usual || formerSummary.test(rest.replace(/{{.*?}}/g, '@')));
  return { name, wait: stored.for ?? '0s', severity, labels, lines: !!lines, summary: isDefault ? undefined : summary };
}

// toStored returns the rule to store. It keeps all of the edited rule that the form does not show.
export function toStored(rule: Details, { expr, form, summary = '' }: Meaning, edited?: StoredRule): StoredRule {
  if (edited?.record) return { ...edited, record: rule.name, expr };
  const lines = rule.lines && form.when !== 'none' ? newestLines : undefined;
  return {
    ...edited,
    alert: rule.name,
    expr,
    for: rule.wait,
    labels: { severity: rule.severity || undefined, ...rule.labels },
    annotations: {
      ...edited?.annotations,
      summary: (rule.summary ?? asText(rule.name) + summary) || undefined,
      lines: (rule.lines && edited?.annotations?.lines) || lines,
    },
  };
}

// yaml writes nested objects of strings. A JSON string is YAML, too; a block spares an expression the escapes.
function yaml(value: object, indent: string): string {
  const entry = ([key, v]: [string, string | object | undefined]) => {
    const inner = `${indent}  `;
    if (typeof v === 'object') return yaml(v, inner) && `${indent}${key}:\n${yaml(v, inner)}`;
    if (v === undefined) return '';
    const text = key === 'expr' ? `|\n${v.trim().replace(/^/gm, inner)}` : JSON.stringify(v);
    return `${indent}${/^\w+$/.test(key) ? key : JSON.stringify(key)}: ${text}\n`;
  };
  return Object.entries(value).map(entry).join('');
}

// ruleYAML is a rule group with one rule, as the ruler and its files have it.
export const ruleYAML = (group: string, rule: StoredRule) =>
  `name: ${JSON.stringify(group)}\nrules:\n  - ${yaml(rule, '    ').trimStart()}`;

export { durationMs };

// pair matches name=value with its separator. A value in quotes may have anything.
const pair = /([a-zA-Z]\w*)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^",\s].*?))(?:[,\s]+(?=[\w.-]+\s*=)|,?$)/gy;

// readLabels reads 'team=shop, env="a, b"'. It returns false for any other text.
export const readLabels = (text: string) =>
  !text.replace(pair, '') &&
  Object.fromEntries([...text.matchAll(pair)].map((m) => [m[1], m[3] ?? m[2].replace(/\\(["\\])/g, '$1')]));

export const labelsText = (labels: Details['labels']) =>
  Object.entries(labels)
    .map(([name, v = '']) => `${name}=${/^[^\s,"=]+$/.test(v) ? v : `"${v.replace(/["\\]/g, '\\$&')}"`}`)
    .join(', ');

// lowThreshold proposes half of the median of the values above zero.
function lowThreshold(values: number[]): number {
  const all = values.filter((value) => value > 0).sort((a, b) => a - b);
  return all.length ? Number((all[all.length >> 1] / 2).toPrecision(2)) : 1;
}

// fewLines is the usual number of lines in a window below which each of them is an event.
const fewLines = 5;

// proposeThreshold proposes a threshold from the values of a query. points is the number of values if none is missing.
export function proposeThreshold(rule: Meaning, values: number[], points: number): string {
  const unit = unitNamed(rule.unit);
  const usual = unit ? values : values.filter((value) => value >= fewLines);
  // A count has no value at a time without lines. If most times have none or few, one line is worth an alert.
  const rare = rule.compares_count && usual.length <= points / 2;
  const value = rule.form.when === 'below' ? lowThreshold(values) : rare ? 0 : highThreshold(values);
  if (unit === 's' && value < 1) return `${Number((value * 1e3).toFixed(6))}ms`;
  return value + (/^([mun]?s|%|B)$/.test(unit) ? unit : '');
}

// missesSingleLine tells whether a rule asks for any line, but waits for longer than a line stays in its window.
export const missesSingleLine = ({ op, limit, form: { window } }: Meaning, wait: string) =>
  op === '>' && limit === 0 && !!window && durationMs(wait) >= durationMs(window);
