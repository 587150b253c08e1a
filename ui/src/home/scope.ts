// The scope of the first page: the matchers that all its streams meet. The address holds them as a stream selector.
import { Selector } from '@grafana/lezer-logql';
import { parse, quote } from '../logql';
import { isSearch } from '../search/terms';
import { param } from '../url';

const matcher = /(\w+)\s*(=~|!~|!=|[=:])\s*(?:("(?:[^"\\]|\\.)*"|`[^`]*`)|([^\s,{}"`]+))/g;

// scopeMatchers reads a selector, or its short form namespace=prod. Any other text stays whole, so that the store
// says what is wrong with it.
export function scopeMatchers(text = param('scope')): string[] {
  if (/[^\s,{}]/.test(text.replace(matcher, ''))) return [text];
  return [...text.matchAll(matcher)].map(
    ([, name, op, quoted, bare]) => name + op.replace(':', '=') + (quoted ?? quote(bare)),
  );
}

// scopeSelector is empty without a scope.
export const scopeSelector = (matchers = scopeMatchers()) => (matchers.length ? `{${matchers.join(', ')}}` : '');

// inScope narrows a search, or each selector of LogQL, to the scope.
export function inScope(query: string, matchers = scopeMatchers()): string {
  if (!matchers.length) return query;
  if (isSearch(query)) {
    const [, own = '{}', terms] = /^(\{(?!\s*")(?:"(?:[^"\\]|\\.)*"|`[^`]*`|[^}"`])*\})?\s*(.*)/s.exec(query)!;
    return `${inScope(own, matchers)} ${terms}`;
  }

  let narrowed = '';
  let end = 0;
  parse(query).iterate({
    enter: ({ type, from, to }) => {
      if (type.id !== Selector) return;
      const all = new Set([...scopeMatchers(query.slice(from, to).replace(/^\{|\}$/g, '')), ...matchers]);
      narrowed += query.slice(end, from) + scopeSelector([...all]);
      end = to;
    },
  });
  return narrowed + query.slice(end);
}
