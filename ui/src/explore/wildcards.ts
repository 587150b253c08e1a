// The wildcards of a pattern as fields. The store names them, and writes the stages that extract them.
import type { Entry } from '../api';
import { statisticsOf } from '../search/pipes';
import type { Acts, Selection } from './fields/choices';

export interface Wildcard {
  name: string;
  stage: string;
  number?: boolean;
}

// Kind is a pattern with the selection of its lines, and with the wildcards of its message.
export interface Kind {
  message: string;
  level: string;
  services: string[];
  selection: Selection & { exclusion?: string; rule?: string };
  wildcards: Wildcard[];
}

// valuesChoice shows the most frequent values of a wildcard, or the distribution and the sum of its numbers.
export function valuesChoice({ selection }: Kind, { name, stage, number }: Wildcard, acts: Acts) {
  const pipes = number ? statisticsOf(name) : `top ${name}`;
  return {
    text: `Values of ${name}`,
    code: `| ${pipes}`,
    act: () => acts.narrow({ ...selection, stages: `${selection.stages} ${stage}` }, pipes),
  };
}

// wildcardEnds returns the offsets at which the wildcards of a message begin and end in a line, or null.
function wildcardEnds(message: string, line: string, after = 0): number[][] | null {
  const [first, ...literals] = message.split('<_>');
  const start = line.indexOf(first, after);
  if (start < 0) return null;
  const ends = [];
  let from = start + first.length;
  for (const literal of literals) {
    // The path of a request ends at a space, and any other message with its line.
    const to = line.indexOf(literal || (/^[A-Z]+ \//.test(message) ? ' ' : '\n'), from + 1);
    if (to < 0) return null;
    ends.push([from, to]);
    from = to + literal.length;
  }
  // A leading wildcard must not take the words of the header.
  const nextWord = line.indexOf(' ', start) + 1;
  return (!first && nextWord && wildcardEnds(message, line, nextWord)) || ends;
}

// wildcardAt finds the wildcard that a word of an entry's message belongs to. from and to are the word's offsets.
export function wildcardAt(kinds: Kind[], { labels, meta }: Entry, text: string, from: number, to: number) {
  // The store mines the beginning of the first line.
  const line = `${text.slice(0, 3000).split('\n')[0]}\n `;
  const literalLength = (kind: Kind) => kind.message.replaceAll('<_>', '').length;
  const isOwn = ({ level, services, message }: Kind) =>
    [meta.structuredMetadata?.detected_level ?? level, meta.meaning?.level].includes(level) &&
    (!labels.service_name || services.includes(labels.service_name)) &&
    wildcardEnds(message, line);
  const [kind] = kinds.filter(isOwn).sort((a, b) => literalLength(b) - literalLength(a));
  const wildcard = kind?.wildcards[wildcardEnds(kind.message, line)!.findIndex(([a, b]) => a < to && from < b)];
  return wildcard && ([kind, wildcard] as const);
}
