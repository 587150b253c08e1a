// From some lines to all lines of their requests.
import { asSearch, hasSubsearch, withPipes, withTerm } from '../../search/refine';
import { nameText } from '../../search/write';
import { valueOf as valueIn } from '../fields/fields';
import { idsOf } from '../lines/message';
import type { Shown } from '../shown';

// mostLines is a number of lines whose IDs fit into a search, even if each line has two.
const mostLines = 1000;

// wholeRequests returns the search for the lines of all services that have an ID of a result's lines. It is empty if
// the listed lines have no field with an ID. total counts all lines of the result.
export function wholeRequests({ typed, asked, search, left, answer: { entries } }: Shown, total: number): string {
  const inner = search?.pipes ? withTerm(search.terms) : asSearch(typed).trim();
  if (hasSubsearch(asked)) return '';
  const fields = new Set<string>();
  const labels = new Set<string>();
  for (const entry of entries) {
    for (const { field, id } of idsOf(entry)) {
      if (field in entry.labels) labels.add(field);
      if (!fields.has(field) && valueIn(entry, field).includes(id)) fields.add(field);
    }
  }
  // A sorted list ends where the page has cut it. Any other gets the whole limit, as its total may be unknown or too high.
  const isCut = search?.pipes ? !search.pipes.limit : left && total > mostLines;
  const limit = isCut ? `limit ${search?.pipes ? entries.length : mostLines} | ` : '';
  const term = (name: string, from: string[]) =>
    `${name}:in(${withPipes([inner], `${limit}fields ${from.map(nameText).join(', ')}`)})`;
  // The star looks at lines and attributes, but not at labels.
  return fields.size ? [term('*', [...fields]), ...[...labels].map((name) => term(name, [name]))].join(' OR ') : '';
}
