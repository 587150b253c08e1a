// The fields of a JSON or logfmt line, with the names that the parsers of LogQL give them. The page finds them by itself, so
// that they can be clicked and shown in columns before the query has a parser. Where a search reads a line otherwise than these
// parsers, as in plain text, the store sends its pairs.
import type { Entry } from '../../api';
import { accessFields } from './access';

// Node is a value in a line of JSON, at any depth. name is its name in LogQL, and path has the line's own names, as in "items.sku".
// Inside an array, each is the JSON expression for it, as in "items[*].sku". opens and size describe an object or array.
export interface Node { key: string; depth: number; name: string; path: string; each: string; value: string | null; opens: string; size: number }

// values are what the parser extracts. arrays has the values in arrays by their name.
export interface Fields { parser: 'json' | 'logfmt' | ''; values: Map<string, string>; nodes: Node[]; arrays: Map<string, string[]> }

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

// json lists the nodes of a line in their order, as far as the line is JSON. Numbers keep their digits.
function json(line: string): Node[] {
  const out: Node[] = [];
  const open: { node: Node; expression: string }[] = [];
  let key: string | null = null;
  let colon = false;
  for (const [, text, mark, word] of line.matchAll(/[ \t\r\n]*(?:("[^"\\]*(?:\\.[^"\\]*)*")|([{}[\],:])|([^\s,{}[\]":]+))/gsy)) {
    const { node: parent, expression: above = '' } = open.at(-1) ?? {}, element = parent?.opens === '[';
    if (mark === ':') colon = true;
    else if (key !== null && !colon) break;
    else if (mark === '}' || mark === ']') {
      open.pop();
      if (!open.length) break;
      key = null;
    } else if (text && key === null && !element) {
      key = unquote(text);
      colon = false;
    } else if (mark !== ',') {
      const own = key ?? '', value = text ? unquote(text) : mark || word === 'null' ? null : word;
      const expression = !parent ? '' : above + (element ? '[*]' : /^[A-Za-z_]\w*$/.test(own) ? (above && '.') + own : `[${JSON.stringify(own)}]`);
      const node: Node = {
        key: element ? String(parent.size) : own, depth: open.length - 1, value, opens: mark ?? '', size: 0,
        name: mark || element || own.trim() ? join(parent?.name ?? '', own) : '',
        path: parent?.path && own ? `${parent.path}.${own}` : parent?.path || own,
        each: element || parent?.each ? expression : '',
      };
      if (parent) { parent.size++; out.push(node); }
      if (mark) open.push({ node, expression });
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

// isSpelled tells whether a name has characters beyond ASCII, all of which LogQL writes as underscores.
export const isSpelled = (name: string) => /[^\0-\x7f]/.test(name);

// searched returns a label for a field that only a search reads properly, with the stage that sets this label. For a search
// some names mean more than the field, unless they end in _extracted.
export function searched(path: string) {
  const name = nameOf(path.replace(/[^\0-\x7f]/gu, (c) => `u${c.codePointAt(0)!.toString(16)}`), true);
  const typed = /^(service|service_name|level)$/i.test(name) ? `${path}_extracted` : path;
  return { name, path, stage: `| label_format ${name}=\`{{field ${JSON.stringify(typed).replaceAll('`', '_')}}}\`` };
}

// fieldsOf finds the fields of a line. Nulls give no field, and of equal names the first one counts.
export function fieldsOf(line: string): Fields {
  const isJSON = /^\s*\{/.test(line), pairs = !isJSON && line.includes('=');
  const nodes = isJSON ? json(line) : [], values = pairs ? logfmt(line) : new Map<string, string>(), arrays = new Map<string, string[]>();
  for (const { name, each, value, opens } of nodes) {
    if ((opens === '[' || each) && !arrays.has(name)) arrays.set(name, []);
    if (value === null || !name) continue;
    if (each) arrays.get(name)!.push(value); else if (!values.has(name)) values.set(name, value);
  }
  return { parser: nodes.length ? 'json' : values.size ? 'logfmt' : '', values, nodes, arrays };
}

const known = new WeakMap<Entry, Fields>();

// fieldsIn returns the fields of an entry's line. They are found once, when they are first needed.
export function fieldsIn(e: Entry): Fields {
  let f = known.get(e);
  if (!f) known.set(e, f = fieldsOf(e.line));
  return f;
}

// pairsIn returns the values that a search finds in an entry's line, apart from those in arrays.
export function pairsIn(e: Entry): Map<string, string> {
  const { pairs, wrappedPairs } = e.meta, own = pairs ? new Map(Object.entries(pairs)) : fieldsIn(e).values;
  return wrappedPairs ? new Map([...own, ...Object.entries(wrappedPairs)]) : own;
}

// valueOf returns what an entry has under a name, wherever it came from. A parser adds "_extracted" to the name of a label.
export function valueOf(e: Entry, name: string): string {
  const known = e.meta.parsed?.[name] ?? e.meta.structuredMetadata?.[name] ?? e.labels[name];
  if (known !== undefined) return known;
  const { nodes, arrays } = fieldsIn(e), own = name.replace(/_extracted$/, '');
  return pairsIn(e).get(own) ?? arrays.get(own)?.join(', ') ?? accessFields(e).get(name) ?? nodes.find((n) => n.path === own)?.value ?? (name === 'duration' ? e.meta.meaning?.duration?.value : e.meta.structuredMetadata?.[name.replaceAll('.', '_')]) ?? '';
}

// namesOf lists all that an entry has a value for.
export function namesOf(e: Entry): string[] {
  const { arrays } = fieldsIn(e);
  return [e.labels, e.meta.parsed ?? {}, e.meta.structuredMetadata ?? {}].flatMap(Object.keys)
    .concat([...pairsIn(e).keys(), ...accessFields(e).keys()], [...arrays].filter(([, all]) => all.length).map(([name]) => name));
}
