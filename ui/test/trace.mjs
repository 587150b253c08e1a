import assert from 'node:assert/strict';
import { test } from 'node:test';
import { source } from '../e2e/source.mjs';

const { longest, partsOf } = await source('explore/trace/trace.ts');

const entry = (app, ms, line, ns = 0) => {
  const ts = String(1700000000000000000n + BigInt(ms) * 1000000n + BigInt(ns));
  return { ts, line, labels: { app }, meta: {}, id: ts + line };
};
const access = (app, second, took, ns) => ({
  ...entry(app, second * 1000, `10.0.0.1 - - [17/Mar/2026:07:35:53 +0000] "GET / HTTP/1.1" 200 1 ${took}`, ns),
  meta: {
    request: { in: 'text', status: '200', method: 'GET', path: '/', duration: String(took) },
    meaning: took ? { duration: { value: took, seconds: Number(took) } } : {},
  },
});
const lasting = (app, end, value, seconds) => ({
  ...entry(app, end, `msg=done took=${value}`),
  meta: { meaning: { duration: { field: 'took', value: String(value), seconds } } },
});
const timed = (app, end, took) => lasting(app, end, `${took}ms`, took / 1e3);
const drawn = (...entries) =>
  partsOf(entries).parts.map(
    (p) => `${'-'.repeat(p.depth)}${p.who} ${p.coarse ? '≈' : ''}${Math.round(p.began)}+${p.took}`,
  );

test('a request with a whole second is fitted around its children, wherever in the second they are', () => {
  for (let end = 1; end < 1000; end += 7) {
    // nginx logs the second in which a request ends, and Apache the one in which it begins.
    for (const second of [Math.floor((end + 3) / 1000), Math.floor((end - 33) / 1000)]) {
      const { parts, span } = partsOf([access('nginx', second, '0.036', end), timed('orders', end, 30)]);
      assert.deepEqual([Math.round(span), longest(parts).who], [36, 'orders'], `${end} in ${second}`);
    }
  }
});

test('proxies are fitted around each other, and each request around its own children', () => {
  assert.deepEqual(drawn(access('edge', 0, '0.040'), access('nginx', 0, '0.036'), timed('orders', 610, 30)), [
    'edge ≈0+40',
    '-nginx ≈2+36',
    '--orders 5+30',
  ]);
  assert.deepEqual(
    drawn(access('nginx', 0, '0.100'), access('nginx', 0, '0.020'), timed('a', 300, 90), timed('b', 700, 10)),
    ['nginx ≈0+100', '-a 5+90', 'nginx ≈480+20', '-b 485+10'],
  );
  assert.deepEqual(drawn(access('nginx', 0, '0.020'), timed('front', 700, 100)), ['front 0+100', '-nginx ≈40+20']);
  assert.deepEqual(drawn(access('nginx', 0, ''), timed('orders', 610, 30)), ['orders 0+30', 'nginx ≈30+0']);
});

test('a line is not moved out of its second, and a precise one not at all', () => {
  assert.deepEqual(drawn(access('nginx', 0, '0.036'), timed('mail', 5030, 30)), ['nginx ≈0+36', 'mail 5036+30']);
  assert.deepEqual(drawn(timed('a', 0, 36), timed('a', 1, 1), timed('b', 610, 30)), ['a 0+36', 'a 36+1', 'b 616+30']);
});

test('one line at a whole second stays in its place, unless its text shows a coarse clock', () => {
  const others = [entry('api', 20, 'charged'), entry('api', 300, 'done')];
  assert.deepEqual(drawn(entry('gw', 0, 'started'), ...others), ['gw 0+0', 'api 20+0', 'api 300+0']);
  for (const line of ['22:13:20 started', 'ts=1700000000 started']) {
    assert.ok(drawn(entry('gw', 0, line), ...others).includes('gw ≈280+0'), line);
  }
});

test('a proxy is not blamed for a service that logs no duration', () => {
  const { parts } = partsOf([access('nginx', 0, '0.036'), entry('payments', 610, 'charged')]);
  assert.deepEqual([...longest(parts).untimed], ['payments']);
});

test('a duration without a unit gets one only from the timestamps', () => {
  const caller = [entry('front', 1, 'started'), entry('front', 701, 'ended')];
  const took = (value, others) => {
    const { parts } = partsOf([...others, lasting('back', 681, value)]);
    return Math.round(parts.find((p) => p.who === 'back').took);
  };
  for (const value of [638686598, 638686, 639, 0.639]) assert.equal(took(value, caller), 639, String(value));
  for (const value of [40, 40e6]) assert.equal(took(value, caller), 40, String(value));
  for (const value of [1, 15000, 9e12]) assert.equal(took(value, caller), 0, String(value));
  assert.equal(took(639, []), 0);
  assert.deepEqual(drawn(lasting('front', 661, 660), lasting('back', 651, 640e6)), ['front 0+660', '-back 10+640']);
});

test('a request and a step of it count once', () => {
  assert.equal(longest(partsOf([timed('payments', 641, 640), timed('payments', 640, 630)]).parts).took, 640);
});

test('nested calls that end together show milliseconds by their differences', () => {
  for (const db of [800, 8950, 30000]) {
    const lines = [lasting('db', 1, db), lasting('api', 7, db + 40), lasting('gw', 10, db + 50)];
    assert.deepEqual(drawn(...lines), [`gw 0+${db + 50}`, `-api 7+${db + 40}`, `--db 41+${db}`]);
  }
  assert.deepEqual(drawn(lasting('db', 1, 800), lasting('gw', 1, 803)), ['gw 0+803', '-db 3+800']);
  assert.deepEqual(drawn(lasting('db', 1, 80e3), lasting('gw', 10, 85e3)), ['db 0+0', 'gw 9+0']);
});

