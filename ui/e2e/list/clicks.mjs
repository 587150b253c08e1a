// What clicks make of the query, and where they lead.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import '../explore/line.mjs';
import '../explore/results.mjs';
import { page, push, search, shot, store, written } from '../lines.mjs';
import { source } from '../source.mjs';

const { countBy, countText, draw, valuesOf } = await source('explore/fields/clicks.ts');

const id = '4bf92f3577b34da6a3ce929d0e0e4736';
await push('clicks', Array.from({ length: 30 }, (_, i) => JSON.stringify({ level: 'info', status: i % 3 ? 200 : 500, http: { 'user-agent': 'say "a"' }, took: i, trace_id: i === 6 ? id : 'none' })));
await push('other', [[`asked by level=warn trace=${id}`, { pod: 'p1' }], ['for 30 ms', { pod: 'p2' }]]);

test('the query says what was built', async () => {
  const field = (name, value, from = 'json') => ({ name, value, from });
  const cases = [
    [countBy('{a="b"}', field('status', '500')), 'topk(10, sum by (status) (count_over_time({a="b"} | json | status!="" [$__step])))'],
    [countBy('{a="b"}', field('a', 'b', 'label')), 'topk(10, sum by (a) (count_over_time({a="b"} [$__step])))'],
    [draw('{a="b"} | json', field('took', '12ms')), 'avg_over_time({a="b"} | json | unwrap duration(took) | __error__="" [$__step]) by ()'],
    [draw('{a="b"}', field('took', '-1.5')), 'avg_over_time({a="b"} | json | unwrap took | __error__="" [$__step]) by ()'],
    [draw('{a="b"}', field('size', '3 kB', 'logfmt')), 'avg_over_time({a="b"} | logfmt | unwrap bytes(size) | __error__="" [$__step]) by ()'],
    [countText('{a="b"} | json', 'x'), 'sum(count_over_time({a="b"} | json |= "x" [$__step]))'],
  ];
  for (const [got, want] of cases) {
    assert.equal(got, want);
    const res = await fetch(`${store}/loki/api/v1/format_query?query=${encodeURIComponent(got.replace('$__step', '1m'))}`);
    assert.equal(res.status, 200, `${got}: ${await res.text()}`);
  }
});

test('a field that is named as a label has the name that the parser gives it', () => {
  const values = valuesOf({ ts: '1', id: '1', line: 'app=x env=test pod=p2 b=1', labels: { app: 'y', env: 'test' }, meta: { structuredMetadata: { pod: 'p1' } } });
  assert.deepEqual(values.filter((v) => v.from === 'logfmt').map((v) => `${v.name}=${v.value}`), ['app_extracted=x', 'pod_extracted=p2', 'b=1']);
  const parsed = valuesOf({ ts: '1', id: '1', line: 'app=x env=test', labels: { app: 'y', env: 'test' }, meta: { parsed: { app_extracted: 'x', env_extracted: 'test' } } });
  assert.deepEqual(parsed.map((v) => v.name), ['app_extracted', 'app', 'env']);
});

test('a field is filtered, counted, drawn, and made a column', async () => {
  const choose = async (value, choice) => {
    await page.locator('.value button', { hasText: value }).first().click();
    await page.getByRole('menuitem', { name: choice }).click();
  };
  await search('{app="clicks"}');
  await page.locator('.row .mark').nth(2).click();
  await choose('500', 'Filter for status = 500');
  await page.locator('.summary').getByText(/^10 lines in/).waitFor();
  assert.equal(await written(), '{app="clicks"} status:500');
  await page.getByRole('complementary', { name: 'Line' }).waitFor(); // the line is still open
  await shot('clicked');
  await choose('say "a"', 'Filter out http_user_agent');
  await page.locator('.summary').getByText(/^0 lines in/).waitFor();
  assert.equal(await written(), '{app="clicks"} status:500 -http_user_agent:"say \\"a\\""');
  await search('{app="clicks"}');
  await page.locator('.row .mark').first().click();
  const checked = page.waitForResponse((r) => /format_query.*count_over_time/.test(r.url()));
  await choose('200', 'Count by status');
  await page.locator('.values .series').nth(1).waitFor();
  assert.equal((await checked).status(), 200, 'the editor takes $__step for a mistake');
  await search('{app="clicks"}');
  await page.locator('.row .mark').first().click();
  await choose('29', 'Chart took');
  await page.locator('.values .series').waitFor();
  await shot('drawn');
});

test('a word is filtered, and a trace is followed through all services', async () => {
  await search('{app="clicks"} |= "4bf9"');
  await page.locator('.row .mark').first().click();
  await page.locator('.word', { hasText: id }).click();
  await shot('menu');
  await page.getByRole('menuitem', { name: 'Search all services for this ID' }).click();
  await page.locator('.summary').getByText(/^2 lines in/).waitFor();
  assert.equal(await written(), `"${id}"`);
  await search('{app="other"}');
  await page.locator('.row .mark').first().click();
  await page.locator('.word', { hasText: '30' }).click();
  await page.getByRole('menuitem', { name: 'Filter out “30”' }).click();
  await page.locator('.summary').getByText(/^1 line in/).waitFor();
  assert.equal(await written(), '{app="other"} != "30"');
});
