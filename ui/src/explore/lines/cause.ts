// The field that says why something failed, such as error, err, error.message or lastError.
import type { Entry } from '../../api';
import { fieldsIn, fieldsOf } from '../fields/fields';
import { plain } from './ansi';
import { saidBy, thrownBy } from './message';

const causeName = /(^|_)(err|errors?|exception)_?(msg|message|text|reason|description|details?)?$/i;

// Flags, counters and the ways to write "no error" are not causes.
const noCause = /^(<?nil>?|null|none|undefined|true|false|ok|[\s\d.,[\]{}-]*)$/i;

export interface Cause {
  name: string;
  // label is the name as the line has it, and text is the value in one line.
  label: string;
  text: string;
}

// pairsInText returns the fields of plain text, which may end with a JSON object, as zap's console format does.
function pairsInText(entry: Entry) {
  const json = /\s\{".*/.exec(entry.line)?.[0] ?? '';
  return [...fieldsOf(json).values, ...fieldsIn(entry).values];
}

// findCause returns the first such field or attribute of an entry, unless the entry's exception repeats it.
function findCause(entry: Entry): Cause | undefined {
  const said = saidBy(entry);
  const pairs = !said || said.message === entry.line ? pairsInText(entry) : [];
  for (const [name, value, label = name] of [...(said?.rest ?? []), ...pairs]) {
    if (!causeName.test(name.replace(/([a-z])([A-Z])/g, '$1_$2')) || noCause.test(value)) continue;

    const text = plain(value).replace(/\s+/g, ' ');
    const { field, exceptions } = thrownBy(entry);
    if (name !== field && !exceptions.some((line) => line.includes(text))) return { name, label: plain(label), text };
  }
}

const known = new WeakMap<Entry, Cause | undefined>();

// causeOf looks only once at each entry, because the list asks about all its entries whenever lines are added.
export function causeOf(entry: Entry): Cause | undefined {
  if (!known.has(entry)) known.set(entry, findCause(entry));
  return known.get(entry);
}
