// "Split by": a metric query with one series for each value of a label or field.
import type { SyntaxNode } from '@lezer/common';
import { addStage, parse } from '../../logql';
import { type Value, withParser } from '../fields/clicks';

// groupingOf finds the aggregation that decides the series of a query: the outermost one that is no topk or sort. It
// returns null if the query has several ranges, or if a grouping within that aggregation removes labels.
function groupingOf(query: string): SyntaxNode | null {
  const all: SyntaxNode[] = [];
  parse(query.replaceAll(/\$__\w+/g, (variable) => '1m'.padStart(variable.length, '0'))).iterate({
    enter: ({ node }) => {
      const keepsSeries = /^(topk|bottomk|approx_topk|sort)/.test(query.slice(node.from));
      if (/^(Range|Vector)AggregationExpr$/.test(node.name) && !keepsSeries) all.push(node);
    },
  });
  const plain = all.length === 1 || (all.length === 2 && !all[1].getChild('Grouping'));
  return plain && all.filter((node) => node.name === 'RangeAggregationExpr').length === 1 ? all[0] : null;
}

export const canSplit = (query: string) => groupingOf(query) !== null;

const ungroupable = /^(count_over_time|rate|rate_counter|bytes_over_time|bytes_rate|sum_over_time|absent_over_time)\b/;

// splitBy groups a query by a field in the place of its grouping. Without a field it leaves one series.
export function splitBy(query: string, field: Value | null): string {
  const node = groupingOf(query);
  if (!node) return query;
  const by = `by (${field?.name ?? ''})`;
  const { from, to } = node;
  const grouping = node.getChild('Grouping');
  const operator = node.getChild('VectorOp');
  const replaced = (start: number, end: number, text: string) => query.slice(0, start) + text + query.slice(end);
  let grouped = replaced(to, to, ` ${by}`);
  if (grouping) grouped = replaced(grouping.from, grouping.to, by);
  else if (operator) grouped = replaced(operator.to, operator.to, ` ${by} `);
  else if (ungroupable.test(query.slice(from))) grouped = replaced(from, to, `sum ${by} (${query.slice(from, to)})`);
  const parsed = field ? withParser(grouped, field) : grouped;
  // A line that is no JSON would fail the query. It counts as a line without the field.
  return parsed !== grouped && field?.from === 'json'
    ? addStage(parsed, '| drop __error__, __error_details__')
    : parsed;
}
