// The lines of a trace have its ID in their text, or in structured metadata as the records of OTLP do.
import { type Entry, type NamedId, type QueryAnswer, type QueryParams, queryRange } from '../../api';
import { escapeRegExp, quote, selectorOf } from '../../logql';
import { nsToMs } from '../../time';
import { isIdentifier } from '../fields/clicks';
import { whoOf } from '../lines/like';
import { unquote } from '../lines/matches';
import { meaningOf } from '../lines/message';
import { identityOf } from '../lines/pages';

const usualNames = ['trace_id', 'traceID'];

const anyOf = (names: string[], id: string) => names.map((name) => `${name}=${quote(id)}`).join(' or ');

// An ID may follow the end of an escape, such as %3D, \n or a colour code. A dot or a hyphen may join it to a longer ID.
const before = String.raw`(?:(?:^|[^\w.-])[.-]*|%[[:xdigit:]]{2}|\[[\d;]*m|\\(?:[nrt]|u\w{4}))`;
const after = String.raw`[.-]*(?:[^\w.-]|$)`;

// inText finds an ID in a line. A random ID is found anywhere, as in a traceparent. Any other may be a counter.
const inText = (id: string) => (isIdentifier(id) ? id : before + escapeRegExp(id) + after);

// traceQuery is one query for both kinds of lines, and for all IDs of an entry.
export function traceQuery(selector: string, ids: NamedId[]): string {
  const filters = ids.map(({ field, id }) => anyOf([...new Set([...usualNames, field])], id)).join(' or ');
  const anyId = quote(`(?P<in_text>${ids.map(({ id }) => inText(id)).join('|')})`);
  return `${selector} | regexp ${anyId} | in_text!="" or ${filters} | drop in_text`;
}

// filtersIn reads the names and IDs back from a traceQuery, which is all that the address of a trace has of them.
function filtersIn(query: string): NamedId[] {
  const filters = [...query.matchAll(/ or (\w+)=("(?:[^"\\]|\\.)*"|`[^`]*`)/g)];
  return filters.map(([, field, text]) => ({ field, id: unquote(text) }));
}

// idsIn returns the IDs that a trace follows. An address may name the first ID beside any other query.
export function idsIn(query: string, first: string): string[] {
  const others = query.includes('(?P<in_text>') ? filtersIn(query).map(({ id }) => id) : [];
  return [...new Set([first, ...others])];
}

// isOfOtherRequest tells whether a service of a trace has written a line under another trace ID. The request ID is then
// that of a session or a batch. A service without lines in the trace may have begun a trace of its own.
export function isOfOtherRequest(entry: Entry, trace: Entry[]): boolean {
  const own = meaningOf(entry).trace;
  const ids = trace.filter((other) => whoOf(other) === whoOf(entry)).map((other) => meaningOf(other).trace);
  return ids.some((id) => own && id?.field === own.field) && !ids.some((id) => id?.id === own?.id);
}

// margin is the time around the clicked line in which the other lines are looked for, even outside of the range.
const margin = 300e3;

// loadTrace answers a traceQuery by two queries for each ID. Each can use the skip indexes, which their alternative
// cannot. Each has its own limit, so that a common request ID crowds out no line of the trace.
export async function loadTrace(
  params: QueryParams & { start: number; end: number },
  first: string,
  clicked: string,
  tags: string,
  signal: AbortSignal,
): Promise<{ answer: QueryAnswer; left: boolean }> {
  const selector = selectorOf(params.query);
  const names = [...new Set(filtersIn(params.query).map(({ field }) => field))];
  const queries = idsIn(params.query, first).flatMap((id) => [
    `${selector} |= ${quote(id)}${isIdentifier(id) ? '' : ` |~ ${quote(inText(id))}`}`,
    `${selector} | ${anyOf(names.length ? names : usualNames, id)}`,
  ]);
  const start = clicked ? Math.min(params.start, nsToMs(clicked) - margin) : params.start;
  const end = clicked ? Math.max(params.end, nsToMs(clicked) + margin) : params.end;
  const answers = await Promise.all(queries.map((query) => queryRange({ ...params, query, start, end }, tags, signal)));
  const entries: Entry[] = [];
  for (const [i, answer] of answers.entries()) {
    const seen = new Set(entries.map(identityOf));
    const trace = i < 2 ? [] : [...answers[0].entries, ...answers[1].entries];
    const others = answer.entries.filter((entry) => !seen.has(identityOf(entry)) && !isOfOtherRequest(entry, trace));
    entries.push(...others.map((entry) => ({ ...entry, id: 'm'.repeat(i) + entry.id })));
  }
  // The time axis runs forward, also for lines of one timestamp.
  if (params.direction !== 'forward') entries.reverse();
  const warnings = [...new Set(answers.flatMap((answer) => answer.warnings))];
  return { answer: { ...answers[0], entries, warnings }, left: answers.some((a) => a.entries.length >= params.limit!) };
}
