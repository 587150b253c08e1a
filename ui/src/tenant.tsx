import { useEffect, useState } from 'preact/hooks';
import { json, tenant, tenantWanted, url } from './api';
import { useLoad } from './explore/load';
import { useFeatures } from './features';
import { Icon } from './icons/icon';
import { parts } from './operate/parts';
import { Notice, Restricted } from './parts';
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

// chooseTenant drops the scope, which names the labels of the former tenant. A link that had no tenant keeps its scope.
export function chooseTenant(ids: string, former = tenant.get()) {
  tenant.set(ids.split('|').map((id) => id.trim()).filter((id) => id).join('|'));
  const { page, params } = place();
  history.replaceState(null, '', address(page, { ...Object.fromEntries(params), ...(former && former !== tenant.get() && { scope: '' }), tenant: tenant.get() }));
  location.reload();
}

// UserButton shows who is signed in, and whether a label policy restricts that user. It opens TenantForm.
export function UserButton({ open, toggle }: { open: boolean; toggle: () => void }) {
  const { user, restricted } = useFeatures() ?? {};
  const label = [user && `User ${user}`, restricted && 'Restricted by labels', tenant.get() && `Tenant ${tenant.get()}`].filter(Boolean).join(', ');
  return label ? <button class="user" aria-expanded={open} aria-label={label} title={label} onClick={toggle}><Icon name={restricted ? 'lock' : 'user'} />{user && <span class="cut">{user}</span>} {restricted && <span>Restricted</span>}</button> : null;
}

// TenantForm names the user and asks for the tenant, if the store has tenants. Those that the store names are there to be clicked.
export function TenantForm({ close }: { close: () => void }) {
  const features = useFeatures();
  const [ids, setIds] = useState(tenant.get());
  // The store ignores what follows a colon.
  const isValid = /^[\w!.*'() |-]*$/.test(ids.replace(/:[ -{]*/g, ''));
  const [known, setKnown] = useState<string[]>([]);
  const [hasNoUsers, setHasNoUsers] = useState(false), choose = (ids: string) => chooseTenant(ids, features?.tenant);
  useEffect(() => {
    const load = async () => {
      // A user who has to name a tenant is told the choices.
      const bare = await fetch(url('/logstore/api/v1/features'), { redirect: 'manual' }), allowed = bare.headers.get('X-Allowed-Tenants')?.split('|');
      if (allowed && !allowed.includes('*')) return setKnown(allowed);
      setKnown((await json<{ tenants: { tenant: string }[] }>('/logstore/api/v1/tenants')).tenants.map((t) => t.tenant));
      setHasNoUsers(!bare.ok && !allowed && !tenant.get());
    };
    load().catch(() => undefined);
  }, []);
  // The store has no way to name this setting before a tenant is chosen, so it is tried.
  const two = known.length > 1 ? known.slice(0, 2).join('|') : 'a|b';
  const several = useLoad((signal) => fetch(url('/logstore/api/v1/queries'), { signal, redirect: 'manual', headers: { 'X-Scope-OrgID': two } }).then(async (res) => res.ok || (await res.text()).trim()), [two]).data;
  const isRefused = several === 'multiple org IDs present' && /\S\s*\|\s*\S/.test(ids);
  const user = <>{features?.user && <p>Signed in as <b>{features.user}</b>{features.proxy && ' through your organization’s sign-in'}.</p>}<Restricted>You see only the streams that your label policy allows. Rules, alerts and team queries are not available. Ask your administrator for more access.</Restricted></>;
  // A user of a sign-in proxy has nothing to type, unless all tenants are allowed.
  const own = features?.tenants?.includes('*') ? undefined : features?.tenants;
  if (own || features && !features.tenant && !tenant.get()) {
    return (
      <div class="tenantform">
        <h1>Your access</h1>
        {user}
        {own && <p class="known">Your tenants: {own.map((id) => <button type="button" class="b" key={id} aria-pressed={id === features?.tenant} onClick={() => choose(id)}>{id}</button>)}</p>}
        <button type="button" class="b" onClick={close}>Close</button>
      </div>
    );
  }
  return (
    <form class="tenantform" aria-label="Tenant" onSubmit={(e) => { e.preventDefault(); choose(ids); }}>
      <h1>Select a tenant</h1>
      {user}
      <p>Each tenant, such as a team or a customer, has its own logs. Clients name the tenant in the <code>X-Scope-OrgID</code> header.</p>
      {hasNoUsers && <p>The store asks for a tenant because <code>auth_enabled</code> is true, which is the default with a configuration file. If you do not need tenants, set <code>auth_enabled: false</code> there. Logs that were stored without a tenant are in the tenant <code>fake</code>.</p>}
      <p>
        <label for="tenant">Tenant</label>{' '}
        <input id="tenant" ref={(el) => { if (el && !el.dataset.seen) { el.dataset.seen = '1'; el.focus(); } }} value={ids} autocomplete="off" spellcheck={false} aria-describedby="several" onInput={(e) => setIds(e.currentTarget.value)} />{' '}
        <button class="b primary" disabled={!isValid || isRefused}>Show logs</button>{' '}
        {(features || tenant.get()) && <button type="button" class="b" onClick={close}>Cancel</button>}
      </p>
      {!isValid && <Notice kind="bad">A tenant’s name can have only the letters a to z and A to Z, digits, and <code>! - _ . * ' ( )</code></Notice>}
      {known.length > 0 && <p class="known">Known tenants: {known.slice(0, 50).map((id) => <button type="button" class="b" key={id} onClick={() => choose(id)}>{id}</button>)}</p>}
      {isRefused && <Notice kind="bad">Enter one tenant. To query several, the store needs <code>querier.multi_tenant_queries_enabled</code>.</Notice>}
      <p class="quiet" id="several">{several === true && <>To query several tenants, enter <code>{two}</code>.</>}</p>
    </form>
  );
}
