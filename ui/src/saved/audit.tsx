// What the store finds when it checks a rule against its lines. pkg/analysis/audit/audit.go describes the fields.
import { json, type Labels, ns, type Params, translate } from '../api';
import { useLoad } from '../explore/load';
import { Notice } from '../parts';
import type { Search } from '../search/refine';
import { local } from '../time';

export interface Audit {
  summary?: string;
  firings?: { labels: Labels; from: string; to: string; still_firing?: boolean; already_active?: boolean }[];
  replayed?: { count: number; since: string };
  facts: string[];
  warnings: string[];
  unchecked?: string;
}

export const audit = (rule: Params, signal?: AbortSignal): Promise<Audit> =>
  json<{ audit: Audit }>('/logstore/api/v1/search/audit', rule, signal).then(
    (answer) => answer.audit,
    (error) => (signal?.aborted ? Promise.reject(error) : { facts: [], warnings: [], unchecked: error.message }),
  );

// inZone writes the times of an audit, which are in UTC, in the zone of the page.
export const inZone = (text: string) =>
  text.replace(/(\d{4}-\d\d-\d\d) (\d\d:\d\d) UTC(?= \(\w+ ago\))/g, (_, day, time) =>
    local(Date.parse(`${day}T${time}Z`)).slice(0, 16),
  );

export const factsOf = ({ facts, unchecked }: Audit) =>
  inZone([...facts, unchecked && `The rule could not be checked: ${unchecked}`].join(' '));

// useAudit checks a rule that is being written, once typing has rested. It returns nothing until then.
export function useAudit(expr: string | undefined, settings: object, start: number, end: number) {
  const params = { expr, group: JSON.stringify(settings), start: ns(start), end: ns(end) };
  const key = JSON.stringify(params);
  const load = async (signal: AbortSignal) => {
    await new Promise((rested) => setTimeout(rested, 250));
    signal.throwIfAborted();
    return { key, found: expr ? await audit(params, signal) : undefined };
  };
  const { data } = useLoad(load, [key]);
  return data?.key === key ? data.found : undefined;
}

interface Props {
  found?: Audit;
  // search is what the rule is made of, unless that is LogQL.
  search?: Search | null;
  // warnings and errors are those of the form's other requests.
  warnings?: string[];
  errors: (string | undefined)[];
  start: number;
  end: number;
}

// Findings has the audit of a rule that is being written, and the notes of its search.
export function Findings({ found, search, warnings = [], errors, start, end }: Props) {
  const advice = useLoad(
    async (signal) => search && translate(search.text, start, end, signal, true),
    [search?.text, start],
  );
  const notes = (!advice.loading && advice.data?.notes) || [];
  const audited = found?.warnings ?? [];
  const others = [...(search?.notes ?? []), ...notes].filter((note) => !audited.some((w) => w.includes(note)));
  const failures = [...errors, advice.error].flatMap((error) => (error ? `A lookup failed: ${error}` : []));
  return (
    <>
      {[...new Set([...warnings, ...audited, ...others, ...failures])].map((text) => (
        <Notice kind="odd" key={text}>
          {inZone(text)}
        </Notice>
      ))}
      {found && <p class="small quiet">{factsOf(found)}</p>}
    </>
  );
}
