// From some lines to all lines of their requests.
import { asSearch, hasSubsearch } from '../../search/refine';
import { isSearch, onlySelector } from '../../search/terms';
import { nameText } from '../../search/write';
import { valueOf as valueIn } from '../fields/fields';
import { idsOf } from '../lines/message';
import type { Shown } from '../shown';

// mostLines is a number of lines whose IDs fit into a search, even if each line has two.
const mostLines = 1000;

// wholeRequests returns the search for the lines of all services that have an ID of a result's lines. It is empty if
// the listed lines have no field with an ID, or if their query is LogQL that no search stands for. total counts
// all lines of the result.
export function wholeRequests({ typed, asked, search, left, answer: { entries } }: Shown, total: number): string {
  const inner = asSearch(typed).trim();
  if (hasSubsearch(asked) || !(isSearch(inner) || onlySelector(inner))) return '';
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
  const lines = isCut ? `${inner} | limit ${search?.pipes ? entries.length : mostLines}` : inner;
  const term = (name: string, from: string[]) => `${name}:in(${lines} | fields ${from.map(nameText).join(', ')})`;
  // The star looks at lines and attributes, but not at labels.
  return fields.size ? [term('*', [...fields]), ...[...labels].map((name) => term(name, [name]))].join(' OR ') : '';
}
