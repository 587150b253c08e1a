// What leaves the page: links, files, saved queries and alerts. And what the page does when the store goes away.
import assert from 'node:assert/strict';
import { connect, createServer } from 'node:net';
import { test } from 'node:test';
import { find, go, isFirefox, nano, open, push, store } from '../browser.mjs';
import { checkoutLines, end, minute, start, traceOf } from './shop.mjs';
import { button, copied, explore, found, inspect, line, newUser, page, row } from './user.mjs';

test('the link of a line opens it, with its columns, however many lines follow', async () => {
  const at = end - 10 * minute;
  const lines = Array.from({ length: 900 }, (_, i) => [nano(at + Math.floor(i / 3)), `msg="request ${i}" n=${i}`]);
  await push({ service_name: 'busy' }, lines);
  await explore('{service_name="busy"}', { dir: 'forward' });
  await found(900);
  await page.getByLabel('Add a column').selectOption('n');
  await page.locator('.row', { has: page.getByText('request 4', { exact: true }) }).click();
  await button('Copy link', line).click();
  await page.getByText('Link copied').waitFor();
  const colleague = await newUser();
  await colleague.goto(await copied());
  await colleague.locator('.row.open .cell').getByText('4', { exact: true }).waitFor();
  await colleague.getByText('not the newest lines of the time range').waitFor();
  await colleague.context().close();
  await button('Column n', line).click();
});

test('a download has all lines, and times that a spreadsheet reads', async () => {
  await explore('{service_name="checkout"}');
  await found(checkoutLines);
  // The file is read where the page makes it, which works in any browser.
  await page.evaluate(() => {
    const create = URL.createObjectURL;
    URL.createObjectURL = (blob) => {
      window.file = blob;
      return create(blob);
    };
  });
  await page.getByLabel('Download').selectOption('csv');
  await page.waitForFunction(() => window.file);
  const [header, ...rows] = (await page.evaluate(() => window.file.text())).trimEnd().split('\n');
  assert.equal(header, 'time (UTC),line,labels,attributes');
  assert.deepEqual([rows.length, new Set(rows).size], [checkoutLines, checkoutLines]);
  assert.ok(rows.at(-1).startsWith(`${new Date(start + 400).toISOString().slice(0, -1).replace('T', ' ')},`));
  assert.ok(rows.at(-1).includes(traceOf(0)));
});

test('a download shows its progress, and is stopped', { skip: isFirefox }, async () => {
  // The first export is cut short, and the one that resumes it gets no answer.
  let exports = 0;
  await page.route(/v1\/export/, async (route) => {
    if (exports++ > 0) return;
    const records = (await (await route.fetch()).text()).split('\n').filter((text) => text.startsWith('{"timestamp"'));
    await route.fulfill({ body: `${records.slice(0, 5000).join('\n')}\n` });
  });
  await page.getByLabel('Download').selectOption('jsonl');
  await page.getByText('Downloading: 4,999 of 7,200 lines').waitFor();
  await button('Stop').click();
  await page.getByText('The download stopped after 4,999 of 7,200 lines.').waitFor();
  await inspect('incident-download');
  const file = page.waitForEvent('download');
  await button('Save partial file').click();
  assert.equal((await file).suggestedFilename(), 'logs-incomplete.jsonl');
  await page.unrouteAll({ behavior: 'ignoreErrors' });
});

test('a query is saved for the team, with fixed times', async () => {
  await go(page, find('{service_name="payments"} |= "declined"', { from: 'now-3h', cols: 'provider' }));
  await found(80);
  await button('Save or share').click();
  await page.keyboard.type('Declined / acquirer B');
  await page.getByLabel('Lock the time range').check();
  await button('Save for the team').click();
  await page.getByText('Saved for the team.').waitFor();
  await inspect('incident-save');
  await page.keyboard.press('Escape');
  const colleague = await newUser();
  await open(colleague, 'services');
  await colleague.getByRole('link', { name: /^Declined/ }).click();
  await colleague.locator('.cell', { hasText: 'acquirer-b' }).first().waitFor();
  assert.match(await colleague.evaluate(() => location.hash), /from=\d+&to=\d+/);
  await button('Saved and recent queries', colleague).click();
  colleague.once('dialog', (dialog) => dialog.accept());
  await button('Delete Declined / acquirer B', colleague).click();
  await colleague.getByText('No saved queries yet.').waitFor();
  await colleague.context().close();
});

