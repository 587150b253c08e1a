// LogQL in CodeMirror: colours and errors from the grammar.
import { HighlightStyle, LRLanguage, LanguageSupport, syntaxHighlighting } from '@codemirror/language';
import { linter, type Diagnostic } from '@codemirror/lint';
import { Decoration, MatchDecorator, ViewPlugin } from '@codemirror/view';
import { styleTags, tags as t } from '@lezer/highlight';
import { parser } from '@grafana/lezer-logql';
import { callPattern } from '../../functions';
import { firstError } from '../../logql';
import { isSearch } from '../../search/terms';
import { LokiError, request } from '../../api';
import type { Fault } from '../answer';

const highlighting = styleTags({
  'Identifier LabelName GroupingLabel': t.labelName,
  String: t.string,
  'Number Duration Bytes': t.number,
  LineComment: t.comment,
  'Json Logfmt Unpack Pattern Regexp Unwrap LabelFormat LineFormat Decolorize Drop Keep ParserFlag': t.keyword,
  'By Without On Ignoring GroupLeft GroupRight Bool Offset And Or Unless': t.modifier,
  'Sum Avg Count Max Min Stddev Stdvar Topk Bottomk Sort Sort_Desc LabelReplace Vector Ip': t.function(t.variableName),
  'CountOverTime Rate RateCounter BytesOverTime BytesRate AvgOverTime SumOverTime MinOverTime MaxOverTime StddevOverTime StdvarOverTime QuantileOverTime FirstOverTime LastOverTime AbsentOverTime BytesConv DurationConv DurationSecondsConv':
    t.function(t.variableName),
  'PipeExact PipeMatch PipePattern Nre Neq Npa Re Eq Eql Gtr Gte Lss Lte Pipe Add Sub Mul Div Mod Pow': t.operator,
});

const style = HighlightStyle.define([
  { tag: t.labelName, class: 'tok-label' }, { tag: t.string, class: 'tok-string' }, { tag: t.number, class: 'tok-number' },
  { tag: t.comment, class: 'tok-comment' }, { tag: t.keyword, class: 'tok-keyword' }, { tag: t.modifier, class: 'tok-keyword' },
  { tag: t.function(t.variableName), class: 'tok-function' }, { tag: t.operator, class: 'tok-operator' },
]);

const language = LRLanguage.define({ name: 'logql', parser: parser.configure({ props: [highlighting] }), languageData: { closeBrackets: { brackets: ['(', '[', '{', '"', '`'] }, commentTokens: { line: '#' } } });

// The grammar lacks these functions, so they get their colour by their names.
const lacked = new MatchDecorator({ regexp: new RegExp(`\\bapprox_count_distinct\\b|${callPattern}`, 'g'), decoration: Decoration.mark({ class: 'tok-call' }) });
const ownFunctions = ViewPlugin.define(
  (view) => ({ marks: lacked.createDeco(view), update(u) { this.marks = lacked.updateDeco(u, this.marks); } }),
  { decorations: (plugin) => plugin.marks },
);

export const logql = () => new LanguageSupport(language, [syntaxHighlighting(style), ownFunctions]);

// offsetOf turns the "line L, col C" of the server's message into an offset of the text, or -1.
export function offsetOf(text: string, message: string): number {
  const m = /line (\d+), col(?:umn)? (\d+)/.exec(message);
  if (!m) return -1;
  const lines = text.split('\n');
  const line = Math.min(Number(m[1]), lines.length) - 1;
  const before = lines.slice(0, line).reduce((n, l) => n + l.length + 1, 0);
  return Math.min(before + [...lines[line]].slice(0, Number(m[2]) - 1).join('').length, text.length);
}

// syntaxError asks the store about LogQL. Its messages say what was expected.
async function syntaxError(text: string): Promise<string> {
  if (text.trim() === '') return '';
  try {
    // The page puts a duration in the place of $__step; here it is one of the same length, so that places stay.
    await request('/loki/api/v1/format_query', { query: text.replace(/\$__(step|auto|interval)/g, (m) => '1m'.padStart(m.length, '0')) });
    return '';
  } catch (e) {
    if (!(e instanceof LokiError)) return '';
    try { return JSON.parse(e.message).error ?? e.message; } catch { return e.message; }
  }
}

// problems checks LogQL while it is typed. A search is checked only when it runs, since its translation reads data.
async function problems(text: string, fault?: Fault | null): Promise<Diagnostic[]> {
  const message = !isSearch(text) ? await syntaxError(text) : fault?.query === text && fault.message.startsWith('parse error') && fault.message;
  if (!message) return [];
  let from = offsetOf(text, message);
  if (from < 0) from = firstError(text)?.from ?? text.length - 1;
  from = Math.max(0, Math.min(from, text.length - 1));
  const word = (isSearch(text) ? /^\S+/ : /^[\w.]+/).exec(text.slice(from));
  return [{ from, to: Math.min(text.length, from + (word ? word[0].length : 1)), severity: 'error', message }];
}

export function checks(fault: () => Fault | null | undefined) {
  let checked = fault();
  return linter((view) => problems(view.state.doc.toString(), (checked = fault())), { delay: 400, needsRefresh: () => checked !== fault() });
}
