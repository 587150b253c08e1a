// The rule for a column of a search, and the way back. A rule is stored as LogQL alone, so nothing beside it can become
// stale when somebody edits its file.
import type { Figure } from '../api';
import { quoted, typed } from '../search/refine';
import { nameText } from '../search/write';

// queryOf returns the numbers that an alert watches. A share is in per cent, since templates cannot multiply, and has
// only the groups with the least number of lines.
export const queryOf = ({ logql, unit }: Figure, count: string, least = 0) =>
  unit !== 'ratio' ? logql : `100 * ${logql}${least > 1 ? ` and ${count} >= ${least}` : ''}`;

const extraction = / \| label_format (\w+)=`\{\{(field|value|number) "([^"\\]+)"(?: "s")?\}\}`/g;
const aggregation = new RegExp(
  String.raw`(?<sum>sum\s*(?:by \((?<before>[\w, ]*)\)\s*)?\()?(?<op>\w+)\((?:(?<param>[\w.]+),)?` +
    String.raw`(?<selector>\{(?:${quoted}|[^}"])*\})(?: \| __search__=~(?<terms>${quoted}))?` +
    String.raw`(?<stages>(?:${extraction.source})*)(?: \| unwrap (?<unwrap>__value\w*))? ?\[(?<window>\w+)\]\)` +
    String.raw`(?: by \((?<after>[\w,]*)\))?`,
  'g',
);
const labelOf: Record<string, string> = { service: 'service_name', level: 'detected_level' };

// readColumn reads one aggregation, if the store writes it for some column.
function readColumn({
  sum,
  before,
  op,
  param,
  selector,
  terms,
  stages,
  unwrap,
  window,
  after,
}: Record<string, string>) {
  const groups = [...stages.matchAll(extraction)];
  const isDistinct = op === 'approx_count_distinct';
  const [, label, reading, field] = (op !== 'count_over_time' && groups.pop()) || [];
  const name = isDistinct ? 'count_uniq' : param ? `p${+(100 * +param).toPrecision(12)}` : op.replace('_over_time', '');
  const labels = (before ?? after ?? '').match(/\w+/g) ?? [];
  const search = typed(selector, terms ?? '"? *"');
  const isOwn =
    search &&
    (sum ? /^(count|sum)$/.test(name) : after !== undefined && /^(min|max|avg|count_uniq|p[\d.]+)$/.test(name)) &&
    (name === 'count' || (isDistinct ? param === label : unwrap === label && reading === 'number')) &&
    `${labels}` === `${groups.map(([, label]) => label)}` &&
    groups.every(([, label, , field]) => label[0] === '_' || label === (labelOf[field] ?? field.replace(/\W/g, '_')));
  const by = groups.length ? ` by ${groups.map(([, , , field]) => nameText(field)).join(', ')}` : '';
  return isOwn ? { search, column: `${name}(${field ? nameText(field) : ''})`, by, labels, window } : undefined;
}

// searchOfRule is the inverse of queryOf. It returns undefined for any other query, and for a plain count.
export function searchOfRule(query: string) {
  const [first, all, ...others] = [...query.matchAll(aggregation)].map(({ groups }) => readColumn(groups!));
  // The store prints each operation in parentheses.
  const form = query.replace(aggregation, 'X').replace(/[\s()]/g, '');
  if (!first) return undefined;
  const { search, column, by, labels, window } = first;
  if (form === 'X' && (by || column !== 'count()'))
    return { query: `${search} | stats ${column}${by}`, labels, window };

  const [isShare, least] = /^100\*Xor0\*X\/X(?:andX>=(\d+))?$/.exec(form) ?? [];
  if (!isShare || !all || column !== 'count()') return undefined;
  const terms = `${all.search} `.replace(/(^| )\* $/, '$1');
  const countsAll = (other: unknown) => JSON.stringify(other) === JSON.stringify(all);
  if (!search.startsWith(terms) || ![{ ...first, search: all.search }, ...others].every(countsAll)) return undefined;
  return { query: `${all.search} | stats share(${search.slice(terms.length)})${by}`, labels, window, least };
}
