// Services that crash in a loop, with the reports of their runtimes. The browser's clock stands at 15:02 UTC yesterday.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { click, find, nano, newPage, open, push, shot, stepStart } from './browser.mjs';

const minute = 60e3;
const now = stepStart(86400e3) - 86400e3 + (15 * 60 + 2) * minute;
const restarts = 12;

const java = `Exception in thread "main" java.lang.OutOfMemoryError: Java heap space
\tat com.acme.Cache.reload(Cache.java:88)
\tat com.acme.Main.main(Main.java:12)`;
const go = `panic: assignment to entry in nil map
goroutine 1 [running]:
main.main()
\t/app/main.go:5 +0x2c`;

// write pushes a healthy line each minute, and the given entries in each of the last minutes.
async function write(service_name, entries) {
  const values = [];
  for (let ago = 8 * 60; ago > 0; ago--) {
    const lines = ['INFO cache is warm', ...(ago <= restarts ? entries : [])];
    values.push(...lines.map((line, i) => [nano(now - ago * minute, i), line]));
  }
  await push({ service_name }, values);
}

await write('cache', [java]);
await write('cart', go.split('\n'));
await write('calm', ['INFO retrying after java.net.SocketTimeoutException']);

const page = await newPage({ timezoneId: 'UTC' });
await page.clock.setFixedTime(now);
const row = (name) => page.locator('.overview tbody tr', { has: page.getByRole('link', { name, exact: true }) });
const errorsOf = (name) => row(name).locator('a[href*="error"]');

test('each crash is one error, whether it is one entry or several', async () => {
  await open(page, '');
  assert.equal(await errorsOf('cache').textContent(), String(restarts));
  assert.equal(await errorsOf('cart').textContent(), String(restarts));
  assert.equal(await errorsOf('calm').count(), 0);
  assert.equal(await page.locator('.overview tbody .svc').last().textContent(), 'calm');
});

test('the crashes are new errors', async () => {
  await page.locator('.new li a', { hasText: 'OutOfMemoryError' }).waitFor();
  await page.locator('.new li a', { hasText: 'panic: assignment' }).waitFor();
  await shot(page, 'crashes');
});

test('the count of errors leads to the crashes', async () => {
  await click(errorsOf('cart'));
  await page.locator('.overview').waitFor({ state: 'detached' });
  await page.getByText('assignment to entry in nil map').first().waitFor();
  assert.equal(await page.getByText('cache is warm').count(), 0);
});

// similarTo opens the newest of some lines, and returns what its panel says about similar ones.
async function similarTo(service_name, lines) {
  await push(
    { service_name },
    lines.map((line, i) => [nano(now - minute, i), line]),
  );
  await open(page, find(`{service_name="${service_name}"}`));
  await click(page.locator('.row .mark').first());
  return page.locator('.like p').textContent();
}

test('a new error says how common its message is', async () => {
  const failed = (user) => `level=error msg="login failed" error="user ${user} not found"`;
  const text = await similarTo('login', ['ann', 'bob', 'eve'].map(failed));
  assert.match(text, /^1 with this error since .*; 3 with this message$/);
});

test('lines are similar also if they begin or end with fixed text', async () => {
  assert.match(
    await similarTo(
      'begins',
      [1, 2].map((n) => `ERROR order ${n} failed\n${java}`),
    ),
    /^2 since/,
  );
  assert.match(
    await similarTo(
      'ends',
      [1, 2].map((n) => `${n} of order ${n} failed`),
    ),
    /^2 since/,
  );
});
