// What stays in the browser between visits: the tenant, history of queries, view settings and the colour scheme.

function read<T>(key: string, fallback: T): T {
  try { return { ...fallback, ...JSON.parse(localStorage.getItem(key) ?? '') }; } catch { return fallback; }
}

export interface Settings { wrap: boolean; time: boolean; columns: string[]; theme: '' | 'dark' | 'light'; zone: string }
const settingsKey = 'logstore.settings';
export const loadSettings = (): Settings => read(settingsKey, { wrap: false, time: true, columns: [], theme: '', zone: '' });
export const saveSettings = (s: Partial<Settings>) => localStorage.setItem(settingsKey, JSON.stringify({ ...loadSettings(), ...s }));

const tenantKey = 'logstore.tenant';
// Each tab has its own tenant, so that a colleague's link changes no other tab. A new tab has the one chosen last.
export const tenant = {
  get: () => sessionStorage.getItem(tenantKey) ?? localStorage.getItem(tenantKey) ?? '',
  set: (id: string) => { sessionStorage.setItem(tenantKey, id); localStorage.setItem(tenantKey, id); },
  // adopt ties this tab to the tenant of an address, or else to its present one, and returns whether it has changed.
  adopt: (id: string | null) => {
    const before = tenant.get();
    sessionStorage.setItem(tenantKey, id && /^[!-~]+$/.test(id) ? id : before);
    return tenant.get() !== before;
  },
};

export interface Past { query: string; at: number }
const historyKey = () => `logstore.history ${tenant.get()}`.trim();
export const loadHistory = (): Past[] => {
  try { return JSON.parse(localStorage.getItem(historyKey()) ?? '[]'); } catch { return []; }
};
export function remember(query: string) {
  const rest = loadHistory().filter((p) => p.query !== query);
  localStorage.setItem(historyKey(), JSON.stringify([{ query, at: Date.now() }, ...rest].slice(0, 50)));
}
export const forgetHistory = () => localStorage.removeItem(historyKey());

// applyTheme sets the colours and returns which ones they are.
export function applyTheme(theme: Settings['theme']): string {
  return (document.documentElement.dataset.theme = theme || (matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light'));
}
