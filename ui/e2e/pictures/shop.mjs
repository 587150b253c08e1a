// Yesterday's lines of a shop, from 02:00 to 15:00 UTC, with a daily rhythm and noise. At 12:20 an export slows one
// database replica for 35 minutes. At 14:05 a release of payments begins to fail, and the mailer stops.
import assert from 'node:assert/strict';
import { nano, push, stepStart, store } from '../browser.mjs';
import { generator } from '../random.mjs';

const { random, below, one, logNormal, wait } = generator(7);
const midnight = stepStart(86400e3) - 86400e3;
export const time = (hours, minutes = 0) => midnight + (60 * hours + minutes) * 60e3;
export const [start, end] = [time(2), time(15)];
export const slowdown = [time(12, 20), time(12, 55)];
export const release = time(14, 5);

const streams = new Map();
function write(service, at, line) {
  if (!streams.has(service)) streams.set(service, []);
  streams.get(service).push([Math.floor(at), line]);
}

const iso = (at) => new Date(at).toISOString();
const hex = (length) => Array.from({ length }, () => below(16).toString(16)).join('');
const json = (service, at, fields) => write(service, at, JSON.stringify({ ts: iso(at), ...fields }));
const python = (at, level, text) =>
  write('payments', at, `${iso(at).slice(0, -1).replace('T', ' ').replace('.', ',')} ${level} payments.${text}`);

const agents = [
  'Mozilla/5.0 (iPhone; CPU iPhone OS 18_1 like Mac OS X) Mobile/15E148 Safari/604.1',
  'Mozilla/5.0 (Windows NT 10.0; Win64; x64) Chrome/131.0.0.0 Safari/537.36',
  'Mozilla/5.0 (X11; Linux x86_64; rv:133.0) Gecko/20100101 Firefox/133.0',
];
const products = ['MATCHA-30', 'SENCHA-100', 'ASSAM-250', 'KETTLE-1L', 'CUP-SET-4'];
const traceback = `Traceback (most recent call last):
  File "/app/payments/api.py", line 88, in charge
    result = gateway.charge(order, card)
  File "/app/payments/gateway.py", line 141, in charge
    address = billing_address(order["customer"])
  File "/app/payments/address.py", line 23, in billing_address
    postal_code = customer["postal_code"]
KeyError: 'postal_code'`;

function access(at, request, status, ms, trace = hex(32)) {
  const [, day, month, year, clock] = new Date(at + ms).toUTCString().split(' ');
  const head = `${one(['192.0.2', '198.51.100', '203.0.113'])}.${below(250)} - - [${day}/${month}/${year}:${clock} +0000]`;
  const tail = `${200 + below(9000)} "https://shop.example/" "${one(agents)}" rt=${(ms / 1e3).toFixed(3)}`;
  write('nginx', at + ms, `${head} "${request} HTTP/1.1" ${status} ${tail} trace_id=${trace}`);
}

const records = [];
function reserve(at, ms, trace, sku, replica) {
  const attributes = [
    { key: 'sku', value: { stringValue: sku } },
    { key: 'db.replica', value: { stringValue: replica } },
    { key: 'duration_ms', value: { intValue: Math.round(ms) } },
  ];
  const body = { stringValue: 'stock reserved' };
  records.push({ timeUnixNano: nano(Math.floor(at + ms)), severityText: 'INFO', body, traceId: trace, attributes });
}

