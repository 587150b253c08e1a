// The labels and fields that the lines of a query have in its whole time range, and the LogQL that reads them.
import { type Field as Detected, json, labelNames, ns, queryRange, warningsOf } from '../../api';
import { addFirst, addStage, quote, selectorOf } from '../../logql';
import { searchesIn, withoutSearches } from '../../search/refine';
import { fieldText } from '../../search/write';
import { accessFields, accessNames, accessParser, onlyRequests } from './access';
import { type Value, withParser } from './clicks';
import { fieldsIn, searched } from './fields';
import { withStages } from './rewritten';

export interface Field {
  // name is the field's name in LogQL, and title its name in the lines. id identifies the field in the address.
  name: string;
  title: string;
  id: string;
  // sources are the parsers that find the field. Services may write one field in different formats.
  sources: Value['from'][];
  // type is one of the types of detected_fields. The values inside an array have the type "array", too.
  type: string;
  // values is a lower bound of the number of distinct values.
  values: number;
  // recent is true if the newest lines of the query have the field.
  recent: boolean;
  // stage extracts the values inside arrays, or those that only a search reads properly.
  stage?: string;
}

export interface Catalogue {
  fields: Field[];
  warnings: string[];
  // parts are the parts of requests that only a search can name, because these lines have no such field.
  parts?: Field[];
}

// conversions has the numeric types, each with the function of LogQL that reads it.
export const conversions: Record<string, string> = { duration: 'duration', bytes: 'bytes', float: '', int: '' };

const codes = /(^|_)(id|pid|uid|status|code|port|version|level|line|user|attempt)$|[a-z]I[dD]$/;
// withUnit only guesses whether a number measures something. The store knows its unit.
const withUnit = (name: string) =>
  /^duration$|_time$|(_[mun]?|[a-z][MUN])s$|([Ss]ec(ond)?s?|illis|icros|anos|[Bb]ytes)$/.test(name);

export const isNumber = (field: Field) => field.type in conversions;

export const mayMeasure = (field: Field) => isNumber(field) && !codes.test(field.name);

// isMeasure tells numbers that measure something from numbers that name something, of which the top values matter.
export const isMeasure = (field: Field) =>
  mayMeasure(field) && (!!conversions[field.type] || field.values > 6 || withUnit(field.name));

// isGroup tells whether each line has at most one value of the field.
export const isGroup = (field: Field) => field.type !== 'array';

export const isLabel = (field: Field) => field.sources[0] === 'label';

// Catalogues also have pieces of free text as logfmt, such as Order(id=7. Their names mostly begin with no small letter.
export const isOdd = (field: Field) => field.sources.join() === 'logfmt' && !/^[a-z]/.test(field.name);

export const clicked = ({ name, title, sources, stage }: Field, value = ''): Value => ({
  name,
  value,
  from: sources[0],
  path: title,
  stage,
});

export const pipeName = (field: Field) => fieldText(clicked(field));

export const withParsers = (query: string, fields: Field[]) =>
  fields.flatMap((field) => field.sources.map((from) => ({ ...clicked(field), from }))).reduce(withParser, query);

// reading prepares the terms of a search for a pipe that reads a field. Pipes look at the original entry, so the field
// of a line that LogQL has rewritten needs its parser.
export const reading = (terms: string[], field?: Field | null) =>
  field ? withStages(terms, (log) => withParsers(log, [field])) : terms;

// asInPipes reads a part of a request as the pipes of a search do, so that a click on its figures finds the same column.
// Outlines have the status, and a duration beside another field of that name must be the request's.
export function asInPipes(log: string, field: Field): Field {
  const { id, name, sources } = field;
  if (`${sources}` !== 'access' || name === 'status' || id !== name || withoutSearches(log) !== selectorOf(log))
    return field;
  return {
    ...field,
    stage: name === 'duration' ? '| label_format duration=`{{number "duration" "s"}}`' : searched(name).stage,
  };
}

export const withoutErrors = '| drop __error__, __error_details__';

// withNumbers prepares a log query for a stage that reads a number and then drops the lines with errors. A line that
// is no JSON must not have an error before that stage, because another parser may have found the number in it.
function withNumbers(log: string, field: Field): string {
  const parsed = withParsers(log, [field]);
  return field.sources.join() !== 'json' && /\|\s*json\b/.test(parsed) ? addStage(parsed, withoutErrors) : parsed;
}

