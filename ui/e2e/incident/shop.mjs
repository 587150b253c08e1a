// Two hours of a shop whose services log in six ways. Forty minutes before the end, payments in one zone begin to fail.
// The service cron writes in the first hour only.
import assert from 'node:assert/strict';
import { nano, push, stepStart, store } from '../browser.mjs';

export const minute = 60e3;
export const end = stepStart(10 * minute);
export const start = end - 120 * minute;
export const fault = end - 40 * minute;
export const checkoutLines = 7200;

const hex = (n, length) => (BigInt(n + 1) * 0x9e3779b97f4a7c15f39cc0605cedc835n).toString(16).slice(-length);
export const traceOf = (second) => hex(second, 32);
export const orderOf = (second) => `ORD-${700000 + second}`;

const zones = ['eu-central-1a', 'eu-central-1b', 'eu-central-1c'];
const paths = ['/api/v2/checkout/confirm', '/api/v2/cart/items', '/api/search?q=winter+boots&page=2'];
const frames = [
  'java.net.SocketTimeoutException: Read timed out',
  '\tat java.base/sun.nio.ch.NioSocketImpl.timedRead(NioSocketImpl.java:288)',
  '\tat org.springframework.transaction.interceptor.TransactionInterceptor.invoke(TransactionInterceptor.java:119)',
  '\tat com.example.ledger.booking.DoubleEntryBookingService.book(DoubleEntryBookingService.java:214)',
].join('\n');

const streams = new Map();
function write(labels, ms, line) {
  const key = JSON.stringify(labels);
  if (!streams.has(key)) streams.set(key, []);
  streams.get(key).push([nano(ms), line]);
}

const attribute = (key, stringValue) => ({ key, value: { stringValue } });
const records = [];

for (let second = 0; second < checkoutLines; second++) {
  const at = start + second * 1e3;
  const zone = zones[second % 3];
  const failed = at >= fault && zone === zones[2];
  const duration = failed ? 3000 : 20 + ((second * 7) % 61);
  const outcome = failed
    ? { level: 'error', msg: 'checkout failed: context deadline exceeded while waiting for the payment provider' }
    : { level: 'info', msg: 'checkout completed' };
  const fields = { status: failed ? 504 : 200, duration_ms: duration, cloud_availability_zone: zone };
  const line = JSON.stringify({ ...outcome, ...fields, trace_id: traceOf(second) });
  write({ service_name: 'checkout', pod: `checkout-7d9f8b6c5d-${['x2k9q', 'm4t7z'][second % 2]}` }, at + 400, line);
  if (second % 10 === 0) {
    const iso = new Date(at).toISOString();
    const request = `"${second % 20 ? 'POST' : 'GET'} ${paths[(second % 7) % 3]} HTTP/1.1" ${failed ? 502 : 200} 157`;
    const agent = '"-" "Mozilla/5.0 (X11; Linux x86_64)"';
    write(
      { service_name: 'edge' },
      at + 450,
      `192.0.2.7 - - [${iso}] ${request} ${agent} ${(duration / 1e3).toFixed(3)}`,
    );
    write({ service_name: 'auth' }, at + 10, `level=info msg="token verified" took=${40 + (second % 130) / 10}.4ms`);
    if (at < start + 60 * minute) write({ service_name: 'cron' }, at, 'level=info msg=rotated');
    const head = `${iso} ${failed ? 'ERROR' : 'INFO'} [exec-1] c.e.l.Booking traceId=${traceOf(second)}`;
    write({ service_name: 'ledger' }, at + 300, failed ? `${head} booking failed\n${frames}` : `${head} booked`);
    records.push({
      timeUnixNano: nano(at + 200),
      severityText: failed ? 'ERROR' : 'INFO',
      body: { stringValue: failed ? 'charge declined' : 'charge captured' },
      traceId: traceOf(second),
      attributes: [attribute('order.id', orderOf(second)), attribute('provider', failed ? 'acquirer-b' : 'acquirer-a')],
    });
  }
}

for (const [labels, values] of streams) await push(JSON.parse(labels), values);
const resource = { attributes: [attribute('service.name', 'payments'), attribute('host.name', 'node-17')] };
const answer = await fetch(`${store}/otlp/v1/logs`, {
  method: 'POST',
  headers: { 'Content-Type': 'application/json' },
  body: JSON.stringify({ resourceLogs: [{ resource, scopeLogs: [{ logRecords: records }] }] }),
});
assert.ok(answer.ok, await answer.text());
