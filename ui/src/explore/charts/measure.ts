// Which unit the values of a metric query have, as far as the query says it.
import type { SyntaxNode } from '@lezer/common';
import { hasCalls } from '../../functions';
import { parse } from '../../logql';
import { rangeOps, rangeOpsIn } from '../../rangeops';
import { local } from '../../time';
import { bytes, number, seconds, short } from '../../units';
import { isAge, losesUnit } from './ages';

export type Unit = '' | 's' | 'ms' | 'us' | 'ns' | 'B' | '/s' | 'B/s' | 'ratio' | '%' | 'timestamp';

// plain is a number that takes the unit of what it is combined with.
const plain = null;

// endings are the last words of names that give a unit. request_time and upstream_response_time are nginx's variables.
const endings: [RegExp, Unit][] = [
  [/_(ms|msec|millis|milliseconds)$/, 'ms'], [/_(us|usec|micros|microseconds)$/, 'us'], [/_(ns|nanos|nanoseconds)$/, 'ns'],
  [/_(s|secs?|seconds)$|^(request|upstream_response)_time$/, 's'], [/(^|_)bytes$/, 'B'],
];

// ofName is the unit that the name of a field says, as duration_ms and durationMs do.
export const ofName = (name: string): Unit => endings.find(([end]) => end.test(name.replace(/([a-z])([A-Z])/g, '$1_$2').toLowerCase()))?.[1] ?? '';

// unitNamed is the unit of a column of the store.
export const unitNamed = (name: string): Unit => (name === 'ratio' || name === 'timestamp' ? name : ofName(`_${name}`));

// ofRange is the unit of a function over a range of lines.
function ofRange(node: SyntaxNode, fn: string, query: string): Unit {
  if (fn === 'BytesOverTime') return 'B';
  if (fn === 'BytesRate') return 'B/s';
  // Filters behind it stand around it.
  let unwrap = node.getChild('LogRangeExpr')?.getChild('UnwrapExpr');
  while (unwrap?.getChild('UnwrapExpr')) unwrap = unwrap.getChild('UnwrapExpr');
  const conv = unwrap?.getChild('ConvOp')?.firstChild?.name, name = unwrap?.getChild('Identifier');
  const field = name ? query.slice(name.from, name.to) : '';
  // The duration that the page extracts from access logs is in seconds.
  const own = field === 'duration' && !conv && /<duration>|request "duration"|"duration" "s"/.test(query) ? 's' : conv === 'BytesConv' ? 'B' : conv ? 's' : ofName(field);
  if (fn === 'Rate' || fn === 'RateCounter') return own === 'B' ? 'B/s' : own ? '' : '/s';
  return /^(Sum|Avg|Min|Max|First|Last|Quantile|Stddev)OverTime$/.test(fn) ? own : '';
}

function unit(node: SyntaxNode, query: string): Unit | typeof plain {
  if (losesUnit(node, query)) return '';
  switch (node.name) {
    case 'LiteralExpr': case 'VectorExpr': return plain;
    case 'RangeAggregationExpr': return ofRange(node, node.getChild('RangeOp')?.firstChild?.name ?? '', query);
    case 'VectorAggregationExpr': {
      const op = node.getChild('VectorOp')?.firstChild?.name ?? '';
      const inner = node.getChild('MetricExpr');
      return op === 'Count' || op === 'Stdvar' || !inner ? '' : unit(inner, query);
    }
    case 'BinOpExpr': {
      const [left, right] = node.getChildren('Expr').map((n) => unit(n, query));
      if (/^(Div|Mul|Mod|Pow)$/.test(node.childAfter(node.firstChild!.to)?.name ?? '')) return right === plain ? left : left === plain && node.getChild('Mul') ? right : '';
      return left === plain ? right : right === plain || left === right || node.getChild('Unless') || node.getChild('And') ? left : '';
    }
  }
  const inner = node.getChild('MetricExpr') ?? node.firstChild;
  return inner ? unit(inner, query) : '';
}

// countsLines tells whether a series without a value at some time had no lines then, and so is zero there.
export function countsLines(query: string): boolean {
  const text = query.replace(/"(?:[^"\\]|\\.)*"|`[^`]*`/g, '').replace(/\{[^\]]*\]/g, '');
  const calls = hasCalls(query) ? [] : rangeOpsIn(text);
  return calls.length > 0 && calls.every((c) => rangeOps[c].sumsLines) && !/\bunwrap\b/.test(query) && !/[<>/%^]|[=!]=|\b(topk|bottomk|and|or|unless|label_replace)\b/.test(text);
}

export function unitOf(query: string): Unit {
  // This is how the store writes share(…), and an alert has it in per cent.
  const share = /^\(*(100 \* )?\(+sum[^{]*\(count_over_time\(.*__search__.*\]\)\) or \(?0 \* (sum.*?\]\)\))\)+ \/ \2\)*( and \(?\2 >= \d+\)*)?( [<>] [\d.]+\)?)?$/s.exec(query);
  if (share) return share[1] ? '%' : 'ratio';
  const top = parse(query).topNode;
  return isAge(top, query) ? 's' : unit(top, query) ?? '';
}

// written is a value with its unit; brief is for axes.
export function written(v: number, unit: Unit, brief = false): string {
  if (!Number.isFinite(v)) return number(v);
  switch (unit) {
    case 'ratio': return written(100 * v, '%');
    case '%': return `${Number(v.toPrecision(v > 99.9 ? 7 : 3))} %`;
    case 'timestamp': return local(v * 1e3);
    case 'B': return bytes(v);
    case 'B/s': return `${bytes(v)}/s`;
    case 's': return seconds(v);
    case 'ms': return seconds(v / 1e3);
    case 'us': return seconds(v / 1e6);
    case 'ns': return seconds(v / 1e9);
    default: return (brief ? short(v) : number(v)) + unit;
  }
}
