// The HTTP API of the store, as the page uses it. Paths are Loki's, and logstore's own under /logstore/.
import { ns } from './instants';
import { tenant } from './store';
import { zoneOffsets } from './zone';

// base is the path prefix under which the server stands: the page itself is at <base>/ui/.
export const base = location.pathname.replace(/\/ui(\/.*)?$/, '');

export type Labels = Record<string, string>;
export interface EntryMeta { structuredMetadata?: Labels; parsed?: Labels; request?: Labels; pairs?: Labels; wrappedPairs?: Labels; meaning?: Meaning; ownMetadata?: string[] }

// Meaning is what the store reads in an entry's line and metadata. Its fields have the names that LogQL gives them.
export interface Meaning {
  // message and title are missing if they equal the line.
  message?: string;
  message_field?: string;
  title?: string;
  // header stands before the message, and before_fields before the whole of a line in JSON or logfmt.
  header?: { text: string; source?: string };
  before_fields?: string;
  // level is what a stored level such as 50 or E means, or the error that it hides.
  level?: string;
  // wrapped is the program's line within a wrapper, unless that is plain text, which message has.
  wrapped?: string;
  // An exception without fields is in the message.
  exception?: { lines: string[]; fields?: string[]; stack_field?: string };
  error?: { field: string; text: string };
  // same_error has the stages that select the entries with this event and error.
  same_error?: string;
  duration?: Duration;
  request?: { method?: string; path?: string; status?: string | number; fields?: string[] };
  // trace is the ID of the trace, or else of the request. request_id is set only if the entry has both.
  trace?: NamedId;
  request_id?: NamedId;
  // attributes names the rest of the record's own metadata.
  attributes?: string[];
}

export interface NamedId { field: string; id: string }

// Duration has seconds only if its unit is known.
export interface Duration { field?: string; value: string; seconds?: number }

export interface Entry { ts: string; line: string; labels: Labels; meta: EntryMeta; id: string }
export interface Series { metric: Labels; values: [number, string][] }
export interface Field { label: string; type: string; cardinality: number; parsers: string[] | null; jsonPath?: string[] }

export const keyOf = (s: Series) => JSON.stringify(Object.entries(s.metric).sort());

// LokiError is an answer other than 2xx; its message is the server's text.
export class LokiError extends Error {
  constructor(readonly status: number, message: string) { super(message); }
  get refused() { return this.status === 401 || this.status === 403; }
}

// tenantWanted is the event that tells that the store does not answer without a tenant.
export const tenantWanted = 'logstore-tenant-wanted';
export const noTenant = 'no org id';

// accessInDoubt is the event that tells that a request was refused, maybe because the user's session has ended.
export const accessInDoubt = 'logstore-access-in-doubt';

export { tenant };

export type Params = Record<string, string | number | string[] | undefined>;

export function url(path: string, params: Params = {}): string {
  const q = new URLSearchParams();
  for (const [k, v] of Object.entries(params)) {
    if (Array.isArray(v)) v.forEach((x) => q.append(k, x));
    else if (v !== undefined && v !== '') q.set(k, String(v));
  }
  const text = q.toString();
  return base + path + (text ? '?' + text : '');
}

const tooLong = 'The time range is too long. This store allows up to ';

// plainly rewrites the refusal of a long time range, which any request can get. The store sends Loki's text.
const plainly = (message: string) => message.replace(/^.*time range exceeds the limit.* limit: (\w+)\).*$/s, `${tooLong}$1 per query (max_query_length).`);

// longestRange reads the limit from that message, in its largest unit: 30d of 30d1h.
export const longestRange = (message = '') => /^\d+[a-z]/.exec(message.split(tooLong)[1])?.[0];

// errorOf reads a failed answer. The store's API sends neither redirects nor HTML, so both come from a proxy, and a
// redirect leads to the proxy's sign-in.
async function errorOf(res: Response): Promise<LokiError> {
  if (res.type === 'opaqueredirect') return new LokiError(401, 'You are not signed in.');
  if (res.headers.get('Content-Type')?.startsWith('text/html')) return new LokiError(res.status, `A proxy in front of the store answered with status ${res.status}.`);
  const text = (await res.text().catch(unreachable)).trim();
  let message = text || res.statusText;
  try { message = JSON.parse(text).message ?? message; } catch { /* plain text, as most errors are */ }
  return new LokiError(res.status, plainly(message));
}

