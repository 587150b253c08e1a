// The first page with services that write their requests in many formats. Half of all requests have failed.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { nano, newPage, open, push, shot, stepStart } from './browser.mjs';

const file = new URL('../../pkg/format/logline/testdata/requests.json', import.meta.url);
const formats = Object.entries(JSON.parse(readFileSync(file)));
// All lines of a service are in one step. The p95 of several steps would be marked as an estimate.
const start = stepStart(300e3, Date.now() - 1800e3) + 5e3;
const entries = (line) => Array.from({ length: 20 }, (_, i) => [nano(start + i * 1e3), line(i)]);
const write = (service_name, line) => push({ service_name }, entries(line));

for (const [name, { line }] of formats) await write(name, (i) => (i % 2 ? line : line.replace('502', '200')));
await write('plain', () => 'Completed 502 jobs in 13ms');
await write('healthy', () => 'GET /cart 200 13ms');
for (let i = 0; i < 300; i++) await write(`worker${i}`, (n) => `level=info msg=done took=${n}ms`);

const page = await newPage();
const asked = [];
page.on('request', (request) => request.url().includes('/api/') && asked.push(request.url()));

test('the errors of each format are counted or unknown, with a few requests for all services', async () => {
  await open(page, 'services');
  await page.getByRole('button', { name: /^Show all \d+ services/ }).click();
  await page.locator('.overview tbody tr').nth(300).waitFor();
  await page.locator('.overview a[title^="p95 of"]').first().waitFor();
  const rows = await page
    .locator('.overview tbody tr')
    .evaluateAll((all) => all.map((row) => [0, 5, 8].map((i) => row.cells[i].firstChild.textContent.trim())));
  const cells = new Map(rows.map(([name, ...rest]) => [name, rest]));
  await shot(page, 'formats');

  assert.equal(cells.size, formats.length + 302);
  for (const [name, { parts }] of formats) {
    const [errors, p95] = cells.get(name);
    // If its requests are not recognised, the levels of a service decide.
    assert.equal(errors, parts ? '10' : '0', name);
    if (parts.includes('0.013')) assert.match(p95, /^13\sms$/, name);
  }
  assert.equal(cells.get('healthy')[0], '0');
  assert.equal(cells.get('plain')[0], 'unknown');
  // Two of them find the oldest line of this young store, and one finds the services that have stopped.
  assert.ok(asked.length <= 11, asked.join('\n'));
});

test('the count of errors leads to as many lines, which the histogram counts as errors', async () => {
  for (const name of ['haproxy', 'uvicorn', 'pino']) {
    await open(page, 'services');
    await page.locator(`.overview a[href*="${name}"][href*="level"]`).click();
    const levels = page.getByRole('group', { name: 'Levels' });
    await levels.getByRole('button', { name: /^error\s*10$/ }).waitFor();
    await page.locator('.summary', { hasText: /^10 lines/ }).waitFor();
    await shot(page, `formats-${name}`);
  }
});
