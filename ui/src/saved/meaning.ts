// What the store says about a metric query or a rule. pkg/analysis/search/meaning.go describes the fields.
import { json, queryRange, type Times } from '../api';

// Condition says when an alert fires: for the rows that where keeps, above or below a threshold, if there are no
// lines, if the last line of a group is older than the threshold, or for any result of the query.
export type Condition = 'where' | 'above' | 'below' | 'none' | 'silent' | 'any';

export interface Form {
  q: string;
  when?: Condition;
  threshold?: string;
  window?: string;
  by?: string[];
  min_lines?: number | string;
}

export interface Meaning {
  expr: string;
  form: Form;
  watched: string;
  unit?: string;
  counts?: boolean;
  aggregate?: string;
  groups?: string[];
  op?: string;
  limit: number;
  compares_count?: boolean;
  quantity?: string;
  condition?: string;
  summary?: string;
}

export const rulePath = '/logstore/api/v1/search/rule';

// unexplained stands in for the answer of an older member. The page then shows LogQL and bare numbers.
export const unexplained = (expr: string): Meaning => ({
  expr,
  form: { q: expr, when: 'any' },
  watched: expr,
  limit: 0,
});

export const meaningOf = (expr: string, signal?: AbortSignal, group?: string) =>
  json<Meaning>(rulePath, { expr, group }, signal).catch(() => unexplained(expr));

// loadValues runs a query of a rule. The store aligns the steps, so the last one may lie in the future, where every job
// looks silent and every count low.
export async function loadValues(
  rule: Meaning,
  query: string,
  { start, end, step }: Times & { step: number },
  signal: AbortSignal,
  tags = 'Source=ui',
) {
  const now = Date.now() / 1e3;
  const answer = await queryRange({ query, start, end, step: `${step / 1e3}` }, tags, signal);
  for (const { values } of answer.series) {
    const [time, value] = values.at(-1)!;
    if (time <= now) continue;
    if (rule.form.when === 'silent') values.splice(-1, 1, [now, `${Math.max(0, Number(value) - (time - now))}`]);
    else if (rule.op?.[0] === '<' && values.length > 1) values.pop();
  }
  return answer;
}
