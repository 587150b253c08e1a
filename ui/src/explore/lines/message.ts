// What a line says: its message first, and the fields that stand quietly behind it.
import type { Entry } from '../../api';
import { toLevel } from '../../level';
import { fieldsIn } from '../fields/fields';

export interface Said { message: string; name: string; rest: [name: string, value: string][] }

// Names of messages, the best first, and names of what stands in columns of its own: the time and the level.
const messages = ['msg', 'message', '_message', 'log', 'event', 'short_message', 'text', 'body', 'error', 'err'];
export const own = /^(ts|time|timestamp|_timestamp|datetime|level|severity|lvl|log_level|detected_level)$/;
// What belongs to no single line comes last.
const late = /(^|_)(trace|span|request|correlation)_?id$/i;

const pairs = /[^\s="]+=(?:"[^"\\]*(?:\\.[^"\\]*)*"|[^\s"]*)/gs;

// structured tells whether a line has nothing but its fields, so that no text is lost when they are shown instead.
function structured(line: string, parser: string): boolean {
  if (parser === 'json') return line.trimEnd().endsWith('}');
  return parser === 'logfmt' && line.replace(pairs, '').trim() === '';
}

const known = new WeakMap<Entry, Said | null>();

// saidBy takes a line apart, or returns null for plain text.
export function saidBy(e: Entry): Said | null {
  let said = known.get(e);
  if (said !== undefined) return said;
  const { parser, values } = fieldsIn(e);
  said = null;
  if (values.size && structured(e.line, parser)) {
    const name = messages.find((m) => values.get(m)) ?? '';
    const rest = [...values].filter(([n, v]) => n !== name && v !== '' && !(own.test(n) && (!/l(e?ve?)l|severity/.test(n) || toLevel(v) !== 'unknown')));
    said = { message: values.get(name) ?? '', name, rest: [...rest.filter(([n]) => !late.test(n)), ...rest.filter(([n]) => late.test(n))] };
  }
  known.set(e, said);
  return said;
}

// headOf is the message of a line in one piece of text.
export const headOf = (e: Entry) => saidBy(e)?.message || e.line;

// traceOf returns the name and value of what follows a request through several services.
export function traceOf(e: Entry): [string, string] | null {
  const all = { ...e.labels, ...Object.fromEntries(fieldsIn(e).values), ...e.meta.structuredMetadata, ...e.meta.parsed };
  const found = Object.entries(all).find(([n, v]) => /^(trace_?id|otel_trace_id|trace|request_?id|correlation_?id)$/i.test(n) && v.length >= 8 && !/^(0+|none|null)$/.test(v));
  return found ?? null;
}
