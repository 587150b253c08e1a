// How the text of lines is shown: colours, matches, long entries, columns.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { download, page, push, search, shot, store } from '../lines.mjs';
import { source } from '../source.mjs';

const { plain, spans } = await source('explore/lines/ansi.ts');
const { fold } = await source('explore/lines/fold.ts');
const { matcher } = await source('explore/lines/matches.ts');

const stack = (cause) => ['java.lang.IllegalStateException: closed', ...Array.from({ length: 39 }, (_, i) => (i === 20 ? `Caused by: ${cause}` : `\tat shop.Mail.run${i}(Mail.java:${i})`))].join('\n');

await push('text', [
  'level=info took=7ms', '{"level":"error","user":{"name":"ann"},"took":8}', '\x1b[34mINFO\x1b[0m \x1b[32mOK\x1b[0m ready in \x1b[1;38;5;196m9 ms\x1b[0m', '{"msg":"\\u001b[31mred\\u001b[0m"}', stack('no space'),
]);

test('codes of terminals become colours', () => {
  const styled = (raw) => { const { text, styled } = spans(raw); return styled.map((s) => `${text.slice(s.from, s.to)}:${s.style}`).join(' '); };
  assert.equal(styled('\x1b[1;31mbad\x1b[22m still\x1b[39m no\x1b[m'), 'bad:ansi-red ansi-bold  still:ansi-red');
  assert.equal(styled('\x1b[38;5;208ma\x1b[38;2;10;20;250mb\x1b[48;5;22mc\x1b[0;7md'), 'a:ansi-yellow b:ansi-blue c:back-green d:ansi-inverse');
  for (const raw of ['a\x1b[31mb\x1b[0m', 'a\x1b[2Kb', '\x1b]0;title\x07ab', 'a\\u001b[0;32mb\\u001b[0m', 'a#033[32mb', '\x1b(Ba\x08b\r', 'a\x1b[?25lb', 'ab\x1b', 'ab\x1b[', 'a\x9d0;title\x9cb', 'a\x85\x90b', 'a\u202eb', '\u2066a\u2069b\u200f', 'a\u061c\u2028b']) {
    assert.equal(plain(raw), 'ab', JSON.stringify(raw));
    assert.equal(spans(raw).text, 'ab', JSON.stringify(raw));
  }
  assert.equal(plain('[31m is no code, \\n neither\n\tx'), '[31m is no code, \\n neither\n\tx');
});

test('matches of line filters are found', () => {
  const marked = (query, line) => matcher(`{a="b"} ${query}`)(line).map(([a, b]) => line.slice(a, b)).join('|');
  const line = 'GET /a.b?x=1 Error: 12.5.3.4 failed, error (again)';
  for (const [query, want] of [
    ['|= "a.b"', 'a.b'], ['|= `rror`', 'rror|rror'], ['|~ "(?i)ERROR"', 'Error|error'], ['|~ "error|fail"', 'fail|error'], ['|= "GET" or "x=1"', 'GET|x=1'],
    ['!= "GET"', ''], ['|= "GET" !~ "zzz" |= "12"', 'GET|12'], ['| json | x="GET"', ''], ['|~ ".*failed.*"', 'failed'], ['|~ `^GET`', 'GET'], ['|~ `(?P<n>\\d+)\\.`', '12.5.3.'],
    ['|~ `(\\d{1,3}\\.){3}\\d`', '12.5.3.4'], ['|~ `[[:upper:]]+\\b`', 'GET'], ['|~ `\\Q(again)\\E`', '(again)'], ['|= ip("12.5.3.4")', ''], ['|> "<_> Error: <ip> failed<_>"', 'Error:|failed'],
    ['|= "\\x47ET"', 'GET'], ['|= ""', ''], ['|~ "("', ''], ['|= "GET /a" |= "T /a.b"', 'GET /a.b'],
  ]) assert.equal(marked(query, line), want, query);
  // A browser would take for ever with these.
  for (const slow of ['(a+)+$', '((a*))*b', '(a|a)*b', '([a-z]+,?)+;', '(?i)(x{2,})*y']) assert.equal(marked(`|~ "${slow}"`, 'a'.repeat(50)), '', slow);
});