// A proxy such as nginx refuses an address of 8 kB, so a longer question goes into the body.
const longestAddress = 6000;

// unreachable words the failure of a connection, before or within an answer. Each browser has its own text for that TypeError.
export const unreachable = (e: unknown): never => { throw e instanceof TypeError ? new Error('Cannot reach the store.') : e; };

export async function request(path: string, params: Params = {}, init: RequestInit = {}): Promise<Response> {
  const headers = new Headers(init.headers);
  if (tenant.get()) headers.set('X-Scope-OrgID', tenant.get());
  const address = url(path, params), form = !init.method && address.length > longestAddress && { method: 'POST', body: new URLSearchParams(address.split('?')[1]) };
  const res = await fetch(form ? url(path) : address, { ...init, ...form, headers, redirect: 'manual' }).catch(unreachable);
  if (!res.ok) {
    const error = await errorOf(res);
    if (error.refused) dispatchEvent(new Event(error.message === noTenant ? tenantWanted : accessInDoubt));
    throw error;
  }
  return res;
}

const warned = new WeakMap<AbortSignal, string[]>();

// warningsOf returns the store's warnings in all answers to the requests of one load, which share a signal.
export const warningsOf = (signal: AbortSignal) => warned.get(signal) ?? [];

async function bodyOf(res: Response, signal?: AbortSignal) {
  const body = await res.json().catch(unreachable);
  if (signal && body?.warnings) warned.set(signal, [...new Set([...warningsOf(signal), ...body.warnings])]);
  return body;
}

// tags, if there are any, tell the server what a query is for; its list of running queries has them.
export async function json<T>(path: string, params: Params = {}, signal?: AbortSignal, tags?: string): Promise<T> {
  const res = await request(path, params, { signal, headers: { Accept: 'application/json', ...(tags && { 'X-Query-Tags': tags }) } });
  return bodyOf(res, signal);
}

export type Direction = 'backward' | 'forward';

// start and end are milliseconds, or nanoseconds as text.
export interface QueryParams { query: string; start: number | string; end: number | string; limit?: number; direction?: string; step?: string }
export interface QueryAnswer { kind: 'logs' | 'series'; entries: Entry[]; series: Series[]; stats: any; explain?: Explain; warnings: string[] }

// Explain says what answered each part of a query, counted in blocks of lines.
export interface Explain {
  parts: { query: string; streams: number; chunks: number; blocks: Record<'index' | 'ruled_out' | 'skip_index' | 'columns' | 'vocabulary' | 'lines', number>; bytes_read: number; lines_read: number; advice?: string[] }[];
  cached_results: number; requested_cached_results: number; bytes_fetched: number; bytes_from_cache: number;
}

export { ns };

// lineHeaders ask for entries with the parts of EntryMeta that the flags name. By default these are all that a row needs.
export const lineHeaders = (tags: string, flags = ['read-requests']) => ({ 'X-Loki-Response-Encoding-Flags': ['categorize-labels', ...flags].join(','), 'X-Query-Tags': tags });

export async function queryRange(p: QueryParams, tags: string, signal?: AbortSignal, flags?: string[]): Promise<QueryAnswer> {
  const res = await request('/loki/api/v1/query_range',
    { query: p.query, start: ns(p.start), end: ns(p.end), limit: p.limit, direction: p.direction, step: p.step, explain: 'true' },
    { signal, headers: lineHeaders(tags, flags) });
  const body = await bodyOf(res, signal);
  const { resultType, result, stats, explain } = body.data;
  const answer: QueryAnswer = { kind: resultType === 'streams' ? 'logs' : 'series', entries: [], series: [], stats: stats ?? {}, explain, warnings: body.warnings ?? [] };
  if (resultType === 'streams') answer.entries = flatten(result, p.direction === 'forward');
  else if (resultType === 'matrix') answer.series = result;
  else if (resultType === 'vector') answer.series = result.map((s: any) => ({ metric: s.metric, values: [s.value] }));
  return answer;
}

// byTime compares nanosecond times, which are strings of digits of equal length in this century.
const byTime = (a: Entry, b: Entry) => (a.ts.length - b.ts.length) || (a.ts < b.ts ? -1 : a.ts > b.ts ? 1 : 0);

