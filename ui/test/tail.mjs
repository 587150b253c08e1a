import assert from 'node:assert/strict';
import { test } from 'node:test';
import { source } from '../e2e/source.mjs';

const { Tail } = await source('explore/lines/tail.ts');

const now = 1700000000000;

// tailed starts a tail on websockets that the test drives. Every other request gets the answer.
function tailed(t, answer) {
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'], now });
  const sockets = [];
  t.mock.method(globalThis, 'fetch', async () => answer);
  t.mock.property(globalThis, 'WebSocket', function (url) {
    Object.assign(this, { params: new URL(url).searchParams, close() {} });
    sockets.push(this);
  });
  Object.assign(globalThis, { window: globalThis, dispatchEvent() {} });
  t.after(() => {
    delete globalThis.window;
    delete globalThis.dispatchEvent;
  });
  const ended = Promise.withResolvers();
  const seen = { sockets, ended: ended.promise };
  seen.tail = new Tail('{a="b"}', (state) => {
    seen.state = state;
    if (state.status === 'ended') ended.resolve();
  });
  return seen;
}

const send = (socket, ...ages) => {
  const values = ages.map((age) => [`${now - age}000000`, `age ${age}`]);
  socket.onmessage({ data: JSON.stringify({ streams: [{ stream: { a: 'b' }, values }] }) });
};

test('after a break a tail gets late lines, repeats none, and says that some may be missing', (t) => {
  const tail = tailed(t);
  tail.sockets[0].onopen();
  send(tail.sockets[0], 2000, 1000);
  assert.equal(tail.state.gap, 0);

  tail.sockets[0].onclose({ code: 1006 });
  t.mock.timers.tick(1000);
  const [, next] = tail.sockets;
  assert.equal(next.params.get('start'), `${now - 61000}000000`);
  next.onopen();
  send(next, 5000, 2000, 1000, 0);
  t.mock.timers.tick(100);
  assert.deepEqual(tail.state.entries.map(({ line }) => line).sort(), ['age 0', 'age 1000', 'age 2000', 'age 5000']);
  assert.equal(tail.state.gap, now);
});

test('a break lets no line into a paused tail, and resuming says that it is connecting', (t) => {
  const seen = tailed(t);
  const [socket] = seen.sockets;
  socket.onopen();
  send(socket, 2000);
  t.mock.timers.tick(100);
  seen.tail.paused = true;
  send(socket, 1000);
  socket.onclose({ code: 1006 });
  assert.deepEqual([seen.state.status, seen.state.entries.length], ['connecting', 1]);
  seen.tail.resume();
  assert.deepEqual([seen.state.status, seen.state.entries.length], ['connecting', 2]);
});

test('a tail ends with the error of a query that the store refuses', async (t) => {
  const tail = tailed(t, new Response('parse error', { status: 400 }));
  tail.sockets[0].onclose({ code: 1006 });
  await tail.ended;
  t.mock.timers.tick(5000);
  assert.deepEqual([tail.state.reason, tail.state.gap, tail.sockets.length], ['parse error', 0, 1]);
});
