// The fields of a JSON or logfmt line, with the names that the parsers of LogQL give them. The page finds them by itself, so
// that they can be clicked and shown in columns before the query has a parser.
import type { Entry } from '../../api';
import { accessFields } from './access';

export interface Fields { parser: 'json' | 'logfmt' | ''; values: Map<string, string> }

const nameOf = (key: string, first: boolean) => {
  const name = key.trim().replace(/[^A-Za-z0-9_]/gu, '_');
  return first && /^\d/.test(name) ? '_' + name : name;
};
const join = (prefix: string, key: string) => {
  const name = nameOf(key, prefix === '');
  return prefix && name ? `${prefix}_${name}` : prefix || name;
};
// clean replaces half a surrogate pair, as the parsers do.
const clean = (text: string) => text.replace(/\p{Surrogate}/gu, '\ufffd');
// unquote reads \' as an apostrophe, and keeps a string with another invalid escape as it is written.
const unquote = (quoted: string): string => {
  const escaped = quoted.replace(/\\./gs, (pair) => (pair === "\\'" ? "'" : pair));
  try { return clean(JSON.parse(escaped)); } catch { return clean(quoted.slice(1, -1)); }
};

// json reads as far as the line is JSON. Numbers keep their digits; arrays and nulls give no field, and of equal names the
// first one counts.
function json(line: string): Map<string, string> {
  const out = new Map<string, string>();
  const open: string[] = [];
  let key: string | null = null;
  let colon = false;
  let arrays = 0;
  for (const [, text, mark, word] of line.matchAll(/[ \t\r\n]*(?:("[^"\\]*(?:\\.[^"\\]*)*")|([{}[\],:])|([^\s,{}[\]":]+))/gsy)) {
    if (arrays) {
      if (mark === '[') arrays++;
      if (mark === ']' && --arrays === 0) key = null;
    } else if (mark === ':') colon = true;
    else if (key !== null && !colon) break;
    else if (mark === '{') {
      open.push(open.length ? join(open.at(-1)!, key ?? '') : '');
      key = null;
    } else if (mark === '}') {
      open.pop();
      if (!open.length) break;
      key = null;
    } else if (mark === '[') arrays = 1;
    else if (text && key === null) {
      key = unquote(text);
      colon = false;
    } else if (text || word) {
      const value = text ? unquote(text) : word === 'null' ? null : word;
      const name = nameOf(key ?? '', !open.at(-1)) && join(open.at(-1)!, key ?? '');
      if (value !== null && name && !out.has(name)) out.set(name, value);
      key = null;
    }
  }
  return out;
}

// logfmt takes a line for logfmt if it has two pairs, nothing but one, or one whose name is more than a letter.
function logfmt(line: string): Map<string, string> {
  const out = new Map<string, string>();
  let words = 0;
  for (const [, key = '', text, bare] of line.matchAll(/([^\s="]+)(?:=(?:("[^"\\]*(?:\\.[^"\\]*)*")|((?!")\S*))|(?!\S))|\S+/gs)) {
    words++;
    const value = text ? unquote(text) : bare && clean(bare);
    const name = nameOf(key, true);
    if (value && /^[A-Za-z_][\w.\-/@]*$/.test(key) && !out.has(name)) out.set(name, value);
  }
  return out.size > 1 || words === 1 || [...out.keys()].some((name) => name.length > 1) ? out : new Map();
}

const none: Fields = { parser: '', values: new Map() };

export function fieldsOf(line: string): Fields {
  const parser = /^\s*\{/.test(line) ? 'json' : 'logfmt';
  const values = parser === 'json' ? json(line) : line.includes('=') ? logfmt(line) : none.values;
  return values.size ? { parser, values } : none;
}

const known = new WeakMap<Entry, Fields>();

// fieldsIn returns the fields of an entry's line. They are found once, when they are first needed.
export function fieldsIn(e: Entry): Fields {
  let f = known.get(e);
  if (!f) known.set(e, f = fieldsOf(e.line));
  return f;
}

// valueOf returns what an entry has under a name, wherever it came from. A parser adds "_extracted" to the name of a label.
export const valueOf = (e: Entry, name: string) =>
  e.meta.parsed?.[name] ?? e.meta.structuredMetadata?.[name] ?? e.labels[name] ?? fieldsIn(e).values.get(name.replace(/_extracted$/, '')) ??
  accessFields(e.line).get(name) ?? '';

// namesOf lists all that an entry has a value for.
export const namesOf = (e: Entry) => [e.labels, e.meta.parsed ?? {}, e.meta.structuredMetadata ?? {}].flatMap(Object.keys).concat(...fieldsIn(e).values.keys(), ...accessFields(e.line).keys());
