// A rule as its form shows it: its expression, its stored form, and the times in which it would have fired.
import { countsLines, unitOf } from '../explore/charts/measure';
import { firstError, logPart, parse, windowOf } from '../logql';
import { asSearch } from '../search/refine';
import { threshold as highThreshold } from './export';
import { searchOfRule } from './figure';
import { ruleName, type StoredRule } from './rulestore';

// Condition says when an alert fires: above or below a threshold, if there are no lines, if the last line of a group
// is more seconds old than the threshold, or for any result of the query.
export type Condition = 'above' | 'below' | 'none' | 'silent' | 'any';

export interface Rule {
  name: string;
  // query is a metric query.
  query: string;
  when: Condition;
  threshold: number;
  wait: string;
  severity: string;
  // labels are the other labels of the alert.
  labels: Record<string, string | undefined>;
  // lines puts the newest lines into the notification.
  lines: boolean;
  // summary is the text of the notification. If it is missing, defaultSummary describes the condition.
  summary?: string;
}

const isBinary = (query: string) => parse(query).topNode.firstChild?.firstChild?.firstChild?.name === 'BinOpExpr';

// countsAsZero tells whether a query is one count, which is zero, and not missing, in a time without lines.
export const countsAsZero = (query: string) =>
  countsLines(query) && /^sum\s*\(/.test(query) && !isBinary(query) && !/\)\s*(by|without)\s*\(/.test(query);

// linesIn returns the lines of a query with their window.
const linesIn = (query: string) => `${logPart(query)} [${windowOf(query) || '5m'}]`;

// watched returns the numbers that a rule compares with its threshold.
export function watched({ query, when }: Pick<Rule, 'query' | 'when'>): string {
  if (when === 'none') return `absent_over_time(${linesIn(query)})`;
  if (when === 'silent') {
    const times = `${logPart(query)} | unwrap __timestamp__ [${windowOf(query) || '7d'}]`;
    return `time() - max_over_time(${times}) by (${labelsOf(query).join(', ')})`;
  }
  return when === 'below' && countsAsZero(query) ? `${query} or vector(0)` : query;
}

// drawn returns the rule that a preview shows. The value of absent_over_time is 1 where there are no lines, which a
// chart would show as their number. A count below 1 fires at the same times.
export const drawn = <R extends Pick<Rule, 'query' | 'when'>>(rule: R): R =>
  rule.when === 'none'
    ? { ...rule, query: `sum(count_over_time(${linesIn(rule.query)}))`, when: 'below', threshold: 1 }
    : rule.when === 'silent'
      ? { ...rule, query: watched(rule), when: 'above' }
      : rule;

// compares tells whether a condition has a threshold.
export const compares = (when: Condition) => when === 'above' || when === 'below';

export function ruleExpr(rule: Pick<Rule, 'query' | 'when' | 'threshold'>): string {
  const numbers = watched(rule);
  if (rule.when === 'silent') return `${numbers} > ${rule.threshold}`;
  if (!compares(rule.when)) return numbers;
  return `${isBinary(numbers) ? `(${numbers})` : numbers} ${rule.when === 'above' ? '>' : '<'} ${rule.threshold}`;
}

const newestLines = '{{ range lines 3 }}{{ . }}\n{{ end }}';

const sum = /^sum\s*(?:by\s*\(([\w\s,]*)\)\s*)?(?=\()/;

// groupsOf returns the labels by which a query sums. It returns undefined if the query is anything but one such sum.
export function groupsOf(query: string): string[] | undefined {
  const match = sum.exec(query);
  if (!match || outermost(query.slice(match[0].length)).trim()) return undefined;
  return match[1]?.match(/\w+/g) ?? [];
}

// labelsOf returns the labels that tell the alerts of a query apart, as far as they are known.
const labelsOf = (query: string) => groupsOf(query) ?? searchOfRule(query)?.labels ?? [];

export const withGroups = (query: string, by: string[]) =>
  query.replace(sum, by.length ? `sum by (${by.join(', ')}) ` : 'sum');

const bareValue = '{{ $value }}';

// valueText is the template that writes the value of an alert with its unit.
function valueText(query: string): string {
  const unit = unitOf(query);
  if (unit === 's') return '{{ humanizeDuration $value }}';
  if (unit === '%') return '{{ printf "%.3g" $value }} %';
  if (unit.includes('B')) return `{{ humanize $value }}${unit}`;
  if (/^[mun]s$/.test(unit)) return `{{ printf "%.1f" $value }} ${unit}`;
  return countsLines(query) && !unit ? bareValue : '{{ printf "%.7g" $value }}';
}

// defaultSummary reads like "Errors in orders: expected no lines in 5m, found 3".
export function defaultSummary({ name, query, when, threshold }: Rule, value = valueText(query)): string {
  if (when === 'none') return `${name}: no lines in ${windowOf(query) || '5m'}`;
  const where = labelsOf(query)
    .map((label) => `{{ $labels.${label} }}`)
    .join(' ');
  const subject = where ? `${name} in ${where}` : name;
  if (when === 'silent') return `${subject}: last logged {{ humanizeDuration $value }} ago`;
  if (when === 'any') return `${subject}: the value is ${value}`;
  const limit = `at ${when === 'above' ? 'most' : 'least'} ${threshold} ${thresholdUnit(query)}`.trim();
  const expected = limit.replace(/^at most 0 lines /, 'no lines ').replace(/ 1 lines /, ' 1 line ');
  return `${subject}: expected ${expected}, found ${value}`;
}

// formerSummary is the default of earlier releases. Stored rules have it, and it must follow their threshold, too.
function formerSummary({ name, when, threshold }: Rule): string {
  const comparison = when === 'any' ? '' : `, ${when} ${threshold}`;
  return `${name}: ${when === 'none' ? 'no lines' : `{{ $value }}${comparison}`}`;
}

// conditionOf takes an expression apart. An expression that ruleExpr would not write in the same sense stays whole.
function conditionOf(expr: string): Pick<Rule, 'query' | 'when' | 'threshold'> {
  const absent = { query: expr.replace(/^absent_/, 'count_'), when: 'none', threshold: 0 } as const;
  const tight = (text: string) => text.replace(/\s+(?=\[\w+\]\)$)/, '');
  if (tight(ruleExpr(absent)) === tight(expr)) return absent;
  const silent =
    /^\(?time\(\) - max_over_time\((.*) \| unwrap __timestamp__ ?(\[\w+\])\) (by \([\w, ]*\))\)? > (\d+)$/s;
  const [, lines, range, by, age] = silent.exec(expr) ?? [];
  if (lines && logPart(lines) === lines) {
    return { query: `sum ${by} (count_over_time(${lines} ${range}))`, when: 'silent', threshold: Number(age) };
  }
  const [, left = '', operator, number] = /^(.*\S)\s*([<>])\s*(-?[\d.]+(?:e[-+]?\d+)?)$/s.exec(expr) ?? [];
  const when = operator === '>' ? 'above' : 'below';
  const inner = left.slice(1, -1);
  const numbers = left[0] === '(' && !firstError(inner) ? inner : left;
  const query = when === 'below' ? numbers.replace(/ or vector\(0\)$/, '') : numbers;
  // These operators bind less tightly than the comparison, which then does not apply to all that stands before it.
  const looser = /[<>#]|[=!]=|\b(and|or|unless)\b/i.test(outermost(left));
  if (left && !looser && watched({ query, when }) === numbers) return { query, when, threshold: Number(number) };
  return { query: expr, when: 'any', threshold: 0 };
}

// outermost returns a query without its strings and its parentheses.
function outermost(query: string): string {
  const shorter = query.replace(/"(?:[^"\\]|\\.)*"|`[^`]*`/g, '').replace(/\([^()]*\)/g, ' ');
  return shorter === query ? query : outermost(shorter);
}

// fromStored returns what the form shows of a stored rule.
export function fromStored(stored: StoredRule): Rule {
  const expr = stored.expr.trim();
  const { severity = '', ...labels } = stored.labels ?? {};
  const rule: Rule = {
    name: ruleName(stored),
    ...(stored.record ? { query: expr, when: 'any', threshold: 0 } : conditionOf(expr)),
    wait: stored.for ?? '0s',
    severity,
    labels,
    lines: !!stored.annotations?.lines,
  };
  const summary = stored.annotations?.summary ?? '';
  const defaults = [defaultSummary(rule), defaultSummary(rule, bareValue), formerSummary(rule)];
  return defaults.includes(summary) ? rule : { ...rule, summary };
}

// toStored returns the rule to store. It keeps all of the edited rule that the form does not show.
export function toStored(rule: Rule, edited?: StoredRule): StoredRule {
  const expr = edited && ruleExpr(rule) === ruleExpr(fromStored(edited)) ? edited.expr : ruleExpr(rule);
  if (edited?.record) return { ...edited, record: rule.name, expr };
  const lines = rule.lines && rule.when !== 'none' ? newestLines : undefined;
  return {
    ...edited,
    alert: rule.name,
    expr,
    for: rule.wait,
    labels: { severity: rule.severity || undefined, ...rule.labels },
    annotations: {
      ...edited?.annotations,
      summary: (rule.summary ?? defaultSummary(rule)) || undefined,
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

const unitMs: Record<string, number> = { ms: 1, s: 1e3, m: 60e3, h: 3600e3, d: 86400e3, w: 604800e3, y: 31536e6 };

// durationMs reads a duration such as 1h30m.
export const durationMs = (text: string) =>
  [...text.matchAll(/([\d.]+)(ms|[smhdwy])/g)].reduce((sum, [, n, unit]) => sum + Number(n) * unitMs[unit], 0);

// durationText writes seconds in the largest unit that divides them.
export function durationText(seconds: number): string {
  const unit = ['d', 'h', 'm'].find((name) => (seconds * 1e3) % unitMs[name] === 0) ?? 's';
  return `${(seconds * 1e3) / unitMs[unit]}${unit}`;
}

// thresholdUnit says what a threshold counts, such as "lines in 5m".
export function thresholdUnit(query: string): string {
  const unit = unitOf(query);
  const window = windowOf(query);
  const counts = countsLines(query) && !/\bcount\s*(\(|by\b|without\b)/.test(query.split('{')[0]);
  const names: Record<string, string> = { s: 'seconds', B: 'bytes', 'B/s': 'bytes/s', ratio: '' };
  const name = counts && !unit.includes('B') ? `lines${unit}` : (names[unit] ?? unit);
  return [name, window && `${counts && !unit.includes('/') ? 'in' : 'over'} ${window}`].filter(Boolean).join(' ');
}

// firings are the times in which a series met the condition for at least as long as the rule waits. A missing step
// ends an alert, as it does in the ruler. Times are milliseconds.
export function firings(
  values: [number, string][],
  { when, threshold }: Pick<Rule, 'when' | 'threshold'>,
  wait: number,
  step: number,
): [number, number][] {
  const runs: [number, number][] = [];
  for (const [seconds, text] of values) {
    const at = seconds * 1e3;
    if (compares(when) && !(when === 'above' ? Number(text) > threshold : Number(text) < threshold)) continue;
    const last = runs.at(-1);
    if (last && at - last[1] < 1.5 * step) last[1] = at;
    else runs.push([at, at]);
  }
  return runs.filter(([from, to]) => to - from >= wait).map(([from, to]) => [from + wait, to]);
}

// lowThreshold proposes half of the median of the values above zero.
function lowThreshold(values: number[]): number {
  const all = values.filter((value) => value > 0).sort((a, b) => a - b);
  return all.length ? Number((all[all.length >> 1] / 2).toPrecision(2)) : 1;
}

// fewLines is the usual number of lines in a window below which each of them is an event.
const fewLines = 5;

// proposeThreshold proposes a threshold from the values of a query. points is the number of values if none is missing.
export function proposeThreshold(query: string, when: Condition, values: number[], points: number): number {
  if (when === 'silent') return 25 * 3600; // A daily job may be an hour late.
  if (when === 'below') return lowThreshold(values);
  const usual = /^lines in/.test(thresholdUnit(query)) ? values.filter((value) => value >= fewLines) : values;
  // A count has no value at a time without lines. If most times have none or few, one line is worth an alert.
  const rare = countsLines(query) && usual.length <= points / 2;
  return rare ? 0 : highThreshold(values);
}

// missesSingleLine tells whether a rule asks for any line, but waits for longer than a line stays in its window.
export function missesSingleLine(rule: Rule): boolean {
  const { query, when, threshold } = conditionOf(ruleExpr(rule));
  const window = durationMs(windowOf(query));
  const anyLine = when === 'above' && threshold === 0 && !/\babsent_over_time\b/.test(query);
  return anyLine && window > 0 && durationMs(rule.wait) >= window;
}

// asTyped returns the search, the window and the labels of which the form makes a query. Any other query stays as it is.
export function asTyped({ query, when }: Pick<Rule, 'query' | 'when'>): {
  query: string;
  window?: string;
  by?: string[];
  least?: string;
} {
  const piped = searchOfRule(query);
  if (piped) return { query: piped.query, window: piped.window, least: piped.least };
  const count = when === 'none' ? `sum(${query})` : query;
  const [, lines = '', window] = /^sum\(count_over_time\((.*?)\s*\[(\w+)\]\)\)$/s.exec(withGroups(count, [])) ?? [];
  const search = asSearch(lines);
  const by = groupsOf(count);
  // The form would drop the grouping of a search that is compared with a lower bound.
  const keepsText = search === lines || (when === 'below' && !!by?.length);
  return keepsText ? { query } : { query: search, window, by };
}

// describe takes the expression of a rule apart: the query to look at, and the condition in words.
export function describe(expr: string) {
  // The store prints each operation in parentheses, and the number of a vector with decimals.
  const bare = outermost(expr).trim() ? expr : expr.slice(1, -1);
  const { query, when, threshold } = conditionOf(bare.replace('vector(0.000000)', 'vector(0)'));
  const window = windowOf(query);
  const least = searchOfRule(query)?.least;
  const comparison = compares(when)
    ? `${when} ${threshold} ${thresholdUnit(query)}${least ? ` of ${least}+ lines` : ''}`.trim()
    : '';
  return {
    query: when === 'any' ? query : asTyped({ query, when }).query,
    condition:
      when === 'none'
        ? `no lines in ${window}`
        : when === 'silent'
          ? `silent for over ${durationText(threshold)}`
          : comparison,
    by: labelsOf(query),
    windowMs: when === 'silent' ? threshold * 1e3 : durationMs(window),
  };
}
