import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chained, go, group, java, node, python, traceId } from '../list/stacks.mjs';
import { source } from '../source.mjs';
import { read } from './read.mjs';

const { headline } = await source('explore/lines/message.ts');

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
