// The store has half an hour of integration/shop, which ends with INCIDENT. The errors of SERVICE name its CAUSE.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { click, find, newPage, open, shot, store } from './browser.mjs';

const { INCIDENT: incident, SERVICE: service, CAUSE: cause } = process.env;
const page = await newPage({ timezoneId: 'UTC' });
const line = page.getByRole('complementary', { name: 'Line' });
const picture = (name) => shot(page, `shop-${incident}-${name}`);

async function rowTexts() {
  await page.locator('.row').first().waitFor();
  return page.locator('.row code').allTextContents();
}

async function everyRowHasTheCause() {
  // The rows of the previous search stay until the answer has arrived.
  await page.waitForFunction((text) => {
    const rows = [...document.querySelectorAll('.row code')];
    return rows.length > 0 && rows.every((row) => row.textContent.includes(text));
  }, cause);
  for (const text of await rowTexts()) assert.equal(text.split(cause).length, 2, text);
}

test('the first page names the cause, and one click shows its records', async () => {
  await open(page, '');
  const pattern = page.locator('.new li a', { hasText: cause, has: page.getByTitle(service, { exact: true }) }).first();
  await pattern.waitFor();
  const latencies = await page.getByTitle(/^p95 of/).allTextContents();
  assert.equal(latencies.filter((text) => /^≈?[\d.]+ [mµ]?s$/.test(text)).length, 4, String(latencies));
  await picture('services');
  await click(pattern);
  await everyRowHasTheCause();
  await picture('rows');
});

test('"First occurrence" opens the oldest record of that error', async () => {
  const q = new URLSearchParams(page.url().split('?')[1]).get('q');
  const { logql: query } = await (await fetch(`${store}/logstore/api/v1/search?${new URLSearchParams({ q })}`)).json();
  const params = new URLSearchParams({ query, direction: 'forward', limit: 1 });
  const { data } = await (await fetch(`${store}/loki/api/v1/query_range?${params}`)).json();
  const [oldest] = data.result[0].values[0];

  await click(page.locator('.row .mark').first());
  await click(line.getByRole('button', { name: 'First occurrence' }));
  await line.locator(`time[title$="${oldest} ns"]`).waitFor();
  assert.ok((await page.locator('.row.open').textContent()).includes(cause));
  await line.getByText('telemetry_sdk_language').waitFor();
  await picture('first');
});

test('its trace has the cause, and lasts seconds at most', async () => {
  await click(line.getByRole('button', { name: 'Trace', exact: true }));
  await page.locator('.trace li', { hasText: cause }).first().waitFor();
  assert.match(await page.locator('.trace header').textContent(), /from \d services in ([\d.]+ ms|\d(\.\d+)? s)$/);
  await picture('trace');
});

test('"What changed?" names the cause', async () => {
  await open(page, '');
  await click(page.getByRole('button', { name: /^What else changed/ }));
  await page.getByRole('region', { name: 'Differences' }).getByText(cause).first().waitFor();
  await picture('changed');
});

test('rows have the request, and nothing about the process', async () => {
  await open(page, find('*'));
  const texts = await rowTexts();
  await picture('all');
  assert.match(texts.join('\n'), /^[\w .]+ (GET|POST) \/\S+ \d{3} /m);
  for (const text of texts) assert.doesNotMatch(text, /^\s|^$|process_|host_|telemetry_|scope_|severity_/);
});

if (incident === 'overflow') {
  test('the pattern of an event without a body finds its records', async () => {
    await open(page, find(`service:${service}`, { tab: 'patterns' }));
    const pattern = page.locator('.pattern', { hasText: cause });
    await pattern.waitFor();
    await picture('patterns');
    await click(pattern);
    await everyRowHasTheCause();
  });

  test('Usage counts the shortened records', async () => {
    await open(page, 'usage');
    await page.locator('.discards .state', { hasText: 'shortened' }).waitFor();
    await page.getByText('Shortened: stored without').waitFor();
    await picture('usage');
  });
}
