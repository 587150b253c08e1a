// The page behind a sign-in proxy. See integration/ui/signin_test.go for the groups.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { after, test } from 'node:test';
import { click, find, nano, newPage, push, shot, store } from './browser.mjs';

const user = 'developer@example.com';
let groups = 'dev';
// expired is the proxy's answer while there is no session.
let expired = null;
const identity = (group) => ({ 'Remote-User': user, 'Remote-Groups': group });

const html = { 'Content-Type': 'text/html' };
const proxy = createServer((req, res) => {
  if (req.url === '/signed-in') {
    expired = null;
    res.writeHead(302, { Location: '/ui/' }).end();
  } else if (expired && req.url === '/ui/') {
    res.writeHead(200, { ...html, 'Cache-Control': 'no-store' }).end('<a href="/signed-in">Company sign-in</a>');
  } else if (expired && !req.url.startsWith('/ui/')) {
    res.writeHead(...expired).end('<html>Sign in</html>');
  } else {
    // Scripts are loaded late, and must not depend on what a test has changed by then.
    const who = identity(req.url.startsWith('/ui/assets/') ? 'dev' : groups);
    const options = { method: req.method, headers: { ...req.headers, ...who }, agent: false };
    const forward = request(store + req.url, options, (answer) =>
      answer.pipe(res.writeHead(answer.statusCode, answer.headers)),
    );
    req.pipe(forward).on('error', () => res.destroy());
  }
});
await once(proxy.listen(0, '127.0.0.1'), 'listening');
after(() => proxy.close().closeAllConnections());

for (const id of ['red', 'blue']) {
  await push({ app: 'lamp' }, [[nano(Date.now() - 5000), `a ${id} light`]], {
    ...identity('dev'),
    'X-Scope-OrgID': id,
  });
}
const page = await newPage();
const button = (name) => page.getByRole('button', { name });
const line = (id) => page.locator('.row', { hasText: `a ${id} light` }).waitFor();
const notice = page.getByRole('complementary', { name: 'Session' });
const visit = (params) => page.goto(`http://127.0.0.1:${proxy.address().port}/ui/#/${find('{app="lamp"}', params)}`);

test('the page names the user, and has no form', async () => {
  await visit();
  await line('red');
  await click(button(`User ${user}`));
  await page.getByText(`Signed in as ${user} through`).waitFor();
  assert.equal(await page.locator('form, input').count(), 0);
  await shot(page, 'signed-in');
  await click(button('blue'));
  await line('blue');
});

test('a link to a tenant of others has a way out', async () => {
  await page.goto('about:blank');
  await visit({ tenant: 'green' });
  await click(button('Use my own tenant'));
  await line('red');
});

test('a user of two tenants and no default is offered both', async () => {
  const own = await newPage();
  await own.setExtraHTTPHeaders({ Authorization: 'Bearer reader' });
  await own.goto(`${store}/ui/#/${find('{app="lamp"}')}`);
  const form = own.getByRole('form', { name: 'Tenant' });
  await form.getByRole('button', { name: 'red' }).waitFor();
  assert.equal(await form.getByText('auth_enabled: false').count(), 0);
  await shot(own, 'two-tenants');
  await click(form.getByRole('button', { name: 'blue' }));
  await own.locator('.row', { hasText: 'a blue light' }).waitFor();
  assert.match(await own.getByRole('link', { name: 'Usage' }).getAttribute('href'), /tenant=blue/);
  await own.context().close();
});

async function expire(status, headers, text) {
  expired = [status, headers];
  await click(button(/^Run/));
  await notice.getByText(text).waitFor();
  await line('red');
}

test('the notice of an expired session goes after a sign-in in another tab', async () => {
  for (const [status, text] of [
    [401, 'Your session has ended'],
    [403, 'A proxy in front of the store answered'],
  ]) {
    await expire(status, html, text);
    expired = null;
    await page.waitForFunction(() => dispatchEvent(new Event('focus')) && !document.querySelector('.session'));
  }
});

test('after a redirect to the sign-in, the user returns to the same query', async () => {
  await expire(302, { Location: `${store}/login` }, 'Your session has ended');
  await shot(page, 'expired');
  await click(button('Sign in again'));
  await click(page.getByRole('link', { name: 'Company sign-in' }));
  await line('red');
});

test('a user whom no group admits is told so', async () => {
  groups = 'sales';
  await click(button(/^Run/));
  await notice.getByText(/Access denied:.*group/).waitFor();
  await shot(page, 'denied');
  assert.equal((await page.reload()).status(), 403);
  await page.getByText(/group/).waitFor();
});
