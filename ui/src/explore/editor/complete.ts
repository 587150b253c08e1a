// Completion of labels, values, functions and stages. What fits follows from the text before the cursor.
import { completionStatus, pickedCompletion, startCompletion, type Completion, type CompletionContext, type CompletionResult } from '@codemirror/autocomplete';
import type { EditorView } from '@codemirror/view';
import { detectedFields, labelNames, labelValues } from '../../api';
import { readChanged, type Row } from '../../changed/read';
import { acrossLevels } from './kinds';
import { callPattern, functions as ofPromQL } from '../../functions';
import { logPart } from '../../logql';
import { rangeOpNames, rangeOps } from '../../rangeops';
import { logqlOf } from '../../search/refine';
import { isSearch } from '../../search/terms';
import { phrase } from '../../search/write';
import { bytes, plural } from '../../units';
import { sizesOf } from '../services';
import { pipeOptions } from './completepipes';
import { termOptions } from './completesearch';
import { once } from './once';
import type { Scope } from './props';

const call = (label: string, detail: string): Completion => ({ label, detail, type: 'function', apply: label + '(' });
const range = rangeOpNames.filter((n) => !rangeOps[n].field).map((n) => call(n, 'over a range'));
const vector = 'sum avg min max count stddev stdvar topk bottomk sort sort_desc'.split(' ').map((n) => call(n, 'aggregate series'));
const other = [call('approx_count_distinct', 'distinct values of a field: (field, {…} [5m])'), call('label_replace', 'set a label from a regular expression')];
const calls = Object.entries(ofPromQL).map(([name, f]) => call(name, `${f.signature.slice(name.length)} ${f.summary}`));
// Until it has a selector, such a text would run as a search. But LogQL is the likelier way to go on.
const beginsWithCall = new RegExp(`^${callPattern}\\(`);
const stages: Completion[] = [
  ['json', 'labels from JSON'], ['logfmt', 'labels from key=value'], ['pattern', 'labels from a pattern'], ['regexp', 'labels from named groups'], ['unpack', 'labels packed by Promtail'],
  ['line_format', 'rewrite the line'], ['label_format', 'rename or compute labels'], ['drop', 'remove labels'], ['keep', 'keep only these labels'],
  ['decolorize', 'remove color codes'], ['unwrap', 'use a label as the value'],
].map(([label, detail]) => ({ label, detail, type: 'keyword' }));
const modifiers: Completion[] = ['by', 'without', 'on', 'ignoring', 'group_left', 'group_right', 'offset', 'bool', 'and', 'or', 'unless'].map((label) => ({ label, type: 'keyword' }));

const text = (label: string, detail = ''): Completion => ({ label, detail, type: 'text' });

// insert writes a completion and puts the cursor behind it. What stands there already, such as the end of a quotation that the editor
// wrote, is not written twice.
const insert = (text: string, behind = '') => (view: EditorView, c: Completion, from: number, to: number) => {
  let n = 0;
  while (n < behind.length && view.state.doc.sliceString(to, to + n + 1) === behind.slice(0, n + 1)) n++;
  view.dispatch({ changes: { from, to: to + n, insert: text + behind }, selection: { anchor: from + text.length + behind.length }, annotations: pickedCompletion.of(c), userEvent: 'input.complete' });
};

// matcher writes the name of a label with an empty value, in which the cursor then is.
const matcher = (name: string) => (view: EditorView, c: Completion, from: number, to: number) => {
  const rest = view.state.doc.sliceString(to, to + 2), written = /^\s*[=!]/.test(rest);
  view.dispatch({ changes: { from, to, insert: written ? name : `${name}=""` }, selection: { anchor: from + name.length + (written ? 0 : 2) }, annotations: pickedCompletion.of(c), userEvent: 'input.type' });
};

// whole replaces all that is written.
const whole = (query: string) => (view: EditorView, c: Completion) => view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: query }, selection: { anchor: query.length }, annotations: pickedCompletion.of(c) });

const functions = [...range, ...vector, ...other, ...calls];
// Names such as time and month are words that people search for, so a search gets them only on request.
const notWords = functions.filter((f) => !calls.includes(f) || f.label === 'vector');

