import { addMatcher, addStage } from '../logql';

interface Row {
  pattern: string;
  filter?: string;
  level: string;
  services: string[];
}

// The query of a row names its service and its level only if other rows differ in them.
export function patternQuery(query: string, r: Row, rows: Row[]): string {
  let q = query;
  if (r.services.length === 1 && rows.some((o) => o.services.join() !== r.services[0])) {
    q = addMatcher(q, 'service_name', '=', r.services[0]);
  }
  if (rows.some((o) => o.level !== r.level && o.pattern === r.pattern)) {
    q = addStage(q, `| detected_level=${JSON.stringify(r.level)}`);
  }
  return addStage(q, r.filter || `|> ${JSON.stringify(r.pattern)}`);
}
