// What the page for queries has on the screen. A visit keeps it, so this module must not import the address.
import type { Direction, Figure, Table, Times } from '../api';
import type { Meaning } from '../saved/meaning';
import type { Search } from '../search/refine';
import type { Course } from '../steps';
import type { Bar } from './charts/bars';

// Shown is an answer and what it was asked for.
export interface Shown {
  // typed is the text in the bar, a search or LogQL. asked is its LogQL, and query has the step filled in.
  typed: string;
  asked: string;
  query: string;
  search: Search | null;
  tag: string;
  // request is equal for addresses that ask for the same.
  request: string;
  // range is the time range as the address has it.
  range: string;
  // whole is that range. The start and the end of a chart leave out its future.
  whole: Times;
  start: number;
  end: number;
  step: number;
  limit: number;
  direction: Direction;
  trace: string;
  answer: Course;
  // table is the result of a search with pipes, unless the answer is the chart of its column.
  table?: Table;
  column?: Figure;
  // interval is set, and equal to step, if the series have the cells of a table that is grouped by time.
  interval?: number;
  // meaning describes the series of the answer, and rule the alert whose link has led to them.
  meaning?: Meaning;
  rule?: Meaning;
  took: number;
  // left says that there are more lines behind those of the answer, and skipped that there are more before them.
  left: boolean;
  skipped: boolean;
  counts: Counts;
}

// Counts are the bars of the histogram. They come before or after their answer: bars is undefined until then, and null
// if there are none.
export interface Counts {
  bars?: Bar[] | null;
  error?: string;
  warnings?: string[];
  running: boolean;
}
