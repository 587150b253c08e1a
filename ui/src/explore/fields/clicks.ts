// What clicks on a line make of the query. It is written as one would type it, so that people learn the language.
import { DecolorizeExpr, Json, LabelParser, LineFormatExpr, Logfmt, LogfmtParser, PipelineStage, Unpack } from '@grafana/lezer-logql';
import type { SyntaxNode } from '@lezer/common';
import type { Entry } from '../../api';
import { addMatcher, addStage, logPart, parse, quote } from '../../logql';
import services from '../../servicelabels.json';
import { accessFields, accessParser } from './access';
import { fieldsIn, isSpelled, pairsIn, searched } from './fields';

// Value is something of a line that can be clicked. from says what a query needs to know it: a label stands in the selector;
// json, logfmt and access name the parser that finds a field; metadata is there without one, as is what the query has parsed already.
// path is the name that a line of JSON has for it, and stage extracts a value that its parser does not.
export interface Value { name: string; value: string; from: 'label' | 'metadata' | 'parsed' | 'json' | 'logfmt' | 'access'; path?: string; stage?: string }

// valuesOf lists what can be clicked in an entry. What a line says once more under the name of a label is no news: the parsers
// call it "..._extracted".
export function valuesOf(e: Entry): Value[] {
  const list = (set: Record<string, string> | undefined, from: Value['from']) => Object.entries(set ?? {}).map(([name, value]) => ({ name, value, from }));
  const known = [...list(e.meta.structuredMetadata, 'metadata'), ...list(e.labels, 'label')];
  const own = new Map(known.map((v) => [v.name, v.value]));
  const { parser, values } = fieldsIn(e), pairs = pairsIn(e);
  // The logfmt parser keeps the punctuation of text in its names and values. The pairs of the store take their place.
  const misread = ({ name, value }: Value) => !!e.meta.pairs && pairs.get(name) !== value && (values.get(name) === value || (name[0] === '_' && pairs.has(name.slice(1))));
  const parsed = list(e.meta.parsed, 'parsed').filter((v) => !v.name.startsWith('__error') && !misread(v) && own.get(v.name.replace(/_extracted$/, '')) !== v.value);
  const there = new Set(parsed.map((v) => v.name));
  const fields = [...pairs]
    .map(([key, value]): Value => {
      const name = own.has(key) ? `${key}_extracted` : key;
      return { name, value, from: (!e.meta.pairs && parser) || 'logfmt', ...(values.get(key) !== value && searched(name)) };
    })
    .filter((v) => !there.has(v.name) && own.get(v.name.replace(/_extracted$/, '')) !== v.value);
  const access = list(Object.fromEntries(accessFields(e)), 'access').filter((v) => !there.has(v.name) && !own.has(v.name) && !pairs.has(v.name));
  return [...access, ...fields, ...parsed, ...known];
}

// titleOf returns the name of a value in menus and columns.
export const titleOf = ({ name, path = '' }: Value) => (isSpelled(path) ? path : name);

// stages lists the stages of the first pipeline in their order.
function stages(text: string): SyntaxNode[] {
  const out: SyntaxNode[] = [];
  parse(text).iterate({ enter: (n) => { if (n.type.id === PipelineStage) out.push(n.node); } });
  return out;
}

const rewrites = (stage: SyntaxNode) => stage.getChild(LineFormatExpr) ?? stage.getChild(DecolorizeExpr) ?? stage.getChild(LabelParser)?.getChild(Unpack);

export const rewritesLines = (log: string) => stages(log).some(rewrites);

// withParser adds the parser unless the query has it already, behind the last stage that changes lines.
export function withParser(text: string, { name, from, stage }: Value): string {
  // Parsers replace no value, so the stage of a pair in brackets goes before logfmt, which would keep the bracket.
  if (stage && from !== 'parsed') {
    const logfmt = from === 'logfmt' && stages(text).findLast((s) => text.startsWith('| logfmt', s.from));
    return text.includes(stage) ? text : logfmt ? `${text.slice(0, logfmt.from)}${stage} ${text.slice(logfmt.from)}` : addStage(text, stage);
  }
  if (from === 'access') return text.includes(`(?P<${name}>`) || text.includes(accessParser(name)) ? text : addStage(text, accessParser(name));
  if (from !== 'json' && from !== 'logfmt') return text;
  const all = stages(text);
  const since = all.slice(all.findLastIndex(rewrites) + 1);
  const has = since.some((s) => (from === 'json' ? s.getChild(LabelParser)?.getChild(Json) : s.getChild(LogfmtParser)?.getChild(Logfmt) ?? s.getChild(LabelParser)?.getChild(Logfmt)));
  return has ? text : addStage(text, `| ${from}`);
}

export type Op = '=' | '!=' | '>' | '<';

// withoutIds takes out what keeps the lines of one request only. A chart of them would be a single point.
export function withoutIds(text: string): string {
  text = text.replace(/ \| regexp "\(\?P<in_text>(?:\(\?i\))?([\w-]+)\)" \| in_text!=""[^|]+\| drop in_text/, (all, id) => (isIdentifier(id) ? '' : all));
  text = text.replace(/ \| __search__=~(["`])\? (?:[\w.]+:)?"?([\w-]+)"?\1/, (all, _, id) => (isIdentifier(id) ? '' : all));
  for (const s of stages(text).reverse()) {
    const value = /["`](?:\(\?i\))?([^"`]*)["`]$/.exec(text.slice(s.from, s.to));
    if (value && isIdentifier(value[1]) && !/!/.test(text.slice(s.from, s.from + 2))) text = text.slice(0, s.from).trimEnd() + text.slice(s.to);
  }
  return text;
}

// chartOf is the log query whose lines a chart is made of. After a request was followed through all services, these are all lines
// of the service that wrote the value.
function chartOf(text: string, e?: Entry): string {
  const log = logPart(text) ?? text, all = withoutIds(log);
  const label = e && services.find((s) => e.labels[s]);
  return all === log || !label ? all : addMatcher(all, label, '=', e.labels[label]);
}

// countBy counts the lines by a value over time. $__step is the distance of the points in the chart.
export function countBy(text: string, v: Value, e?: Entry): string {
  let log = withParser(chartOf(text, e), v);
  if (v.from !== 'label' && v.from !== 'metadata') log = addStage(log, `| ${v.name}!=""`);
  return `topk(10, sum by (${v.name}) (count_over_time(${log} [$__step])))`;
}

export const countText = (text: string, word: string) => `sum(count_over_time(${logPart(text) ?? text} |= ${quote(word)} [$__step]))`;

// conversion names the function that reads a number with its unit, '' for a plain number, null for what is no number.
export function conversion(value: string): '' | 'duration' | 'bytes' | null {
  if (/^[+-]?\d+(\.\d+)?(e[+-]?\d+)?$/i.test(value)) return '';
  if (/^(\d+(\.\d+)?(ns|us|µs|ms|s|m|h))+$/.test(value)) return 'duration';
  return /^\d+(\.\d+)?\s?([kmgtp]i?)?b$/i.test(value) ? 'bytes' : null;
}

// draw shows the mean of a number over time.
export function draw(text: string, v: Value, e?: Entry): string {
  const by = conversion(v.value);
  const log = withParser(chartOf(text, e), v);
  return `avg_over_time(${log} | unwrap ${by ? `${by}(${v.name})` : v.name} | __error__="" [$__step]) by ()`;
}

// isIdentifier tells whether a value is one that follows a request through several services.
export const isIdentifier = (value: string) => /^([0-9a-f]{16}|[0-9a-f]{32}|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})$/i.test(value);
