// What a reader sees of stack traces, arrays and access logs: in rows, in the open line, and in a trace.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { look } from '../axe.mjs';
import { find, go, nano, newPage, open, push, stepStart } from '../browser.mjs';
import { chained, java, python, traceId } from './stacks.mjs';

const second = stepStart(1e3) - 60e3;
const write = (service_name, ...lines) =>
  push(
    { env: 'rows', service_name },
    lines.map(([ms, ...rest]) => [nano(second + ms), ...rest]),
  );

const agent = 'Mozilla/5.0 (X11; Linux x86_64; rv:128.0) Gecko/20100101 Firefox/128.0';
const access = (request, status, rest) =>
  `192.0.2.${status % 97} - - [17/Mar/2026:07:35:53 +0000] "${request} HTTP/1.1" ${status} 157 "https://shop.example/cart" "${agent}" ${rest}`;
await write(
  'front',
  [-3000, access('GET /static/fonts/inter-latin-wght-normal.woff2?v=20260317', 304, 'rt=0.001')],
  [-2000, access('GET /favicon.ico', 404, 'rt=0.000')],
  [-1000, access('DELETE /api/cart/items/7', 200, 'rt=1.250')],
  [0, access('POST /api/checkout', 502, `rt=0.036 trace_id=${traceId}`)],
);
const order = (sku, rest) =>
  JSON.stringify({
    level: 'info',
    msg: 'order placed',
    http: { method: 'POST', status: 201, user_agent: agent },
    customer: { id: 'c-1042', note: 'Please leave the parcel with the neighbours on the second floor', coupon: null },
    items: [
      { sku: 'TEA-1', quantity: 2 },
      { sku, quantity: 1 },
    ],
    tags: ['gift'],
    ...rest,
  });
await write('basket', [-500, order('CUP-2')], [613, order('MATCHA-30', { duration_ms: 30, trace_id: traceId })]);
const header = (id) => `2026-03-17 07:35:53,605 ERROR payments.api [trace_id=${id}]`;
await write(
  'billing',
  [-700, `07:35:52.300 ERROR [exec-1] c.e.Booking - booking failed\n${java}`],
  [-600, `${header('0'.repeat(32))} Could not compute the tax\n${chained}`],
  [605, `${header(traceId)} Unhandled exception while charging the card of the customer for POST /charge\n${python}`],
  [700, 'mail sent', { telemetry_sdk_language: 'python', a_note: agent.repeat(3), recipient: 'MATCHA-club' }],
);

const page = await newPage();
await open(page, 'operate');
const line = page.getByRole('complementary', { name: 'Line' });
const row = (text) => page.locator('.row', { hasText: text });
const field = (name) => line.getByRole('row').filter({ has: page.getByRole('rowheader', { name, exact: true }) });
const found = (n) => page.locator('.summary', { hasText: new RegExp(`^${n} lines? in`) }).waitFor();

// inSight waits until a text of a row lies within its line, so that nothing cuts it off.
const inSight = (text) =>
  page.waitForFunction((text) => {
    const element = [...document.querySelectorAll('.row code > span *')].find((e) => e.textContent === text);
    const [inner, outer] = [element, element?.closest('code > span')].map((e) => e?.getBoundingClientRect());
    return inner?.width > 0 && inner.right <= outer.right && inner.bottom <= outer.bottom + 1;
  }, text);

// everywhere checks the texts in the whole list, on a phone, and beside the open line of a row.
async function everywhere(opened, ...texts) {
  const check = () => Promise.all(texts.map(inSight));
  await check();
  await page.setViewportSize({ width: 390, height: 844 });
  await page.locator('.stacked').waitFor();
  await check();
  await page.setViewportSize({ width: 1440, height: 900 });
  await page.locator('.stacked').waitFor({ state: 'detached' });
  if (process.env.SHOTS) await look(page, `rows-${opened.replace(/\W/g, '')}`);
  await row(opened).locator('.mark').click();
  await line.waitFor();
  await check();
}

async function choose(name, value) {
  await field(name).filter({ hasText: value }).hover();
  await line.getByRole('button', { name: new RegExp(`^Filter [\\w.]*${name}=${value}`) }).click();
}

