// The first page, left open: numbers, marks, charts and the refresh. The store is empty at first. The browser's clock
// stands at 15:02 UTC yesterday, so nothing depends on the time of day.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { look } from './axe.mjs';
import { nano, newPage, open, push, stepStart, store } from './browser.mjs';

const minute = 60e3;
const time = (hours, minutes = 0) => stepStart(86400e3) - 86400e3 + (60 * hours + minutes) * minute;
const [start, now] = [time(7), time(15, 2)];
const between = (at, from, minutes) => at >= from && at < from + minutes * minute;

// write pushes what line returns for each time: a text, a text and its metadata, or nothing.
async function write(service_name, every, line) {
  const times = Array.from({ length: Math.ceil((time(16) - start) / every) }, (_, i) => start + i * every);
  const entries = times.map((at) => [nano(at), line(at)].flat()).filter(([, text]) => text);
  await push({ service_name }, entries);
}

const access = (seconds) => `192.0.2.7 - - [17/Mar/2026:10:00:00 +0000] "GET / HTTP/1.1" 200 12 "-" "curl" ${seconds}`;
await write('orders', minute, (at) => JSON.stringify({ duration_ms: between(at, time(12), 30) ? 1900 : 280 }));
await write('auth', minute, () => 'level=info msg=verified took=12ms timeout=30s');
await write('stock', minute, () => ['reserved', { request_duration_us: '45000' }]);
await write('search', minute, () => JSON.stringify({ http: { latency: 0.5 } }));
await write('edge', minute, () => access('0.018'));
await write('mailer', 10e3, (at) => !between(at, time(13), 50) && 'polled');
await write('cron', 60 * minute, () => 'job done');

const traceback = `Traceback (most recent call last):
  File "/app/address.py", line 23, in billing_address
    return customer["postal_code"]
KeyError: 'postal_code'`;
await write('payments', minute, (at) => (at < time(14) ? 'INFO charged' : `ERROR charge failed\n${traceback}`));
const troubles = ['disk is full', 'certificate has expired', 'peer went away', 'cannot renew lease', 'queue overflows'];
troubles.push('clock jumped backwards', 'snapshot looks corrupt');
for (const [i, trouble] of troubles.entries()) {
  await write(
    `worker${i}`,
    20 * minute,
    (at) => `level=${at > time(14, 30) ? `warn msg="${trouble}"` : 'info msg=ok'}`,
  );
}

for (const [name, query] of [
  ['Mails', 'sum(count_over_time({service_name="mailer"}[$__step]))'],
  ['Broken', 'sum(count_over_time({service_name=~"("}[5m]))'],
  ['Just lines', '{service_name="mailer"}'],
]) {
  const body = JSON.stringify({ name, query });
  const saved = await fetch(`${store}/logstore/api/v1/saved_queries`, { method: 'PUT', body });
  assert.ok(saved.ok, await saved.text());
}

const page = await newPage({ timezoneId: 'UTC' });
await page.clock.install();
await page.clock.setFixedTime(now);
// Each load begins with the same request. loads counts these, and gate holds them back.
await page.addInitScript(() => {
  // Without moveBefore, as in Safari, a row that moves loses the focus.
  Element.prototype.moveBefore = undefined;
  const send = fetch;
  window.loads = 0;
  window.fetch = async (url, init) => {
    if (url.includes('only=counts')) {
      window.loads++;
      await window.gate;
    }
    return send(url, init);
  };
});

const row = (name) => page.locator('.overview tbody tr', { has: page.getByRole('link', { name, exact: true }) });
const column = (index) =>
  page
    .locator('.overview tbody tr')
    .evaluateAll((rows, i) => rows.map((r) => [r.querySelector('.svc').textContent, r.cells[i].textContent]), index)
    .then(Object.fromEntries);
const loads = () => page.evaluate(() => window.loads);

async function openHome() {
  await open(page, '');
  await page.locator('.new li a').first().waitFor();
  await page.getByRole('progressbar').waitFor({ state: 'detached' });
}

// refreshUntil lets the pause between refreshes pass until a condition holds.
async function refreshUntil(holds) {
  for (let i = 0; !(await holds()); i++) {
    assert.ok(i < 600, 'the page does not refresh');
    await page.clock.fastForward(30e3);
    await new Promise((poll) => setTimeout(poll, 100));
  }
}

