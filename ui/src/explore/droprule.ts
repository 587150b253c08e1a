// The ingest rule that drops the lines of a pattern.
import type { SyntaxNode } from '@lezer/common';
import { addMatcher, parse } from '../logql';
import type { Kind } from './wildcards';

// filtersOf returns the selector and the filters of a log query. It returns null if they depend on another stage, which
// a rule cannot have: a label filter on a parser, or the pattern on a stage that rewrites the line.
function filtersOf(query: string): string | null {
  const text = (n: SyntaxNode) => query.slice(n.from, n.to);
  const matchers: string[] = [];
  const filters: string[] = [];
  let parsed = false;
  let possible = true;
  parse(query).iterate({
    enter: ({ name, node, type }) => {
      if (type.isError) possible = false;
      if (name === 'Matcher') matchers.push(text(node));
      if (name !== 'PipelineStage') return true;
      // The exclusion of a pattern has three stages (pkg/analysis/patterns/selection.go). A rule spares all lines of its text.
      const [, quote, excluded] = /^\| regexp (.).*\(\?P<in_pattern>(.*)\)\)\$\1$/s.exec(text(node)) ?? [];
      if (quote) filters.push(`!~ ${quote}(?s)^${excluded}$${quote}`);
      if (quote || /^\| (label_format )?in_pattern=""( or |$)/.test(text(node))) return false;
      const onLabels = node.getChild('LabelFilter');
      if (node.getChild('LineFilters') || (onLabels && !parsed)) filters.push(text(node));
      else if (onLabels || /^\|\s*(line_format|decolorize|unpack)/.test(text(node))) possible = false;
      else parsed = true;
      return false;
    },
  });
  return possible ? [`{${matchers.join(', ')}}`, ...filters].join(' ') : null;
}

// matchOf returns the match of the rule for one of the patterns of a query, or null if a rule cannot select its lines.
export function matchOf(query: string, kind: Kind, all: Kind[]): string | null {
  let match = filtersOf(query);
  if (match === null || !kind.selection.rule || query.includes('__tenant_id__')) return null;
  const service = kind.services.length === 1 && kind.services[0];
  // A store that discovers no service names still reports unknown ones, which no filter would match.
  if (service && (service !== 'unknown_service' || all.some((o) => o.services.join() !== service))) {
    match = addMatcher(match, 'service_name', '=', service);
  }
  return `${match} ${kind.selection.rule}`;
}

// scalar writes a string of YAML: in single quotes, unless it has a character that needs an escape.
function scalar(text: string): string {
  const unprintable = /[\p{Cc}\u2028\u2029\ufeff\ufffe\uffff]/gu;
  if (text.search(unprintable) < 0) return `'${text.replaceAll("'", "''")}'`;
  return JSON.stringify(text).replace(unprintable, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

// ruleOf returns a file of rules with one rule. tenants is a value of X-Scope-OrgID.
export function ruleOf(match: string, kind: Kind, tenants: string): string {
  const service = kind.services.length === 1 ? kind.services[0] : '';
  const words = `drop ${service} ${kind.message.replaceAll('<_>', ' ')}`.toLowerCase().match(/[\p{L}\p{N}]{1,20}/gu)!;
  const lines = ['rules:', `  - name: ${words.slice(0, 7).join('-')}`, `    match: ${scalar(match)}`];
  // fake is the only tenant of a store without tenants, and * is all of them.
  if (!['', 'fake', '*'].includes(tenants)) lines.push(`    tenants: [${tenants.split('|').map(scalar).join(', ')}]`);
  return `${lines.join('\n')}\n    action: drop\n`;
}