test('alerts for no lines and for too few say that nobody is notified', async () => {
  await explore('{service_name="cron"}');
  await found(360);
  await button('Save or share').click();
  await button('Create alert').click();
  const form = page.getByRole('complementary', { name: 'New alert rule' });
  const saved = async (name, action = 'Save rule') => {
    await form.getByLabel('Name', { exact: true }).fill(name);
    await button(action).click();
    await form.getByText('Saved, but nobody will be notified.').waitFor();
    return (await fetch(`${store}/loki/api/v1/rules/alerts/${name}`)).text();
  };
  // The list of windows appears with the preview, and leaves the list that the user has reached as it is.
  const pending = await form.getByLabel('Pending period').elementHandle();
  await form.getByLabel('Window').waitFor();
  assert.equal(await pending.getAttribute('aria-label'), 'Pending period');
  await form.getByLabel('Condition').selectOption('below');
  await form.getByLabel('Pending period').selectOption('5m'); // The first window of the store is not full.
  await form.getByText('It would have fired once below 15').waitFor();
  await form.getByLabel('Include the newest lines').check();
  await inspect('incident-alert');
  assert.match(await saved('CronSlow'), /or vector\(0\)\) < 15.*range lines 3/s);
  await form.getByLabel('Condition').selectOption('none');
  await form.getByText('It would have fired once for cron, from').waitFor();
  assert.match(await saved('CronSilent', 'Save as new'), /absent_over_time/);
  await button('Close', form).click();
  await go(page, 'rules');
  await page.getByText('Nobody is notified of these alerts').waitFor();
  assert.doesNotMatch(await page.locator('main').textContent(), /days ago/);
  await go(page, 'operate');
  await page
    .locator('#tenants')
    .getByText(/B\/s of/)
    .waitFor();
  assert.doesNotMatch(await page.locator('main').textContent(), /days ago/);
  const asked = await page.evaluate(() => performance.getEntriesByType('resource').map((entry) => entry.name));
  assert.ok(!asked.some((url) => url.endsWith('/delete')), 'this store has no delete requests');
});

// flakyStore is a way to the store that the test can break.
async function flakyStore(t) {
  const sockets = new Set();
  let broken = false;
  const server = createServer((client) => {
    if (broken) return client.destroy();
    const upstream = connect(Number(new URL(store).port), new URL(store).hostname);
    for (const socket of [client, upstream]) sockets.add(socket.on('error', () => undefined));
    client.pipe(upstream).pipe(client);
  });
  await new Promise((done) => server.listen(0, '127.0.0.1', done));
  const set = (on) => {
    broken = on;
    if (on) for (const socket of sockets) socket.destroy();
  };
  t.after(() => {
    set(true);
    server.close();
  });
  return { url: `http://127.0.0.1:${server.address().port}`, set };
}

test('Live has each line once after the store was away', async (t) => {
  const way = await flakyStore(t);
  const write = (text) => push({ service_name: 'live' }, [[nano(Date.now()), text, { order_id: text }]]);
  await write('first');
  await page.goto(`${way.url}/ui/#/${find('{service_name="live"}')}`);
  await found(1);
  await button('Live').click();
  await page.locator('.pulse.live').waitFor();
  await write('second');
  await row('second order_id second').waitFor();
  way.set(true);
  await page.getByText('Connecting…').waitFor();
  await write('third');
  way.set(false);
  await row('third').waitFor();
  assert.deepEqual(await page.locator('.row em').allTextContents(), ['third', 'second', 'first']);
  way.set(true);
  await button(/^Run/).click();
  await page.getByRole('alert').getByText('Cannot reach the store.').waitFor();
});
