// Levels of lines. Their colours have their names in tokens.css.
import type { Entry, Labels } from './api';
import { isServerError } from './explore/fields/access';

export const levels = ['critical', 'error', 'warn', 'info', 'debug', 'trace', 'unknown'] as const;
export type Level = (typeof levels)[number];

const names: Record<string, Level> = {
  fatal: 'critical', critical: 'critical', crit: 'critical', emerg: 'critical', emergency: 'critical', alert: 'critical', panic: 'critical', error: 'error', err: 'error', eror: 'error',
  warning: 'warn', warn: 'warn', info: 'info', information: 'info', informational: 'info', notice: 'info', debug: 'debug', dbug: 'debug', trace: 'trace',
};

// The store knows a level by these names, as a search does.
export const storedAs: Partial<Record<Level, string>> = { critical: 'critical|fatal|alert|emerg|emergency', info: 'info|notice' };
export const onlyErrors = `| detected_level=~"error|${storedAs.critical}"`;

export const toLevel = (text: string | undefined): Level => names[(text ?? '').toLowerCase()] ?? 'unknown';

export const levelOfLabels = (l: Labels): Level => toLevel(l.detected_level || l.level || l.severity);

export const levelOf = (e: Entry): Level => {
  const m = { ...e.labels, ...e.meta.parsed, ...e.meta.structuredMetadata };
  return isServerError(e) ? 'error' : levelOfLabels(m);
};
