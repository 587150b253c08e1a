import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chained, go, group, java, node, python, traceId } from '../list/stacks.mjs';
import { source } from '../source.mjs';
import { read } from './read.mjs';

const { headerOf } = await source('explore/lines/header.ts');
const { headline } = await source('explore/lines/message.ts');

test('a message begins behind the time, the level and the trace ID', () => {
  const split = (line, level) => {
    const header = headerOf(line, level);
    return `${line.slice(header.from)}|${header.source}`;
  };
  const day = '2026-03-17 14:05:09';
  const span = '00f067aa0ba902b7';
  for (const [line, want] of [
    [`${day},120 ERROR [trace_id=${traceId}] payments.api: failed`, 'payments.api: failed|'],
    [`${day},120 ERROR payments [trace_id=${traceId} span_id=${span}] failed`, 'failed|payments'],
    [`${day},120 INFO [app] [a.py:7] [trace_id=0 span_id=0 sampled=no] - paid`, 'paid|[app] [a.py:7] [sampled=no]'],
    [`${day},120 - payments - WARNING - slow - very slow`, 'slow - very slow|payments'],
    [`${day}.120 | INFO     | app:run:7 - 3 - 2 is 1`, '3 - 2 is 1|app:run:7'],
    [`${day}.120  INFO [shop,${traceId},${span}] 1 --- [main] c.e.App   : up`, 'up|[shop,] 1 --- [main] c.e.App'],
    [`18:56:07.322 INFO  c.R#53 TraceID: ${traceId} SpanID: ${span} [query] at 10:00:00`, '[query] at 10:00:00|c.R#53'],
    [`[${day} +0000] [7] [INFO] Booting worker`, 'Booting worker|[7]'],
    ['2026/03/17 14:05:09 [error] 7#7: connect() failed', '7#7: connect() failed|'],
    ['Mar  7 14:05:09 web1 CRON[7]: started', 'web1 CRON[7]: started|'],
    ['ERROR:root:failed', 'root:failed|'],
    [`${day} got ERROR from upstream`, 'got ERROR from upstream|'],
    [`${day} 15:00:00 is the next run`, '15:00:00 is the next run|'],
    [`${day} INFO lookup of trace_id=${traceId} failed`, `lookup of trace_id=${traceId} failed|`],
    [`${day} INFO 10.0.0.1 connected`, '10.0.0.1 connected|'],
  ]) {
    assert.equal(split(line), want, line);
  }
  for (const line of ['ERRORS are rare', '10.0.0.1 - - [x] "GET /"', 'a - b', `${day} INFO`, '', '[1,2] 3']) {
    assert.equal(split(line), `${line}|`);
  }
  assert.equal(split(`${day} ERROR failed`, 'info'), 'failed|ERROR', 'a level that the row does not show stays');
});

test('the headline of a stack trace begins with its exception', async () => {
  const head = `2026-03-17 14:05:09,120 ERROR [trace_id=${traceId}] charge failed\n`;
  const closed = 'Caused by java.io.IOException: closed';
  const key = "KeyError: 'postal_code'";
  for (const [line, want] of [
    [head + python, `${key} · charge failed`],
    [(head + python).replaceAll('\n', '\r\n'), `${key} · charge failed`],
    [python, key],
    [group, key],
    [head + chained, `payments.errors.TaxError: no rate for order 7 · charge failed · Caused by ${key}`],
    [JSON.stringify({ message: 'charge failed', exc_info: python }), `${key} · charge failed`],
    [head + python.replace(/\nKeyError.*/, ''), 'charge failed'],
    [head + java, `java.net.SocketTimeoutException: Read timed out · charge failed · ${closed}`],
    [java, `java.net.SocketTimeoutException: Read timed out · ${closed}`],
    [go, 'panic: runtime error: invalid memory address or nil pointer dereference'],
    [node, "TypeError: Cannot read properties of undefined (reading 'length') · /app/cart.js:10"],
    ['level=info msg="two\\nlines"', 'two'],
  ]) {
    assert.equal(headline(await read(line)), want, line);
  }
});
