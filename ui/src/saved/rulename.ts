// Proposes the name of an alert, such as NginxStatus5xx or OrdersP95DurationHigh.
import { parse } from '../logql';
import { searchesIn } from '../search/refine';
import type { Meaning } from './meaning';

// words returns the words of a name, a value or a regular expression, each with a capital.
function words(text: string): string[] {
  const plain = text
    .replace(/(\d)(\\+d\\+d|\.\.|(\\+d|\[0-9\]|\.)\{2\})/g, '$1xx')
    .replace(/\(\?\w*[:)]|\[[^\]]*\]|\{[\d,]*\}|\\+[a-z]/gi, ' ');
  return (plain.match(/[\p{L}\d]+/gu) ?? []).map((word) => word[0].toUpperCase() + word.slice(1));
}

const levels: Record<string, string[]> = { Error: ['Errors'], Warn: ['Warnings'], Unknown: [] };

// termWords describes a matcher or a filter. One that excludes lines says nothing of what an alert is about.
function termWords(term: string): string[] {
  const [, name = '', operator = '!', text = ''] = /^(\w*)\s*([|=!<>][=~>]?)\s*(.*)/s.exec(term) ?? [];
  const value = words(text).slice(0, 3);
  if (operator[0] === '!' || name.startsWith('__') || !value.length) return [];
  if (name.endsWith('level')) return levels[value[0]] ?? value.slice(0, 1);
  const field = words(name).slice(-2);
  if (operator === '>=' && /status|code/.test(name) && /^\d00$/.test(text)) return [...field, `${text[0]}xx`];
  if (/^[<>]/.test(operator)) return [...field, operator[0] === '>' ? 'Over' : 'Under', text.replace('.', '_')];
  return /^(\d|True$|False$)/.test(value[0]) ? [...field, value[0]] : value;
}

// proposeName returns a name that is not among the taken ones.
export function proposeName(
  { expr: query, form: { when, q }, aggregate = '', op = '' }: Meaning,
  taken: string[],
): string {
  const labels: string[][] = [];
  const filters: string[][] = [];
  parse(query).iterate({
    enter: ({ name, node, from, to }) => {
      if (!/^(Matcher|LineFilter|(Number|Duration|Bytes)Filter)$/.test(name)) return;
      const term = query.slice(from, to);
      const described = termWords(term);
      if (!described.length) return;
      if (node.parent?.name !== 'Matchers') filters.push(described);
      else if (/^(service|service_name|app)\b/.test(term)) labels.unshift(described);
      else labels.push(described);
    },
  });
  for (const term of searchesIn(query).flatMap(({ terms }) => terms)) {
    if (/^([-!{|]|NOT |service_name)/.test(term)) continue;
    const [, name = '', operator = '=', value = term] = /^@?([\w.]+)(?::?([<>]=?|!=)|[:=])(.+)/.exec(term) ?? [];
    const described = termWords(`${name.replaceAll('.', '_')}${operator}${value}`);
    if (/^(service|app)$/.test(name)) labels.unshift(described);
    else if (described.length) filters.push(described);
  }
  const computed = aggregate === 'share' && /level(>=|:)error/.test(q) ? 'error share' : aggregate;
  const measure = when === 'none' || when === 'silent' ? [] : words(computed.replace(/_(ms|s|seconds)$/, ''));
  const subject = [...filters.slice(0, 2).flat().slice(0, 5), ...measure];
  const high = measure.length || !subject.length ? 'High' : '';
  const end = when === 'none' ? 'Absent' : when === 'silent' ? 'Silent' : { '>': high, '<': 'Low' }[op[0]];
  const all = [...(labels[0] ?? []), ...subject, subject.length ? '' : 'Logs', end];
  const name = [...new Set(all)].join('').slice(0, 50);
  let free = name;
  for (let n = 2; taken.includes(free); n++) free = `${name}_${n}`;
  return free;
}
