// The range aggregations of the store. rangeops.json is generated from the table of its parser.
import table from './rangeops.json';

export type RangeOpName = keyof typeof table;

export const rangeOps = table;
export const rangeOpNames = Object.keys(table) as RangeOpName[];

const anyName = new RegExp(`\\b(?:${rangeOpNames.join('|')})\\b`, 'g');

// rangeOpsIn returns the range aggregations that a text names, in their order.
export const rangeOpsIn = (text: string) => (text.match(anyName) ?? []) as RangeOpName[];