// converted names the number in a field, as unwrap takes it.
const converted = ({ name, type }: Field) => (conversions[type] ? `${conversions[type]}(${name})` : name);

// unwrapped makes a sample of each line that has a number in the field.
export const unwrapped = (log: string, field: Field) =>
  `${withNumbers(log, field)} | unwrap ${converted(field)} | __error__=""`;

// unreadable selects the lines whose value of the field is no sample. A comparison keeps these with an error.
export const unreadable = (log: string, field: Field) =>
  `${withParsers(log, [field])} ${withoutErrors} | ${field.name}==0${{ duration: 's', bytes: 'B' }[field.type] ?? ''} | __error__!=""`;

const hidden = /^(detected_level|observed_timestamp|severity_number|ts|time|timestamp|__.*)$/;
const partOfURL = /^(_|https?_{3})/;
const accessTypes: Record<string, string> = { status: 'int', duration: 'float', bytes: 'int' };

const created = (name: string): Field => ({
  name,
  title: name,
  id: name,
  sources: [],
  type: '',
  values: 0,
  recent: false,
});

export const partOfRequest = (name: string): Field => ({
  ...created(name),
  sources: ['access'],
  type: accessTypes[name] ?? 'string',
});

function readAsSearch(field: Field) {
  const { name, stage } = searched(field.id);
  Object.assign(field, { name, stage });
}

// merge adds what one answer says about a field. An answer has the type of a single value, such as a 0 among
// durations, so the most specific numeric type wins.
function merge(field: Field, { type, cardinality, parsers, jsonPath }: Detected, recent: boolean) {
  const sources = [...field.sources, ...(parsers?.length ? parsers : ['metadata'])];
  if (parsers?.includes('search')) {
    sources.push('logfmt');
    readAsSearch(field);
  }
  field.sources = (['json', 'logfmt', 'access', 'metadata'] as const).filter((from) => sources.includes(from));
  field.type = [...Object.keys(conversions), 'array'].find((known) => [type, field.type].includes(known)) ?? type;
  field.values = Math.max(field.values, cardinality);
  field.recent ||= recent;
  if (jsonPath && !field.name.endsWith('_extracted')) field.title = jsonPath.join('.');
}

// membersOf returns the fields inside an array, as the newest lines with the array have them.
async function membersOf(array: Field, selector: string, start: number, end: number, signal: AbortSignal) {
  const query = `${selector} ${array.stage} | ${array.name}!=""`;
  const { entries } = await queryRange({ query, start, end, limit: 100 }, 'Source=ui', signal);
  const members = entries
    .flatMap((entry) => fieldsIn(entry).nodes)
    .filter(({ each, value, path }) => each && value && `${path}.`.startsWith(`${array.title}.`))
    .map(({ name, path, each }): Field => ({ ...array, name, id: name, title: path, stage: listParser(name, each) }));
  return members.length ? members : [array];
}

// listParser makes a label of all values that a field has inside arrays. The label holds them as a JSON array.
const listParser = (name: string, expression = `${name}[*]`) => `| json ${name}=${quote(expression)}`;

// mostArrays bounds the queries for the fields inside arrays. Further arrays are listed with their whole elements.
const mostArrays = 12;

// focusOf returns the selector of a query, with the terms of its search that name labels if some streams have them. It
// also returns the labels of these streams.
async function focusOf(log: string, start: number, end: number, signal: AbortSignal) {
  const selector = selectorOf(log) ?? '';
  const names = await labelNames(start, end, selector, signal);
  const matchers = searchesIn(log)
    .flatMap(({ focus = [] }) => focus)
    .filter((matcher) => names.includes(matcher.split('=')[0]));
  const narrow = `${selector.slice(0, -1)}, ${matchers.join(', ')}}`;
  const own = matchers.length ? await labelNames(start, end, narrow, signal) : [];
  return own.length ? { selector: narrow, names: own } : { selector, names };
}

export const loadLabels = async (log: string, start: number, end: number, signal: AbortSignal) =>
  (await focusOf(log, start, end, signal)).names
    .sort()
    .map((name): Field => ({ ...created(name), sources: ['label'] }));

