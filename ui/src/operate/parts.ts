// parts are the addresses that open a part of the page Operate, and the id of each. They were pages of their own once, and people
// saved them.
export const parts: Record<string, string> = { operate: '', ring: 'members', queries: 'queries', storage: 'storage', disk: 'disk', tenants: 'tenants' };
