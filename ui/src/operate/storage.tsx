import { useState } from 'preact/hooks';
import { json } from '../api';
import { loadFeatures } from '../features';
import { Locked, Notice } from '../parts';
import { ago, local, never } from '../time';
import { count } from '../units';
import { orNone, Outdated, usePoll, type Poll } from './poll';
import { inForce, RetentionNotices, retentionState, type Retention } from './retention';
import { Section } from './section';

interface Table { name: string; day: string; store: string; files: number; compacted: boolean; tenants: string[] | null }
export interface Storage { object_store: string; tables: Table[] | null; facts: [string, string][] | null; unsettled?: string[]; unshared?: string[] }
interface Delete { request_id: string; query: string; start_time: number; end_time: number; status: string; created_at: number; hidden_lines?: number }
export interface Compactor { owner: boolean; last_run: string; last_success: string; last_error?: string; tables: number; pending_files: number; damaged_objects?: string[]; chunks_marked: Record<string, number> | null; chunks_deleted: Record<string, number> | null; chunks_restored?: number; skip_indexes_left?: { missing: number }; retention?: Retention }

export const useStorage = () => usePoll((s) => json<Storage>('/logstore/api/v1/storage', {}, s), 30000);
export const useCompactor = () => usePoll((s) => orNone<Compactor | null>(json<Compactor>('/compactor/status', {}, s), null), 10000);

const sum = (days: Record<string, number> | null) => Object.values(days ?? {}).reduce((a, b) => a + b, 0);

export const storageState = ({ object_store, unsettled, unshared }: Storage, c?: Compactor | null): [string, string] => (unsettled?.length ? ['state unsettled', 'bad'] : c?.last_error ? ['compaction failed', 'bad'] : retentionState(c?.retention) ?? (unshared?.length ? ['state not shared', 'odd'] : [object_store, 'good']));

// roleOf says who compacts: one member at a time. The page only knows of the one that is asked, and how many there are.
export function roleOf({ owner, last_run }: Compactor, members: number): string {
  if (owner) return members === 1 ? 'This member compacts the index and applies retention.' : 'This member compacts the index and applies retention for all members.';
  if (members === 1) return never(last_run) ? 'No compaction since startup. The first run starts within minutes.' : `Last compacted ${ago(last_run)}. Compaction runs again when needed.`;
  return never(last_run) ? 'This member has not compacted since startup. Another member is the compactor, or will be soon.' : `This member last compacted ${ago(last_run)}. Another member is the compactor now.`;
}

function CompactorFacts({ s, members }: { s: Compactor; members: number }) {
  return (
    <>
      <p class="none">{roleOf(s, members)}</p>
      {s.last_error && <Notice kind="bad"><strong>The last run failed.</strong> {s.last_error}{never(s.last_success) ? '' : ` Last success: ${ago(s.last_success)}.`}</Notice>}
      {!!s.damaged_objects?.length && <Notice kind="odd"><strong>Damaged objects were quarantined:</strong> {s.damaged_objects.join(', ')}</Notice>}
      {s.retention?.in_force && <dl class="facts"><div><dt>Current retention</dt><dd>{inForce(s.retention.in_force)}</dd></div></dl>}
      {s.skip_indexes_left && <dl class="facts"><div><dt>Skip indexes to build</dt><dd>{count(s.skip_indexes_left.missing)}</dd></div></dl>}
      {!never(s.last_run) && (
        <dl class="facts">
          <div><dt>Last run</dt><dd>{ago(s.last_run)}, {count(s.tables)} index {s.tables === 1 ? 'table' : 'tables'}</dd></div>
          <div><dt>Expired or deleted chunks</dt><dd>{count(sum(s.chunks_marked))} marked, {count(sum(s.chunks_deleted))} removed{s.chunks_restored ? `, ${count(s.chunks_restored)} restored` : ''}</dd></div>
          <div><dt>Old index files</dt><dd>{count(s.pending_files)} pending removal</dd></div>
        </dl>
      )}
    </>
  );
}

