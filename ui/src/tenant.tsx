import { useEffect, useState } from 'preact/hooks';
import { json, tenant, tenantWanted } from './api';
import { parts } from './operate/parts';
import { address, place } from './url';

// askTenant opens the form.
export const askTenant = () => dispatchEvent(new CustomEvent(tenantWanted, { detail: true }));

// useTenantWanted tells whether the store wants to know a tenant, or the visitor wants to change it. Most of the page Operate needs
// none, and is not hidden by the form.
export function useTenantWanted() {
  const [wanted, set] = useState(false);
  useEffect(() => {
    const on = (e: Event) => { if ((e as CustomEvent).detail || !(place().page in parts)) set(true); };
    addEventListener(tenantWanted, on);
    return () => removeEventListener(tenantWanted, on);
  }, []);
  return { wanted, set };
}

function choose(ids: string) {
  tenant.set(ids.split('|').map((id) => id.trim()).filter((id) => id).join('|'));
  const { page, params } = place();
  history.replaceState(null, '', address(page, { ...Object.fromEntries(params), tenant: tenant.get() }));
  location.reload();
}

// TenantForm asks for the tenant, and says what that is. Those that the store names are there to be clicked.
export function TenantForm({ close }: { close?: () => void }) {
  const [ids, setIds] = useState(tenant.get());
  const [known, setKnown] = useState<string[]>([]);
  useEffect(() => { json<{ tenants: { tenant: string }[] }>('/logstore/api/v1/tenants').then((a) => setKnown(a.tenants.map((t) => t.tenant)), () => undefined); }, []);
  return (
    <form class="tenantform" aria-label="Tenant" onSubmit={(e) => { e.preventDefault(); choose(ids); }}>
      <h1>Whose logs?</h1>
      <p>This store keeps the logs of each tenant apart. A tenant is the name under which logs are sent, in the header <code>X-Scope-OrgID</code>: a team, a customer or an environment.</p>
      <p>
        <label for="tenant">Tenant</label>{' '}
        <input id="tenant" ref={(el) => { if (el && !el.dataset.seen) { el.dataset.seen = '1'; el.focus(); } }} value={ids} autocomplete="off" spellcheck={false} aria-describedby="several" onInput={(e) => setIds(e.currentTarget.value)} />{' '}
        <button class="b primary">Show its logs</button>{' '}
        {close && <button type="button" class="b" onClick={close}>Cancel</button>}
      </p>
      {known.length > 0 && <p class="known">Here are: {known.slice(0, 50).map((id) => <button type="button" class="b" key={id} onClick={() => choose(id)}>{id}</button>)}</p>}
      <p class="quiet" id="several">Several at once: <code>{known.length > 1 ? known.slice(0, 2).join('|') : 'a|b'}</code>, if <code>querier.multi_tenant_queries_enabled</code> is set.</p>
    </form>
  );
}
