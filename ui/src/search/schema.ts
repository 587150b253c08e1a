// Which fields the lines of a selector have, and which parser finds them. Each service is sampled on its own, because
// the newest lines of all services are those of the busiest one.
import { type Entry, labelNames, labelValues, queryRange } from '../api';
import { type Value, valuesOf } from '../explore/fields/clicks';
import { attributesOf } from '../explore/lines/attributes';
import { commonLabel } from '../explore/services';
import { addMatcher, escapeRegExp } from '../logql';

// Scope is where a search looks. Without a selector it looks at all services. The times are milliseconds.
export interface Scope {
  start: number;
  end: number;
  selector?: string;
}

// Labels are the names of the labels of streams. service is the label that names the services.
export interface Labels {
  service: string;
  names: string[];
}

export interface Field {
  from: Set<Value['from']>;
  values: Set<string>;
}

export interface Schema {
  fields: Map<string, Field>;
  // withAttributes is the selector of the services whose lines have structured metadata, or is empty.
  withAttributes: string;
}

const sampledLines = 100;
const sampledGroups = 32;
const lifetime = 60e3;

const cache = new Map<string, Promise<unknown>>();

// cached remembers an answer for a minute. Times that differ by less than that count as equal.
function cached<T>(name: string, { start, end }: Scope, load: () => Promise<T>): Promise<T> {
  const key = `${name} ${Math.floor(start / lifetime)} ${Math.floor(end / lifetime)}`;
  if (!cache.has(key)) {
    const forget = () => cache.delete(key);
    const answer = load();
    cache.set(key, answer);
    answer.then(() => setTimeout(forget, lifetime), forget);
  }
  return cache.get(key) as Promise<T>;
}

export async function loadLabels({ start, end }: Scope): Promise<Labels> {
  const [service, names] = await Promise.all([commonLabel(start, end), labelNames(start, end)]);
  return { service: service || 'service_name', names };
}

// fieldsOfEntries gathers the fields and attributes of entries.
export function fieldsOfEntries(entries: Entry[]): Map<string, Field> {
  const fields = new Map<string, Field>();
  for (const { name, value, from } of entries.flatMap(valuesOf)) {
    if (from === 'label') continue;
    const field = fields.get(name) ?? { from: new Set(), values: new Set() };
    field.from.add(from);
    field.values.add(value);
    fields.set(name, field);
  }
  return fields;
}

// loadSchema reads the newest lines of each service. If there are many services, several share a sample.
export function loadSchema(selector: string, service: string, scope: Scope): Promise<Schema> {
  const { start, end } = scope;
  const among = (names: string[]) => addMatcher(selector, service, '=~', names.map(escapeRegExp).join('|'));
  return cached(selector, scope, async () => {
    const names = await labelValues(service, start, end, selector);
    const groups = Array.from({ length: Math.min(names.length, sampledGroups) }, (_, group) =>
      names.filter((_name, i) => i % sampledGroups === group),
    );
    const samples = await Promise.all(
      (names.length > 1 ? groups.map(among) : [selector]).map((query) =>
        queryRange({ query, start, end, limit: sampledLines }, 'Source=ui').then((answer) => answer.entries),
      ),
    );
    const attributed = samples.map((sample) => sample.some((entry) => attributesOf(entry).length > 0));
    const narrower = !attributed.every(Boolean) && names.length <= sampledGroups;
    const withAttributes = narrower ? among(groups.filter((_, i) => attributed[i]).flat()) : selector;
    return { fields: fieldsOfEntries(samples.flat()), withAttributes: attributed.some(Boolean) ? withAttributes : '' };
  });
}
