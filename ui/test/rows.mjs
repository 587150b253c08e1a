import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chained, go, java, node, python, traceId } from '../e2e/list/stacks.mjs';
import { source } from '../e2e/source.mjs';

const { filterValue, valuesOf } = await source('explore/fields/clicks.ts');
const { fieldsOf } = await source('explore/fields/fields.ts');
const { matcher } = await source('explore/lines/matches.ts');
const { rowOf } = await source('explore/lines/row.ts');

const entry = (line, attributes = {}, request = undefined) => ({
  ts: '1',
  line,
  labels: {},
  meta: { structuredMetadata: { detected_level: 'error', ...attributes }, request },
});

// row returns what is in sight of a row, with «» around its matches.
function row(line, { filters = '', room = 200, target = 0, attributes, parts } = {}) {
  const { lines, rest } = rowOf(entry(line, attributes, parts), {
    find: matcher(`{a="b"} ${filters}`),
    room,
    target,
    shown: [],
  });
  const inSight = (pieces) => {
    const characters = pieces.flatMap(({ text, from, to, hits }) =>
      [...text]
        .map((c, i) => (hits.some(([a]) => a === i) ? '«' : '') + c + (hits.some(([, b]) => b === i + 1) ? '»' : ''))
        .slice(from, to),
    );
    return characters.slice(0, room - 1).join('');
  };
  return [...lines.map(inSight), ...(rest ? [rest] : [])];
}

test('the exception of a stack trace is in its row', () => {
  const head = `2026-03-17 14:05:09,120 ERROR payments [trace_id=${traceId}] charge failed\n`;
  const key = "KeyError: 'postal_code'";
  assert.deepEqual(row(head + python), ['charge failed payments', key, '+ 6 lines']);
  assert.deepEqual(row(python), [key, '+ 6 lines']);
  assert.deepEqual(row(head + chained).slice(1, 3), [
    'payments.errors.TaxError: no rate for order 7',
    `Caused by ${key}`,
  ]);
  assert.deepEqual(row(JSON.stringify({ msg: 'failed', exc_info: python, n: 1 })), ['failed n 1', key]);
  assert.deepEqual(row('failed', { attributes: { exception_stacktrace: java } }), ['failed', java.split('\n')[0]]);
  assert.deepEqual(row(head + java), ['charge failed payments', ...java.split('\n').slice(0, 2), '+ 4 lines']);
  assert.equal(row(go)[0], go.split('\n')[0]);
  assert.deepEqual(row(node), ['/app/cart.js:10', node.split('\n')[4], '+ 5 lines']);
});

test('rows have arrays, and the names of the line', () => {
  const order = {
    msg: 'placed',
    http: { status: 200 },
    items: [{ sku: 'A', n: 1 }, { sku: 'B' }],
    tags: [],
    m: [[1], [2]],
  };
  assert.deepEqual(row(JSON.stringify(order)), [
    'placed http.status 200 items.sku [A, B] items.n [1] tags [] m [1, 2]',
  ]);
  assert.deepEqual(row('{"tags":["gift"]}'), [' tags [gift]']);
  const { nodes } = fieldsOf('{"a b":[{"c":[12345678901234567890]}],"d":{"e":null}}');
  assert.deepEqual(
    nodes.map((n) => [n.depth, n.key, n.name, n.each, n.value ?? n.opens + n.size].join(' ')),
    [
      '0 a b a_b  [1',
      '1 0 a_b ["a b"][*] {1',
      '2 c a_b_c ["a b"][*].c [1',
      '3 0 a_b_c ["a b"][*].c[*] 12345678901234567890',
      '0 d d  {1',
      '1 e d_e  0',
    ],
  );
});

const request = '192.0.2.7 - - [17/Mar/2026:07:35:53 +0000] "POST /api/checkout/confirm?step=2 HTTP/1.1" 502 157';
const access = `${request} "https://shop.example/cart" "curl/8.5.0" rt=0.036 upstream=orders`;

test('the row of an access log begins with the status', () => {
  const peer = { client: '192.0.2.7', user_agent: 'curl/8.5.0', referrer: 'https://shop.example/cart' };
  const parts = { in: 'text', duration: '0.036', bytes: '157', ...peer };
  const whole = '502 POST /api/checkout/confirm?step=2 36 ms  192.0.2.7 curl/8.5.0 upstream=orders';
  assert.deepEqual(row(access, { parts }), [whole]);
  assert.match(row(access, { target: 12, parts })[0], /^502 POST \/api\/checko… {3}36 ms {2}192.0.2.7 {7}curl/);
  assert.deepEqual(row('INFO:     10.0.0.1:5123 - "GET / HTTP/1.1" 200 OK'), ['200 GET / 10.0.0.1:5123 OK']);
  const sentence = 'giving up on "GET / HTTP/1.1" 502 after 3 tries';
  assert.deepEqual(row(sentence), [sentence]);
});