test('the exception of Python and the status of a request are in sight', async () => {
  await go(page, find('{env="rows"}'));
  await found(10);
  await everywhere('Unhandled', "KeyError: 'postal_code'", '502', '/api/checkout');
  assert.doesNotMatch(await row('Unhandled').locator('code').textContent(), /2026|ERROR|trace_id|Traceback/);
  const colours = await page.locator('.row .status').evaluateAll((all) => all.map((e) => getComputedStyle(e).color));
  assert.equal(new Set(colours).size, 4);
  await line.locator('.thrown', { hasText: 'KeyError' }).waitFor();
  if (process.env.SHOTS) await look(page, 'rows-python');
  await choose('trace_id', traceId);
  await found(3);
  await row('502 POST').click();
  const values = { client: '192.0.2.17', user_agent: agent, referrer: 'https://shop.example/cart', bytes: '157' };
  for (const [name, value] of Object.entries(values)) await field(name).getByText(value, { exact: true }).waitFor();
  if (process.env.SHOTS) await look(page, 'rows-access');
});

test('a searched word is in sight in an array, and the tree filters by it', async () => {
  await go(page, find('{env="rows"} |= "MATCHA-30"'));
  await found(1);
  await everywhere('order placed', 'MATCHA-30');
  assert.deepEqual(await look(page, 'rows-tree'), []);
  const indent = (name) =>
    field(name)
      .first()
      .locator('th')
      .evaluate((th) => getComputedStyle(th).paddingLeft);
  assert.deepEqual([await indent('items'), await indent('sku')], ['0px', '24px']);
  await line.getByRole('button', { name: 'items', exact: true }).click();
  await field('sku').first().waitFor({ state: 'detached' });
  await go(page, find('{service_name="basket"}'));
  await found(2);
  await row('order placed').first().click();
  await choose('sku', 'MATCHA-30');
  await found(1);
  await inSight('MATCHA-30');
  assert.match(page.url(), /\+items\.sku%3AMATCHA-30/);
});

test('a search shows its word in an attribute, and gets the names of the line by click', async () => {
  const searches = (text) => page.locator('.cm-content', { hasText: text }).waitFor();
  await go(page, find('env:rows matcha'));
  await found(2);
  await row('mail sent').locator('mark').waitFor();
  await inSight('MATCHA'); // The first row has it in an attribute.
  await go(page, find('service:billing'));
  await found(4);
  await row('Unhandled').click();
  await choose('trace_id', traceId);
  await found(1);
  await searches(`service:billing trace_id:${traceId}`);
  await go(page, find('service:basket'));
  await found(2);
  await row('order placed').first().click();
  await choose('sku', 'MATCHA-30');
  await found(1);
  await searches('service:basket items.sku:MATCHA-30');
  await inSight('MATCHA-30');
});

test('a trace fits an access log around its children', async () => {
  await go(page, find('{service_name="billing"}'));
  await found(4);
  await row('Unhandled').click();
  await line.getByRole('button', { name: 'Trace', exact: true }).click();
  await page.getByText('3 lines from 3 services in 36 ms').waitFor();
  assert.deepEqual(await page.locator('.trace .who').allTextContents(), ['front', 'basket', 'billing']);
  await page.getByText('Timestamps from front have whole seconds only').waitFor();
  assert.doesNotMatch(await page.locator('.found').textContent(), /front/);
  await page.locator('.trace em', { hasText: /^KeyError: 'postal_code'/ }).waitFor();
  if (process.env.SHOTS) await look(page, 'rows-trace');
});

test('a trace follows both IDs of a line, and concludes nothing while a duration is undrawn', async () => {
  const requestId = 'ebc6a896-882d';
  const served = JSON.stringify({ msg: 'served', requestId, trace_id: 'f00dfeed1234', duration_ms: 9 });
  await push({ app: 'both-web' }, [[nano(second + 20), served]]);
  await push({ app: 'both-pay' }, [[nano(second + 15), 'declined', { requestId, duration: '15000' }]]);
  await push({ app: 'both-db' }, [[nano(second + 14), 'msg=read took=2ms trace_id=f00dfeed1234']]);
  await go(page, find('{app="both-web"}'));
  await row('served').click();
  await line.getByRole('button', { name: 'Trace', exact: true }).click();
  await page.getByText('Durations from both-pay have no unit').waitFor();
  assert.match(await page.locator('.trace header').textContent(), /ebc6a896-882d3 lines from 3 services$/);
  assert.equal(await page.locator('.found').count(), 0);
});