function checkout(at) {
  const [trace, order, sku, replica] = [hex(32), `ORD-${400000 + below(99999)}`, one(products), `pg-${1 + below(3)}`];
  const auth = 6 * logNormal(0.4);
  write('auth', at + 2 + auth, `level=info msg="token verified" took=${auth.toFixed(1)}ms trace_id=${trace}`);
  const slow = at > slowdown[0] && at < slowdown[1] && replica === 'pg-2';
  const stock = (slow ? 1100 : 28) * logNormal(0.4);
  reserve(at + auth + 5, stock, trace, sku, replica);
  const failed = at > release && random() < 0.22;
  const ms = auth + stock + 10 + 95 * logNormal(0.45);
  if (failed) python(at + ms - 4, 'ERROR', `api [trace_id=${trace}] Charge failed for ${order}\n${traceback}`);
  else if (random() < 0.03) python(at + ms - 4, 'WARNING', `gateway [trace_id=${trace}] Card declined for ${order}`);
  else
    python(at + ms - 4, 'INFO', `api [trace_id=${trace}] Charged ${(8 + 60 * random()).toFixed(2)} EUR for ${order}`);
  json('orders', at + ms, {
    level: failed ? 'error' : 'info',
    msg: failed ? 'payment service returned 500' : 'order placed',
    order_id: order,
    http: { method: 'POST', status: failed ? 502 : 201 },
    duration_ms: Math.round(ms),
    replica,
    items: [{ sku, quantity: 1 + below(3) }],
    trace_id: trace,
  });
  access(at, 'POST /api/checkout', failed ? 502 : 201, ms + 3, trace);
}

function search(at) {
  const [query, ms, failed] = [one(['matcha', 'teapot', 'oolong', 'gift']), 35 * logNormal(0.6), random() < 0.004];
  const outcome = failed ? { level: 'error', msg: 'shard timed out' } : { level: 'info', msg: 'query served' };
  json('search', at + ms, { ...outcome, query, hits: below(80), latency_ms: Math.round(ms) });
  access(at, `GET /api/search?q=${query}`, failed ? 503 : 200, ms + 2);
}

const browse = (at) =>
  access(at, `GET /products/${one(products).toLowerCase()}`, random() < 0.02 ? 404 : 200, 14 * logNormal(0.6));

// Requests a millisecond: few at night, most at noon, and waves of a few minutes.
const rate = (at) => {
  const hour = (at - midnight) / 3600e3;
  return (0.25 + 0.75 * Math.exp(-(((hour - 12.5) / 3.2) ** 2))) * (1 + 0.12 * Math.sin(hour * 9)) * 6e-4;
};
for (let at = start; at < end - 5e3; at += wait(rate(at))) one([checkout, search, browse])(at);
for (let at = start; at < release + 240e3; at += 10e3) {
  write('mailer', at, `level=info msg="queue polled" sent=${below(4)}`);
  if (random() < 0.3)
    write('mailer', at + 900, `level=info msg="mail delivered" template=${one(['receipt', 'reset'])}`);
}
for (let at = start + 17 * 60e3; at < end; at += 3600e3) {
  write('cron', at, 'Starting job cleanup-carts');
  write('cron', at + 4e3, `Finished job cleanup-carts, removed ${below(300)} carts`);
}
write('cron', slowdown[0] - 20e3, 'Starting job export-orders on replica pg-2');
python(release - 15e3, 'INFO', 'main Starting payments version 2.14.0');

for (const [service_name, lines] of streams) {
  lines.sort((a, b) => a[0] - b[0]);
  for (let i = 0; i < lines.length; i += 5000) {
    const values = lines.slice(i, i + 5000).map(([at, line]) => [nano(at), line]);
    await push({ service_name, env: 'prod' }, values);
  }
}
const resource = { attributes: [{ key: 'service.name', value: { stringValue: 'inventory' } }] };
const answer = await fetch(`${store}/otlp/v1/logs`, {
  method: 'POST',
  headers: { 'Content-Type': 'application/json' },
  body: JSON.stringify({ resourceLogs: [{ resource, scopeLogs: [{ logRecords: records }] }] }),
});
assert.ok(answer.ok, await answer.text());

const saved = {
  'Orders placed': 'sum(count_over_time({service_name="orders"} |= "order placed" [$__step]))',
  'Responses by status': 'sum by (status) (rate({service_name="nginx"} | pattern `<_>" <status> <_>` [$__step]))',
  'Stock p95 by replica':
    'quantile_over_time(0.95, {service_name="inventory"} | unwrap duration_ms [$__step]) by (db_replica)',
};
for (const [name, query] of Object.entries(saved)) {
  const body = JSON.stringify({ name, query });
  const headers = { 'Content-Type': 'application/json' };
  const saving = await fetch(`${store}/logstore/api/v1/saved_queries`, { method: 'PUT', headers, body });
  assert.ok(saving.ok, await saving.text());
}
