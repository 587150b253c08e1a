// The view of a query is the way in which Explore shows its result. Links and saved queries keep it.
import type { Settings } from '../store';
import { place } from '../url';

// notOfView are the parameters that a saved query has by other names, and those that point at a single line or run.
const notOfView = ['q', 'from', 'to', 'cols', 'name', 'tenant', 'run', 'line', 'hash', 'around', 'at', 'of'];

// viewIn returns the parameters that belong to the view.
export const viewIn = (params: Record<string, string>) =>
  Object.fromEntries(Object.entries(params).filter(([name]) => !notOfView.includes(name)));

// rowsParam writes the look of the rows for the parameter rows.
export const rowsParam = ({ wrap, time }: Settings) => `${wrap ? 'wrap' : 'cut'}${time ? '' : '-notime'}`;

// rowsOf reads that parameter. An address that has it replaces all that the browser remembers of rows, so a view
// without columns opens without columns.
export const rowsOf = (text: string): Partial<Settings> =>
  text ? { wrap: text.startsWith('wrap'), time: !text.endsWith('-notime'), columns: [] } : {};

// currentView returns the view that is on the screen.
export const currentView = (settings: Settings) => ({
  ...viewIn(Object.fromEntries(place().params)),
  rows: rowsParam(settings),
});