// words completes a search. Plain words are also offered as a phrase, and as the patterns of the lines that have them. A first word
// may be the beginning of a function.
async function words(text: string, scope: Scope, ctx: CompletionContext): Promise<CompletionResult> {
  const found = await termOptions(ctx.state.doc.sliceString(0, ctx.pos), scope).catch(() => ({ from: ctx.pos, options: [] }));
  const options = [...found.options, ...(ctx.explicit ? functions : notWords).filter((f) => f.label.startsWith(text)).map((f) => ({ ...f, section: { name: 'LogQL', rank: 1 } }))];
  if (text.length > 2 && !/[=:<>"{(*]|(^|\s)(-|\||OR\b|NOT\b|AND\b)/.test(text)) {
    const option = (label: string, search: string) => ({ label, detail: search, type: 'search', section: { name: 'Search', rank: 2 }, apply: whole(search) });
    options.push(...(/\s/.test(text) ? [option('Lines with all words', text), option('Lines with the phrase', phrase(text))] : [option('Lines with the word', text)]), ...patterns.get(text) ?? []);
    if (!patterns.has(text)) findPatterns(text, scope, ctx).catch(() => undefined);
  }
  return { from: found.from, options, filter: false };
}

const pause = 400; // milliseconds without a key, after which somebody may look
const wait = (ms: number) => new Promise<undefined>((done) => setTimeout(done, ms));

// patterns finds the kinds of lines that have the words, once nobody has typed for a moment, and offers them then.
const patterns = new Map<string, Completion[]>();
async function findPatterns(text: string, { start, end }: Scope, ctx: CompletionContext) {
  const stop = new AbortController();
  ctx.addEventListener('abort', () => stop.abort(), { onDocChange: true });
  await wait(pause);
  const { view } = ctx, here = () => view?.state.doc === ctx.state.doc && completionStatus(view.state) === 'active';
  if (!view || !here()) return;
  let rows: Row[] = [];
  const query = await logqlOf(text, start, end, stop.signal);
  await readChanged({ query, from: start, to: end, otherFrom: start - 1e3, otherTo: start }, (a) => { rows = a.rows; }, stop.signal, true);
  if (patterns.size > 100) patterns.clear();
  patterns.set(text, acrossLevels(rows).slice(0, 3).map((r) => ({ label: r.value.replaceAll('<_>', '…'), detail: `${r.service}, ${plural(r.lines, 'line')}`, type: 'text', section: { name: 'Patterns', rank: 3 }, apply: whole(r.logql) })));
  if (here()) startCompletion(view);
}

// openSelector returns the text after the last "{" that is not closed before the cursor, or null.
function openSelector(before: string): string | null {
  let open = -1, quote = '';
  for (let i = 0; i < before.length; i++) {
    const c = before[i];
    if (quote) {
      if (c === '\\' && quote === '"') i++;
      else if (c === quote) quote = '';
    } else if (c === '"' || c === '`') quote = c;
    else if (c === '{') open = i;
    else if (c === '}') open = -1;
  }
  return open < 0 ? null : before.slice(open + 1);
}

// others are the complete matchers of a selector that is being written; they narrow down what is offered.
function others(inside: string): string {
  const done = inside.match(/[\w]+\s*(=~|!~|!=|=)\s*("(?:[^"\\]|\\.)*"|`[^`]*`)\s*(?=,)/g) ?? [];
  return done.length ? `{${done.join(',')}}` : '';
}

export function completion(scope: () => Scope) {
  return async (ctx: CompletionContext): Promise<CompletionResult | null> => {
    const before = ctx.state.doc.sliceString(0, ctx.pos);
    const { start, end } = scope();
    const all = ctx.state.doc.toString().trim();
    const inside = openSelector(before);
    const inLogQL = before.trimStart()[0] === '{' && !isSearch(before);
    if (inside === null && ((isSearch(all) && !inLogQL && !beginsWithCall.test(all)) || (!all && ctx.explicit))) return words(all, scope(), ctx);
    if (inside !== null) {
      const value = /([A-Za-z_][\w]*)\s*(=~|!~|!=|=)\s*"([^"]*)$/.exec(inside);
      if (value) {
        const query = others(inside);
        // The store also lists the values of structured metadata, which no selector matches.
        if (!(await once(`n ${query}`, () => labelNames(start, end, query))).includes(value[1])) return null;
        const [values, sizes] = await Promise.all([
          once(`v ${value[1]} ${query}`, () => labelValues(value[1], start, end, query)), Promise.race([once(`s ${value[1]} ${query}`, () => sizesOf(value[1], query, start, end)), wait(pause)]).catch(() => undefined),
        ]).then(([values, sizes]) => [values, sizes ?? new Map<string, number>()] as const);
        // Those that wrote the most come first.
        const order = [...values].sort((a, b) => (sizes.get(b) ?? 0) - (sizes.get(a) ?? 0));
        return { from: ctx.pos - value[3].length, options: order.slice(0, 1000).map((v, i) => ({ ...text(v, sizes.has(v) ? bytes(sizes.get(v)!) : ''), boost: Math.max(-99, 99 - i), section: `Values of ${value[1]}`, apply: insert(JSON.stringify(v).slice(1, -1), '"') })), validFor: /^[^"]*$/ };
      }
      const name = /(?:^|,)\s*([A-Za-z_]?\w*)$/.exec(inside);
      if (!name) return null;
      const query = others(inside);
      const names = await once(`n ${query}`, () => labelNames(start, end, query));
      return { from: ctx.pos - name[1].length, options: names.map((n) => ({ ...text(n), type: 'property', apply: matcher(n) })), validFor: /^\w*$/ };
    }
    const word = ctx.matchBefore(/[A-Za-z_]\w*/);
    const from = word ? word.from : ctx.pos;
    const left = before.slice(0, from).trimEnd();
    if (left.endsWith('|')) {
      if (!word && !ctx.explicit && !before.endsWith(' ')) return null;
      const query = logPart(before.slice(0, before.lastIndexOf('|')));
      const fields = query ? await once(`f ${query}`, () => detectedFields(query, start, end)).catch(() => []) : [];
      return { from, options: [...stages, ...(inLogQL ? pipeOptions('| ') as Completion[] : []).map((pipe) => ({ ...pipe, section: undefined, type: 'keyword' })), ...fields.map((f) => ({ ...text(f.label, f.type), type: 'property' }))], validFor: /^\w*$/ };
    }
    if (/\|\s*unwrap$/.test(left)) return { from, options: [{ label: '__timestamp__', detail: 'the time of the line, in seconds', type: 'property' }], validFor: /^\w*$/ };
    const grouping = /\b(by|without|on|ignoring|group_left|group_right)\s*\([^)]*$/.test(left + '(') && /\b(by|without|on|ignoring|group_left|group_right)\s*\([^)]*$/.test(before);
    if (grouping) {
      const names = await once('n ', () => labelNames(start, end));
      return { from, options: names.map((n) => ({ ...text(n), type: 'property' })), validFor: /^\w*$/ };
    }
    if (!word && !ctx.explicit) return null;
    return { from, options: [...functions, ...modifiers], validFor: /^\w*$/ };
  };
}
