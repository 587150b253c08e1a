// Terms and pipes look at the labels of stages, and then at the original entry. So a click on a line that stages have
// rewritten needs more stages.
import { quote } from '../../logql';
import { hasStages, isStage, withPipes } from '../../search/refine';
import { isSearch } from '../../search/terms';
import { termOf } from '../../search/write';
import { type Op, rewritesLines, type Value, withParser } from './clicks';

// logOf returns a log query with the stages among some terms.
const logOf = (terms: string[]) =>
  terms.filter(hasStages).reduce((text, term) => (isStage(term) ? `${text} ${term}` : term), '{a="b"}');

// withStages adds the stages that a change of a log query appends, if the stages among some terms rewrite the lines.
export function withStages(terms: string[], change: (log: string) => string): string[] {
  const log = logOf(terms);
  if (!rewritesLines(log)) return terms;
  if (!isSearch(withPipes(terms))) return terms.map((term) => (term === log ? change(log) : term));
  const changed = change(log);
  return [...terms, changed.startsWith(log) ? changed.slice(log.length).trim() : ''];
}

// narrowed adds the filter for a value or a word to some terms, of which the first may be LogQL. parsers adds all the
// parsers that may find the value.
export function narrowed(terms: string[], op: Op, by: Value | string, parsers?: (log: string) => string): string[] {
  const log = logOf(terms);
  const isRewritten = rewritesLines(log);
  if (typeof by === 'string') {
    const isLineFilter = isRewritten || !isSearch(withPipes(terms));
    return [...terms, isLineFilter ? `${op === '=' ? '|=' : op} ${quote(by)}` : termOf(op, by)];
  }
  const label: Value = { name: by.name, value: by.value, from: 'parsed' };
  // The label that logfmt makes of a pair in brackets has the bracket, and would hide the value from the term.
  const isMisread = by.from === 'logfmt' && /\|\s*logfmt/.test(log);
  if (by.stage && isMisread && !log.includes(by.stage)) return [...terms, by.stage, termOf(op, label)];
  const parsed = withStages(terms, parsers ?? ((log) => withParser(log, by)));
  // A term would take the label with all values of an array for one text. Only a label filter looks into it.
  if (by.stage?.startsWith('| json') && logOf(parsed).includes(by.stage))
    return [...parsed, `| ${by.name}${op}${op.endsWith('=') ? quote(by.value) : `${by.value} | __error__=""`}`];
  return [...parsed, termOf(op, isRewritten ? label : by)];
}
