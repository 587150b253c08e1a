// What tells a search from LogQL. The store parses both; docs/search.md has the syntax of a search.
import { rangeOpNames } from '../rangeops';

const strings = /"(?:[^"\\]|\\.)*"|`[^`]*`/g;
const aggregation = 'sum|avg|min|max|count|stddev|stdvar|topk|bottomk|approx_\\w+|sort|sort_desc|label_replace|vector';
// A misspelt function is LogQL, too, so that the store can suggest the right name.
const ranged = ['\\w+_over_time', ...rangeOpNames].join('|');
const call = new RegExp(`^[-\\d.+*/(\\s]*(${aggregation}|${ranged})(\\s*\\(|\\s+(by|without)\\s*\\()`);
const arithmetic = /^[\d.()\s]+(([+*^%]|\s[-/]\s)[\d.()\s]+)+$/;
const selector = /^[(\s]*\{(?!\s*")|\{\s*\w+\s*[=!]/;
const selectorWithTerms = /^\{[^{}]*\}\s*(?![\s|#[{}]|![=~>]|$)/;
// In LogQL these words can only be labels, which an operator follows.
const withPipes =
  /^(\{[^{}]*\})?\s*\|\s+(stats|top|histogram|where|sort|limit)\b(?!\s*[=!<>])|\|\s*fields\s+[^\s=!<>]/i;

export const onlySelector = (text: string) => /^\{[^{}]*\}$/.test(text.replace(strings, ''));

// isSearch tells a search from LogQL, which has a selector or begins with a function. A search may begin with a
// selector, too, but terms or pipes follow it instead of a pipeline.
export function isSearch(text: string): boolean {
  const bare = text.replace(strings, '""').trim();
  if (selectorWithTerms.test(bare) || withPipes.test(bare.replace(/#.*/g, ''))) return true;
  return !/^([|#]|$)/.test(bare) && !selector.test(bare) && !call.test(bare) && !arithmetic.test(bare);
}
