// What the controls of a chart make of its query: one series for each value of a field, or another function.
import type { SyntaxNode } from '@lezer/common';
import { addStage, parse } from '../../logql';
import { rangeOpNames, rangeOps } from '../../rangeops';
import { type Field, withoutErrors, withParsers } from '../fields/catalogue';
import { aggregate, type Figure } from './figures';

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

const ungroupable = new RegExp(`^(${rangeOpNames.filter((name) => !rangeOps[name].grouping).join('|')})\\b`);

// splitBy groups a query by a field in the place of its grouping. Without a field it leaves one series.
export function splitBy(query: string, field: Field | null): string {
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
  const parsed = withParsers(grouped, field ? [field] : []);
  // A line that is no JSON would fail the query. It counts as a line without the field.
  return parsed !== grouped && field?.sources.includes('json') ? addStage(parsed, withoutErrors) : parsed;
}

// withFigure replaces the function of a query that summarizes a number, and keeps its range and its grouping. It
// returns null for other queries.
export function withFigure(query: string, figure: Figure): string | null {
  const node = groupingOf(query);
  const inner = node?.getChild('MetricExpr')?.getChild('RangeAggregationExpr') ?? node;
  const range = inner?.getChild('LogRangeExpr');
  const text = (part?: SyntaxNode | null) => (part ? query.slice(part.from, part.to) : '');
  if (!node || !range?.getChild('UnwrapExpr') || !/^(sum|avg|min|max|quantile)/.test(text(node))) return null;
  if (!/^\w+_over_time/.test(text(inner))) return null;
  const grouping = text(node.getChild('Grouping')) || (inner === node && figure !== 'sum' ? '' : 'by ()');
  return query.slice(0, node.from) + aggregate(figure, text(range), grouping) + query.slice(node.to);
}
