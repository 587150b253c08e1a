// What the page does if the user is no longer let in, by a sign-in proxy or by the store.
import { useLayoutEffect, useState } from 'preact/hooks';
import { accessInDoubt, LokiError, noTenant, tenant } from './api';
import { askFeatures } from './features';
import { lacksScope, lacksTenant } from './messages.json';
import { Notice } from './parts';
import { chooseTenant } from './tenant';

const placeKey = 'logstore.return';

// signIn loads the page again, which leads through the proxy's sign-in. A proxy never sees the part of the address
// behind the #, so the tab remembers that part for returnFromSignIn.
function signIn() {
  sessionStorage.setItem(placeKey, location.hash);
  location.reload();
}

export function returnFromSignIn() {
  const hash = sessionStorage.getItem(placeKey);
  sessionStorage.removeItem(placeKey);
  if (hash && !location.hash) history.replaceState(null, '', hash);
}

// keepsOut is false for a user who only lacks a tenant or the scope read, because such a user can still use Operate.
const keepsOut = (error: unknown) =>
  error instanceof LokiError && error.refused && error.message !== noTenant && !error.message.endsWith(lacksScope);

// useRefusal returns the answer that keeps the user out. One refused request may only lack a scope, so a route that
// every reader may use decides. It is asked again when the user returns, maybe from a sign-in in another tab.
function useRefusal() {
  const [refusal, setRefusal] = useState<LokiError>();
  useLayoutEffect(() => {
    // One check runs at a time. If it passes, the doubts that arose meanwhile need another one.
    let doubts = 0;
    const check = async () => {
      if (doubts++) return;
      const error = await askFeatures().then(
        () => undefined,
        (e) => e,
      );
      const again = doubts > 1 && !error;
      doubts = 0;
      setRefusal(keepsOut(error) ? error : undefined);
      if (again) dispatchEvent(new Event(accessInDoubt));
    };
    const stop = new AbortController();
    addEventListener(accessInDoubt, check, { signal: stop.signal });
    if (refusal) addEventListener('focus', check, { signal: stop.signal });
    return () => stop.abort();
  }, [!refusal]);
  return refusal;
}

// SessionNotice stands above the page, which keeps what it has loaded.
export function SessionNotice() {
  const refusal = useRefusal();
  if (!refusal) return null;

  const otherTenant = tenant.get() && refusal.message.includes(lacksTenant);
  return (
    <aside class="session" aria-label="Session">
      <Notice
        kind="bad"
        act={otherTenant ? () => chooseTenant('') : signIn}
        label={otherTenant ? 'Use my own tenant' : 'Sign in again'}
      >
        {refusal.status === 403 ? (
          <>
            <strong>Access denied:</strong> {refusal.message}
          </>
        ) : (
          <strong>Your session has ended.</strong>
        )}
      </Notice>
    </aside>
  );
}
