// The syntax of a search: words, "phrases", name=value, name:value, comparisons, OR, and a minus or NOT before a term.
// All terms must fit. OR joins the terms beside it, so "a b OR c" finds lines with a that also have b or c.

export interface Term {
  not: boolean;
  // text is the term as a word to search for.
  text: string;
  // exact is set for a word whose case matters.
  exact?: boolean;
  field?: { name: string; op: string; value: string; quoted: boolean };
}

// Clause has terms of which one must fit.
export type Clause = Term[];

const strings = /"(?:[^"\\]|\\.)*"|`[^`]*`/g;
const aggregation = 'sum|avg|min|max|count|stddev|stdvar|topk|bottomk|approx_\\w+|sort|sort_desc|label_replace|vector';
const ranged = '\\w+_over_time|rate|rate_counter|bytes_rate';
const call = new RegExp(`^[(\\s]*(${aggregation}|${ranged})(\\s*\\(|\\s+(by|without)\\s*\\()`);
const arithmetic = /^[\d.()\s]+(([+*^%]|\s[-/]\s)[\d.()\s]+)+$/;

// isSearch tells a search from LogQL, which has a selector or begins with a function.
export function isSearch(text: string): boolean {
  const bare = text.replace(strings, '""').trim();
  return bare !== '' && !/[{}]|^[|#]/.test(bare) && !call.test(bare) && !arithmetic.test(bare);
}

const quoted = String.raw`"(?:[^"\\]|\\.)*"`;
const comparison = String.raw`([A-Za-z_@][\w.@-]*)(?:\s*(>=|<=|!=|=~|!~|==|=|>|<)\s*|:(>=|<=|>|<)?)(${quoted}|[^\s"]+)`;
const token = new RegExp(String.raw`(-(?=[^\s-]))?(?:${comparison}|(${quoted})|(\S+))`, 'g');
const unquote = (text: string) => (/^".*"$/s.test(text) ? text.slice(1, -1).replace(/\\(["\\])/g, '$1') : text);

// A group of alternatives means the same without its parentheses. Other parentheses are text, as in "connect()".
const one = String.raw`(?:[^\s()"]*${quoted}|[^\s()"]+)`;
const group = new RegExp(String.raw`${quoted}|(?<=^|\s)\(\s*(${one}(?:\s+OR\s+${one})+)\s*\)(?=\s|$)`, 'g');

export function parseSearch(text: string): Clause[] {
  const tokens = [...text.replace(group, (all, inside) => inside ?? all).matchAll(token)];
  const clauses: Clause[] = [];
  let or = false;
  let not = false;
  for (const [i, [all, minus, name, op, afterColon, value, phrase]] of tokens.entries()) {
    const joins = i < tokens.length - 1 && (all === 'NOT' || (i > 0 && (all === 'OR' || all === 'AND')));
    if (joins) {
      or ||= all === 'OR';
      not ||= all === 'NOT';
      continue;
    }
    const term: Term = { not: not !== !!minus, text: phrase ? unquote(phrase) : all.slice(minus ? 1 : 0) };
    if (name) {
      const operator = op === '==' ? '=' : (op ?? afterColon ?? ':');
      term.field = { name, op: operator, value: unquote(value), quoted: value.startsWith('"') };
    }
    if (term.text !== '') {
      if (or && clauses.length) clauses.at(-1)!.push(term);
      else clauses.push([term]);
    }
    or = not = false;
  }
  return clauses;
}