test('long entries fold', () => {
  const show = (text, hits = []) => { const { parts, rest } = fold(text, hits); return parts.map(([a, b]) => text.slice(a, b)).join('~') + rest; };
  const n = (k) => Array.from({ length: k }, (_, i) => `l${i}`).join('\n');
  assert.equal(show(n(5)), n(5));
  assert.equal(show(n(40)), 'l0\nl1\nl2+ 37 lines');
  assert.equal(show(n(40) + '\n'), 'l0\nl1\nl2+ 37 lines');
  const at = n(40).indexOf('l22');
  assert.equal(show(n(40), [[at, at + 3]]), 'l0\nl1\nl2~l22+ 36 lines');
  assert.match(show('x'.repeat(5000)), /^x{2000}\+ 3,000 characters$/);
});

test('the page shows colours, matches and first lines', async () => {
  await search('{app="text"} |~ "(?i)CAUSED|ready|red|level"');
  const line = (text) => page.locator('.row code', { hasText: text });
  await line('ready').waitFor();
  assert.equal(await line('ready').locator('.ansi-green').textContent(), 'OK');
  assert.equal(await line('ready').locator('mark').textContent(), 'ready');
  assert.equal(await line('red').first().textContent(), 'red');
  assert.equal(await line('red').first().locator('.ansi-red').count(), 1);
  assert.match(await line('closed').textContent(), /run1\(Mail.java:1\)\n⋯\nCaused by: no space\+ 36 lines$/);
  await shot('text');
  await page.getByRole('button', { name: '+ 36 lines' }).click();
  assert.equal(await line('closed').textContent(), stack('no space'));
  assert.doesNotMatch(await download('txt') + await download('csv'), /\x1b|u001b/);
  assert.match(await download('jsonl'), /^[^\x1b]*\\u001b[^\x1b]*$/, 'JSON has the codes, as escapes');
});

test('marks that turn text do not reach the page or a file', async () => {
  const bad = /[\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/;
  await push('marks', [['file\u202egpj.exe\u0090\n2026-01-01T00:00:00.000Z another', { user: 'a\u202eb' }]]);
  await search('{app="marks"}');
  await page.locator('.row code', { hasText: 'filegpj.exe' }).waitFor();
  assert.doesNotMatch(await page.locator('body').textContent(), bad);
  assert.match(await download('txt'), /^\S+ filegpj.exe\n    2026-01-01T00:00:00.000Z another\n$/);
  const saved = await download('jsonl');
  assert.doesNotMatch(saved, bad);
  assert.equal(JSON.parse(saved).structuredMetadata.user, 'a\u202eb');
  assert.doesNotMatch(await download('csv'), bad);

  const alert = { labels: { app: 'shop\u202egpj' }, annotations: { summary: 'paid\u2066\u0090' }, state: 'firing', activeAt: '2026-01-01T00:00:00Z', value: '1' };
  const rule = { name: 'late\u202e', query: 'vector(1)', state: 'firing', health: 'err', lastError: 'no\u202e', type: 'alerting', alerts: [alert] };
  await page.route('**/prometheus/api/v1/rules?*', (r) => r.fulfill({ json: { data: { groups: [{ name: 'g\u202e', file: 'f', interval: 60, rules: [rule] }] } } }));
  await page.goto(`${store}/ui/#/rules`);
  await page.getByText('app=shopgpj').click();
  await page.locator('.details').getByText('paid').waitFor();
  assert.doesNotMatch(await page.locator('body').textContent(), bad);
});

test('fields are columns without a parser in the query', async () => {
  await search('{app="text"} |= "took"');
  for (const name of ['user_name', 'took']) await page.getByLabel('Add a column').selectOption(name);
  assert.deepEqual(await page.locator('.row .cell').allTextContents(), ['ann', '8', '', '7ms']);
  assert.match(await download('csv'), /^\ufefftime \(.+\),user_name,took,line,labels,attributes\n[\d-]+ [\d:.]+,ann,8,/);
  await page.evaluate(() => localStorage.clear());
});
