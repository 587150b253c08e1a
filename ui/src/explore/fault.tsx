import { didYouMean, stringCompared, textInPipe } from './messages.json';
import { Notice } from '../parts';
import { endOfFilters, firstPipe, strings } from '../search/terms';
import type { Range } from '../time';
import { shortened } from '../toolong';
import type { Asked } from './asked';
import { conversion } from './fields/clicks';
import type { Fault } from './answer';

// withUnit advises a conversion if unwrap has met a number with a unit. The store advises to skip such lines, which are all lines.
function withUnit({ message, query }: Fault): { advice: string; query: string } | null {
  const value = /SampleExtractionErr.*parsing \\?"([^"\\]+)/s.exec(message)?.[1], convert = value && conversion(value);
  const unwrap = /(\|\s*unwrap\s+)(\w+)(?![\w(])/, name = unwrap.exec(query)?.[2];
  if (!convert || !name) return null;
  return { advice: `${name} has a unit, as in ${value}. Write unwrap ${convert}(${name}).`, query: query.replace(unwrap, `$1${convert}($2)`) };
}

// termsMoved puts the terms that were typed into a pipe before all pipes. The store has stumbled within their first word.
function termsMoved(query: string, offset: number): string {
  const from = query.slice(0, offset).search(/[\w.@-]*$/), pipes = endOfFilters(query);
  const [terms] = new RegExp(`(${strings.source}|[^|])*`).exec(query.slice(from))!, filters = query.slice(0, pipes).trim();
  if (pipes < 0 || pipes > from || firstPipe(`| ${terms}`) === 0) return '';
  const where = filters.replace(strings, '').includes('|') ? '| where ' : '';
  return `${filters} ${where}${terms.trim()} ${query.slice(pipes, from)}${query.slice(from + terms.length)}`.trim();
}

// corrected is the query with the word that the store proposes, or with its terms in their place.
export function corrected({ message, query }: Fault): string {
  const word = /^([\w|=~!<>]+)\?/.exec(message.split(didYouMean)[1])?.[1], at = /line (\d+), col (\d+)/.exec(message);
  if (at && message.includes(stringCompared)) return query.replace(/([<>]=?|==)\s*"([\d.]+\w*)"/, '$1 $2');
  if (!at) return '';
  const lines = query.split('\n'), line = Number(at[1]) - 1, col = Number(at[2]) - 1;
  if (lines[line] === undefined) return '';
  if (message.includes(textInPipe)) return termsMoved(query, [...lines.slice(0, line), [...lines[line]].slice(0, col).join('')].join('\n').length);
  if (!word) return '';
  lines[line] = lines[line].slice(0, col) + lines[line].slice(col).replace(/^\w+|^[^\w\s]+/, word);
  return lines.join('\n');
}

// FaultNotice says why there is no new answer, and the way out. What was there before stays below it.
export function FaultNotice({ fault, range, run }: { fault: Fault; range: Range; run: (query: string, change?: Partial<Asked>) => void }) {
  const unit = withUnit(fault), shorter = shortened(fault.message, range);
  if (shorter) return <Notice kind="bad" act={() => run(fault.query, { range: shorter.range })} label={shorter.label}>{fault.message}</Notice>;
  if (unit) return <Notice kind="bad" act={() => run(unit.query)} label="Apply fix">{unit.advice}</Notice>;
  const better = corrected(fault), parse = /^parse error(?: at line (\d+), col (\d+))?: /.exec(fault.message);
  const [first, ...rest] = fault.message.slice(parse?.[0].length ?? 0).split('\n');
  const fixes = better !== '' && better !== fault.query, where = parse?.[2] ? ` at ${fault.query.includes('\n') ? `line ${parse[1]}, ` : ''}column ${parse[2]}` : '';
  return (
    <Notice kind="bad" act={parse && !fixes ? undefined : () => run(better || fault.query)} label={fixes ? 'Apply fix' : 'Retry'}>
      {parse && <strong>Invalid query{where}. </strong>}{parse ? first.slice(0, 1).toUpperCase() + first.slice(1) : first}{!parse && rest.length > 0 && ` ${rest.join(' ')}`}
    </Notice>
  );
}
