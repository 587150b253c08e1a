import { useEffect, useRef, useState } from 'preact/hooks';
import { alertsState, useRules } from '../alerts/status';
import { base, json } from '../api';
import { useFeatures } from '../features';
import licences from '../licences.txt?url&no-inline';
import type { Place } from '../url';
import { usageState } from '../usage/report';
import { DiskPart, diskState, useDisk } from './disk';
import { MembersPart, membersState, useMembers } from './members';
import './operate.css';
import { parts } from './parts';
import type { Poll } from './poll';
import { QueriesPart, queriesState, useQueries } from './queries';
import { StoragePart, storageState, useCompactor, useStorage } from './storage';
import { TenantsPart, tenantsState, useTenants } from './tenants';
import { useUsage } from './usage';

// OperatePage shows how the store is: members, queries, storage, disk and tenants, with the state of each on top.
export function OperatePage({ place }: { place: Place }) {
  const rules = useRules(), members = useMembers(), queries = useQueries(), storage = useStorage(), compactor = useCompactor(), tenants = useTenants();
  const disk = useDisk();
  const usage = useUsage();
  const box = useRef<HTMLDivElement>(null);
  const ready = [members, queries, storage, disk, tenants].every((p) => p.data !== undefined || p.error || p.denied);
  useEffect(() => {
    // Parts grow when they are loaded: the one that was asked for comes to the top then, too.
    const part = box.current?.querySelector<HTMLElement>(`#${parts[place.page] || 'none'}`);
    // scrollIntoView would also scroll the frame around the box.
    box.current?.scrollTo(0, part ? part.offsetTop - 16 : 0);
  }, [place.page, ready]);
  const sums: [string, string, [string, string] | undefined, Poll<unknown>][] = [
    ['alerts', 'Alerts', rules.data && alertsState(rules.data), rules], ['ring', 'Members', members.data && membersState(members.data), members],
    ['queries', 'Queries', queries.data && queriesState(queries.data), queries], ['storage', 'Storage', storage.data && storageState(storage.data, compactor.data), compactor.error || compactor.late ? compactor : storage],
    ['disk', 'Disk', disk.data && diskState(disk.data), disk],
    ['tenants', 'Tenants', tenants.data && tenantsState(tenants.data), tenants],
    [usage.data?.place ?? 'usage', 'Usage', usage.data && usageState(usage.data), usage],
  ];
  return (
    <main class="operate">
      <h1 class="unseen">Operate</h1>
      <nav class="sum" aria-label="Sections">
        {sums.map(([page, title, state, { error, late, denied }]) => <a key={title} href={`#/${page}`} aria-current={place.page === page ? 'true' : undefined}><span>{title}</span><b class={`state ${error ? 'bad' : late ? 'odd' : state?.[1] ?? ''}`}>{error || late ? 'unknown' : state?.[0] ?? (denied ? 'not allowed' : '…')}</b></a>)}
      </nav>
      <div class="scroll inside" ref={box} tabIndex={0} role="region" aria-label="Store status">
        <MembersPart poll={members} compacts={!!compactor.data} />
        <div class="two">
          <div><QueriesPart poll={queries} /><TenantsPart poll={tenants} /><DiskPart poll={disk} /></div>
          <div><StoragePart poll={storage} compaction={compactor} members={members.data?.shards?.length ?? 0} /></div>
        </div>
        <ProcessPart />
      </div>
    </main>
  );
}

const papers: [path: string, text: string][] = [['/config', 'Configuration'], ['/config?mode=diff', 'Changes from defaults'], ['/services', 'Component status'], ['/metrics', 'Metrics']];

// ProcessPart has what the process that answers says of itself as text.
function ProcessPart() {
  const [version, setVersion] = useState('');
  useEffect(() => { json<{ version: string }>('/loki/api/v1/status/buildinfo').then((b) => setVersion(b.version), () => undefined); }, []);
  const links = [...(useFeatures()?.admin === false ? [] : papers.map(([path, text]) => [base + path, text])), [licences, 'Licenses']];
  return <p class="process quiet">logstore {version}{links.map(([href, text]) => <> · <a key={href} class="link" href={href} target="_blank" rel="noreferrer">{text}</a></>)}</p>;
}
