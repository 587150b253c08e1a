// Counts and other numbers of a whole time range, for each combination of the values of some fields.
import { json, type Labels, ns, type Times } from '../../api';
import { lengthOf } from '../../instants';
import { withoutErrors } from '../fields/catalogue';

// whole is the range that has just the lines of a log query. A range of LogQL lacks its first instant and has its last
// one, and a log query has it the other way round. An offset of a nanosecond makes them equal.
export const whole = ({ start, end }: Times) => `[${lengthOf(start, end)}] offset 1ns`;

export const counted = (log: string, names: string[], times: Times) =>
  `sum by (${names.join(', ')}) (count_over_time(${log} ${withoutErrors} ${whole(times)}))`;

interface Answer {
  data: { resultType: string; result: { metric: Labels; value: [number, string] }[] };
}

export const instant = (query: string, { end }: Times, signal?: AbortSignal, tags = 'Source=ui') =>
  json<Answer>('/loki/api/v1/query', { query, time: ns(end) }, signal, tags);

// loadNumber evaluates a query of one series at the end of the range. It returns NaN if there is no series.
export const loadNumber = async (query: string, times: Times, signal?: AbortSignal, tags?: string) =>
  Number((await instant(query, times, signal, tags)).data.result[0]?.value[1]);

interface Group {
  // values has a value for each name. The value is empty if the lines lack the field.
  values: string[];
  numbers: Record<string, number>;
}

interface Groups {
  rows: Group[];
  // total is the number of groups in the range. It exceeds the number of rows if the rows are cut.
  total: number;
}

const mostRows = 200;

// loadGroups evaluates a query for each column. The column "count" must be among them: it has all groups. If there are
// too many groups, the other columns are evaluated for the most frequent ones.
export async function loadGroups(
  names: string[],
  columns: Record<string, string>,
  times: Times,
  signal: AbortSignal,
): Promise<Groups> {
  const ask = (query: string) => instant(query, times, signal);
  const best = `topk(${mostRows}, ${columns.count})`;
  const counts = await ask(best);
  const found = counts.data.result.length;
  const total = found < mostRows ? found : await loadNumber(`count(${columns.count})`, times, signal);
  const answers = await Promise.all(
    Object.entries(columns).map(([name, query]) => {
      if (name === 'count') return counts;
      return ask(total === found ? query : `${query} and on (${names.join(', ')}) ${best}`);
    }),
  );
  const rows = new Map<string, Group>();
  for (const [i, name] of Object.keys(columns).entries()) {
    for (const { metric, value } of answers[i].data.result) {
      const values = names.map((label) => metric[label] ?? '');
      const key = JSON.stringify(values);
      if (!rows.has(key)) rows.set(key, { values, numbers: {} });
      rows.get(key)!.numbers[name] = Number(value[1]);
    }
  }
  return { rows: [...rows.values()], total };
}