test('each searched word is in sight, wherever the line has it', () => {
  const filler = (n) => Array.from({ length: n }, (_, i) => `word${i}`).join(' ');
  for (const room of [40, 62, 100, 170]) {
    for (const n of [0, 3, 9, 30, 400, 3000]) {
      for (const [line, attributes] of [
        [`${filler(n)} MATCHA ${filler(n)} gift ${filler(n)}`],
        [JSON.stringify({ msg: filler(n), a: filler(n), items: [{ sku: 'TEA' }, { sku: 'MATCHA' }], tags: ['gift'] })],
        [filler(n), { a: filler(n), b: 'MATCHA', c: `${filler(n)}\ngift` }],
        [`12:00:00 ERROR [trace_id=MATCHA] ${filler(n)}\n${python.replace('rate_for', 'gift')}`],
        [`${request.replace('step', `${filler(n).replaceAll(' ', '&')}gift`)} "https://MATCHA/" "curl"`],
      ]) {
        const text = row(line, { filters: '|~ "(?i)matcha" |= "gift"', room, target: 20, attributes }).join('\n');
        assert.ok(text.includes('«MATCHA»') && text.includes('«gift»'), `${room}, ${n}: ${text}`);
      }
    }
  }
  assert.deepEqual(row('{"msg":"done","status":500}', { filters: '|= `"status":500`' }), ['done status «500»']);
  const filters = '| json tags="tags[*]" | tags="gift"';
  assert.deepEqual(row('{"msg":"done","tags":["gifted","gift"]}', { filters }), ['done tags [gifted, «gift»]']);
  assert.deepEqual(row('a short line', { filters: '|= "line"' }), ['a short «line»']);
});

test('the pairs that the store sends are fields', () => {
  const sent = entry(`ERROR [trace_id=${traceId} span_id=b7] failed at /a?i=1 user=ann`);
  sent.meta.pairs = { trace_id: traceId, span_id: 'b7', user: 'ann' };
  const values = valuesOf(sent);
  assert.deepEqual(Object.fromEntries(values.map((v) => [v.name, v.value])), {
    trace_id: traceId,
    span_id: 'b7',
    user: 'ann',
    detected_level: 'error',
  });
  const span = values.find((v) => v.name === 'span_id');
  assert.match(filterValue('{a="b"}', '=', span), /^\{a="b"\} \| label_format span_id=`.*` \| span_id="b7"$/);
  assert.match(filterValue('{a="b"} | logfmt', '=', span), /` \| logfmt \| span_id="b7"$/);
});

test('the error of a line follows its message, or stands below it', () => {
  const far = 'x'.repeat(300);
  const json = (fields, options) => row(JSON.stringify({ msg: 'failed', far, ...fields }), options);
  for (const name of ['error', 'err', 'Error', 'errorMessage', 'lastError', 'error.message', 'exception']) {
    assert.ok(json({ [name]: 'disk full' })[0].startsWith(`failed ${name} disk full far x`), name);
  }
  assert.match(json({ error: { code: 28, message: 'disk full' } })[0], /^failed error.message disk full far/);
  assert.match(json({ errors: [{ message: 'a' }, { message: 'b' }] })[0], /^failed errors.message \[a, b\] far/);
  assert.match(json({}, { attributes: { exception_message: 'disk full' } })[0], /^failed exception_message disk/);
  assert.equal(json({ msg: far, error: 'disk\nfull' })[1], 'error disk full');
  assert.equal(row(`msg=${far} err="disk full"`)[1], 'err disk full');
  assert.equal(row(`cannot write ${far} err="disk full"`)[1], 'err disk full');
  assert.equal(row(`cannot write\t{"far": "${far}", "error": "disk full"}`)[1], 'error disk full');
  assert.equal(row('cannot write err="no \\"disk\\""').length, 1, 'an error in sight is not repeated');

  const matched = json({ error: 'the disk is quite full', user: 'ann' }, { filters: '|= "ann"', room: 50 });
  assert.match(matched[0], /«ann»/);
  assert.equal(matched[1], 'error the disk is quite full');

  for (const fields of [{ error: null }, { err: '<nil>' }, { error: false }, { errors: 0 }, { stderr: 'text' }]) {
    assert.match(json(fields).join('\n'), /^failed far x+$/);
  }
});

test('the words of a pattern cut no message, and other filters still bring their match into sight', () => {
  const message = 'the ledger refused the booking because the account is frozen';
  const line = `ERROR TraceID: ${traceId} SpanID: 00f067aa0ba902b7 ${message}`;
  const filters = '|> "ERROR TraceID: <_> SpanID: <_> the ledger <_>"';
  assert.deepEqual(row(line, { filters, room: 70 }), [message.replace('the ledger', '«$&»')]);
  assert.deepEqual(row(line, { filters: `|= "${line}"`, room: 70 }), [`«${message}»`]);
  assert.match(row(line, { filters: `${filters} |= "00f067"`, room: 70 })[0], /«00f067»/);
});

test('JSON and logfmt behind a timestamp show their message first', () => {
  const time = '2026-03-17T14:05:09.120345678Z';
  const json = '{"level":"error","caller":"pay.go:41","msg":"card declined"}';
  const want = ['card declined caller pay.go:41'];
  assert.deepEqual(row(`${time} ${json}`), want);
  assert.deepEqual(row(`${time} stderr F ${json}`), want);
  assert.deepEqual(row(`${time} level=error caller=pay.go:41 msg="card declined"`), want);
  assert.deepEqual(row(`${time} got ${json}`), [`got ${json}`]);

  const withPairs = { ...entry(`${time} ${json}`), meta: { pairs: { msg: 'card declined' } } };
  const { lines } = rowOf(withPairs, { find: matcher('{a="b"}'), room: 200, target: 0, shown: [] });
  assert.equal(lines[0][0].text, 'card declined');
});
