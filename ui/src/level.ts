// Levels of lines. Their colours have their names in tokens.css.
import type { Entry, Labels } from './api';
import spellings from './levelnames.json';

export const levels = ['critical', 'error', 'warn', 'info', 'debug', 'trace', 'unknown'] as const;
export type Level = (typeof levels)[number];

// The tests of pkg/format/logline write the table.
const names = new Map(Object.entries(spellings).flatMap(([level, all]) => all.split(' ').map((name) => [name, level as Level])));

// anyError is the term for errors and all that is worse.
export const anyError = 'level>=error';
export const onlyErrors = `| __search__=~"? ${anyError}"`;

export const toLevel = (text: string | undefined): Level => names.get((text ?? '').toLowerCase()) ?? 'unknown';

// rankOf orders by urgency. Critical lines, errors and warnings have the ranks 0 to 2, and all other lines 3.
export const rankOf = ({ level }: { level: string }) => Math.min(3, levels.indexOf(toLevel(level)));

// sparkKind is the colour of the course of some lines.
export const sparkKind = (of: { level: string }) => (['e', 'e', 'w', 'i'] as const)[rankOf(of)];

export const levelOfLabels = (l: Labels): Level => toLevel(l.detected_level || l.level || l.severity);

export const levelOf = (e: Entry): Level => {
  const m = { ...e.labels, ...e.meta.parsed, ...e.meta.structuredMetadata };
  const level = e.meta.meaning?.level ? toLevel(e.meta.meaning.level) : levelOfLabels(m);
  return Number(e.meta.request?.status) >= 500 && level !== 'critical' ? 'error' : level;
};
