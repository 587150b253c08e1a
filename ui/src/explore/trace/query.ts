// The lines of a trace have its ID in their text, or in structured metadata as the records of OTLP do.
import { type Entry, type QueryAnswer, type QueryParams, queryRange } from '../../api';
import { escapeRegExp, quote, selectorOf } from '../../logql';
import { nsToMs } from '../../time';
import { identityOf } from '../lines/pages';

const usualNames = ['trace_id', 'traceID'];

// traceQuery is one query for both kinds of lines. name is the field in which the ID was found.
export function traceQuery(selector: string, name: string, id: string): string {
  const filters = [...new Set([...usualNames, name])].map((n) => `${n}=${quote(id)}`).join(' or ');
  return `${selector} | regexp ${quote(`(?P<in_text>${escapeRegExp(id)})`)} | in_text!="" or ${filters} | drop in_text`;
}

// margin is the time around the clicked line in which the other lines are looked for, even outside of the range.
const margin = 300e3;

// loadTrace answers a traceQuery by two queries. Each can use the skip indexes, which their alternative cannot.
export async function loadTrace(
  params: QueryParams & { start: number; end: number },
  id: string,
  clicked: string,
  tags: string,
  signal: AbortSignal,
): Promise<{ answer: QueryAnswer; left: boolean }> {
  const selector = selectorOf(params.query);
  const names = [...params.query.matchAll(/ or (\w+)=["`]/g)].map((match) => match[1]);
  const filters = (names.length ? names : usualNames).map((name) => `${name}=${quote(id)}`).join(' or ');
  const start = clicked ? Math.min(params.start, nsToMs(clicked) - margin) : params.start;
  const end = clicked ? Math.max(params.end, nsToMs(clicked) + margin) : params.end;
  const answers = await Promise.all(
    [`${selector} |= ${quote(id)}`, `${selector} | ${filters}`].map((query) =>
      queryRange({ ...params, query, start, end }, tags, signal),
    ),
  );
  const [inText, inMetadata] = answers;
  const seen = new Set(inText.entries.map(identityOf));
  const others = inMetadata.entries.filter((entry) => !seen.has(identityOf(entry)));
  const entries = [...inText.entries, ...others.map((entry): Entry => ({ ...entry, id: `m${entry.id}` }))];
  // The time axis runs forward, also for lines of one timestamp.
  if (params.direction !== 'forward') entries.reverse();
  const warnings = [...new Set(answers.flatMap((answer) => answer.warnings))];
  return { answer: { ...inText, entries, warnings }, left: answers.some((a) => a.entries.length >= params.limit!) };
}
