// A store that compares times: it answers /logstore/api/v1/changed with the lines that it is given, one after the other as a
// store does while it reads. It waits for a promise among them. All else it asks of the store at UI_URL.
import { readFile } from 'node:fs/promises';
import { createServer, request } from 'node:http';
import { after } from 'node:test';
import { store } from './browser.mjs';

const types = { html: 'text/html', js: 'text/javascript', css: 'text/css' };

export async function changedStore() {
  const said = { lines: [], asked: null, status: 200, url: '' };
  const server = createServer(async (req, res) => {
    const { pathname, searchParams } = new URL(req.url, store);
    if (process.env.UI_DIST && pathname.startsWith('/ui/')) {
      const name = pathname.slice(4) || 'index.html';
      res.writeHead(200, { 'Content-Type': types[name.split('.').pop()] ?? 'application/octet-stream' }).end(await readFile(`${process.env.UI_DIST}/${name}`));
    } else if (pathname === '/logstore/api/v1/changed') {
      said.asked = Object.fromEntries(searchParams);
      res.writeHead(said.status, { 'Content-Type': 'application/x-ndjson' });
      for (const line of said.lines) {
        if (line instanceof Promise) await line;
        else res.write(typeof line === 'string' ? line : JSON.stringify(line) + '\n');
      }
      res.end();
    } else req.pipe(request(store + req.url, { method: req.method, headers: req.headers }, (r) => { res.writeHead(r.statusCode, r.headers); r.pipe(res); }));
  });
  await new Promise((done) => server.listen(0, '127.0.0.1', done));
  after(() => { server.closeAllConnections(); server.close(); });
  said.url = `http://127.0.0.1:${server.address().port}`;
  return said;
}

// rows are what a fault in the service pricing changes, from a time on, over an hour before and after it.
export function rows(from) {
  const at = (s) => String(BigInt(Math.round(from + s * 1e3)) * 1000000n);
  const course = (before, after) => Array.from({ length: 72 }, (_, i) => (i < 36 ? before : after) * (10 + (i * 7) % 3));
  return [
    { kind: 'value', service: 'auth', name: 'source', value: 'db', now: 0.98, other: 0.1, lines: 980, other_lines: 100, since: at(0), course: course(1, 10), logql: '{service_name="auth"} | logfmt | source="db"' },
    { kind: 'number', service: 'auth', name: 'took', value: '', now: 0.87, other: 0.061, since: at(0), course: course(1, 9), spread: [0, 0.1, 0.9], other_spread: [0.9, 0.1, 0], with: ['source=db'], logql: 'quantile_over_time(0.95, {service_name="auth"} | logfmt | unwrap duration(took) [5m]) by ()' },
    { kind: 'pattern', service: 'pricing', name: '', value: 'call to <_> failed: context deadline exceeded', level: 'error', now: 0.17, other: 0, lines: 170, since: at(432), course: course(0, 3), logql: '{service_name="pricing"} |> "<_>deadline exceeded<_>"' },
    { kind: 'pattern', service: 'auth', name: '', value: 'cache disabled, unknown key cache.adress in config', level: 'warn', now: 0.0004, other: 0, lines: 1, since: at(2), course: course(0, 0).with(36, 1), logql: '{service_name="auth"} |= "cache disabled"' },
  ];
}
