// The levels that the legend of the histogram shows as chosen. It writes a term, and also reads a filter of LogQL.
import { PipelineStage } from '@grafana/lezer-logql';
import { toLevel, type Level } from '../../level';
import { logPart, parse } from '../../logql';
import { addition, isPipe, levelsOf, levelTerm, logqlOf, withLevels } from '../../search/refine';
import { isSearch } from '../../search/terms';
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

// legendOf says which levels a result keeps, and writes the search for other levels.
export function legendOf({ search, asked }: Pick<Shown, 'search' | 'asked'>) {
  const [first = '', ...rest] = search?.terms ?? [asked.trim()], isLog = !isSearch(first);
  const terms = [isLog ? allLevels(first) : first, ...rest];
  const kept = terms.map(levelsOf).find(Boolean) ?? (isLog ? levelsIn(first) : null);
  return { kept, terms, adds: (level: Level) => addition(terms, [...terms, levelTerm([level])]) };
}

// ofAllLevels returns the log query of a result without the levels that it keeps, since the legend counts them all.
export async function ofAllLevels({ search, query, start, end }: Pick<Shown, 'search' | 'query' | 'start' | 'end'>, signal: AbortSignal) {
  const { kept, terms } = legendOf({ search, asked: query });
  // Comparisons are stricter before any pipe, and this one costs no lookups.
  return logPart(kept ? await logqlOf(withLevels(terms.map((term) => (isPipe(term) ? '| limit 1' : term)), []), start, end, signal) : query)!;
}

// turned is what a click on a level makes of those that are shown: only it, once more all, and with Ctrl it alone changes.
export function turned(shown: Level[] | null, all: Level[], one: Level, single: boolean): Level[] {
  const now = shown ?? all;
  const next = single ? (now.includes(one) ? now.filter((l) => l !== one) : [...now, one]) : now.length === 1 && now[0] === one ? all : [one];
  return all.every((l) => next.includes(l)) ? [] : all.filter((l) => next.includes(l));
}
