// A shop with a fault in it: from some time on, a cache is off, logins take long and orders fail.
import { find, go, nano, newPage, open, push, stepStart } from '../browser.mjs';

export const minute = 60e3;
export const end = stepStart(minute), start = end - 120 * minute, fault = start + 80 * minute;
export const trace = 'bd704f172fe089cefe266c139405b0f1', shop = '{env="shop"}';

const id = (i) => (i === 100 ? trace : `${'0123456789abcdef'[i % 16].repeat(28)}${String(i).padStart(4, '0')}`);
const lines = { gateway: [], orders: [], auth: [] };
for (let i = 0; i < 120; i++) {
  const at = start + i * minute, late = at >= fault;
  const json = (msg, level, rest) => JSON.stringify({ level, msg, ...rest, trace_id: id(i) });
  lines.auth.push([nano(at + 900), `level=info msg="lookup done" took=${late ? 800 : 20}ms source=${late ? 'db' : 'cache'} trace_id=${id(i)}`]);
  lines.orders.push([nano(at + 950), late ? json('call failed: deadline exceeded', 'error', { attempt: i % 3 }) : json('served', 'info', { duration_ms: 30 })]);
  for (let k = 0; k < 8; k++) lines.gateway.push([nano(at + 1000 + k), json('proxied', 'info', { status: k ? 200 : late ? 504 : 200, duration_ms: k ? 10 + k : late ? 1000 : 90, path: `/p${k % 3}` })]);
}
lines.auth.push([nano(fault - 1000), 'level=warn msg="cache disabled, unknown key cache.adress in config"']);
for (const [service_name, all] of Object.entries(lines)) await push({ env: 'shop', service_name }, all.sort((a, b) => (a[0] < b[0] ? -1 : 1)));

export const range = { from: String(start), to: String(end) };
export const page = await newPage({ timezoneId: 'UTC', permissions: ['clipboard-read', 'clipboard-write'] });
await open(page, 'operate');

export const look = (query = shop, rest = {}) => go(page, find(query, { ...range, ...rest }));
export const written = () => page.locator('.cm-content').textContent();
export const params = () => new URLSearchParams(new URL(page.url()).hash.split('?')[1]);
export const line = page.getByRole('complementary', { name: 'Line' });
export const row = (text) => page.locator('.row', { hasText: text });
export const summary = (n) => page.locator('.summary').getByText(new RegExp(`^${n} lines? in|of ${n} lines in`)).waitFor();
