import { json, LokiError, noTenant, url } from '../api';
import { loadFeatures, useFeatures } from '../features';
import { local } from '../time';
import { bytes, seconds } from '../units';
import { address } from '../url';
import { orNone, usePoll, type Poll, showRefusal } from './poll';
import { Section } from './section';

export interface Running { id: string; tenant: string; query: string; type: string; start: string; end: string; since: string; source?: string; queued: boolean; bytes_read: number }

// requestFor names a tenant that need not be the page's.
async function requestFor(tenant: string, path: string, init: RequestInit) {
  const res = await fetch(url(path), { ...init, headers: { 'X-Scope-OrgID': tenant } });
  if (!res.ok) throw new LokiError(res.status, await res.text());
  return res;
}

// An admin also gets the queries of other tenants, if the store and its gateway allow that, even before choosing a tenant.
async function loadQueries(signal: AbortSignal) {
  const { admin, tenant } = await loadFeatures().catch((e) => (e.message === noTenant ? { admin: true, tenant: '*' } : Promise.reject(e)));
  const all: Running[] | null = admin && tenant ? await requestFor('*', '/logstore/api/v1/queries', { signal }).then((res) => res.json()).then((a) => (a.all_tenants || a.queries.length ? a.queries : null), (e) => (e.refused ? null : Promise.reject(e))) : null;
  const own = await json<{ queries?: Running[] }>('/logstore/api/v1/queries', {}, signal).then(({ queries }) => queries ?? [], (e) => (all && e.message === noTenant ? [] : Promise.reject(e)));
  return [...all ?? [], ...own.filter((q) => !all?.some((other) => other.id === q.id))];
}

export const useQueries = () => usePoll((s) => orNone(loadQueries(s), []), 2000);

export const queriesState = (all: Running[]): [string, string] => {
  const wait = all.filter((q) => q.queued).length;
  return wait ? [`${all.length - wait} running, ${wait} queued`, 'odd'] : [`${all.length} running`, ''];
};

const asker = (source = '') => (source === 'ui' || source === 'logvolhist' ? 'web page' : source);

// span says which time a query asks for.
const span = (q: Running) => (q.start === q.end ? `at ${local(Date.parse(q.end))}` : `${local(Date.parse(q.start))} to ${local(Date.parse(q.end))}`);

// QueriesPart lists what runs at this moment, with a way to stop it.
export function QueriesPart({ poll }: { poll: Poll<Running[]> }) {
  const stop = async (q: Running) => { await requestFor(q.tenant, `/logstore/api/v1/queries/${encodeURIComponent(q.id)}`, { method: 'DELETE' }).catch(showRefusal); poll.again(); };
  const all = poll.data ?? [], features = useFeatures(), mayStop = features?.manage !== false;
  const tenants = (!features || !!features.tenant) && all.some((q) => q.tenant !== features?.tenant);
  return (
    <Section id="queries" title="Running queries" scope="read" poll={poll}>
      {all.length === 0 ? <p class="none">No running queries.</p> : (
        <table class="queries"><thead><tr><th>Query</th><th>Source</th><th class="num">Duration</th><th class="num">Read</th><th><span class="unseen">Actions</span></th></tr></thead><tbody>
          {all.map((q) => (
            <tr key={q.id}>
              <td><a class="cut" href={address('explore', { q: q.query, from: String(Date.parse(q.start)), to: String(Date.parse(q.end)), ...(tenants && { tenant: q.tenant }) })} title={`${q.query}\n${span(q)}`}><code>{q.query}</code></a></td>
              <td title={q.source}>{q.type === 'tail' && `live tail${q.source ? ' by ' : ''}`}{asker(q.source)}{tenants && <span class="quiet"> {q.tenant}</span>}</td><td class="num">{q.queued ? 'queued ' : ''}{seconds(Math.max(0, (Date.now() - Date.parse(q.since)) / 1e3))}</td><td class="num">{bytes(q.bytes_read)}</td>
              <td class="num">{mayStop && <button type="button" class="b" onClick={() => stop(q)}>Stop</button>}</td>
            </tr>
          ))}
        </tbody></table>
      )}
    </Section>
  );
}
