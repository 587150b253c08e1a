// What tells a search from LogQL. The store parses both; docs/search.md has the syntax of a search.
import { rangeOpNames } from '../rangeops';

export const strings = /"(?:[^"\\]|\\.)*"|`[^`]*`/g;
const aggregation = 'sum|avg|min|max|count|stddev|stdvar|topk|bottomk|approx_\\w+|sort|sort_desc|label_replace|vector';
// A misspelt function is LogQL, too, so that the store can suggest the right name.
const ranged = ['\\w+_over_time', ...rangeOpNames].join('|');
const call = new RegExp(`^[-\\d.+*/(\\s]*(${aggregation}|${ranged})(\\s*\\(|\\s+(by|without)\\s*\\()`);
const arithmetic = /^[\d.()\s]+(([+*^%]|\s[-/]\s)[\d.()\s]+)+$/;
const selector = /^[(\s]*\{(?!\s*")|\{\s*\w+\s*[=!]/;
const selectorWithTerms = /^\{[^{}]*\}\s*(?![\s|#[{}]|![=~>]|$)/;
// In LogQL these words can only be labels, which an operator follows.
const pipeOf = (names: string) => new RegExp(`\\|\\s*(${names})\\b(?!\\s*([=<>]|![=~>]))`, 'i');
const resultPipes = 'stats|top|histogram|sort|limit|head|fields';
const pipe = pipeOf(`where|${resultPipes}`);
const resultPipe = pipeOf(resultPipes);
const blank = (text: string) => '"'.repeat(text.length);
const stringOrComment = new RegExp(`${strings.source}|#.*`, 'g');
const blanked = (text: string) => text.replace(stringOrComment, blank);
const leadingComments = /^(\s*((#|\/\/).*\n|\/\*([^*]|\*(?!\/))*\*\/))+(?=\s*\S)/;

// firstPipe returns the position of the first pipe that is not a stage of LogQL, or -1.
export const firstPipe = (text: string) => blanked(text).search(pipe);

// endOfFilters is firstPipe, but it skips each where that filters lines.
export const endOfFilters = (text: string) => blanked(text).search(resultPipe);

// Terms may directly follow a filter of LogQL. pkg/logql/searchexpr/after_filter.go explains the rule.
const value = String.raw`\s*(?:""|ip\s*\(\s*""\s*\)|[-+]?\s*\.?\d[\p{L}\w.+-]*)`;
const labelFilter = String.raw`\|(?:[\s(),]*(?:(?:and|or)[\s(]+)?[\p{L}_][\p{L}\w]*\s*(?:[=!]~|[=!<>]=?)${value})+[\s)]*`;
const filter = new RegExp(String.raw`[|!][=~>]${value}(?:\s*or${value})*|${labelFilter}|\| label_format \w+=""`, 'giu');
const term = /^\s+(?![\s|,){}=<>~]|![=~>]|\[\d\w*\]|(and|or)(?![\p{L}\w])|$)/iu;
const stageWithoutBar =
  /^\s+((logfmt|line_format|label_format|decolorize|unwrap)([\s|]|$)|(pattern|regexp)\s+"|(json|unpack)\s*\|)/;
const detachedUnit =
  /^\d\s+([nuµm]?s|[mhdwk%]|[kmgt]?i?b|(m?sec|(milli)?second|milli|min|minute|hour|day|byte)s?)([\s|),]|$)/i;

function hasTermAfterFilter(bare: string): boolean {
  const code = bare.replace(/(#|\/\/).*|\/\*[\s\S]*?\*\//g, ' ');
  return [...code.matchAll(filter)].some((m) => {
    const end = m.index + m[0].trimEnd().length;
    const rest = code.slice(end).replace(/^\s+AND(?=\s)/, '');
    return term.test(rest) && !stageWithoutBar.test(rest) && !detachedUnit.test(code.slice(end - 1));
  });
}

// isSearch tells a search from LogQL, which has a selector or begins with a function. A search may begin with a
// selector, too, if terms follow it or a filter, and any log query becomes a search by its pipes.
export function isSearch(text: string): boolean {
  if (leadingComments.test(text) && !isSearch(text.replace(leadingComments, ''))) return false;
  const bare = text.replace(stringOrComment, (part) => (part[0] === '#' ? '#' : '""')).trim();
  if (selectorWithTerms.test(bare) || firstPipe(text) >= 0 || (bare[0] === '{' && hasTermAfterFilter(bare)))
    return true;
  return !/^(\||$)/.test(bare) && !selector.test(bare) && !call.test(bare) && !arithmetic.test(bare);
}

// hasTerms reports whether the text before the pipes is a search rather than LogQL.
export function hasTerms(text: string): boolean {
  const end = firstPipe(text);
  return isSearch(end > 0 ? text.slice(0, end) : text);
}
