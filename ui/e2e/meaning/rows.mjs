import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chained, go, java, node, python, traceId } from '../list/stacks.mjs';
import { source } from '../source.mjs';
import { read } from './read.mjs';

const { valuesOf } = await source('explore/fields/clicks.ts');
const { fieldsOf } = await source('explore/fields/fields.ts');
const { compareInStreams } = await source('explore/lines/attributes.ts');
const { matcher } = await source('explore/lines/matches.ts');
const { rowOf } = await source('explore/lines/row.ts');

const entry = (line, attributes) => read(line, { detected_level: 'error', ...attributes });

// row returns what is in sight of a row, with «» around its matches.
async function row(line, { filters = '', room = 200, target = 0, attributes, shown = [] } = {}) {
  const { lines, rest } = rowOf(await entry(line, attributes), {
    find: matcher(`{a="b"} ${filters}`),
    room,
    target,
    shown,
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

test('the exception of a stack trace is in its row', async () => {
  const head = `2026-03-17 14:05:09,120 ERROR payments [trace_id=${traceId}] charge failed\n`;
  const closed = 'Caused by java.io.IOException: closed';
  const key = "KeyError: 'postal_code'";
  assert.deepEqual(await row(head + python), ['charge failed payments', key, '+ 6 lines']);
  assert.deepEqual(await row(python), [key, '+ 6 lines']);
  assert.deepEqual((await row(head + chained)).slice(1, 3), [
    'payments.errors.TaxError: no rate for order 7',
    `Caused by ${key}`,
  ]);
  assert.deepEqual(await row(JSON.stringify({ msg: 'failed', exc_info: python, n: 1 })), ['failed n 1', key]);
  assert.deepEqual(await row('failed', { attributes: { exception_stacktrace: java } }), [
    'failed',
    java.split('\n')[0],
    closed,
  ]);
  assert.deepEqual(await row(head + java), [
    'charge failed payments',
    ...java.split('\n').slice(0, 2),
    closed,
    '+ 4 lines',
  ]);
  assert.equal((await row(go))[0], go.split('\n')[0]);
  assert.deepEqual(await row(node), ['/app/cart.js:10', node.split('\n')[4], '+ 5 lines']);
});

test('a row begins with the message, and a searched word of the header stays in sight', async () => {
  const apache = '[Sat Mar 14 08:00:00.208965 2026] [php:error] [pid 7855:tid 7855] [client 192.0.2.13:34051] no cart';
  assert.deepEqual(await row(apache), ['no cart [php:error] [pid 7855:tid 7855] [client 192.0.2.13:34051]']);
  assert.deepEqual(await row('14-Mar-2026 08:00:00.123 SEVERE [exec-1] no cart'), ['no cart [exec-1]']);
  assert.deepEqual(await row('\x1b[2m08:00:00\x1b[0m \x1b[31mERROR\x1b[0m [größe] no cart'), ['no cart [größe]']);
  assert.deepEqual(await row('08:00:00 WARN no cart'), ['no cart WARN'], 'a level that the row does not show stays');
  for (const word of ['34051', 'php', '208965']) {
    const [text] = await row(`${apache} ${'x'.repeat(200)}`, { filters: `|= "${word}"`, room: 60 });
    assert.match(text, new RegExp(`^no cart.*«${word}»`));
  }
});

test('the name of a file is shortened in its middle', async () => {
  const { fitted } = await source('explore/lines/columns.ts');
  assert.equal(fitted('filename', '/var/log/apache2/shop/error.log', 160), '/var/…/shop/error.log');
  assert.equal(fitted('filename', '/var/log/syslog', 160), '/var/log/syslog');
  assert.equal(fitted('user', 'a'.repeat(30), 160), 'a'.repeat(30));
});

test('rows have arrays, and the names of the line', async () => {
  const order = {
    msg: 'placed',
    http: { status: 200 },
    items: [{ sku: 'A', n: 1 }, { sku: 'B' }],
    tags: [],
    m: [[1], [2]],
  };
  assert.deepEqual(await row(JSON.stringify(order)), [
    'placed http.status 200 items.sku [A, B] items.n [1] tags [] m [1, 2]',
  ]);
  assert.deepEqual(await row('{"tags":["gift"]}'), [' tags [gift]']);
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

test('the row of an access log begins with the status', async () => {
  const whole = '502 POST /api/checkout/confirm?step=2 36 ms  192.0.2.7 curl/8.5.0 upstream=orders';
  assert.deepEqual(await row(access), [whole]);
  assert.match((await row(access, { target: 12 }))[0], /^502 POST \/api\/checko… {3}36 ms {2}192.0.2.7 {7}curl/);
  const uvicorn = 'INFO:     10.0.0.1:5123 - "GET / HTTP/1.1" 200 OK';
  assert.deepEqual(await row(uvicorn, { attributes: { detected_level: 'info' } }), ['200 GET /  10.0.0.1 OK']);
  const sentence = 'giving up on "GET / HTTP/1.1" 502 after 3 tries';
  assert.deepEqual(await row(sentence), [sentence]);
});

test('each searched word is in sight, wherever the line has it', async () => {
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
        const text = (await row(line, { filters: '|~ "(?i)matcha" |= "gift"', room, target: 20, attributes })).join(
          '\n',
        );
        assert.ok(text.includes('«MATCHA»') && text.includes('«gift»'), `${room}, ${n}: ${text}`);
      }
    }
  }
  assert.deepEqual(await row('{"msg":"done","status":500}', { filters: '|= `"status":500`' }), ['done status «500»']);
  const filters = '| json tags="tags[*]" | tags="gift"';
  assert.deepEqual(await row('{"msg":"done","tags":["gifted","gift"]}', { filters }), ['done tags [gifted, «gift»]']);
  assert.deepEqual(await row('a short line', { filters: '|= "line"' }), ['a short «line»']);
});

test('the pairs that the store sends are fields', async () => {
  const sent = await entry(`ERROR [trace_id=${traceId} span_id=b7] failed at /a?i=1 user=ann`);
  const values = valuesOf(sent);
  assert.deepEqual(Object.fromEntries(values.map((v) => [v.name, v.value])), {
    trace_id: traceId,
    span_id: 'b7',
    user: 'ann',
    detected_level: 'error',
  });
});

test('the error of a line follows its message, or stands below it', async () => {
  const far = 'x'.repeat(300);
  const json = (fields, options) => row(JSON.stringify({ msg: 'failed', far, ...fields }), options);
  for (const name of ['error', 'err', 'Error', 'errorMessage', 'lastError', 'error.message', 'exception']) {
    assert.ok((await json({ [name]: 'disk full' }))[0].startsWith(`failed ${name} disk full far x`), name);
  }
  assert.match((await json({ error: { code: 28, message: 'disk full' } }))[0], /^failed error.message disk full far/);
  assert.match(
    (await json({ errors: [{ message: 'a' }, { message: 'b' }] }))[0],
    /^failed errors.message \[a, b\] far/,
  );
  assert.equal((await json({}, { attributes: { exception_message: 'disk full' } }))[1], 'disk full');
  assert.equal((await json({ msg: far, error: 'disk\nfull' }))[1], 'error disk full');
  assert.equal((await row(`msg=${far} err="disk full"`))[1], 'err disk full');
  assert.equal((await row(`cannot write ${far} err="disk full"`))[1], 'err disk full');
  assert.equal((await row(`cannot write\t{"far": "${far}", "error": "disk full"}`))[1], 'error disk full');
  assert.equal((await row('cannot write err="no \\"disk\\""')).length, 1, 'an error in sight is not repeated');
  assert.deepEqual(await row('msg=retry error_type=timeout'), ['retry error_type timeout']);

  const matched = await json({ error: 'the disk is quite full', user: 'ann' }, { filters: '|= "ann"', room: 50 });
  assert.match(matched[0], /«ann»/);
  assert.equal(matched[1], 'error the disk is quite full');

  for (const fields of [{ error: null }, { err: '<nil>' }, { error: false }, { errors: 0 }, { stderr: 'text' }]) {
    assert.match((await json(fields)).join('\n'), /^failed far x+$/);
  }
});

test('a row omits a field only if it shows all of it', async () => {
  const time = '2026-03-17T14:05:09.120345678Z';
  const two = '[{"type":"missing","msg":"no name"},{"type":"int","msg":"no age"}]';
  for (const [line, want, attributes] of [
    ['{"error":"Bad Request","message":["no name","no age"]}', ['[no name, no age] error Bad Request']],
    ['{"message":["no name"]}', ['no name']],
    ['{"error":["no name","no age"]}', ['[no name, no age]']],
    [`{"msg":"invalid","errors":${two}}`, ['invalid', 'errors.type [missing, int] errors.msg [no name, no age]']],
    ['{"msg":"invalid","errors":[{"type":"missing","msg":"no name"}]}', ['invalid', 'missing: no name']],
    [`${time} {"msg":"invalid","errors":["no name","no age"]}`, ['invalid errors [no name, no age]']],
    ['{"msg":"done","method":"GET","path":"/a","took_ms":[3,900]}', ['done GET /a took_ms [3, 900]']],
    ['msg=failed error=full', ['failed error full error closed'], { error: 'closed' }],
    ['msg=failed', ['failed msg again'], { msg: 'again' }],
  ]) {
    assert.deepEqual(await row(line, { attributes }), want, line);
  }
  const php = `app.ERROR: invalid {"far":"${'x'.repeat(300)}","errors":["no name","no age"]} []`;
  assert.equal((await row(php))[1], 'errors [no name, no age]');
  const stacks = JSON.stringify({ msg: 'failed', errors: [{ stack: python }, { stack: go }] });
  assert.ok((await row(stacks, { room: 2000 }))[0].includes(go.split('\n')[0]));
});

test('a row does not repeat a cause that it shows', async () => {
  const inner = 'System.InvalidOperationException: cannot save\n ---> System.IO.IOException: disk full';
  for (const [line, cause] of [
    [`ERROR failed\n${inner}\n   at Shop.Pay() in /a/Shop.cs:line 5`, 'disk full'],
    ["thread 'main' panicked at src/main.rs:4:5:\nno user\nnote: run with `RUST_BACKTRACE=1`", 'panicked'],
    ['ERROR giving up error=bad reading\n\nCaused by:\n    invalid float', 'invalid float'],
  ]) {
    const lines = await row(line);
    assert.equal(lines.filter((text) => text.includes(cause)).length, 1, lines.join('\n'));
  }
});

test('the words of a pattern cut no message, and other filters still bring their match into sight', async () => {
  const message = 'the ledger refused the booking because the account is frozen';
  const line = `ERROR TraceID: ${traceId} SpanID: 00f067aa0ba902b7 ${message}`;
  const filters = '|> "ERROR TraceID: <_> SpanID: <_> the ledger <_>"';
  assert.deepEqual(await row(line, { filters, room: 70 }), [message.replace('the ledger', '«$&»')]);
  assert.deepEqual(await row(line, { filters: `|= "${line}"`, room: 70 }), [`«${message}»`]);
  assert.match((await row(line, { filters: `${filters} |= "00f067"`, room: 70 }))[0], /«00f067»/);
});

test('JSON and logfmt behind a timestamp show their message first', async () => {
  const time = '2026-03-17T14:05:09.120345678Z';
  const json = '{"level":"error","caller":"pay.go:41","msg":"card declined"}';
  const want = ['card declined caller pay.go:41'];
  assert.deepEqual(await row(`${time} ${json}`), want);
  assert.deepEqual(await row(`${time} stderr F ${json}`), want);
  assert.deepEqual(await row(`${time} level=error caller=pay.go:41 msg="card declined"`), want);
  assert.deepEqual(await row(`${time} got ${json}`), [`got ${json}`]);
});

const resource = { host_name: 'web-7', process_executable_path: '/usr/bin/node', severity_number: '9' };

test('a row has the message, the request and its duration, and then the attributes of the record', async () => {
  const served = { http_request_method: 'GET', url_path: '/cart', http_response_status_code: '200' };
  const attributes = { ...resource, ...served, basket: '7', duration_ms: '12' };
  assert.deepEqual(await row('served', { attributes }), ['served GET /cart 200 12 ms basket 7']);
  assert.deepEqual(await row('served', { attributes, shown: ['url_path', 'duration_ms'] }), [
    'served GET 200 basket 7',
  ]);
  assert.match((await row('served', { attributes, filters: '|= "web-7"' }))[0], /basket 7 host_name «web-7»$/);
  assert.deepEqual(await row('served', { attributes: { ...served, basket: '7', duration: '638686598' } }), [
    'served GET /cart 200 duration 638686598 basket 7',
  ]);
  assert.deepEqual(await row('user=ann took=7ms status=404 path="/a?b=c" method=GET msg=served'), [
    'served GET /a?b=c 404 7 ms user ann',
  ]);
  assert.deepEqual(await row('msg=opened path=/etc/hosts'), ['opened path /etc/hosts']);
  assert.deepEqual(await row('served it method=GET path=/a status=200'), ['served it method=GET path=/a status=200']);
});

test('an event without a body shows its name and its exception', async () => {
  const thrown = { ...resource, exception_type: 'TypeError', exception_message: 'no price' };
  assert.deepEqual(await row('', { attributes: { ...thrown, event_name: 'cart.failed' } }), [
    'cart.failed',
    'TypeError: no price',
  ]);
  assert.deepEqual(await row('', { attributes: thrown }), ['TypeError: no price']);
  assert.deepEqual(await row('TypeError: no price', { attributes: thrown }), ['TypeError: no price']);
});

// listed returns the texts of the rows of a query's results.
function listed(entries, filters = '') {
  const query = `{a="b"} ${filters}`;
  const layout = {
    find: matcher(query),
    room: Infinity,
    target: 0,
    shown: [],
    inStream: compareInStreams(entries, query),
  };
  return entries.map((one) =>
    rowOf(one, layout)
      .lines.map((line) => line.map((p) => p.text).join(''))
      .join('\n'),
  );
}

test('an attribute is constant only if different messages share it, and no filter chose them', async () => {
  const failed = [
    await entry('order 1 failed', { crew: 'shop', db: 'b' }),
    await entry('order 2 failed', { crew: 'shop', db: 'b' }),
  ];
  const all = [...failed, await entry('paid', { crew: 'shop', db: 'a' })];
  assert.equal(listed(failed)[0], 'order 1 failed crew shop db b');
  for (const stages of ['', '| json']) assert.equal(listed(all, stages)[0], 'order 1 failed db b');
  for (const filter of ['!= "INFO"', '| detected_level="error"']) {
    assert.equal(listed(all, filter)[0], 'order 1 failed db b crew shop');
  }
});

test('a row ends with who wrote it, if that varies within the stream', async () => {
  const entries = [];
  for (const [i, stream] of ['stdout', 'stderr'].entries()) {
    const varying = { k8s_pod_name: `web-${i}`, observed_timestamp: `${i}`, event_name: `miss${i}`, stream };
    entries.push(await entry('', { ...resource, ...varying, user: 'ann' }));
  }
  assert.deepEqual(listed(entries), ['miss0 user ann k8s_pod_name web-0', 'miss1 user ann k8s_pod_name web-1']);
});

test('a row does not repeat the request that its message names', async () => {
  const fields = { method: 'GET', path: '/api/users', status: 200, duration_ms: 12, bytes: 200 };
  for (const [msg, added] of [
    ['GET /api/users 200 12ms', ''],
    ['GET /api/users', ' 200 12 ms'],
    ['found 200 users', ' GET /api/users 200 12 ms'],
  ]) {
    assert.deepEqual(await row(JSON.stringify({ msg, ...fields })), [`${msg}${added} bytes 200`]);
  }
});

test("a CSV file has the record's attributes, then the resource, and no bookkeeping", async () => {
  const { rowsOf } = await source('explore/lines/download.ts');
  for (const flags of ['read-requests', 'name-own-metadata']) {
    const record = await read('paid', { ...resource, severity_text: 'INFO', flags: '1', user: 'ann' }, flags);
    assert.deepEqual(rowsOf('csv', [record], []).match(/\w+(?==)/g), ['user', 'host_name', 'process_executable_path']);
  }
});

test('an entry from a member that sends no meaning shows its whole line', async () => {
  for (const [line, want = line] of [
    ['cannot write err="disk full"'],
    ['{"msg":"failed","err":"disk full","status":500}', ' msg failed err disk full status 500'],
    ['msg=served method=GET path=/a took=7ms', ' msg served method GET path /a took 7ms'],
    ['TypeError: no price\n    at total (cart.js:1:2)'],
    [''],
  ]) {
    const sent = await entry(line);
    assert.deepEqual(listed([{ ...sent, meta: { ...sent.meta, meaning: undefined } }]), [want]);
  }
});
