// The structured metadata of a line, which are the attributes of a record that came by OTLP.
import type { Entry } from '../../api';
import { headOf, meaningOf } from './message';

// attributesOf lists the attributes that were sent with an entry.
export const attributesOf = (entry: Entry): [name: string, value: string][] =>
  Object.entries(entry.meta.structuredMetadata ?? {}).filter(
    ([name, value]) => value !== '' && name !== 'detected_level' && !name.startsWith('__'),
  );

// Constant returns the names of the attributes that an entry shares with its whole stream.
export type Constant = (entry: Entry) => string[];

const sampleSize = 1000;

const streamOf = (entry: Entry) => JSON.stringify(entry.labels);
const wording = (entry: Entry) =>
  headOf(entry)
    .slice(0, 200)
    .replace(/\w*\d\w*/g, '');
const same = (a: Entry, b: Entry) => (name: string) =>
  a.meta.structuredMetadata?.[name] === b.meta.structuredMetadata?.[name];

// constantIn finds the attributes that are the same throughout a stream, such as a team's own resource attributes. It
// takes two different messages to tell: what all lines of one error share may well be its cause.
export function constantIn(entries: Entry[]): Constant {
  const streams = new Map<string, { first: Entry; names: string[]; varied: boolean }>();
  for (const entry of entries.slice(0, sampleSize)) {
    const key = streamOf(entry);
    const stream = streams.get(key) ?? { first: entry, names: meaningOf(entry).attributes ?? [], varied: false };
    streams.set(key, stream);
    stream.names = stream.names.filter(same(entry, stream.first));
    if (stream.names.length) stream.varied ||= wording(entry) !== wording(stream.first);
  }
  return (entry) => {
    const stream = streams.get(streamOf(entry));
    return stream?.varied ? stream.names.filter(same(entry, stream.first)) : [];
  };
}
