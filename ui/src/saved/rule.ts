// The rule of an alert: its expression, its YAML, and the times in which it would have fired.
import { countsLines } from '../explore/charts/measure';
import { logPart, parse } from '../logql';

// Condition says when an alert fires: above or below a threshold, or if there are no lines.
export type Condition = 'above' | 'below' | 'none';

export interface Rule {
  name: string;
  // query is a metric query.
  query: string;
  when: Condition;
  threshold: number;
  wait: string;
  severity: string;
  // lines puts the newest lines into the notification.
  lines: boolean;
}

const isBinary = (query: string) => parse(query).topNode.firstChild?.firstChild?.firstChild?.name === 'BinOpExpr';

// countsAsZero tells whether a query is one count, which is zero, and not missing, in a time without lines.
export const countsAsZero = (query: string) =>
  countsLines(query) && /^sum\s*\(/.test(query) && !isBinary(query) && !/\)\s*(by|without)\s*\(/.test(query);

// watched returns the numbers that a rule compares with its threshold.
export function watched({ query, when }: Pick<Rule, 'query' | 'when'>): string {
  if (when === 'none') {
    const range = /\[(\d\w*)\][^"`]*$/.exec(query)?.[1] ?? '5m';
    return `absent_over_time(${logPart(query)} [${range}])`;
  }
  return when === 'below' && countsAsZero(query) ? `${query} or vector(0)` : query;
}

export function ruleExpr(rule: Pick<Rule, 'query' | 'when' | 'threshold'>): string {
  const numbers = watched(rule);
  if (rule.when === 'none') return numbers;
  return `${isBinary(numbers) ? `(${numbers})` : numbers} ${rule.when === 'above' ? '>' : '<'} ${rule.threshold}`;
}

const newestLines = '{{ range lines 3 }}{{ .Line }}\n{{ end }}';

// ruleYAML is a rule group with one alert, as the ruler and its files have it. JSON strings are YAML, too.
export function ruleYAML(rule: Rule): string {
  const what = rule.when === 'none' ? 'no lines' : `{{ $value }}, ${rule.when} ${rule.threshold}`;
  const lines = rule.lines && rule.when !== 'none' ? `      lines: ${JSON.stringify(newestLines)}\n` : '';
  return `name: ${JSON.stringify(rule.name)}
rules:
  - alert: ${JSON.stringify(rule.name)}
    expr: |
      ${ruleExpr(rule).replaceAll('\n', '\n      ')}
    for: ${rule.wait}
    labels:
      severity: ${rule.severity}
    annotations:
      summary: ${JSON.stringify(`${rule.name}: ${what}`)}
${lines}`;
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
    if (when !== 'none' && !(when === 'above' ? Number(text) > threshold : Number(text) < threshold)) continue;
    const last = runs.at(-1);
    if (last && at - last[1] < 1.5 * step) last[1] = at;
    else runs.push([at, at]);
  }
  return runs.filter(([from, to]) => to - from >= wait).map(([from, to]) => [from + wait, to]);
}

// lowThreshold proposes half of the median of the values above zero.
export function lowThreshold(values: number[]): number {
  const all = values.filter((value) => value > 0).sort((a, b) => a - b);
  return all.length ? Number((all[all.length >> 1] / 2).toPrecision(2)) : 1;
}
