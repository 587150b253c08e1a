import type { Row } from '../../changed/read';

// acrossLevels joins the rows of one pattern and service, which the store lists for each level. The query of a joined
// row finds the lines of all its levels. The most frequent pattern comes first.
export function acrossLevels(rows: Row[]): Row[] {
  const joined = new Map<string, Row>();
  for (const row of rows.filter((r) => r.lines > 0)) {
    const key = `${row.service}\n${row.value}`;
    const known = joined.get(key);
    const logql = known?.logql.replace(/ \| detected_level="\w+"(?= \|> )/, '');
    joined.set(key, known && logql ? { ...known, lines: known.lines + row.lines, logql } : row);
  }
  return [...joined.values()].sort((a, b) => b.lines - a.lines);
}
