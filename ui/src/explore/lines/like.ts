// Lines like one: the same message with other numbers, names and times in it.
import type { Entry, Labels } from '../../api';
import { Identifier, Matcher } from '@grafana/lezer-logql';
import { toLevel } from '../../level';
import { parse, quote, selectorOf } from '../../logql';
import { plain } from './ansi';
import { accessFields } from '../fields/access';
import services from '../../servicelabels.json';
import { headOf, meaningOf } from './message';
import { isBad } from '../charts/rise';

// What differs from line to line: words with a digit in them, and what stands in quotes or brackets of its own.
const varies = /(?:"[^"]*"|'[^']*'|[^\s,;:()[\]{}="']*\d[^\s,;()[\]{}="']*)/g;
const longest = 160;

// likeStage is the line filter that finds lines like an entry.
export function likeStage(e: Entry): string {
  // Requests are alike if they have the same method, status and beginning of the path.
  const access = accessFields(e), path = access.get('path')?.replace(/[^/]*\d.*|<.*/, '');
  if (path && !e.line.includes(`" ${access.get('status')} `)) {
    return `| __search__=~${quote(`? method:${access.get('method')} status:${access.get('status')} path:${path.replace(/[\s()"].*/, '')}*`)}`;
  }
  if (path) return `|> ${quote(`<_>"${access.get('method')} ${path}<_>" ${access.get('status')} <_>`)}`;
  const head = headOf(e).split('\n')[0];
  // The filter looks at the line as it was sent, where a message in JSON has escapes.
  const escaped = (text: string) => JSON.stringify(text).slice(1, -1);
  const sent = [head, escaped(escaped(head))].find((text) => e.line.includes(text)) ?? escaped(head);
  const text = (plain(sent) === sent && e.line.includes(sent) ? sent : plain(sent)).slice(0, longest);
  const parts = text.replace(/<_>/g, ' ').replace(varies, '\0').split('\0').map((p) => p.trimEnd() === '' ? ' ' : p);
  const fixed = parts.filter((p) => p.trim().length > 1);
  if (!fixed.length) return `|= ${quote(text)}`;
  if (parts.length === 1 && text.length < longest) return `|= ${quote(text)}`;
  // A wildcard matches one character at least.
  const before = e.line.startsWith(fixed[0].trim()) ? '' : '<_>', after = e.line.endsWith(fixed.at(-1)!.trim()) ? '' : '<_>';
  return fixed.length === 1 ? `|= ${quote(fixed[0].trim())}` : `|> ${quote(before + fixed.map((p) => p.trim()).join('<_>') + after)}`;
}

export const serviceLabelOf = (l: Labels) => services.find((s) => l[s]) ?? Object.keys(l)[0];

export const whoOf = (e: Entry) => e.labels[serviceLabelOf(e.labels)] ?? '';

// ownSelector selects what the same service wrote.
export const ownSelector = (e: Entry) => `{${serviceLabelOf(e.labels)}=${quote(whoOf(e))}}`;

// likeQuery finds the lines like one. What is an error is like errors only, and only like those with the same cause.
export function likeQuery(e: Entry, sameError = meaningOf(e).same_error): string {
  const level = e.meta.structuredMetadata?.detected_level ?? '';
  const stages = [e.line.trim() && likeStage(e), sameError, isBad(toLevel(level)) && `| detected_level=${quote(level)}`];
  return [ownSelector(e), ...stages].filter(Boolean).join(' ');
}

// places are labels that whole systems share.
const places = ['env', 'environment', 'cluster', 'region', 'stage', 'datacenter', 'dc'];

// allServices selects what all services wrote: of the query's selector, only what whole systems share stays.
export function allServices(query: string, e: Entry): string {
  const selector = selectorOf(query) ?? '{}', kept: string[] = [];
  parse(selector).iterate({
    enter: (n) => {
      if (n.type.id !== Matcher) return;
      const name = n.node.getChild(Identifier);
      const own = name && selector.slice(name.from, name.to);
      if (own && places.includes(own)) kept.push(selector.slice(n.from, n.to));
    },
  });
  return `{${kept.some((m) => !/!/.test(m)) ? kept.join(', ') : `${serviceLabelOf(e.labels)}=~".+"`}}`;
}
