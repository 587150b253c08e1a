import assert from 'node:assert/strict';
import { test } from 'node:test';
import { look } from '../axe.mjs';
import { click, find, go, nano, open, push } from '../browser.mjs';
import { page } from './page.mjs';

const cells = (column) => page.locator(`.pat tbody td:nth-child(${column})`).allTextContents();

test('old access logs have patterns by path, which sort by bytes and exclude health checks', async () => {
  const to = Date.now() - 3 * 86400e3;
  const line = (i, path, agent) => [
    nano(to - 60e3 + i),
    `10.0.0.${i} - - [14/Mar/2026:08:00:00 +0000] "GET ${path} HTTP/1.1" 200 5 "-" "${agent}"`,
  ];
  await push({ app: 'doorway' }, [
    ...[1, 2, 3, 4].map((i) => line(i, '/healthz', 'probe')),
    ...[5, 6].map((i) => line(i, `/orders/${i}?from=${i}`, 'browser'.repeat(50))),
    [nano(to - 1e3), 'starting version 2.4.1'],
  ]);
  await go(page, find('{app="doorway"}', { from: to - 600e3, to, tab: 'patterns' }));
  await page.getByText('3 patterns', { exact: true }).waitFor();
  assert.deepEqual(await cells(3), ['GET /healthz', 'GET /orders/…?…', 'starting version 2.4.1']);
  assert.deepEqual(await cells(5), ['4', '2', '1']);

  await page.getByRole('button', { name: 'Bytes', exact: true }).click();
  await page.locator('.pat th[aria-sort=descending]').waitFor();
  assert.deepEqual(await cells(7), ['872 B 71 %', '332 B 27 %', '22 B 2 %']);

  await page.getByRole('button', { name: 'Exclude GET /healthz' }).click();
  await page.getByText('2 patterns', { exact: true }).waitFor();
  assert.deepEqual(await cells(3), ['GET /orders/…?…', 'starting version 2.4.1']);
  await page.getByText('GET /orders/…?…').click();
  await page.locator('.summary').getByText('2 lines').waitFor();
});

const logins = { from: Date.now() - 4 * 86400e3, to: Date.now() - 4 * 86400e3 + 600e3 };
const search = 'service:gate';
const asked = () => new URLSearchParams(page.url().split('?')[1]).get('q');
const button = (name) => page.getByRole('button', { name });
const listed = (n) =>
  page
    .locator('.summary')
    .getByText(new RegExp(`^${n} lines`))
    .waitFor();
const valid = page.getByRole('row').filter({ hasText: 'password for … from' });

test('a pattern adds to the search what selects or excludes exactly its lines', async () => {
  const users = ['ann', 'anne', 'bob', 'eve', 'kim', 'lee'];
  const user = (i) => (i < 11 ? '' : 'invalid user ') + users[i % 6];
  const messages = Array.from({ length: 30 }, (_, i) => `Failed password for ${user(i)} from 192.0.2.${i}`);
  messages.push(...[10, 20, 40].map((n) => `<b>"a"</b> \`wrote\` ${n} rows`));
  const lines = messages.map((text, i) => [nano(logins.from + i + 1), `Mar 14 08:00:00 gate sshd[${i}]: ${text}`]);
  await push({ service_name: 'gate' }, lines);
  await open(page, find(search, { ...logins, tab: 'patterns' }));
  await button(/^Show 11 lines/).waitFor();
  assert.deepEqual(await look(page, 'wildcards'), []);
  await button(/^Show 11 lines/).press('Enter');
  await listed(11);
  assert.ok(asked().startsWith(`${search} |> `), asked());

  await open(page, find(search, { ...logins, tab: 'patterns' }));
  await click(valid.getByRole('button', { name: /^Exclude/ }));
  await page.getByText('2 patterns', { exact: true }).waitFor();
  assert.deepEqual(await cells(5), ['19', '3']);
  await click(button(/^Exclude .*wrote/));
  await page.getByText('1 pattern', { exact: true }).waitFor();
  assert.ok(asked().startsWith(`${search} | `), asked());
});

test('a wildcard leads to its values, and a value to its lines', async () => {
  await open(page, find(search, { ...logins, tab: 'patterns' }));
  await valid.getByRole('button', { name: 'Values of password_for' }).press('Enter');
  await click(
    page
      .getByRole('row', { name: /^ann 2/ })
      .getByRole('button')
      .first(),
  );
  await listed(2);
  assert.match(asked(), /^service:gate .* \| where password_for:ann$/);

  await open(page, find(search, { ...logins, tab: 'patterns' }));
  await click(page.getByRole('row').filter({ hasText: 'wrote' }).getByRole('button', { name: 'Values of wrote' }));
  await page.getByRole('row', { name: /^3 20 .* 40 70$/ }).waitFor();
});

test('an ID in a path leads to its top values, a duration keeps its unit, and each table leads to the other', async () => {
  const lines = [
    ...[4711, 4711, 815].map((id) => `192.0.2.7 - - [14/Mar/2026:08:00:00 +0000] "GET /products/${id} HTTP/1.1" 200 5`),
    ...[100.5, 100.5, 250.5].map((ms) => `LOG:  duration: ${ms} ms  statement: COMMIT`),
  ];
  await push(
    { service_name: 'till' },
    lines.map((line, i) => [nano(logins.from + i + 1), line]),
  );
  const row = (name) => page.getByRole('row', { name }).waitFor();
  const ofTable = (name) => page.getByRole('region', { name: 'Results' }).getByRole('button', { name });
  await open(page, find('service:till', { ...logins, tab: 'patterns' }));
  await click(button('Values of products'));
  await row(/^4711 2$/);
  await click(ofTable('Statistics'));
  await row(/^3 4,711 .* 10,237$/);

  await open(page, find('service:till', { ...logins, tab: 'patterns' }));
  await click(button('Values of duration_ms'));
  await row(/^3 100.5 ms .* 250.5 ms 451.5 ms$/);
  await click(ofTable('Top values'));
  await row(/^100.5 2$/);

  await open(page, find('service:till | top method', logins));
  await row(/^GET 3$/);
  assert.equal(await ofTable(/^(Statistics|Top values)$/).count(), 0);
});

test('a word of a line offers the values of its wildcard, and is filtered by a plain term', async () => {
  const choose = async (item) => {
    await open(page, find(search, logins));
    await click(page.locator('.row', { hasText: 'for ann from 192.0.2.6' }).locator('.mark'));
    await page.locator('.word').getByText('ann', { exact: true }).press('Enter');
    await click(page.getByRole('menuitem', { name: item }));
  };
  await choose(/^Values of password_for/);
  await page.getByRole('row', { name: /^lee 1/ }).waitFor();
  await choose('Filter for “ann”');
  await listed(10);
  assert.equal(asked(), `${search} ann`);
});
