// The lines around one, of the same stream.
import { flatten, ns, request, type Entry } from '../../api';

const selectorText = (l: Record<string, string>) => `{${Object.entries(l).map(([k, v]) => `${k}=${JSON.stringify(v)}`).join(', ')}}`;

// around fetches the lines before and behind an entry in its stream.
export async function around(e: Entry, n: number, hours = 2): Promise<Entry[]> {
  const at = Number(e.ts.slice(0, -6));
  const ask = async (params: Record<string, string | number>) => {
    const res = await request('/loki/api/v1/query_range', { query: selectorText(e.labels), limit: n, ...params }, { headers: { 'X-Loki-Response-Encoding-Flags': 'categorize-labels' } });
    return (await res.json()).data.result;
  };
  const older = await ask({ start: ns(at - hours * 3600e3), end: e.ts, direction: 'backward' });
  const newer = await ask({ start: e.ts, end: ns(at + hours * 3600e3), direction: 'forward' });
  const mark = (list: Entry[], side: string) => list.map((x) => ({ ...x, id: side + x.id }));
  return [...mark(flatten(newer, false), 'n'), ...mark(flatten(older, false), 'o')];
}