const few = 5;

// StoragePart shows the index tables in the bucket, how far compaction and retention got, and delete requests.
export function StoragePart({ poll, compaction, members }: { poll: Poll<Storage>; compaction: Poll<Compactor | null>; members: number }) {
  const [all, setAll] = useState(false), compactor = compaction.data;
  const deletes = usePoll(async (s) => ((await loadFeatures()).delete_requests ? orNone(json<Delete[]>('/loki/api/v1/delete', {}, s), []) : []), 30000);
  const tables = [...(poll.data?.tables ?? [])].sort((a, b) => (a.day < b.day ? 1 : -1));
  const tenants = new Set(tables.flatMap((t) => t.tenants ?? [])).size > 1;
  return (
    <Section id="storage" title="Storage" about={poll.data && `in ${poll.data.object_store}`} act={<a class="b" href="#/usage">Stored bytes by day</a>} poll={poll}>
      {!!poll.data?.unsettled?.length && <Notice kind="bad"><strong>Some state is unsettled: logstore cannot tell which object store has the current rules, saved queries, delete requests or retention settings.</strong> <ul>{poll.data.unsettled.map((reason) => <li key={reason}>{reason}</li>)}</ul></Notice>}
      {!!poll.data?.unshared?.length && <Notice kind="odd"><strong>Some state, such as rules or delete requests, is stored on local disks and is not shared between members.</strong> <ul>{poll.data.unshared.map((reason) => <li key={reason}>{reason}</li>)}</ul></Notice>}
      {compactor?.retention && <RetentionNotices retention={compactor.retention} />}
      {tables.length === 0 ? <p class="none">No index files yet. They are uploaded minutes after the first chunks.</p> : (
        <table class="storage"><thead><tr><th>Day</th><th>Index</th>{tenants && <th class="wide">Tenants</th>}<th class="num">Files</th></tr></thead><tbody>
          {tables.slice(0, all ? undefined : few).map((t) => (
            <tr key={t.name} title={`${t.name}, ${t.store}`}><td>{t.day}</td><td><span class={`state ${t.compacted ? 'good' : ''}`}>{t.compacted ? 'compacted' : 'not compacted'}</span></td>{tenants && <td class="wide">{t.tenants?.join(', ')}</td>}<td class="num">{count(t.files)}</td></tr>
          ))}
        </tbody></table>
      )}
      {tables.length > few && <button type="button" class="b quiet rest" aria-expanded={all} onClick={() => setAll(!all)}>{all ? 'Show less' : `Show ${tables.length - few} more`}</button>}
      <h3>In memory</h3>
      <dl class="facts">{poll.data?.facts?.map(([k, v]) => <div key={k}><dt>{k}</dt><dd>{v}</dd></div>)}</dl>
      <Outdated poll={compaction} what="the compactor’s status" />
      {compactor && <><h3>Compaction and retention</h3><CompactorFacts s={compactor} members={members} /></>}
      <h3>Delete requests</h3>
      <Outdated poll={deletes} what="delete requests" />
      {deletes.denied ? <Locked>Not allowed.</Locked> : !deletes.data?.length ? deletes.data && <p class="none">No delete requests.</p> : (
        <table class="deletes"><thead><tr><th>Query</th><th>State</th><th class="num">Lines hidden</th><th class="num">Created</th></tr></thead>
          <tbody>{deletes.data.map((d) => <tr key={d.request_id} title={`${local(d.start_time * 1e3)} to ${local(d.end_time * 1e3)}`}><td><code class="cut">{d.query}</code></td><td>{d.status}</td><td class="num">{d.hidden_lines === undefined ? '' : count(d.hidden_lines)}</td><td class="num">{ago(d.created_at * 1e3)}</td></tr>)}</tbody>
        </table>
      )}
    </Section>
  );
}
