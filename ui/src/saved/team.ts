// Queries that are saved in the store, for all users of the tenant.
import { useEffect, useState } from 'preact/hooks';
import { json, LokiError, request, tenant } from '../api';
import type { Saved } from './saved';

const path = '/logstore/api/v1/saved_queries';
const changed = 'logstore-team-queries';

interface TeamQueries {
  queries: Saved[];
  // problems say why queries may be missing.
  problems: string[];
  // denied is true for a user whom the store keeps from the queries of the team.
  denied?: boolean;
}

let latest: TeamQueries = { queries: [], problems: [] };
let loads = 0;

// severalTenants tells whether the page shows several tenants at once. Saved queries belong to one.
export const severalTenants = () => /[|*]/.test(tenant.get());

async function reload() {
  if (severalTenants()) return;
  const load = ++loads;
  const answer = await json<{ queries: Saved[]; warnings?: string[] }>(path).then(
    ({ queries, warnings }) => ({ queries: queries.map((q) => ({ ...q, team: true })), problems: warnings ?? [] }),
    (error): TeamQueries =>
      error instanceof LokiError && error.status === 403
        ? { queries: [], problems: [], denied: true }
        : { queries: latest.queries, problems: [`Could not load the team’s queries: ${error.message}`] },
  );
  if (load !== loads) return;
  latest = answer;
  dispatchEvent(new Event(changed));
}

// saveForTeam asks before it replaces a query, also one that was saved a moment ago. It returns whether it has saved.
export async function saveForTeam({ name, query, from, to, columns, view }: Saved) {
  await reload();
  const exists = latest.queries.some((other) => other.name === name);
  const question = `Replace “${name}” for the whole team${exists ? '' : ', if it exists'}?`;
  if ((exists || latest.problems.length) && !confirm(question)) return false;
  const body = JSON.stringify({ name, query, from, to, columns, view });
  await request(path, {}, { method: 'PUT', headers: { 'Content-Type': 'application/json' }, body });
  await reload();
  return true;
}

export async function deleteForTeam(name: string) {
  await request(path, { name }, { method: 'DELETE' }).finally(reload);
}

// useTeamQueries lists them. A list that the user looks at is fresh; the star in the query bar is content with the
// list that was read last.
export function useTeamQueries(fresh: boolean): TeamQueries {
  const [state, set] = useState(latest);
  useEffect(() => {
    const update = () => set(latest);
    addEventListener(changed, update);
    if (fresh || loads === 0) reload();
    else update();
    return () => removeEventListener(changed, update);
  }, []);
  return state;
}
