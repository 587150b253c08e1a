// The address says all that is on the screen, so that it can be shared and reloaded: #/page?key=value.
import { useLayoutEffect, useState } from 'preact/hooks';
import { tenant } from './api';
import { newState, visit, type Visit } from './visit';

export interface Place { page: string; params: URLSearchParams; visit: Visit }

export function place(): Place {
  const [page, query] = location.hash.replace(/^#\/?/, '').split('?', 2);
  return { page: page || 'services', params: new URLSearchParams(query ?? ''), visit: visit() };
}

export const address = (page: string, params: Record<string, string>) => {
  const q = new URLSearchParams();
  for (const [k, v] of Object.entries({ ...params, tenant: params.tenant ?? tenant.get() })) if (v !== '') q.set(k, v);
  const text = q.toString();
  return `#/${page}${text ? '?' + text : ''}`;
};

export function go(page: string, params: Record<string, string> = {}, replace = false) {
  const a = address(page, params);
  if (a === location.hash) return;
  if (replace) history.replaceState(history.state, '', a); else history.pushState(newState(), '', a);
  dispatchEvent(new HashChangeEvent('hashchange'));
}

export const param = (name: string) => place().params.get(name) ?? '';

// amend changes some parameters of the address. Unless replace is false, Back skips the change.
export function amend(change: Record<string, string>, replace = true) {
  const { page, params } = place();
  go(page, { ...Object.fromEntries(params), ...change }, replace);
}

export function usePlace(): Place {
  const [p, set] = useState(place);
  // It listens from the first render on: a link that is followed before the first paint must not get lost.
  useLayoutEffect(() => {
    // All that is on the screen belongs to one tenant.
    const on = () => { const next = place(); if (tenant.adopt(next.params.get('tenant'))) location.reload(); else set(next); };
    addEventListener('hashchange', on);
    addEventListener('popstate', on);
    return () => { removeEventListener('hashchange', on); removeEventListener('popstate', on); };
  }, []);
  return p;
}
