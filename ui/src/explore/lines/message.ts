// What a line says: its message first, and the fields that stand quietly behind it. The store decides what they mean.
import type { Entry, Meaning, NamedId } from '../../api';
import { toLevel } from '../../level';
import { fieldsIn, fieldsOf, type Fields } from '../fields/fields';
import { plain } from './ansi';

export const meaningOf = (e: Entry): Meaning => e.meta.meaning ?? {};

// headerOf returns where the message begins in a text without colours, and what the header says about its writer.
export function headerOf(text: string, e: Entry): { from: number; source?: string } {
  const { header, before_fields = '' } = meaningOf(e), written = plain(header?.text ?? before_fields);
  return text.startsWith(written) ? { from: written.length, source: header?.source } : { from: 0 };
}

// A field of JSON has its path, which is its name in the line. An array has its elements.
export type Field = [name: string, value: string, path?: string, elements?: string[]];
export interface Said { message: string; name: string; rest: Field[] }

// Names of what stands in columns of its own: the time and the level.
export const own = /^(ts|time|timestamp|_timestamp|datetime|level|severity|lvl|log_level|detected_level)$/;
// What belongs to no single line comes last.
const late = /(^|_)(trace|span|request|correlation)_?id$/i;

const pairs = /[^\s="]+=(?:"[^"\\]*(?:\\.[^"\\]*)*"|[^\s"]*)/gs;

// structured tells whether a line has nothing but its fields, so that no text is lost when they are shown instead.
function structured(line: string, parser: string): boolean {
  if (parser === 'json') return line.trimEnd().endsWith('}');
  return parser === 'logfmt' && line.replace(pairs, '').trim() === '';
}

// listed returns the fields in the order of the line. The values that an array has under one name are one field.
function listed({ values, nodes, arrays }: Fields): Field[] {
  if (!nodes.length) return [...values];
  const out = new Map<string, Field>();
  for (const { name, path, each, value, opens, size } of nodes) {
    if (out.has(path) || (value === null && (opens !== '[' || size || each))) continue;
    const elements = each || opens ? arrays.get(name)! : undefined;
    out.set(path, [name, elements ? `[${elements.join(', ')}]` : value!, path, elements]);
  }
  return [...out.values()];
}

const hasSeveral = ([, , , elements = []]: Field) => elements.length > 1;
const withoutSpace = (text: string) => plain(text).replace(/\s/g, '');

// showsAll tells whether a text has the whole value of a field. The store names only the first element of an array.
export function showsAll(text: string, [, value, , elements = [value]]: Field): boolean {
  const shown = withoutSpace(text);
  return elements.every((element) => shown.includes(withoutSpace(element)));
}

const known = new WeakMap<Entry, Said | null>();

// saidBy takes a line apart, or returns null for plain text without attributes.
export function saidBy(e: Entry): Said | null {
  let said = known.get(e);
  if (said !== undefined) return said;
  const { wrapped, before_fields: timed } = meaningOf(e), line = (wrapped ?? e.line).slice(timed?.length);
  const fields = line === e.line ? fieldsIn(e) : fieldsOf(line), { parser, values } = fields;
  said = null;
  // A line that comes with pairs has more than the parser shows, such as keys in another script. Fields behind a time always come with pairs.
  const whole = !e.meta.pairs || (timed && (parser === 'json' || Object.keys(e.meta.pairs).every((n) => values.has(n))));
  const { message, message_field: name = '', request, duration, error, exception, attributes = [] } = meaningOf(e);
  // Behind a time, pairs without a message read better as the text that they are.
  if (whole && structured(line, parser) && (!timed || parser === 'json' || name)) {
    const all = listed(fields), head = all.find(([n, v]) => n === name && v !== '');
    // A wrapped line without a message stands in the place of one.
    const text = wrapped && !head ? '' : message ?? '';
    const rest = all.filter((field) => field !== head).filter(([n, v]) => v !== '' && !(own.test(n) && (!/l(e?ve?)l|severity/.test(n) || toLevel(v) !== 'unknown')));
    said = { message: head && hasSeveral(head) ? head[1] : text, name: text && name, rest };
  } else if (wrapped) said = { message: wrapped, name: '', rest: [] };
  else if (!e.line.trim() && message) said = { message, name, rest: [] };
  const leading = [...request?.fields ?? [], duration?.field];
  const metadata = [...new Set([...leading, error?.field, ...exception?.fields ?? [], ...attributes])]
    .map((n = ''): Field => [n, e.meta.structuredMetadata?.[n] ?? ''])
    .filter(([n, v]) => v && !(n === name && v === message) && values.get(n) !== v);
  if (metadata.length) said = { message: e.line, name: '', ...said, rest: [...said?.rest ?? [], ...metadata] };
  // Without a request, the fields of a line keep the order that its author chose.
  const place = ([n]: Field) => (request && leading.includes(n) ? leading.indexOf(n) : leading.length + Number(late.test(n)));
  said?.rest.sort((a, b) => place(a) - place(b));
  known.set(e, said);
  return said;
}

// headOf is the message of a line in one piece of text. Of an array it is the first element, which the line has literally.
export const headOf = (e: Entry) => (saidBy(e)?.name ? meaningOf(e).message : '') || e.line;

// headline says in one line what an entry is about, with the cause of a failure.
export const headline = (e: Entry) => plain(meaningOf(e).title ?? e.line);

// fieldsNamed returns the fields that have one of some names. Plain text may end with them in JSON.
function fieldsNamed(e: Entry, names: string[]): Field[] {
  if (!names.length) return [];
  const said = saidBy(e), isText = !said || said.message === e.line;
  const inText = isText ? listed(fieldsOf(/\{\s*".*/.exec(e.line)?.[0] ?? '')) : [];
  return [...said?.rest ?? [], ...inText].filter(([name]) => names.includes(name));
}

// exceptionsOf returns the line of an entry's exception, and that of its root cause. An array of errors is shown whole.
export function exceptionsOf(e: Entry): string[] {
  const { lines = [], fields = [], stack_field } = meaningOf(e).exception ?? {};
  const parts = fieldsNamed(e, fields.filter((name) => name !== stack_field));
  if (!parts.some(hasSeveral)) return lines.map((line) => plain(line));
  const all = parts.map(([name, value, label = name]) => `${label} ${value}`).join(' ').replace(/\s+/g, ' ');
  // An exception that only the stack trace names stays, as does its root cause.
  const isInParts = (line: string) => parts.some(([, value, , elements = [value]]) => line.endsWith(elements[0]));
  return [all, ...lines.filter((line) => !isInParts(line))].map((line) => plain(line));
}

// causeOf returns the field that says why something failed. Its label is the name as the line has it.
export function causeOf(e: Entry) {
  const { error } = meaningOf(e);
  if (!error) return;
  const [name = error.field, value = '', label = name, elements] = fieldsNamed(e, [error.field])[0] ?? [];
  // Of an array of errors, the store names the first.
  const text = elements?.length ? plain(value).replace(/\s+/g, ' ') : plain(error.text);
  return { name, label: plain(label), text };
}

// idsOf returns the IDs that follow a request through several services. The ID of a trace comes first.
export function idsOf(e: Entry): NamedId[] {
  const { trace, request_id } = meaningOf(e);
  return [trace, request_id].filter((id) => id !== undefined);
}
