// The level filter that the legend of the histogram writes into the query.
import { LineFilter, PipelineStage, Selector } from '@grafana/lezer-logql';
import { storedAs, toLevel, type Level } from '../../level';
import { parse } from '../../logql';
import { levelsOf, levelTerm, withLevels, withLog } from '../../search/refine';
import type { Shown } from '../shown';

const stage = /^\|\s*(?:detected_level|level)\s*(?:=~?)\s*["`]([a-zA-Z|]+)["`]$/;

interface Found { from: number; to: number; levels: Level[] }

const withServerErrors = /\| __search__=~"\? (level(?::\(?[a-z]+(?: OR [a-z]+)*\)?|[<>]=?[a-z]+))"/;

function find(text: string): Found | null {
  const both = withServerErrors.exec(text);
  const kept = both && levelsOf(both[1]);
  if (kept) return { from: both.index, to: both.index + both[0].length, levels: [...new Set(kept)] };
  let found: Found | null = null;
  parse(text).iterate({
    enter: (n) => {
      const m = !found && n.type.id === PipelineStage && stage.exec(text.slice(n.from, n.to));
      if (m) found = { from: n.from, to: n.to, levels: [...new Set(m[1].split('|').map(toLevel))] };
    },
  });
  return found;
}

// levelsIn returns the levels that a query keeps, or null if it keeps all.
export const levelsIn = (text: string): Level[] | null => find(text)?.levels ?? null;

// allLevels takes the filter out of a query.
export function allLevels(text: string): string {
  const at = find(text);
  return at ? text.slice(0, at.from).trimEnd() + (text.slice(at.to).trim() ? ' ' + text.slice(at.to).trimStart() : '') : text;
}

export const levelFilter = (levels: Level[], name = 'detected_level') => {
  const all = levels.map((l) => storedAs[l] ?? l).join('|');
  return `${name}${all.includes('|') ? '=~' : '='}"${all}"`;
};

// levelStage keeps some levels. With access, the responses of 5xx in access logs count as errors, and not as unknown.
export function levelStage(levels: Level[], name?: string, access = false): string {
  const differs = access && !name && (levels.includes('error') || levels.includes('unknown'));
  return differs ? `| __search__=~"? ${levelTerm(levels)}"` : `| ${levelFilter(levels, name)}`;
}

// onlyLevels keeps these levels, or all for an empty list. The filter stands before the parsers, where it is fastest.
export function onlyLevels(text: string, levels: Level[], name?: string, access = false): string {
  const bare = allLevels(text);
  if (!levels.length) return bare;
  let at = 0, filters = true;
  parse(bare).iterate({
    enter: (n) => {
      if (n.type.id === Selector && !at) at = n.to;
      if (n.type.id === PipelineStage && filters) { if (n.node.firstChild?.getChild(LineFilter)) at = n.to; else filters = false; }
    },
  });
  return `${bare.slice(0, at)} ${levelStage(levels, name, access)}${bare.slice(at)}`;
}

// legendOf says which levels a result keeps, what a click on a level adds to the bar, and the query for other levels.
export function legendOf({ search, asked, answer: { entries } }: Shown, access: boolean) {
  if (search && !search.staged) return { kept: search.terms.map(levelsOf).find(Boolean) ?? null, adds: (level: Level) => levelTerm([level]), only: (levels: Level[]) => withLevels(search.terms, levels) };
  // Lines that came before levels were found have them in a label.
  const name = entries.length && entries.every((e) => !e.meta.structuredMetadata?.detected_level && !e.labels.detected_level && e.labels.level) ? 'level' : undefined;
  const log = search?.terms[0] ?? asked;
  return { kept: levelsIn(log), adds: (level: Level) => levelStage([level], name, access), only: (levels: Level[]) => withLog(search, onlyLevels(log, levels, name, access)) };
}

// turned is what a click on a level makes of those that are shown: only it, once more all, and with Ctrl it alone changes.
export function turned(shown: Level[] | null, all: Level[], one: Level, single: boolean): Level[] {
  const now = shown ?? all;
  const next = single ? (now.includes(one) ? now.filter((l) => l !== one) : [...now, one]) : now.length === 1 && now[0] === one ? all : [one];
  return all.every((l) => next.includes(l)) ? [] : all.filter((l) => next.includes(l));
}
