// What the functions of PromQL and the times of lines mean for the unit of a query.
import type { SyntaxNode } from '@lezer/common';

const unitless = /^(sgn|sqrt|exp|ln|log2|log10|absent|minute|hour|day_of_week|day_of_month|month|year)$/i;

// losesUnit tells whether a node stands for a call whose result lacks the unit of its argument. The name of the call
// stands in front of its parenthesis (withoutCalls).
export const losesUnit = (node: SyntaxNode, query: string) =>
  node.name === 'MetricExpr' &&
  query[node.from] === '(' &&
  node.firstChild?.from !== node.from &&
  unitless.test(/(\w*)\s*$/.exec(query.slice(Math.max(0, node.from - 40), node.from))?.[1] ?? '');

// An instant is a time in seconds since 1970, and an age is the difference of two instants.
type Kind = 'instant' | 'age' | 'number' | 'other';

function kindOfOperation(node: SyntaxNode, query: string): Kind {
  const [left, right] = node.getChildren('Expr').map((side) => kindOf(side, query));
  const has = (name: string) => node.getChild(name) !== null;
  if (left === 'number' && right === 'number') return 'number';
  // An age that is divided by 3600 is in hours.
  if (['Div', 'Mul', 'Mod', 'Pow'].some(has) || node.getChild('BinOpModifier')?.getChild('Bool')) return 'other';
  if (has('Sub') && left === 'instant' && right === 'instant') return 'age';
  if (left === 'number') return right;
  return right === 'number' || right === left || has('And') || has('Unless') ? left : 'other';
}

function kindOf(node: SyntaxNode, query: string): Kind {
  const text = query.slice(node.from, node.to);
  if (losesUnit(node, query)) return 'other';
  switch (node.name) {
    case 'LiteralExpr':
    case 'VectorExpr':
      return /^time\b/i.test(query.slice(node.from)) ? 'instant' : 'number';
    case 'RangeAggregationExpr':
      return /^(min|max|avg|first|last|quantile)_.*\|\s*unwrap\s+__timestamp__\b/is.test(text) ? 'instant' : 'other';
    case 'VectorAggregationExpr':
      if (/^(count|stdvar)\b/i.test(text)) return 'other';
      break;
    case 'BinOpExpr':
      return kindOfOperation(node, query);
  }
  const inner = node.getChild('MetricExpr') ?? node.firstChild;
  return inner ? kindOf(inner, query) : 'other';
}

// isAge tells whether the values of a query are the seconds between two times.
export const isAge = (top: SyntaxNode, query: string) => kindOf(top, query) === 'age';
