// The range aggregations of the store. rangeops.json is generated from the table of its parser.
import table from './rangeops.json';

export type RangeOpName = keyof typeof table;

export const rangeOps = table;
export const rangeOpNames = Object.keys(table) as RangeOpName[];

const anyName = new RegExp(`\\b(?:${rangeOpNames.join('|')})(?=\\s*\\()`, 'g');

// rangeOpsIn returns the range aggregations that a text calls, in their order. A field may have such a name, too.
export const rangeOpsIn = (text: string) => (text.match(anyName) ?? []) as RangeOpName[];