// flatten merges streams into one list. forward is the direction of the list, and of the values of each stream. Lines of
// one timestamp keep their order.
export function flatten(streams: { stream: Labels; values: [string, string, EntryMeta?][] }[], forward: boolean): Entry[] {
  const out: Entry[] = [];
  for (const s of streams) for (const [ts, line, meta] of s.values) out.push({ ts, line, labels: s.stream, meta: meta ?? {}, id: ts });
  if (!forward) out.reverse();
  out.sort(byTime);
  // Lines keep their id when the query changes, mostly, so that what is open stays open.
  for (let i = 1, same = 0; i < out.length; i++) if ((same = out[i].ts === out[i - 1].ts ? same + 1 : 0)) out[i].id = `${out[i].ts}-${same}`;
  return forward ? out : out.reverse();
}

// Translation is what the store makes of a search: its LogQL, what it assumed, corrected searches, and the top-level
// terms, which all must match. If it is staged, its only term is a log query with stages. Otherwise a run of stages is a term.
export interface Translation { logql: string; notes: string[]; suggestions: string[]; terms: string[]; highlights?: string[]; focus?: string[]; staged?: boolean; pipes?: Pipes }

// Pipes are those of a search, taken apart; see Description in pkg/analysis/search. Their LogQL has a window of 5m.
export interface Pipes {
  text: string; groups: (Column & { text?: string })[]; figures: Figure[]; count?: string; steps: { text: string; columns: string[]; descending?: boolean }[];
  histogram?: string; sort_by?: string; descending?: boolean; limit?: number; resolved?: string; fields?: string[];
}
export interface Column { name: string; unit: string; logql?: string; label?: string }
export interface Figure extends Column { logql: string; text: string; field?: string }

// translate asks for the LogQL of a search. LogQL comes back unchanged. With lookups it asks only for notes.
export const translate = (q: string, start: number, end: number, signal?: AbortSignal, lookups = false) =>
  json<Translation>('/logstore/api/v1/search', { q, start: ns(start), end: ns(end), lookups: lookups ? 'only' : 'false', pipes: 'true' }, signal, 'Source=ui');

export interface Times { start: number; end: number }
export type Cell = string | number | null;

// Table is the result of pipes: columns and rows, or entries. groups counts the rows before where and limit. intervals has the
// start and the end, in nanoseconds, for each cell of a grouping by time.
export interface Table { columns: Column[]; rows: Cell[][]; groups: number; intervals?: Record<string, string[]>; entries: Entry[]; cut: boolean; notes: string[]; warnings: string[] }

// searchTable runs a search with its pipes.
export async function searchTable(params: Params, { start, end }: Times, signal?: AbortSignal, tags = 'Source=ui'): Promise<Table> {
  const res = await request('/logstore/api/v1/search/table', { ...params, start: ns(start), end: ns(end), tz: zoneOffsets(start, end), lookups: 'false' }, { signal, headers: lineHeaders(tags) });
  const { lines = [], ...found } = await res.json().catch(unreachable);
  const entries = (lines as Parameters<typeof flatten>[0]).flatMap((line) => flatten([line], true));
  return { columns: [], rows: [], groups: 0, warnings: [], ...found, entries: entries.map((entry, i) => ({ ...entry, id: `${entry.ts}#${i}` })) };
}

interface Listing { data?: string[] }
export const labelNames = (start: number, end: number, query?: string, signal?: AbortSignal) =>
  json<Listing>('/loki/api/v1/labels', { start: ns(start), end: ns(end), query }, signal).then((r) => r.data ?? []);
export const labelValues = (name: string, start: number, end: number, query?: string, signal?: AbortSignal) =>
  json<Listing>(`/loki/api/v1/label/${encodeURIComponent(name)}/values`, { start: ns(start), end: ns(end), query }, signal).then((r) => r.data ?? []);
export const detectedFields = (query: string, start: number, end: number, asSearch = false) =>
  json<{ fields?: Field[] }>('/loki/api/v1/detected_fields', { query, start: ns(start), end: ns(end), as_search: `${asSearch}` }).then((r) => r.fields ?? []);
export const fieldValues = (name: string, query: string, start: number, end: number, asSearch = false) =>
  json<{ values?: string[] }>(`/loki/api/v1/detected_field/${encodeURIComponent(name)}/values`, { query, start: ns(start), end: ns(end), as_search: `${asSearch}` }).then((r) => r.values ?? []);
