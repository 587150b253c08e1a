// From a search to its LogQL, with what the store says about the lines.
import { queryRange } from '../api';
import { attributesOf, bookkeeping } from '../explore/lines/attributes';
import { quote } from '../logql';
import { compile, inAttribute, isWord, type Known, narrow, wordExpression } from './compile';
import { loadLabels, loadSchema, type Scope } from './schema';
import { type Clause, parseSearch, type Term } from './terms';

// Translation is a query, and a note if the query may find less than the search asks for.
export interface Translation {
  query: string;
  note: string;
}

const probedLines = 50;

// attributesWith finds the attributes that contain a word. LogQL has no filter for "any attribute", so the probe writes
// all values into the line and searches that. It is repeated without the attributes found, until no line is left.
async function attributesWith(word: Term, selector: string, known: Known, scope: Scope, signal?: AbortSignal) {
  const expression = quote(wordExpression(word));
  const ignored = [...known.labels.names, ...bookkeeping].filter((name) => /^[A-Za-z_]\w*$/.test(name));
  const values = `| drop ${ignored.join(', ')} | line_format "{{ range . }}{{ . }}\\n{{ end }}"`;
  const found = new Set<string>();
  for (;;) {
    const others = [...found].map((name) => `| ${inAttribute(name, word, true)}`);
    const query = [selector, `!~ ${expression}`, ...others, values, `|~ ${expression}`].join(' ');
    const { entries } = await queryRange({ ...scope, query, limit: probedLines }, 'Source=ui', signal);
    const before = found.size;
    for (const [name, value] of entries.flatMap(attributesOf)) {
      if (value.toLowerCase().includes(word.text.toLowerCase())) found.add(name);
    }
    if (entries.length < probedLines || found.size === before) return [...found].sort();
  }
}

// How says how much the store is asked. A preview does not look into attributes, which takes a query for each word.
interface How {
  preview?: boolean;
  signal?: AbortSignal;
}

async function translateClauses(all: Clause[], scope: Scope, { preview, signal }: How): Promise<Translation> {
  const known: Known = { labels: { service: 'service_name', names: [] }, fields: new Map(), attributes: new Map() };
  let note = '';
  const failed = (error: Error) => {
    signal?.throwIfAborted();
    note = `The search may miss fields and attributes, because they could not be looked up: ${error.message}`;
  };
  known.labels = (await loadLabels(scope).catch(failed)) ?? known.labels;
  const [selector, clauses] = narrow(scope.selector || `{${known.labels.service}=~".+"}`, all, known.labels);
  const terms = clauses.flat();
  if (terms.some((term) => term.field || !preview)) {
    const schema = await loadSchema(selector, known.labels.service, scope).catch(failed);
    known.fields = schema?.fields ?? known.fields;
    const words = schema?.withAttributes && !preview ? terms.filter((t) => isWord(t, known.labels, known.fields)) : [];
    const probe = async (word: Term) =>
      known.attributes.set(word.text, await attributesWith(word, schema!.withAttributes, known, scope, signal));
    await Promise.all(words.map((word) => probe(word).catch(failed)));
  }
  signal?.throwIfAborted();
  return { query: compile(selector, clauses, known), note };
}

// translate returns the LogQL of a search. It fails only if the signal is aborted.
export const translate = (text: string, scope: Scope, how: How = {}) => translateClauses(parseSearch(text), scope, how);

// follow returns the query for the lines that have an identifier in their text or in an attribute.
export const follow = (id: string, scope: Scope, how: How = {}) =>
  translateClauses([[{ text: id, not: false, exact: true }]], scope, how);
