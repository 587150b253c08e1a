// Completion of the pipes of a search.
import type { Completion } from '@codemirror/autocomplete';
import { anyError } from '../../level';
import { endOfFilters, strings } from '../../search/terms';

const pipes = {
  stats: 'count(), p95(duration) by route',
  top: '10 customer',
  histogram: 'duration',
  where: 'n>=100',
  sort: 'duration desc',
  limit: '10',
  fields: '_time, status, _msg',
};
const stages = {
  regexp: '`for (?P<user>\\w+)`',
  pattern: '"<_> for <user> <_>"',
  json: '',
  logfmt: '',
  label_format: 'duration_unit="ns"',
  line_format: '"{{.user}}"',
};
const whole = ['count()', `share(${anyError})`, 'first_seen()', 'last_seen()'];
const ofField = ['count_uniq', 'sum', 'min', 'max', 'avg', 'median', 'p95', 'p99'];

const words = (name: string, labels: string[], end = ''): Completion[] =>
  labels.map((label) => ({ label, apply: label + end, section: { name, rank: 0 } }));

// columnsIn returns the names of the columns that a pipe makes.
function columnsIn(pipe: string): string[] {
  if (/^\s*histogram/.test(pipe)) return ['from', 'to', 'count'];
  const parts = pipe
    .replace(/_time:\w+|\bbin\(\w+\)/, '_time')
    .replace(/^\s*top\s+\d*/, 'count,')
    .split(/^\s*stats|\bby\s*\(([^)]*)\)|\bby\b/);
  return parts.flatMap((part = '') =>
    part.split(',').flatMap((name) => name.replace(/.*(\sas\s|\)\s+(?=\w+\s*$))/, '').trim() || []),
  );
}

// pipeOptions returns what may follow a text, which ends before the word that is being typed. It returns undefined
// where terms are written, and { names } where the name of a field is, with the names that only this pipe has.
export function pipeOptions(before: string): Completion[] | { names: string[] } | undefined {
  const [terms, ...parts] = before
    .replace(strings, '""')
    .replace(/:in\(.*\| fields [^)]*\)/, '')
    .split(/(?<=^|\s)\|(?=\s)/);
  // Stages of LogQL, and a where that filters lines, may precede the pipes.
  const first = parts.findIndex((part) => endOfFilters(`|${part}`) === 0);
  const written = parts.slice(first);
  const [, name, rest] = /^\s*(\w*)\s*(.*)/s.exec(written.at(-1) ?? '')!;
  if (!written.length || /\b(share|if)\s*\([^)]*$/.test(rest)) return undefined;
  if (first < 0 && name) return name === 'where' ? undefined : [];
  const isTable = /^\s*(stats|top|histogram)/.test(written[0]);
  if (!name) {
    const fits = written.length === 1 ? /./ : isTable ? /where|sort|limit|fields/ : /limit|fields/;
    const all = Object.entries(/:in\(/.test(terms) ? { ...pipes, fields: 'request_id)' } : pipes).filter(([label]) =>
      fits.test(label),
    );
    const options = (section: string, list: [string, string][]) =>
      list.map(([label, detail]) => ({ ...words(section, [label], ' ')[0], detail }));
    return [...options('Pipes', all), ...options('Stages', terms && first < 0 ? Object.entries(stages) : [])];
  }

  const beginsItem = /(^|[,(]|\b(by|and|or)\s)\s*$/i.test(rest) || (name === 'top' && /^\d+\s+$/.test(rest));
  if (name === 'stats' && !/\([^)]*$|\bby\s+(?!\()/.test(rest)) {
    if (beginsItem || /^by\s*\([^)]*\)\s*$/.test(rest)) {
      return [...words('Functions', whole), ...words('Functions', ofField, '(')];
    }
    return /(?<!\bas)\s$/.test(rest) ? words('Keywords', ['by', 'as', 'if'], ' ') : [];
  }
  if (name === 'limit' || name === 'head' || !beginsItem)
    return name === 'sort' && !/sc\s+$/.test(rest) ? words('Order', ['desc']) : [];
  if (isTable && written.length > 1) return words('Columns', columnsIn(written[0]));
  const isGroup = name === 'stats' && /\bby\b[^)]*$/.test(rest);
  return { names: isGroup ? ['_time:1m', '_time:1h', '_time:1d'] : name === 'fields' ? ['_time', '_msg'] : [] };
}