test('each service has its rate and its p95, and only those in trouble have a mark', async () => {
  await openHome();
  const [rates, p95] = [await column(2), await column(8)];
  assert.deepEqual([rates.orders, rates.mailer], ['1/min', '5.2/min']);
  assert.deepEqual(
    [p95.orders, p95.auth, p95.stock, p95.search, p95.edge, p95.mailer],
    ['280 ms', '12 ms', '45 ms', '0.5', '18 ms', '–'],
  );
  const marked = Object.values(await column(0)).filter((text) => /failing|slow|silent/.test(text));
  assert.deepEqual(marked.sort(), [
    'mailersilent ≈13:00–13:50',
    'ordersslow ≈12:00–12:30280 ms → 1.9 s',
    'paymentsfailing since ≈14:00',
  ]);
});

test('a new pattern has its exception, and the list unfolds in place', async () => {
  const patterns = page.locator('.new li a');
  assert.equal(await patterns.first().locator('code').textContent(), "KeyError: 'postal_code' · charge failed");
  assert.equal(await patterns.count(), 6);
  await page.getByRole('button', { name: '2 more new patterns' }).click();
  await patterns.nth(7).waitFor();
});

test('saved metric queries are charts, and one that fails leaves the others', async () => {
  const panel = (name) => page.locator('.panels > li', { hasText: name });
  await panel('Mails').locator('canvas').waitFor();
  assert.match(await panel('Mails').locator('.legend').textContent(), /^Last30per /);
  await panel('Broken')
    .getByRole('status')
    .getByText(/parse error/)
    .waitFor();
  assert.equal(await page.locator('.panels > li').count(), 2);
  assert.deepEqual(await look(page, 'home'), []);
});

test('a refresh changes the numbers without a sign of loading, and a row that moves keeps the focus', async () => {
  await row('cron').locator('.svc').focus();
  await page.evaluate(() => {
    const check = () => {
      window.flickered ||= !!document.querySelector('.skeleton, .progress') || !document.querySelector('.new a');
    };
    new MutationObserver(check).observe(document.body, { childList: true, subtree: true });
  });
  const failures = Array.from({ length: 500 }, (_, i) => [nano(time(15, 1) + i), 'level=error msg=failed']);
  await push({ service_name: 'cron' }, failures);
  await refreshUntil(async () => (await column(5)).cron === '500');
  assert.equal(await page.locator('.svc').first().textContent(), 'cron');
  assert.deepEqual(await page.evaluate(() => [document.activeElement.textContent, window.flickered]), ['cron', false]);
});

test('a refresh waits for the one before it, and a hidden page loads nothing until it is shown', async () => {
  const before = await page.evaluate(() => {
    window.gate = new Promise((resolve) => {
      window.openGate = resolve;
    });
    return window.loads;
  });
  await refreshUntil(async () => (await loads()) > before);
  await page.clock.fastForward(2 * minute);
  assert.equal(await loads(), before + 1);

  await page.evaluate(() => {
    Object.defineProperty(document, 'hidden', { value: true, configurable: true });
    window.waiting = 0;
    const listen = document.addEventListener.bind(document);
    document.addEventListener = (type, ...rest) => {
      if (type === 'visibilitychange') window.waiting++;
      listen(type, ...rest);
    };
    window.openGate();
  });
  // The table and both charts wait until the page is shown.
  await refreshUntil(() => page.evaluate((n) => window.waiting === 3 || window.loads > n, before + 1));
  await page.clock.fastForward(2 * minute);
  assert.equal(await loads(), before + 1);
  await page.evaluate(() => {
    Object.defineProperty(document, 'hidden', { value: false });
    document.dispatchEvent(new Event('visibilitychange'));
  });
  assert.equal(await loads(), before + 2);
});

test('latencies that fail leave the counts, and the marks lead to the cause', async () => {
  await page.route(/only=latency/, (route) => route.fulfill({ status: 504, body: 'too slow' }));
  await openHome();
  await page.getByText('Failed to load latencies: too slow').waitFor();
  assert.equal((await column(2)).auth, '1/min');
  await page.unroute(/only=latency/);
  await openHome();
  const silence = await row('mailer')
    .getByRole('link', { name: /^silent/ })
    .getAttribute('href');
  assert.match(silence, new RegExp(`mailer.*from=${time(12, 50)}&to=${time(13, 5)}`));
  await page.getByRole('button', { name: 'What else changed around 15:00?' }).waitFor();
  await row('orders').getByRole('button', { name: /^slow/ }).click();
  await page.waitForURL(new RegExp(`changed=${time(12)}-${time(12, 30)}`));
});

test('a range that is too long for the store leads to one that works', async () => {
  await page.unrouteAll();
  await open(page, 'services?from=now-90d');
  await page.getByRole('button', { name: 'Show the last 30 days' }).click();
  await row('auth').getByRole('link', { name: '12 ms' }).waitFor();
  assert.deepEqual(await page.locator('.notice').allTextContents(), []);
});
