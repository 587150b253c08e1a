import { param } from '../../url';

// view returns the parameters of the address that outlast a change of the query or of the time range: the order of a
// chart's series, the look of the rows, the series that a chart is reduced to, and the seconds between two refreshes.
export const view = () => Object.fromEntries(['sort', 'rows', 'series', 'every'].map((name) => [name, param(name)]));
