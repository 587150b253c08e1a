// What the store finds when it checks a rule against its lines. pkg/querier/search/audit.go describes the fields.
import { json, translate } from '../api';
import { useLoad } from '../explore/load';
import { Notice } from '../parts';
import type { Search } from '../search/refine';

export interface Audit {
  summary?: string;
  facts: string[];
  warnings: string[];
  unchecked?: string;
}

export const audit = (rule: { expr: string; group?: string }, signal?: AbortSignal): Promise<Audit> =>
  json<{ audit: Audit }>('/logstore/api/v1/search/audit', rule, signal).then(
    (answer) => answer.audit,
    (error) => (signal?.aborted ? Promise.reject(error) : { facts: [], warnings: [], unchecked: error.message }),
  );

export const factsOf = ({ facts, unchecked }: Audit) =>
  [...facts, unchecked && `The rule could not be checked: ${unchecked}`].join(' ');

interface Props {
  expr: string;
  // search is what the rule is made of, unless that is LogQL.
  search?: Search | null;
  start: number;
  end: number;
}

// Findings has the audit of a rule that is being written, and the notes of its search.
export function Findings({ expr, search, start, end }: Props) {
  const found = useLoad((signal) => audit({ expr }, signal), [expr]);
  const advice = useLoad(async (signal) => search && translate(search.text, start, end, signal, true), [search?.text]);
  const notes = (!advice.loading && advice.data?.notes) || [];
  const result = found.loading ? undefined : found.data;
  const warnings = result?.warnings ?? [];
  const others = [...(search?.notes ?? []), ...notes].filter((note) => !warnings.some((w) => w.includes(note)));
  return (
    <>
      {[...new Set([...warnings, ...others])].map((text) => (
        <Notice kind="odd" key={text}>
          {text}
        </Notice>
      ))}
      <p class="small quiet">{result ? factsOf(result) : 'Checking…'}</p>
    </>
  );
}
