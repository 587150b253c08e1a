// A line within a shipper's JSON is shown, clicked and traced as it is alone.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { find, nano, newPage, open, push, shot } from './browser.mjs';

const start = Date.now() - 600e3;
const customers = ['acme', 'globex', 'acme'];
const formats = {
  json: (customer, id) =>
    JSON.stringify({
      level: 'info',
      message: 'order paid',
      user: { customer },
      host: `db-${customer}`,
      tags: ['gift', customer],
      request_id: id,
    }),
  logfmt: (customer, id) => `level=info msg="order paid" user_customer=${customer} request_id=${id}`,
  text: (customer, id) => `2027-01-09 08:15:02 INFO order paid user_customer=${customer} request_id=${id}`,
};
const inVector = (message) => JSON.stringify({ host: 'node-1', message, source_type: 'file' });
const wrappers = {
  bare: (line) => line,
  vector: inVector,
  two: (line) => inVector(JSON.stringify({ log: `${line}\n`, stream: 'stdout' })),
};
for (const [format, write] of Object.entries(formats)) {
  for (const [name, wrap] of Object.entries(wrappers)) {
    const lines = customers.map((customer, i) => wrap(write(customer, `${format}-${name}-0000000${i}`)));
    await push(
      { service_name: `${format}.${name}` },
      lines.map((line, i) => [nano(start + i * 1e3), line]),
    );
  }
}
await push({ service_name: 'journal', unit: 'shop.service', level: 'info' }, [
  [nano(start), '2027-01-09 08:15:02 ERROR booking refused'],
]);

const page = await newPage();
const rows = page.locator('.row');
const panel = page.getByRole('complementary', { name: 'Line' });
const linesAre = (n) => page.locator('.summary', { hasText: new RegExp(`^${n} lines?\\b`) }).waitFor();

async function openNewest(service) {
  await open(page, find(`service_name:${service}`));
  await linesAre(3);
  await rows.first().click();
  await panel.getByRole('region', { name: 'Fields' }).waitFor();
}

test('a row has the message of the program, and the panel its fields', async () => {
  for (const service of Object.keys(formats).flatMap((format) => [`${format}.vector`, `${format}.two`])) {
    await openNewest(service);
    await shot(page, `wrapped-${service}`);
    const row = await rows.first().textContent();
    assert.match(row, /order paid/, service);
    assert.doesNotMatch(row, /\\"|"level"|level=/, service);
    const names = await panel.locator('section[aria-label="Fields"] th').allTextContents();
    assert.ok(names.includes('request_id'), service);
    assert.ok(names.indexOf('request_id') < names.indexOf('source_type'), service);
    assert.match(await panel.locator('.sent pre').innerText(), /^\{"host":"node-1"/, service);
    await panel.getByRole('button', { name: 'Trace', exact: true }).waitFor();

    await panel.getByRole('button', { name: /^Filter user.customer=acme$/ }).dispatchEvent('click');
    await linesAre(2);
  }
});

test('the element of an array and a field that the wrapper hides can be clicked', async () => {
  for (const name of ['Filter host_extracted=db-acme', 'Filter tags=acme']) {
    await openNewest('json.vector');
    await panel.getByRole('button', { name, exact: true }).dispatchEvent('click');
    await linesAre(2);
  }
});

test('an error of the journal is shown as an error', async () => {
  await open(page, find('service_name:journal'));
  await page.locator('.row.error', { hasText: 'booking refused' }).waitFor();
});
