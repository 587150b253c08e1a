// The functions that the store takes from PromQL. functions.json is generated from the table of its parser.
import table from './functions.json';

export const functions: Record<string, { signature: string; summary: string }> = table;

// callPattern is a regular expression for the name of a function in front of its arguments.
export const callPattern = `\\b(?:${Object.keys(table).join('|')})(?=\\s*\\()`;

const texts = /"(?:[^"\\]|\\.)*"|`[^`]*`|#.*/.source;
// Grafana's grammar has vector(1).
const known = /\bvector\s*\(\s*[\d.]+\s*\)/.source;
const tokens = new RegExp(
  `${texts}|${known}|(${callPattern})\\s*\\((\\s*\\))?|\\{(?:${texts}|[^}"\`#])*\\}|[(),]`,
  'gi',
);

// withoutCalls rewrites the calls that Grafana's grammar lacks, and keeps all positions. A call without arguments
// becomes a number. Any other call becomes the sum of its arguments in parentheses, without the strings among them.
export function withoutCalls(query: string): string {
  // inCall has an element for each open parenthesis.
  const inCall: boolean[] = [];
  return query.replace(tokens, (token: string, name: string | undefined, empty: string | undefined, at: number) => {
    if (empty) return '0'.padEnd(token.length);
    if (name || token === '(') {
      inCall.push(Boolean(name));
      return '('.padStart(token.length);
    }
    if (token === ')') inCall.pop();
    if (!inCall.at(-1)) return token;
    if (token === ',') return /^\s*["`]/.test(query.slice(at + 1)) ? ' ' : '+';
    return /^["`]/.test(token) ? ' '.repeat(token.length) : token;
  });
}

export const hasCalls = (query: string) => withoutCalls(query) !== query;