// loadCatalogue has three sources. The store's catalogue covers the whole range, but only for a selector. The newest
// lines of the query add the fields that the query extracts, and pairs inside text. The catalogue lacks the parts
// of requests, so one more query looks for such lines. A source that fails leaves a warning.
export async function loadCatalogue(
  log: string,
  labels: Field[],
  start: number,
  end: number,
  signal: AbortSignal,
): Promise<Catalogue> {
  const selector = searchesIn(log).length ? (await focusOf(log, start, end, signal)).selector : selectorOf(log);
  if (!selector) return { fields: labels, warnings: warningsOf(signal) };
  const warnings = new Set<string>();
  const warn = (error: Error) => void warnings.add(`Some fields may be missing: ${error.message}`);
  const detect = (query: string, line_limit?: number) =>
    json<{ fields?: Detected[] }>(
      '/loki/api/v1/detected_fields',
      { query, start: ns(start), end: ns(end), line_limit, arrays: 'true', as_search: 'true' },
      signal,
    ).catch(warn);
  const withPairs = async (fields: Detected[] = []) => ({
    fields: [...fields, ...((await detect(addFirst(log, '|= "="'), 1000))?.fields ?? [])],
  });
  const [whole, newest, requests] = await Promise.all([
    detect(selector),
    // If the newest lines are plain text, older ones may still have pairs.
    detect(log, 1000).then(async (found) =>
      !found || found.fields?.some((field) => field.parsers) ? found : withPairs(found.fields),
    ),
    queryRange({ query: addFirst(log, onlyRequests), start, end, limit: 200 }, 'Source=ui', signal).catch(warn),
  ]);
  const access = (requests?.entries ?? []).map((entry) => accessFields(entry)).filter((found) => found.size);
  const all = new Map<string, Field>();
  const add = (found: Detected, recent: boolean, id = found.label) => {
    if (hidden.test(found.label) || labels.some(({ name }) => name === found.label)) return;
    if (access.length && found.parsers?.includes('logfmt') && partOfURL.test(found.label)) return;
    if (!all.has(id)) all.set(id, { ...created(found.label), id, title: id });
    merge(all.get(id)!, found, recent);
  };
  for (const found of whole?.fields ?? []) add(found, false);
  for (const found of newest?.fields ?? []) {
    const ofAccessLog = access.length && accessNames.includes(found.label) && log.includes(accessParser(found.label));
    if (!ofAccessLog) add(found, true);
  }
  for (const label of access.length ? accessNames : []) {
    const values = new Set(access.flatMap((found) => found.get(label) ?? []));
    // Another field of this name may have another unit, so their numbers are not mixed.
    const id = all.has(label) && withUnit(label) ? `${label} (access log)` : label;
    add(
      { label, type: accessTypes[label] ?? 'string', cardinality: values.size, parsers: ['access'] },
      values.size > 0,
      id,
    );
  }
  // A click adds a term to a search, so its value must be the one that a search finds, also in the older lines.
  if (withoutSearches(log) === selectorOf(log)) {
    for (const field of all.values()) if (field.sources.includes('logfmt') && !isMeasure(field)) readAsSearch(field);
  }
  const arrays = [...all.values()].filter((field) => field.type === 'array');
  for (const array of arrays) array.stage = listParser(array.name);
  const opened = arrays.slice(0, mostArrays);
  const members = await Promise.all(
    opened.map(async (array) => (await membersOf(array, selector, start, end, signal).catch(warn)) ?? [array]),
  );
  for (const { id } of opened) all.delete(id);
  for (const member of members.flat()) if (!all.has(member.id)) all.set(member.id, member);
  const fields = [...all.values()].sort((a, b) => Number(isOdd(a)) - Number(isOdd(b)) || (a.title < b.title ? -1 : 1));
  signal.throwIfAborted();
  const hasDuration = requests?.entries.some((entry) => entry.meta.request?.duration);
  const parts = (requests?.entries.length ? ['route', ...(hasDuration ? ['duration'] : [])] : [])
    .filter((name) => ![...labels, ...fields].some((field) => field.name === name))
    .map(partOfRequest);
  return { fields: [...labels, ...fields], parts, warnings: [...warningsOf(signal), ...warnings] };
}