test('one unit is tried for one field name, however slow the caller and short the gap behind its last call', () => {
  for (const slow of [2023, 2400, 8000, 40000, 120000]) {
    for (const gap of [1, 2, 3, 8, 40]) {
      const lines = [lasting('fast', 1, 21), lasting('slow', 1 + gap, slow)];
      const took = partsOf(lines).parts.map((p) => p.took);
      assert.deepEqual(took, [slow, 21], `${slow} after ${gap}`);
    }
  }
  const started = entry('front', 1, 'started');
  assert.equal(drawn(started, lasting('db', 301, 40e3), lasting('front', 641, 640e6)).at(-1), '-db 300+0.04');
});

test('a unit of another service is not borrowed where the number may have its own', () => {
  const took = (...lines) => Object.fromEntries(partsOf(lines).parts.map((p) => [p.who, Math.round(p.took)]));
  assert.deepEqual(took(lasting('node', 1, 21), lasting('go', 2, 450000)), { node: 21, go: 0 });
  assert.deepEqual(took(lasting('go', 1, 5e6), lasting('node', 2, 20000)), { go: 5, node: 0 });
  assert.deepEqual(took(lasting('zap', 4801, 3.2), lasting('node', 5001, 5000), entry('front', 1, 'started')), {
    front: 0,
    node: 5000,
    zap: 0,
  });
  assert.equal(took(lasting('fast', 1, 900), lasting('slow', 3, 2023)).fast, 0);
  assert.deepEqual(took(lasting('fast', 1, 21), lasting('proxy', 4, 25000)), { fast: 21, proxy: 0 });
});

test('the address of a trace has all its IDs, and an address with another query has one', async () => {
  const { idsIn, traceQuery } = await source('explore/trace/query.ts');
  const ids = [
    { field: 'amzn_trace_id', id: 'Root=1-6789.a' },
    { field: 'requestId', id: 'a"b\\c-1234' },
  ];
  assert.deepEqual(idsIn(traceQuery('{a="b"}', ids), ids[0].id), [ids[0].id, ids[1].id]);
  assert.deepEqual(idsIn(traceQuery('{a="b"}', ids.slice(1)), ids[1].id), [ids[1].id]);
  assert.deepEqual(idsIn('{a="b"} | level="warn" or level="error"', 'abcdef12'), ['abcdef12']);
});

test('a request ID adds no line of another trace of the same service', async () => {
  const { isOfOtherRequest } = await source('explore/trace/query.ts');
  const line = (service, id, field = 'trace_id') => ({
    labels: { service_name: service },
    meta: { meaning: { trace: id && { field, id } } },
  });
  const trace = [line('web', 'a'), line('pay', 'a')];
  assert.ok(isOfOtherRequest(line('pay', 'b'), trace));
  for (const kept of [line('pay', 'a'), line('pay'), line('pay', 'r', 'requestId'), line('stock', 'b')]) {
    assert.ok(!isOfOtherRequest(kept, trace));
  }
});

test('milliseconds with a fraction are drawn in no other unit', async () => {
  const { durationsOf } = await source('explore/trace/durations.ts');
  const line = (who, at, value) => ({ who, at, duration: { field: 'duration', value: String(value) } });
  for (const [fast, slow, gap] of [
    [21.4, 2023.7, 2],
    [45.5, 1050.5, 1],
    [2.04, 2021.35, 5],
  ]) {
    const took = durationsOf([line('cache', 0, fast), line('web', gap, slow)]);
    assert.ok(
      took.every((ms, i) => Number.isNaN(ms) || ms === [fast, slow][i]),
      `${fast} and ${slow} as ${took}`,
    );
  }
});

test('a fraction that also fits as seconds is not drawn as milliseconds', async () => {
  const { durationsOf } = await source('explore/trace/durations.ts');
  const line = (who, at, value, seconds) => ({ who, at, duration: { field: 'took', value: String(value), seconds } });
  for (const base of [0.0132, 0.4, 1.2005, 2.5, 9.1, 31.7, 150.2005]) {
    for (const gap of [0.2, 1, 3, 7, 40]) {
      const values = [base, base + gap / 500, base + gap / 200];
      const calls = values.map((value, i) => line(`s${i}`, i * gap, value));
      const early = { who: 's2', at: -gap };
      for (const lines of [calls, calls.slice(1), [...calls, early], [...calls, line('s3', 2 * gap, 2)]]) {
        const wrong = durationsOf(lines).filter((ms, i) => {
          const value = Number(lines[i].duration?.value);
          return value % 1 && ms >= 0 && ms !== value * 1e3;
        });
        assert.deepEqual(wrong, [], JSON.stringify(lines));
      }
    }
  }
  const fastify = (who, at, value) => ({ who, at, duration: { field: 'responseTime', value } });
  assert.deepEqual(durationsOf([fastify('db', 0, '30.25'), fastify('api', 3, '35.5')]), [30.25, 35.5]);
  // As seconds, these calls would begin before their callers.
  assert.deepEqual(durationsOf([line('api', 0, 58.33), line('proxy', 2, '62ms', 0.062)]), [58.33, 62]);
  assert.deepEqual(durationsOf([line('db', 0, 40.5), line('api', 5, 650.25)]), [40.5, 650.25]);
});

test('a duration in a phrase has no field, and its service is timed all the same', () => {
  const statement = entry('db', 1802, 'LOG:  duration: 1801 ms');
  statement.meta = { meaning: { duration: { value: '1.801s', seconds: 1.801 } } };
  const { parts } = partsOf([timed('api', 5001, 5000), statement]);
  assert.deepEqual([...longest(parts).untimed], []);
});
